package source

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/timetable"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/window"
)

var windowAPI = customAPI{
	resource: v1alpha1.NodeWindowResource,
	set: func(c *collector, u *unstructured.Unstructured) {
		w := &v1alpha1.NodeWindow{}
		if err := decode(u, w); err != nil {
			c.request(complaint{"Cannot read a NodeWindow", u.GetName(), err})
			return
		}
		c.windows.objects[w.Name] = w
		if problem := occurrenceOf(w, c.now).Problem; problem != "" {
			c.notice(globalObject(u), u.GetResourceVersion(), []string{"the window has no effect: " + problem})
		}
		c.emitWindows()
	},
	gone: func(c *collector, u *unstructured.Unstructured) {
		delete(c.windows.objects, u.GetName())
		c.emitWindows()
	},
	none: func(c *collector) {
		clear(c.windows.objects)
		c.emitWindows()
	},
}

// windows holds the NodeWindows, and their occurrences as last emitted.
type windows struct {
	objects map[string]*v1alpha1.NodeWindow
	emitted []window.Window
	// wakesAt is the time of the last wakeWindows.
	wakesAt time.Time
}

// wakeWindows is a task that asks the Source to call emitWindows at a given time.
type wakeWindows struct{ at time.Time }

func (wakeWindows) isTask() {}

// emitWindows emits the current or next occurrence of each window, if any has changed.
func (c *collector) emitWindows() {
	if !c.emitting {
		return
	}
	var all []window.Window
	for _, name := range ordered.Keys(c.windows.objects) {
		all = append(all, occurrenceOf(c.windows.objects[name], c.now))
	}
	if !reflect.DeepEqual(all, c.windows.emitted) {
		c.windows.emitted = all
		c.emit(core.WindowsSet{Windows: all})
	}
	next := window.NextChange(all)
	if limit := c.now.Add(clockCheck); next.After(limit) {
		next = limit
	}
	if pending := c.windows.wakesAt; !next.IsZero() && (!pending.After(c.now) || next.Before(pending)) {
		c.windows.wakesAt = next
		c.request(wakeWindows{next})
	}
}

// clockCheck limits the wait for a window, because timers do not follow corrections of the wall clock.
const clockCheck = time.Minute

// SupposeWindow returns the first occurrence of a window that is created now. If the spec has no start and no schedule, the result
// is in the form that core.CheckWindow takes.
func SupposeWindow(name string, spec *v1alpha1.NodeWindowSpec, now time.Time) window.Window {
	created := metav1.ObjectMeta{Name: name, CreationTimestamp: metav1.NewTime(now)}
	w := occurrenceOf(&v1alpha1.NodeWindow{ObjectMeta: created, Spec: *spec}, now)
	if w.Problem == "" && w.Start.IsZero() {
		w.State = window.Upcoming
	}
	return w
}

// occurrenceOf returns the current or next occurrence of a window.
func occurrenceOf(o *v1alpha1.NodeWindow, now time.Time) window.Window {
	w := window.Window{Name: o.Name, Queues: o.Spec.Queues}
	var err error
	if w.Nodes, err = nodesOfWindow(&o.Spec); err == nil {
		err = setTimes(&w, o, now)
	}
	if err != nil {
		return window.Window{Name: o.Name, State: window.Invalid, Problem: err.Error()}
	}
	w.SetState(now)
	return w
}

func nodesOfWindow(spec *v1alpha1.NodeWindowSpec) ([]gang.Requirement, error) {
	if (len(spec.Nodes) > 0) == (spec.NodeSelector != nil) {
		return nil, errors.New("set either nodes or nodeSelector")
	}
	if len(spec.Nodes) > 0 {
		names := slices.Compact(slices.Sorted(slices.Values(spec.Nodes)))
		return []gang.Requirement{{Key: metav1.ObjectNameField, Field: true, Operator: gang.In, Values: names}}, nil
	}
	if _, err := metav1.LabelSelectorAsSelector(spec.NodeSelector); err != nil {
		return nil, fmt.Errorf("invalid nodeSelector: %w", err)
	}
	var all []gang.Requirement
	for _, key := range ordered.Keys(spec.NodeSelector.MatchLabels) {
		all = append(all, gang.Requirement{Key: key, Operator: gang.In, Values: []string{spec.NodeSelector.MatchLabels[key]}})
	}
	for _, e := range spec.NodeSelector.MatchExpressions {
		all = append(all, gang.Requirement{Key: e.Key, Operator: gang.Operator(e.Operator), Values: e.Values})
	}
	return all, nil
}

// defaultLead is the longest default of NodeWindowSpec.LeadTime.
const defaultLead = 24 * time.Hour

func setTimes(w *window.Window, o *v1alpha1.NodeWindow, now time.Time) error {
	spec := &o.Spec
	length, err := timespan.ParseOrZero(cmp.Or(spec.Duration, "0s"))
	if cmp.Or(err, timespan.CheckUnit(spec.Duration)) != nil || spec.Duration != "" && length <= 0 {
		return fmt.Errorf("invalid duration %q: use a value such as 90m, 4h or 2d", spec.Duration)
	}
	switch w.Lead = defaultLead; {
	case spec.Schedule != "" && length == 0:
		return errors.New("a schedule needs a duration")
	case spec.Schedule != "":
		times, invalid := timetable.Parse(spec.Schedule, cmp.Or(spec.TimeZone, "UTC"), o.CreationTimestamp.Time)
		if invalid != nil {
			return fmt.Errorf("%s: %.64q %s", invalid.Field, invalid.BadValue, invalid.Detail)
		}
		if w.Schedule = strings.TrimSpace(spec.Schedule); !timetable.HasZone(w.Schedule) {
			w.Schedule = "TZ=" + cmp.Or(spec.TimeZone, "UTC") + " " + w.Schedule
		}
		from := now.Add(-length)
		if from.Before(o.CreationTimestamp.Time) { // An occurrence that began before the creation would evict jobs at once.
			from = o.CreationTimestamp.Time
		}
		if w.Start = times.Next(from).UTC(); w.Start.IsZero() {
			return fmt.Errorf("the schedule %q has no start in the next five years", spec.Schedule)
		}
		if next := times.Next(w.Start); !next.IsZero() {
			w.Period = next.Sub(w.Start)
		}
		if w.LongestPeriod = longestPeriod(times, o.CreationTimestamp.Time); w.Period > 0 && max(w.Period, w.LongestPeriod) <= length {
			return fmt.Errorf("the duration %s lasts until the next start: use a shorter one, or a window without a schedule", spec.Duration)
		}
		if previous := startBefore(times, w.Start, 2*defaultLead+length); !previous.IsZero() {
			w.Lead = max(w.Start.Sub(previous)-length, 0) / 2
		} else if w.Period > 0 && w.LongestPeriod == w.Period { // An interval has no start before its first.
			w.Lead = min(w.Lead, max(w.Period-length, 0)/2)
		}
	case spec.Start != nil:
		w.Start = spec.Start.UTC()
	}
	if length > 0 {
		w.End = w.Start.Add(length)
	}
	if spec.LeadTime != "" {
		if w.Lead, err = timespan.ParseOrZero(spec.LeadTime); cmp.Or(err, timespan.CheckUnit(spec.LeadTime)) != nil {
			return fmt.Errorf("invalid leadTime %q: use a value such as 0s, 90m or 2d", spec.LeadTime)
		}
	}
	return nil
}

// longestPeriod returns the longest time between two of the first starts of a schedule. They cover a week, or 200 starts.
func longestPeriod(times timetable.Times, since time.Time) (longest time.Duration) {
	const checked, week = 200, 7 * 24 * time.Hour
	first := times.Next(since)
	for i, start := 0, first; i < checked && !start.IsZero() && start.Sub(first) < week; i++ {
		next := times.Next(start)
		longest, start = max(longest, next.Sub(start)), next
	}
	return longest
}

// startBefore returns the last start of a schedule before t, or the zero time if there is none within the limit.
func startBefore(times timetable.Times, t time.Time, limit time.Duration) (last time.Time) {
	for back := time.Minute; last.IsZero() && back < 2*limit; back *= 2 {
		for at := times.Next(t.Add(-min(back, limit))); !at.IsZero() && at.Before(t); at = times.Next(at) {
			last = at
		}
	}
	return last
}
