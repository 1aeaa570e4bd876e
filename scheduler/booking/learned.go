package booking

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"
)

// Runs is the persistent form of the latest runtimes of one class. The empty class stands for all gangs.
type Runs struct {
	Class
	// Seconds lists the runtimes in seconds, rounded up, oldest first.
	Seconds []int64 `json:"seconds"`
	// Used, which is set instead of Seconds for a class that is only a namespace, lists the parts of their declared runtimes that
	// the gangs used, oldest first.
	Used []float32 `json:"used,omitempty"`
}

// Count returns a number that increases with each recorded run.
func (h *History) Count() uint64 { return h.last }

// Learned returns the runs of the most recently used classes, up to the given number and oldest first, followed by the
// runs of all gangs. The used parts of declared runtimes come before them.
func (h *History) Learned(most int) []Runs {
	if len(h.took) == 0 {
		return nil
	}
	type known struct {
		Class
		*runs
	}
	all := make([]known, 0, len(h.runs))
	for c, r := range h.runs {
		all = append(all, known{c, r})
	}
	slices.SortFunc(all, func(a, b known) int { return cmp.Or(cmp.Compare(a.at, b.at), a.compare(&b.Class)) })
	all = all[max(len(all)-most, 0):]
	out := make([]Runs, 0, len(h.used)+len(all)+1)
	for _, namespace := range slices.Sorted(maps.Keys(h.used)) {
		out = append(out, Runs{Class: Class{Namespace: namespace}, Used: slices.Clip(h.used[namespace])})
	}
	for _, k := range all {
		out = append(out, Runs{Class: k.Class, Seconds: inSeconds(k.took)})
	}
	return append(out, Runs{Seconds: inSeconds(h.took)})
}

// Relearn imports the runs of an earlier History. The imported runs count as older than the runs that this History has
// recorded.
func (h *History) Relearn(all []Runs) {
	for i := range all {
		h.last++
		if namespace := all[i].Namespace; len(all[i].Used) > 0 {
			h.setUsed(namespace, slices.Concat(all[i].Used, h.used[namespace]))
			continue
		}
		took := inTime(all[i].Seconds)
		if all[i].Class == (Class{}) {
			h.took = newest(append(took, h.took...), maxTook)
			continue
		}
		r := h.of(all[i].Class)
		r.took = newest(append(took, r.took...), maxRuns)
	}
}

func inSeconds(took []time.Duration) []int64 {
	out := make([]int64, len(took))
	for i, t := range took {
		out[i] = int64((t + time.Second - 1) / time.Second)
	}
	return out
}

// inTime converts seconds to durations, and drops invalid values.
func inTime(seconds []int64) []time.Duration {
	out := make([]time.Duration, 0, len(seconds))
	for _, s := range seconds {
		if s >= 0 && s <= math.MaxInt64/int64(time.Second) {
			out = append(out, time.Duration(s)*time.Second)
		}
	}
	return out
}

// newest returns the last entries of took, up to the given number.
func newest[T any](took []T, most int) []T { return took[max(len(took)-most, 0):] }

func (c *Class) compare(other *Class) int {
	return cmp.Or(
		cmp.Compare(c.Namespace, other.Namespace), cmp.Compare(c.Queue, other.Queue), cmp.Compare(c.Application, other.Application),
		cmp.Compare(c.Stem, other.Stem), cmp.Compare(c.Shape, other.Shape))
}
