package core

import (
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// Event is something that happened outside of the machine. Events carry their
// time, so that a recorded history replays to the same decisions.
type Event interface{ isEvent() }

// NodeSet tells of a new or changed node.
type NodeSet struct{ Node cluster.Node }

// NodeGone tells that a node was removed.
type NodeGone struct{ Name string }

// ZonesReported tells what a node says of its NUMA zones. How the node aligns pods
// is told before, by NodeSet.
type ZonesReported struct {
	Node   string
	Report cluster.ZoneReport
}

// Member is a pod of a gang, as its source sees it.
type Member struct {
	ID        gang.PodID `json:"id"`
	Namespace string     `json:"namespace"`
	Name      string     `json:"name"`
	Gang      gang.ID    `json:"gang"`
	Role      string     `json:"role"`
	Shape     gang.Shape `json:"shape"`
	Created   time.Time  `json:"created"`
	// Bound is when it got its node; zero while it has none, and where nobody knows.
	Bound time.Time `json:"bound,omitzero"`
	// Priority of the pod. A gang has that of its member with the highest.
	Priority int64 `json:"priority,omitempty"`
	// NeverPreempts says that its priority takes no capacity from others that run.
	NeverPreempts bool `json:"meek,omitempty"`
	// Starting says that it is a driver that doesn't run yet, and so can't have created the
	// members that are expected.
	Starting bool `json:"starting,omitempty"`
	// Saved is when it says that the work of its gang was saved last; zero if it doesn't.
	Saved time.Time `json:"saved,omitzero"`
	// Controller is the UID of the controller of a pod that is a gang by itself.
	Controller string `json:"controller,omitempty"`
	// Deployment and Template are the name of the pod's Deployment, if it has one, and the hash of its pod template.
	Deployment string `json:"deployment,omitempty"`
	Template   string `json:"template,omitempty"`
	// Budgets are the names of the disruption budgets that count it; mostly none.
	Budgets []string `json:"budgets,omitempty"`
}

// PodSet tells of a new or changed pod that is not finished: one that is bound
// to a node, whoever bound it, or one that waits and is a member of a gang.
type PodSet struct {
	// Pod tells what capacity it takes; Pod.Node is empty while it waits.
	Pod cluster.Pod
	// Member is nil for pods that belong to no gang.
	Member *Member
	// Terminating pods count until they are gone, but are no longer members.
	Terminating bool
}

// End is how a pod ended.
type End string

// How pods end. Deleted pods had not failed before.
const (
	Succeeded End = "Succeeded"
	Failed    End = "Failed"
	Deleted   End = "Deleted"
)

// PodGone tells that a pod ended or was deleted and takes no capacity any more.
type PodGone struct {
	ID  gang.PodID
	End End
}

// GangSet declares a gang, or changes it.
type GangSet struct{ Gang gang.Gang }

// GangRefused tells that a gang can't be understood as it was sent. Verdict
// says which setting is wrong and how to mend it.
type GangRefused struct {
	ID      gang.ID
	Owner   gang.Object
	Created time.Time
	Verdict gang.Verdict
}

// GangGone tells that a gang ended or was deleted: the driver has ended, the
// PodGroup is gone. All its capacity is free again, but for pods that still run.
type GangGone struct{ ID gang.ID }

// RunsLearned tells at the start what an earlier leader had learned by a time of how long gangs run, and
// what it has done because of that.
type RunsLearned struct {
	At   time.Time      `json:"at"`
	Runs []booking.Runs `json:"runs"`
	// Backfilled are those that had passed another gang on a forecast, which still waited.
	Backfilled []Backfilled `json:"backfilled,omitempty"`
}

// Backfilled is a gang that has started before another one, because similar ones had ended by Until: so
// many Runs tell that.
type Backfilled struct {
	Gang   gang.ID   `json:"gang"`
	Before gang.ID   `json:"before"`
	Until  time.Time `json:"until"`
	Runs   int       `json:"runs,omitempty"`
}

// PastRun tells at the start of a gang that has run to its end before: others are expected to take as
// long. Application is what its tenant calls it, and may be empty.
type PastRun struct {
	Namespace, Application string
	Took                   time.Duration
	// Ended is when it had. What was learned by then has it already.
	Ended time.Time `json:",omitzero"`
}

// ReservationFound tells at the start of a reservation that an earlier leader
// stored. It is a claim, checked against its owner before it is used.
type ReservationFound struct {
	Gang  gang.ID
	Owner gang.Object
	Slots []ReservedSlot
	// Leaving says that the gang was going.
	Leaving bool
	// Lost are members of the minimum that must be replaced, or the gang goes.
	Lost int `json:",omitempty"`
	// Since is when the gang began to go, or to be held up by disruption budgets.
	Since time.Time `json:",omitzero"`
}

// ReservedSlot is capacity for one member as a Reservation stores it.
type ReservedSlot struct {
	Role string `json:"role"`
	Node string `json:"node"`
}

// Synced tells that every source has delivered all that existed at the start.
// Nothing is decided before it.
type Synced struct{}

// Assumed tells that kube-scheduler's own cycle has chosen a node for a pod
// that belongs to no gang. Its bind may still fail.
type Assumed struct{ Pod cluster.Pod }

// AssumeReverted takes an Assumed back.
type AssumeReverted struct{ ID gang.PodID }

// BudgetSet tells how many more of the pods that a disruption budget counts may be
// evicted now.
type BudgetSet struct {
	Name    string
	Allowed int
}

// BudgetGone tells that a disruption budget was removed.
type BudgetGone struct{ Name string }

// QueueSet declares a queue, or changes it.
type QueueSet struct{ Queue queue.Spec }

// QueueGone tells that a queue was removed. What was charged to it still is.
type QueueGone struct{ Name string }

// NamespaceSet tells which queue gangs of a namespace charge that name none, and that
// all of its gangs may charge; an empty one takes that back.
type NamespaceSet struct{ Name, Queue string }

// NodeChosen tells that the cycle of a member that roams has chosen a node. From then on
// kube-scheduler counts it there, though a volume may still take long.
type NodeChosen struct {
	ID    gang.PodID
	Epoch Epoch
	Node  string
}

// AtPreBind tells that a member has its node, and waits to have its volumes and resource
// claims bound. Of members that have none to bind it is not told.
type AtPreBind struct {
	ID    gang.PodID
	Epoch Epoch
}

// AtLatch tells that a member has passed everything but its bind, and waits.
type AtLatch struct {
	ID    gang.PodID
	Epoch Epoch
}

// Parked tells that a released member is back in the hold: its cycle failed,
// or the latch was shut. Node and Reason are of the check that failed; Veto is
// false where the member was only turned back because its plan had gone. Node is
// empty where a member that roams found none.
type Parked struct {
	ID     gang.PodID
	Epoch  Epoch
	Veto   bool
	Node   string
	Plugin string
	Reason string
	// Passing says that the veto is of a check that the plan has made too, of capacity or of
	// taints: for a moment kube-scheduler's book knows of pods or nodes what ours does not, or
	// the other way round. It does not hold for long.
	Passing bool
	// BindFailed says that the latch had opened and the bind itself failed.
	BindFailed bool
	// ClaimChanged reports that a claim changed during the cycle, usually because another member bound it.
	ClaimChanged bool `json:",omitempty"`
}

// ReservationStored acknowledges StoreReservation.
type ReservationStored struct {
	Gang  gang.ID
	Epoch Epoch
	// Err is empty on success.
	Err string
}

// Evicted tells what became of an Evict. On success the member is being deleted,
// or gone already.
type Evicted struct {
	ID gang.PodID
	// Err says why it can't be evicted; it is empty on success.
	Err string
	// Again says that it is tried again by itself: a disruption budget refuses it for
	// now, or the API server is out of reach. That is told once only. Without it the
	// eviction has failed for good.
	Again bool
}

// Tick tells the time when nothing else happens. Deadlines are judged by the
// time of events only.
type Tick struct{}

// Kinds has one event of each kind.
func Kinds() []Event {
	return []Event{
		NodeSet{}, NodeGone{}, ZonesReported{}, PodSet{}, PodGone{}, GangSet{}, GangRefused{}, GangGone{}, RunsLearned{}, PastRun{},
		ReservationFound{}, Synced{}, Assumed{}, AssumeReverted{}, BudgetSet{}, BudgetGone{}, QueueSet{}, QueueGone{}, NamespaceSet{},
		NodeChosen{}, AtPreBind{}, AtLatch{}, Parked{}, ReservationStored{}, Evicted{}, CapacityRequestFound{}, Tick{},
		PlanChecked{},
	}
}

func (NodeSet) isEvent()           {}
func (NodeGone) isEvent()          {}
func (ZonesReported) isEvent()     {}
func (PodSet) isEvent()            {}
func (PodGone) isEvent()           {}
func (GangSet) isEvent()           {}
func (GangRefused) isEvent()       {}
func (GangGone) isEvent()          {}
func (RunsLearned) isEvent()       {}
func (PastRun) isEvent()           {}
func (ReservationFound) isEvent()  {}
func (Synced) isEvent()            {}
func (Assumed) isEvent()           {}
func (AssumeReverted) isEvent()    {}
func (BudgetSet) isEvent()         {}
func (BudgetGone) isEvent()        {}
func (QueueSet) isEvent()          {}
func (QueueGone) isEvent()         {}
func (NamespaceSet) isEvent()      {}
func (NodeChosen) isEvent()        {}
func (AtPreBind) isEvent()         {}
func (AtLatch) isEvent()           {}
func (Parked) isEvent()            {}
func (ReservationStored) isEvent() {}
func (Evicted) isEvent()           {}
func (Tick) isEvent()              {}
