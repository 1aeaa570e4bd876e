package core

import (
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
)

// Start is the expected start of a waiting gang.
type Start struct {
	// At is the latest time at which the gang is promised to start, and Nodes is the number of nodes reserved for it. If
	// there is no promise, At is zero and Unknown gives the reason.
	At      time.Time `json:"at,omitzero"`
	Nodes   int       `json:"nodes,omitempty"`
	Unknown string    `json:"unknown,omitempty"`
	// Estimate is the booked time, if other gangs can still go first.
	Estimate time.Time `json:"estimate,omitzero"`
	// Moved is the reason why the start is now later than the start that was reported before.
	Moved string `json:"moved,omitempty"`
	// Overrun is true if that reason is a gang that runs longer than expected.
	Overrun bool `json:"-"`
}

const waitsForLimit = "it waits for a limit on running jobs or per user"

// startOf returns the expected start of a gang, or nil if the gang is not waiting.
func (m *Machine) startOf(g *group) *Start {
	switch b, gone := m.holds.Booking(g.decl.ID), m.victimsGoneBy(g); {
	case g.phase != Waiting:
		return nil
	case g.hasClaimProblem():
		return &Start{Unknown: "it waits for its volumes"}
	case g.isUnplaceable():
		return &Start{Unknown: "its constraints cannot be met"}
	case !gone.IsZero(): // A notice is withdrawn if the fair shares no longer justify it.
		return &Start{Estimate: gone, Nodes: len(g.preempts.Takes), Unknown: "it starts as soon as the preempted pods have ended"}
	case g.preempts != nil:
		return &Start{Unknown: "it starts as soon as the preempted pods have ended"}
	case g.overCap() != nil:
		return &Start{Unknown: waitsForLimit}
	case b == nil && g.verdictCode() == gang.InWindow:
		return startAfterWindows(m, g)
	case b == nil && g.attempt.usesLent:
		return &Start{Unknown: "lent capacity is not reserved"}
	case b == nil && g.attempt.heldByServices:
		return &Start{Unknown: "it waits for workloads that do not end by themselves"}
	case b == nil && g.isVetoed():
		return &Start{Unknown: "kube-scheduler has rejected the nodes that have capacity"}
	case b == nil && !g.bookedFor.IsZero():
		return &Start{Unknown: "its reserved time was given up", Moved: booking.TookCapacity}
	case b == nil && m.holds.IsAtLimit(new(g.rank())):
		return &Start{Unknown: "its queue or the cluster has as many reserved times as are allowed; until it gets one, smaller jobs can go first"}
	case b == nil:
		return &Start{Unknown: "only the next job to start on these nodes gets a reserved time; until then, smaller jobs can go first"}
	case !b.Known:
		return &Start{Nodes: len(b.On), Unknown: b.WhyUnknown, Moved: b.WhyLater, Overrun: g.delayedByOverrun}
	case !b.Promised:
		return &Start{Estimate: b.At, Nodes: len(b.On), Unknown: "other jobs can still go first", Moved: b.WhyLater, Overrun: g.delayedByOverrun}
	default:
		return &Start{At: b.At, Nodes: len(b.On), Moved: b.WhyLater, Overrun: g.delayedByOverrun}
	}
}

// Booked returns the expected start of each waiting gang that has a booking.
func (m *Machine) Booked() map[gang.ID]Start {
	starts := map[gang.ID]Start{}
	for _, h := range m.holds.Bookings() {
		if s := m.startOf(m.groups[h.Gang]); s != nil {
			starts[h.Gang] = *s
		}
	}
	return starts
}
