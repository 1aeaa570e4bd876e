package core

import (
	"time"

	"muster.sh/muster/scheduler/gang"
)

// Epoch numbers the plans that were made. Orders carry the epoch of their
// plan and acknowledgements return it, so that a late answer is recognised.
type Epoch uint64

// Decision is an order of the machine to the world. Orders of one step are to
// be begun in the order given; the capacity that they rely on is on the Board
// before the first of them is handed out.
type Decision interface{ isDecision() }

// Release hands a held member to kube-scheduler. Its Placement, with the only
// node that it may run on, is on the Board.
type Release struct {
	Gang  gang.ID
	Pod   gang.PodID
	Epoch Epoch
}

// OpenPreBind lets those members of a gang that wait with this epoch have their volumes
// and resource claims bound. Every member of the minimum has its node.
type OpenPreBind struct {
	Gang  gang.ID
	Epoch Epoch
}

// OpenLatch lets every member of a gang that waits at the latch with this
// epoch, or comes to it later, be bound.
type OpenLatch struct {
	Gang  gang.ID
	Epoch Epoch
}

// ShutLatch turns back every member that waits at the latch with this epoch,
// or comes to it later: it goes back to the hold as Parked.
type ShutLatch struct {
	Gang   gang.ID
	Epoch  Epoch
	Reason string
}

// CallBack ends the binding cycle of a member that has lost its place and has not come
// back by itself: it waits for a volume, say. It is answered by Parked; where the cycle
// can't be ended that comes when it has ended by itself.
type CallBack struct {
	Gang   gang.ID
	Pod    gang.PodID
	Reason string
}

// StoreReservation makes the capacity held for a gang outlive this process: that of
// the roles of which members are expected. It is acknowledged by
// ReservationStored, and no member is released before. With Epoch 0 it only
// brings an object already stored up to date.
type StoreReservation struct {
	Gang  gang.ID
	Owner gang.Object
	Epoch Epoch
	Slots []ReservedSlot
	// Leaving makes it outlive this process that the gang goes, with nothing held.
	Leaving bool
	// Lost are members of the minimum that must be replaced, or the gang goes.
	Lost int `json:",omitempty"`
	// Since is when it began to go. Of a gang that waits it is since when disruption budgets
	// keep others from going for it.
	Since time.Time `json:",omitzero"`
}

// DropReservation removes what StoreReservation stored.
type DropReservation struct{ Gang gang.ID }

// Evict has a bound member evicted, as soon as its disruption budget allows. It is
// acknowledged by Evicted, and tried again until it is done, CancelEviction takes it back,
// or it fails for good.
//
// It is not stored, but that the gang goes is: a new leader decides anew who of it is
// still to be evicted. Evicting a pod a second time changes nothing.
type Evict struct {
	Gang   gang.ID
	Pod    gang.PodID
	Reason string
	// Delete has it deleted, whatever budgets allow. It takes the place of an order without.
	Delete bool `json:",omitempty"`
}

// CancelEviction takes an Evict back that is not done yet.
type CancelEviction struct {
	Gang gang.ID
	Pod  gang.PodID
}

// Explain publishes why a gang is where it is. It is decided when the verdict's kind
// changes, and where that stays and the reason doesn't, at a bounded pace: never for new counts.
type Explain struct {
	Gang    gang.ID
	Owner   gang.Object
	Verdict gang.Verdict
	// Waiting are the members that have a pod and wait.
	Waiting []gang.PodID
	// Gated is true if the gang has pods with scheduling gates, which are not in Waiting.
	Gated bool `json:",omitempty"`
}

// ExplainExtra shows a verdict on one pod only: a member above the minimum, or a pod that came after its gang was refused.
type ExplainExtra struct {
	Gang    gang.ID
	Pod     gang.PodID
	Verdict gang.Verdict
}

// Status reports a gang's counts for the status of its owner.
type Status struct {
	Gang  gang.ID
	Owner gang.Object
	Phase Phase
	// Members that are there, those bound among them, and the minimum.
	Members, Bound, Min int
}

func (Release) isDecision()          {}
func (OpenPreBind) isDecision()      {}
func (OpenLatch) isDecision()        {}
func (ShutLatch) isDecision()        {}
func (CallBack) isDecision()         {}
func (StoreReservation) isDecision() {}
func (DropReservation) isDecision()  {}
func (Evict) isDecision()            {}
func (CancelEviction) isDecision()   {}
func (Explain) isDecision()          {}
func (ExplainExtra) isDecision()     {}
func (Status) isDecision()           {}
