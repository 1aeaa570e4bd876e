// Package estimate predicts when waiting gangs start. No scheduling decision depends on it.
//
// Simulate draws a runtime for each gang from earlier runs, and runs the queue order (queue.Turn) and the admission decision
// (admission.Table) forward on a private ledger. It does so several times, which gives a distribution of starts for each
// gang. It knows nothing of later arrivals and begins no preemptions, so a Calibration corrects the ranges from the
// starts that really happened.
package estimate

import (
	"time"
	"unique"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// MaxWaiters is the number of waiting gangs that a Snapshot holds at most.
const MaxWaiters = 1000

// Snapshot is the input of a simulation. It shares no mutable state with the scheduler, so any goroutine can use it.
type Snapshot struct {
	Now   time.Time
	Nodes []*cluster.Node
	// Pods includes reserved capacity. The pods of gangs that are not in Running never end.
	Pods    []cluster.Pod
	Windows []window.Window
	// Queues holds the charges of the running gangs, and no waiting gangs.
	Queues  *queue.Tree
	History *booking.History
	Running []booking.Run
	// Waiters begins with the gangs that have a hold, in the order of the holds.
	Waiters []Waiter
	// Depth and ForecastGrace are the scheduler's options for backfill.
	Depth         int
	ForecastGrace time.Duration
	// Only, if set, is the one gang whose start is needed.
	Only gang.ID
}

// Waiter is a waiting gang.
type Waiter struct {
	Run  booking.Run
	Rank admission.Rank
	// Options lists the ways in which the gang can start. It waits for the first.
	Options []Option
	// Request is equal for the gangs of a queue that need the same capacity and quota. Kind also requires the same expected runtime.
	Request, Kind unique.Handle[string]
	// NotBefore is the end of a backoff, or zero.
	NotBefore time.Time
	// IsInadmissible is true if the scheduler has found that no end of other gangs lets the gang start.
	IsInadmissible bool
	// AwaitsWindow is true if the gang needs nodes that a window has closed.
	AwaitsWindow bool
	// Evictable is true if the gang can be backfilled because of a predicted runtime.
	Evictable bool
	// Stay has no IsIn.
	Stay window.Stay
	// Booking holds the forecast of the gang's hold and the rights that follow from it, or is nil.
	Booking *admission.Hold
}

// Option is one assignment of a gang to pools.
type Option struct {
	// Request must be the result of Request.Detached.
	Request planner.Request
	Demand  queue.Demand
	Class   admission.Class
	// Pods is equal for equal requests.
	Pods unique.Handle[string]
}
