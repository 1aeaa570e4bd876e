package booking

import (
	"time"

	"muster.sh/muster/scheduler/gang"
)

const (
	// Startup is the maximum time that a gang's members are expected to need to start running once there is capacity.
	Startup = 30 * time.Second
	// endSpacing, multiplied by a gang's start sequence number, is added to the gang's expected end. Every gang then
	// has a distinct expected end, so each gang that ends brings a booked start closer.
	endSpacing = time.Nanosecond
)

// Run holds the runtime information of a gang that has capacity, or that would get it now.
type Run struct {
	Gang gang.ID
	// Node is one of the gang's nodes. It is set only in an Outlook.
	Node string
	// Launched is the gang's start time, or zero if it started before this process. Start is the sequence number of
	// that start.
	Launched time.Time
	Start    uint64
	// Runtime is the expected runtime once the members are running, or zero if unknown. Samples is the number of the
	// application's earlier runs that Runtime is based on, or zero if the gang declares its runtime.
	Runtime time.Duration
	Samples int
	// Declared is the runtime that the gang itself declares, and TimeLimit is the time after which it is stopped. Each can be zero.
	Declared, TimeLimit time.Duration
	// Classes lists the gang's classes, most specific first.
	Classes []Class
	// RunsForever is true if the gang is not expected to end on its own.
	RunsForever bool
}

// End returns the expected end of a run according to its runtime, and whether that end is known.
func (r *Run) End() (at time.Time, known bool) {
	return r.Launched.Add(Startup + r.Runtime), r.Runtime > 0 && !r.Launched.IsZero()
}

// Ending is the expected end of a gang.
type Ending struct {
	Gang gang.ID
	At   time.Time
	// Known is true if the end follows from the gang's declared runtime or from earlier runs of its application.
	Known bool
	// Late is true if the gang has exceeded that runtime, so that its end is no longer known.
	Late bool
	// Runs is the number of earlier runs of similar gangs that the estimate is based on, if any.
	Runs int
}

// Ending returns the expected end of a run. It uses the run's Runtime until the gang has run longer than that.
// Otherwise it predicts the end from the finished runs of the same classes.
func (h *History) Ending(r *Run, now time.Time) Ending {
	if at, known := r.End(); known && at.After(now) {
		return Ending{Gang: r.Gang, At: at, Known: true, Runs: r.Samples}
	}
	left, runs := h.remaining(r.age(now), r.Classes...)
	return Ending{Gang: r.Gang, At: now.Add(Startup + left + time.Duration(r.Start)*endSpacing), Runs: runs, Late: r.Runtime > 0}
}

// Cost returns the product of a waiting gang's share of the cluster and its expected runtime in seconds.
func (h *History) Cost(r *Run, share float64, now time.Time) float64 {
	return share * (h.Ending(r, now).At.Sub(now) - Startup).Seconds()
}
