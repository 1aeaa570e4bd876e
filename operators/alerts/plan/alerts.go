package plan

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

const (
	// MaxAlerts is the maximum number of alerts in a status. Further alerts wait until an entry is free.
	MaxAlerts = 100
	// scrapeLag is the time after which the store has the workloads that a new rule selects.
	scrapeLag = 20 * time.Second
	// eventLag is the time after which all momentary events have reached the store.
	eventLag = time.Minute
	// minRepeat is the shortest interval between repeated messages. It distinguishes Alertmanager's repetitions from the
	// posts that follow a restart.
	minRepeat = time.Hour - time.Minute
)

func (s *Step) holds(w Workload) bool { return w.HasValue && s.Rule.Holds(w.Value, s.Rule.Threshold) }

// applies reports whether the condition holds for the rule as it is now. The evaluator and the store may still have an
// earlier threshold or target, or a deleted rule with the same name.
func (s *Step) applies(o *Observation, w Workload) bool {
	scope := &s.Rule.Scope
	return s.holds(w) && (scope.Name == "" || w.Name == scope.Kind+"/"+scope.Name) &&
		o.Time.Sub(s.Object.CreationTimestamp.Time) >= max(s.Rule.For, scrapeLag)
}

func (s *Step) confirmed(o *Observation, w Workload) bool { return w.Firing && s.applies(o, w) }

// fire adds the new alerts, and a notification for the alerts that have none. It reports whether it has added either.
func (s *Step) fire(o *Observation) bool {
	added := false
	for _, a := range s.Untracked(o) {
		if len(s.Status.Alerts) >= MaxAlerts {
			oldest := s.Status.Alerts[0]
			if !s.Rule.Metric.IsMomentary() || !s.announced(oldest) || s.Now.Sub(oldest.Since.Time) < eventLag {
				break
			}
			s.Status.Alerts = s.Status.Alerts[1:]
		}
		s.Status.Alerts, added = append(s.Status.Alerts, a), true
		slices.SortFunc(s.Status.Alerts, compareAlerts)
	}
	if s.silenced() || s.backlogged() {
		return added
	}
	var news []v1alpha1.Alert
	for i := range s.Status.Alerts {
		a := &s.Status.Alerts[i]
		w := o.Workloads[a.UID]
		if !s.announced(*a) && !w.Suppressed && (s.confirmed(o, w) || s.Rule.Metric.IsMomentary() && isMomentary(*a)) {
			a.Value = s.Rule.Unit().Format(w.Value)
			news = append(news, *a)
		}
	}
	s.Add(v1alpha1.NotificationFiring, news)
	return added || len(news) > 0
}

// Untracked returns the firing alerts that the status does not list, oldest first.
//
// Momentary events pass through the status in the order of their times. If the status is full, the events before its
// oldest entry have therefore been notified.
func (s *Step) Untracked(o *Observation) []v1alpha1.Alert {
	var found []v1alpha1.Alert
	tracked, momentary, firing := s.Status.Alerts, s.Rule.Metric.IsMomentary(), false
	for uid, w := range o.Workloads {
		firing = firing || w.Firing
		a := v1alpha1.Alert{Workload: w.Name, UID: uid, Since: stamp(s.Now)}
		if momentary {
			a.Since = metav1.Unix(int64(w.Value), 0)
			if s.applies(o, w) && !s.expired(a) && !contains(tracked, a) && (len(tracked) < MaxAlerts || compareAlerts(a, tracked[0]) > 0) {
				found = append(found, a)
			}
		} else if s.confirmed(o, w) && !slices.ContainsFunc(tracked, func(b v1alpha1.Alert) bool { return b.UID == uid }) {
			a.Value = s.Rule.Unit().Format(w.Value)
			found = append(found, a)
		}
	}
	if !firing {
		return nil
	}
	slices.SortFunc(found, compareAlerts)
	return found
}

// resolve removes the alerts that have ended, and notifies about those that were announced.
func (s *Step) resolve(o *Observation) {
	s.Status.Alerts = slices.DeleteFunc(s.Status.Alerts, func(a v1alpha1.Alert) bool {
		return isMomentary(a) != s.Rule.Metric.IsMomentary() // The rule's metric has changed.
	})
	if s.backlogged() {
		return
	}
	var ended []v1alpha1.Alert
	s.Status.Alerts = slices.DeleteFunc(s.Status.Alerts, func(a v1alpha1.Alert) bool {
		if !s.hasEnded(o, a) {
			return false
		}
		w := o.Workloads[a.UID]
		if a.Value = ""; w.HasValue {
			a.Value = s.Rule.Unit().Format(w.Value)
		}
		if s.firingNotification(a) != nil && !s.silenced() {
			ended = append(ended, a)
		}
		return true
	})
	s.Add(v1alpha1.NotificationResolved, ended)
}

// ResolveAll ends the alerts of a deleted rule. The notification about them replaces all others.
func (s *Step) ResolveAll() {
	if len(s.Status.Alerts) == 0 {
		return
	}
	ended := slices.DeleteFunc(s.Status.Alerts, func(a v1alpha1.Alert) bool {
		return isMomentary(a) || s.firingNotification(a) == nil || s.silenced()
	})
	s.Status.Alerts, s.Status.Notifications = nil, nil
	s.Add(v1alpha1.NotificationResolved, ended)
}

// hasEnded reports whether the store shows that an alert's condition no longer holds, or that its workload is gone. A
// missing value shows neither.
func (s *Step) hasEnded(o *Observation, a v1alpha1.Alert) bool {
	w, known := o.Workloads[a.UID]
	if s.Rule.Metric.IsEvent() && w.HasValue && s.announced(a) {
		return false // The event lasts. Its duration can drop, because a restarted operator estimates the start.
	}
	return o.Settled && !isMomentary(a) && !o.predates(a) && !w.Firing && !s.holds(w) && (w.HasValue || w.Idle || !known)
}

// predates reports whether an alert may have started after the observation, which happens if the webhook has added it.
func (o *Observation) predates(a v1alpha1.Alert) bool { return o.Time.Before(a.Since.Add(time.Second)) }

// expire removes the momentary events that are no longer exported, unless they wait for their notification.
func (s *Step) expire() {
	s.Status.Alerts = slices.DeleteFunc(s.Status.Alerts, func(a v1alpha1.Alert) bool {
		return isMomentary(a) && s.expired(a) && (s.announced(a) || !s.backlogged())
	})
}

func (s *Step) expired(a v1alpha1.Alert) bool {
	return s.Now.Sub(a.Since.Time) > workloadmetrics.EventWindow
}

// repeat notifies again about the announced alerts, if nothing has happened for minRepeat.
func (s *Step) repeat(o *Observation, lastChange time.Time) {
	last := s.latestFiring()
	if last == nil || s.backlogged() || s.Now.Sub(last.Time.Time) < minRepeat || s.Now.Sub(lastChange) < minRepeat {
		return
	}
	var firing []v1alpha1.Alert
	for i := range s.Status.Alerts {
		if a, w := &s.Status.Alerts[i], o.Workloads[s.Status.Alerts[i].UID]; s.announced(*a) && s.confirmed(o, w) {
			a.Value = s.Rule.Unit().Format(w.Value)
			firing = append(firing, *a)
		}
	}
	s.Add(v1alpha1.NotificationFiring, firing)
}

// isMomentary reports whether an alert of a status is a momentary event. Only these alerts have no value.
func isMomentary(a v1alpha1.Alert) bool { return a.Value == "" }

func compareAlerts(a, b v1alpha1.Alert) int {
	return cmp.Or(a.Since.Compare(b.Since.Time), cmp.Compare(a.UID, b.UID))
}

func contains(alerts []v1alpha1.Alert, a v1alpha1.Alert) bool {
	return slices.ContainsFunc(alerts, func(b v1alpha1.Alert) bool { return a.UID == b.UID && a.Since.Equal(&b.Since) })
}
