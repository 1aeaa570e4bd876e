package core

import (
	"time"

	"muster.sh/muster/scheduler/gang"
)

// Epoch is the sequence number of a plan. Each decision carries the epoch of its plan, and the acknowledgement repeats
// that epoch, so that a late acknowledgement can be recognized.
type Epoch uint64

// Decision is an action that the Machine orders. The decisions of one step must be started in order. The reservations
// that the decisions rely on are published on the Board before the first decision is handed out.
type Decision interface{ isDecision() }

// Release hands a waiting member to kube-scheduler. The member's Placement, which restricts the member to one node, is
// already published on the Board.
type Release struct {
	Gang  gang.ID
	Pod   gang.PodID
	Epoch Epoch
}

// OpenPreBind allows the members that were released with this epoch to bind their volumes and resource claims. It is
// issued when every required member of the gang has a node.
type OpenPreBind struct {
	Gang  gang.ID
	Epoch Epoch
}

// OpenLatch allows kube-scheduler to bind every member of a gang that was released with this epoch. The latch is the
// point just before binding at which the members wait for each other, and an open latch also admits members that arrive
// later.
type OpenLatch struct {
	Gang  gang.ID
	Epoch Epoch
}

// ShutLatch rejects every member that was released with this epoch and waits to be bound, now or later. Each rejected
// member is held again, which a Parked event reports.
type ShutLatch struct {
	Gang   gang.ID
	Epoch  Epoch
	Reason string
}

// CallBack cancels the binding cycle of a member that has lost its placement but is still in kube-scheduler, for
// example because the member waits for a volume. A Parked event acknowledges the CallBack. If the cycle cannot be
// canceled, Parked is sent when the cycle ends.
type CallBack struct {
	Gang   gang.ID
	Pod    gang.PodID
	Reason string
}

// StoreReservation persists the capacity that is held for a gang's roles whose pods are created later, so that this
// capacity survives a restart. Members are released only after ReservationStored acknowledges the write. With Epoch 0,
// StoreReservation only updates an existing object.
type StoreReservation struct {
	Gang  gang.ID
	Owner gang.Object
	Epoch Epoch
	Slots []ReservedSlot
	// Leaving records that the gang is being evicted and holds no capacity.
	Leaving bool
	// Lost is the number of required members that the gang has lost. The gang is evicted unless these members are
	// replaced.
	Lost int `json:",omitempty"`
	// Since is the time at which the gang's eviction began. For a waiting gang, Since is the time at which disruption
	// budgets began to block the eviction of the gang's victims.
	Since time.Time `json:",omitzero"`
}

// DropReservation deletes the object that StoreReservation stored.
type DropReservation struct{ Gang gang.ID }

// Evict orders the eviction of a bound member as soon as its disruption budget allows. It is acknowledged by Evicted,
// and is retried until it succeeds, fails permanently or is canceled by CancelEviction.
//
// Only the eviction of the whole gang is persisted, not each Evict: a new leader decides again which members remain to
// be evicted. Evicting a pod twice has no effect.
type Evict struct {
	Gang   gang.ID
	Pod    gang.PodID
	Reason string
	// Delete orders a deletion that ignores disruption budgets. The deletion replaces an earlier Evict of the pod.
	Delete bool `json:",omitempty"`
	// Grace, unless it is zero, limits the pod's termination grace period. With Drain, it also replaces a shorter period.
	Grace time.Duration `json:",omitempty"`
	Drain bool          `json:",omitempty"`
}

// CancelEviction cancels an Evict that has not completed.
type CancelEviction struct {
	Gang gang.ID
	Pod  gang.PodID
}

// Explain publishes the verdict that explains a gang's state. It is issued when the verdict code changes, and at a
// limited rate when only the reason changes. It is not issued when only the counts in the verdict change.
type Explain struct {
	Gang    gang.ID
	Owner   gang.Object
	Verdict gang.Verdict
	// Waiting lists the members whose pods wait for a node.
	Waiting []gang.PodID
	// Gated is true if the gang has pods with scheduling gates, which are not in Waiting.
	Gated bool `json:",omitempty"`
}

// ExplainExtra publishes a verdict on one pod: a member beyond the gang's minimum size, or a pod that was created after
// its gang was refused.
type ExplainExtra struct {
	Gang    gang.ID
	Pod     gang.PodID
	Verdict gang.Verdict
}

// Status reports a gang's member counts, for the status of the object that owns the gang.
type Status struct {
	Gang  gang.ID
	Owner gang.Object
	Phase Phase
	// Members is the number of existing members, Bound is the number of bound members, and Min is the number of
	// required members.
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
