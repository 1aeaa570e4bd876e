package core

import (
	"time"

	"muster.sh/muster/scheduler/affinity"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// Event is an input to the Machine. Each event is processed with a timestamp, so that a recorded history replays to the
// same decisions.
type Event interface{ isEvent() }

// NodeSet reports a new or changed node.
type NodeSet struct{ Node cluster.Node }

// NodesSet reports nodes that one cause has changed, such as a new Flavor. A gang that needs several of them must never see only some.
type NodesSet struct{ Nodes []cluster.Node }

// NodeGone reports that a node was removed.
type NodeGone struct{ Name string }

// ZonesReported carries a node's report of its NUMA zones. The node's alignment policy arrives earlier, in NodeSet.
type ZonesReported struct {
	Node   string
	Report cluster.ZoneReport
}

// Member is a pod that belongs to a gang, as reported by its source.
type Member struct {
	ID        gang.PodID `json:"id"`
	Namespace string     `json:"namespace"`
	Name      string     `json:"name"`
	Gang      gang.ID    `json:"gang"`
	Role      string     `json:"role"`
	Shape     gang.Shape `json:"shape"`
	Created   time.Time  `json:"created"`
	// Labels holds the pod's labels, which pod affinity and topology spread can select.
	Labels map[string]string `json:"labels,omitempty"`
	// Bound is the time at which the pod was bound. It is zero if the pod is unbound or the time is unknown.
	Bound time.Time `json:"bound,omitzero"`
	// Deleted is the time at which the pod began to terminate, or zero.
	Deleted time.Time `json:"deleted,omitzero"`
	// Priority is the pod's priority. A gang has the highest priority of its members.
	Priority int64 `json:"priority,omitempty"`
	// NeverPreempts is true if the pod must not preempt running pods of lower priority.
	NeverPreempts bool `json:"meek,omitempty"`
	// ClaimProblem is the reason why kube-scheduler would reject an unbound pod for the state of a PersistentVolumeClaim.
	ClaimProblem string `json:"claimProblem,omitempty"`
	// AwaitsProvisioner is true if that problem ends when a provisioner has created the volume.
	AwaitsProvisioner bool `json:"awaitsProvisioner,omitempty"`
	// Starting is true for a driver that is not running yet, and so cannot have created the expected members.
	Starting bool `json:"starting,omitempty"`
	// Saved is the time of the gang's last checkpoint, as reported by this pod. It is zero if the pod reports no
	// checkpoint.
	Saved time.Time `json:"saved,omitzero"`
	// IdleDeadline is the time after which the operators suspend the gang, unless it uses its GPUs. Only explanations use it.
	IdleDeadline time.Time `json:"idleDeadline,omitzero"`
	// Notice is the preemption notice that is stored on the pod.
	Notice Notice `json:"notice,omitzero"`
	// NoticeHidden is true if the annotation that shows the notice to the pod's programs was removed.
	NoticeHidden bool `json:"noticeHidden,omitempty"`
	// ReportsCheckpoint is true if the pod signals a checkpoint during a notice, and Checkpointed is true once it has.
	ReportsCheckpoint bool `json:"reportsCheckpoint,omitempty"`
	Checkpointed      bool `json:"checkpointed,omitempty"`
	// AwaitsResize is true if the node has no room for the new size of the pod.
	AwaitsResize bool `json:"awaitsResize,omitempty"`
	// Replaceable is true if the gang continues without the pod and replaces it, as Spark does with an executor.
	Replaceable bool `json:"replaceable,omitempty"`
	// Drains is true if the pod hands its data to other members while it terminates.
	Drains bool `json:"drains,omitempty"`
	// Controller is the UID of the pod's controller, if the pod is a single-pod gang.
	Controller string `json:"controller,omitempty"`
	// Deployment and Template are the name of the pod's Deployment, if it has one, and the hash of its pod template.
	Deployment string `json:"deployment,omitempty"`
	Template   string `json:"template,omitempty"`
	// ReplicaType is the pod's role in a training job, such as chief or worker. Only explanations use it.
	ReplicaType string `json:"replicaType,omitempty"`
	// User identifies the person who submitted the pod's workload, if admission has checked the name. It is never the name of a namespace.
	User string `json:"user,omitempty"`
	// FormerHome is the queue in which a running pod's gang started, if its namespace has named another queue since then.
	FormerHome string `json:"formerHome,omitempty"`
	// UnverifiedHome is true if a tenant could have written FormerHome. It then applies only if the namespace may use that queue.
	UnverifiedHome bool `json:"unverifiedHome,omitempty"`
	// Budgets lists the disruption budgets that cover the pod. It is usually empty.
	Budgets []string `json:"budgets,omitempty"`
	// RestartsGang is true if the pod has lost its GPU, and is terminating together with the other members.
	RestartsGang bool `json:"restartsGang,omitempty"`
}

// PodSet reports a new or changed pod that has not finished. The pod is either bound to a node, by any scheduler, or a
// pending member of a gang.
type PodSet struct {
	// Pod describes the capacity that the pod uses. Pod.Node is empty while the pod is pending.
	Pod cluster.Pod
	// Member is nil for pods that belong to no gang.
	Member *Member
	// Labels and Repels are set instead of Member for such pods.
	Labels map[string]string `json:",omitempty"`
	Repels []gang.PodTerm    `json:",omitempty"`
	// Terminating is true for a pod that is being deleted. The pod uses capacity until it is gone, but no longer counts
	// as a member.
	Terminating bool
}

func (e *PodSet) neighbor() affinity.Pod {
	p := affinity.Pod{
		Gang: e.Pod.Gang, Namespace: e.Pod.Namespace, Node: e.Pod.Node, Labels: e.Labels, Repels: e.Repels, Terminating: e.Terminating,
	}
	if e.Member != nil {
		p.Namespace, p.Labels, p.Repels = e.Member.Namespace, e.Member.Labels, e.Member.Shape.Repels
	}
	return p
}

// End is how a pod ended.
type End string

// The ways in which a pod can end. Deleted applies only to pods that had not failed.
const (
	Succeeded End = "Succeeded"
	Failed    End = "Failed"
	Deleted   End = "Deleted"
)

// PodGone reports that a pod ended or was deleted, and no longer uses capacity.
type PodGone struct {
	ID  gang.PodID
	End End
}

// GangSet reports a new or changed gang.
type GangSet struct {
	Gang gang.Gang
	// Replaces is an earlier run of the same job, which ends with this event and leaves its capacity to Gang.
	Replaces gang.ID `json:",omitempty"`
}

// GangRefused reports that a gang's declaration is invalid. Verdict names the invalid setting and how to fix it.
type GangRefused struct {
	ID      gang.ID
	Owner   gang.Object
	Created time.Time
	Verdict gang.Verdict
}

// GangGone reports that a gang ended or was deleted, for example because its driver ended or its PodGroup was deleted.
// The gang's capacity is freed, except for the capacity of pods that still run.
type GangGone struct{ ID gang.ID }

// RunsLearned is sent at startup with the runtime history that a previous leader had collected by time At, and the
// backfill decisions based on that history.
type RunsLearned struct {
	At   time.Time      `json:"at"`
	Runs []booking.Runs `json:"runs"`
	// Backfilled lists the gangs that started ahead of a still waiting gang because their runtime was predicted to be
	// short.
	Backfilled []Backfilled `json:"backfilled,omitempty"`
	// Holds lists the booked gangs and the preemptors, in the order in which they are served.
	Holds []StoredHold `json:"holds,omitempty"`
	// Raising lists the running gangs that lack members only because they have raised their minimum. In the cluster, they look like
	// gangs whose start was interrupted.
	Raising []gang.ID `json:"raising,omitempty"`
	// Past holds the past usage of the queues that have a half-life.
	Past []queue.PastUsage `json:"past,omitempty"`
}

// IsEmpty reports whether there is nothing to restore.
func (e RunsLearned) IsEmpty() bool {
	return len(e.Runs)+len(e.Backfilled)+len(e.Holds)+len(e.Raising)+len(e.Past) == 0
}

// StoredHold records that a gang has won its turn. A new leader cannot derive that from the cluster, because it depends on the
// order of past events.
type StoredHold struct {
	Gang  gang.ID  `json:"gang"`
	Nodes []string `json:"nodes,omitempty"`
	// Promised is the guaranteed start, or the zero time.
	Promised time.Time `json:"promised,omitzero"`
	// Queue and Resource name the limit, if the gang waits for quota instead of nodes.
	Queue    string `json:"queue,omitempty"`
	Resource string `json:"resource,omitempty"`
	// Entitled is true if the gang has been within its static share.
	Entitled bool `json:"entitled,omitempty"`
	// Preempts is true if the gang waits for victims. Growth is the number of optional members that it preempts for.
	Preempts bool `json:"preempts,omitempty"`
	Growth   int  `json:"growth,omitempty"`
}

// Backfilled records that the gang in Gang started ahead of the gang in Before, because it was expected to end by
// Until. Runs is the number of earlier runs that the prediction is based on.
type Backfilled struct {
	Gang   gang.ID   `json:"gang"`
	Before gang.ID   `json:"before"`
	Until  time.Time `json:"until"`
	Runs   int       `json:"runs,omitempty"`
	// Declared is the runtime that the gang declared when it started, or zero.
	Declared time.Duration `json:"declared,omitempty"`
}

// PastRun is sent at startup for a gang that finished earlier, to help predict the runtime of other gangs. Application
// is the tenant's name for the workload, and may be empty.
type PastRun struct {
	Namespace, Application string
	Took                   time.Duration
	// Ended is the time at which the run ended. A history that was saved after that time already includes the run.
	Ended time.Time `json:",omitzero"`
}

// ReservationFound is sent at startup for a reservation that a previous leader stored. The reservation is validated
// against its owner before it is used.
type ReservationFound struct {
	Gang  gang.ID
	Owner gang.Object
	Slots []ReservedSlot
	// Leaving is true if the gang was being evicted.
	Leaving bool
	// Lost is the number of required members that the gang has lost. The gang is evicted unless these members are
	// replaced.
	Lost int `json:",omitempty"`
	// Since is the time at which the gang's eviction began, or at which disruption budgets began to block preemption
	// for the gang.
	Since time.Time `json:",omitzero"`
}

// ReservedSlot is the stored form of the capacity for one member in a Reservation.
type ReservedSlot struct {
	Role string `json:"role"`
	Node string `json:"node"`
}

// Synced reports that every source has delivered its initial objects. The Machine makes no decision before this event.
type Synced struct{}

// Assumed reports that kube-scheduler has chosen a node for a pod that belongs to no gang. Binding the pod can still
// fail.
type Assumed struct{ Pod cluster.Pod }

// AssumeReverted cancels an Assumed event.
type AssumeReverted struct{ ID gang.PodID }

// BudgetSet reports how many evictions a disruption budget currently allows.
type BudgetSet struct {
	Name    string
	Allowed int
}

// BudgetGone reports that a disruption budget was removed.
type BudgetGone struct{ Name string }

// QueueSet reports a new or changed queue.
type QueueSet struct{ Queue queue.Spec }

// QueueGone reports that a queue was removed. Existing usage stays charged to that queue.
type QueueGone struct{ Name string }

// NamespaceSet sets the default queue of a namespace. Gangs that name no queue are charged to the default queue, and
// every gang of the namespace may use that queue. An empty Queue removes the default.
type NamespaceSet struct{ Name, Queue string }

// HoursSpent reports the GPU hours that each queue has used in this month, without its descendants.
type HoursSpent struct{ ByQueue map[string]float64 }

// WindowsSet replaces all maintenance windows and reservations. It is also sent when a window begins or ends.
type WindowsSet struct{ Windows []window.Window }

// NodeChosen reports the node that kube-scheduler has chosen for a member that was free to choose its node. From then
// on kube-scheduler counts the pod on that node, although volume binding can still take a long time.
type NodeChosen struct {
	ID    gang.PodID
	Epoch Epoch
	Node  string
}

// AtPreBind reports that a member has a node and waits to bind its volumes and resource claims. It is sent only for
// members that have volumes or resource claims.
type AtPreBind struct {
	ID    gang.PodID
	Epoch Epoch
}

// AtLatch reports that a member has completed every scheduling step except binding, and waits for the other members of
// its gang.
type AtLatch struct {
	ID    gang.PodID
	Epoch Epoch
}

// Parked reports that a released member has left kube-scheduler and is held again, because its scheduling cycle failed
// or the gang's start was canceled. Node and Reason describe the failed check. Veto is false if the member returned
// only because its plan was canceled. Node is empty if the member was free to choose a node and found none.
type Parked struct {
	ID     gang.PodID
	Epoch  Epoch
	Veto   bool
	Node   string
	Plugin string
	Reason string
	// Passing is true if the rejection is transient. A transient rejection comes from a capacity or taint check that
	// the planner also makes, which means that kube-scheduler's cache and Muster's ledger briefly disagree about pods
	// or nodes. Such a rejection expires quickly.
	Passing bool
	// Everywhere is true if the rejection does not depend on the node, as for a volume that is not bound yet.
	Everywhere bool `json:",omitempty"`
	// BindFailed is true if the member was allowed to be bound and the binding itself failed.
	BindFailed bool
	// ClaimChanged reports that a volume or resource claim changed during the scheduling cycle, usually because another
	// member bound that claim.
	ClaimChanged bool `json:",omitempty"`
}

// ReservationStored acknowledges StoreReservation.
type ReservationStored struct {
	Gang  gang.ID
	Epoch Epoch
	// Err is empty on success.
	Err string
}

// Evicted reports the result of an Evict. On success the member is terminating or already gone.
type Evicted struct {
	ID gang.PodID
	// Err is the reason why the pod cannot be evicted. It is empty on success.
	Err string
	// Again is true if the eviction is retried automatically, because a disruption budget currently refuses it or the
	// API server is unreachable. Only the first such failure is reported. An error without Again is permanent.
	Again bool
}

// Tick advances the time when no other event occurs. Deadlines are compared only with event timestamps.
type Tick struct{}

// Kinds returns one event of each type.
func Kinds() []Event {
	return []Event{
		NodeSet{}, NodeGone{}, ZonesReported{}, PodSet{}, PodGone{}, GangSet{}, GangRefused{}, GangGone{}, RunsLearned{}, PastRun{},
		ReservationFound{}, Synced{}, Assumed{}, AssumeReverted{}, BudgetSet{}, BudgetGone{}, QueueSet{}, QueueGone{}, NamespaceSet{},
		HoursSpent{}, WindowsSet{}, NodesSet{},
		NodeChosen{}, AtPreBind{}, AtLatch{}, Parked{}, ReservationStored{}, Evicted{}, CapacityRequestFound{}, Tick{},
		PlanChecked{},
	}
}

func (NodeSet) isEvent()           {}
func (NodesSet) isEvent()          {}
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
func (HoursSpent) isEvent()        {}
func (WindowsSet) isEvent()        {}
func (NodeChosen) isEvent()        {}
func (AtPreBind) isEvent()         {}
func (AtLatch) isEvent()           {}
func (Parked) isEvent()            {}
func (ReservationStored) isEvent() {}
func (Evicted) isEvent()           {}
func (Tick) isEvent()              {}
