package gang

import (
	"cmp"
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
)

// Code is the machine-readable kind of a Verdict, which explains a gang's state. The type Words holds the
// human-readable text.
type Code string

// The verdict codes, in the order in which they occur during a gang's lifetime.
const (
	// Collecting means that some pods of the gang, or the object that defines the gang, do not exist yet.
	Collecting Code = "Collecting"
	// Refused means that the user's settings are invalid. Verdict.Detail names the invalid key and the fix. The gang
	// waits until the settings are changed, and does not block other gangs.
	Refused Code = "Refused"
	// TooBig means that the gang's minimum number of pods would not fit even in an empty cluster.
	TooBig Code = "TooBig"
	// Barred means that the gang is not allowed to use its requested queue, or that the queue accepts no gangs.
	Barred Code = "Barred"
	// BackedOff means that the tenant must wait for a backoff period, because capacity was reserved for pods that the
	// tenant never created.
	BackedOff Code = "BackedOff"
	// NeverInQueue means that the gang's minimum number of pods needs more resources than the limit of the gang's queue
	// allows.
	NeverInQueue Code = "NeverInQueue"
	// OverQuota means that the gang's queue has too little quota left for the gang's minimum number of pods.
	OverQuota Code = "OverQuota"
	// AtLimit means that the gang's queue runs as many gangs as it may, or that the gang's user has reached a limit.
	AtLimit Code = "AtLimit"
	// InWindow means that the gang needs nodes that a maintenance window or another queue's reservation keeps from it.
	InWindow Code = "InWindow"
	// Behind means that the gang is eligible to start, but earlier gangs are waiting for capacity.
	Behind Code = "Behind"
	// NoRoom means that there is currently too little free capacity.
	NoRoom Code = "NoRoom"
	// MakingRoom means that other pods are being evicted so that the gang can start.
	MakingRoom Code = "MakingRoom"
	// Vetoed means that kube-scheduler rejected a pod of the gang because of a constraint that only the pod's
	// scheduling cycle can check, such as volumes, pod affinity or resource claims.
	Vetoed Code = "Vetoed"
	// NotStored means that the gang fits, but the scheduler failed several times in a row to write the Reservation
	// object that stores the gang's placement.
	NotStored Code = "NotStored"
	// Reserved means that capacity is reserved for all required pods of the gang, and that the pods are starting.
	Reserved Code = "Reserved"
	// Running means that all required pods of the gang are bound to nodes.
	Running Code = "Running"
	// Short means that the gang was running and now has fewer pods than its required minimum.
	Short Code = "Short"
	// Leaving means that the gang has fewer pods than its required minimum, and that the remaining pods are being
	// evicted.
	Leaving Code = "Leaving"
	// Kept means that the gang must be evicted, but an eviction is blocked, for example by a disruption budget.
	Kept Code = "Kept"
)

// Constraint is a reason why a node cannot accept another member.
type Constraint string

// Constraints that are neither resources nor taints.
const (
	NotReady      Constraint = "not ready"
	Unschedulable Constraint = "cordoned"
	NodeAffinity  Constraint = "node selector or affinity"
	NoVolume      Constraint = "volume node affinity"
	HostPort      Constraint = "host port in use"
	Unaligned     Constraint = "no NUMA zone with enough of all"
	ZonesUnknown  Constraint = "NUMA zones not reported yet"
	OtherPods     Constraint = "pod affinity or topology spread"
	NodeInWindow  Constraint = "reserved by a window"
	Excluded      Constraint = "vetoed by the member's own cycle"

	NoSharedGPUs       Constraint = "no shared GPUs"
	SmallGPUs          Constraint = "GPUs smaller than the share"
	PartlyUsedGPUs     Constraint = "GPUs partly used by shares"
	ScatteredGPUMemory Constraint = "too few GPUs with enough free memory"
)

// Lacks returns the constraint for a resource of which a node has too little free.
func Lacks(resourceName string) Constraint { return Constraint(lacks + resourceName) }

// Tainted returns the constraint for a taint that the member does not tolerate.
func Tainted(t Taint) Constraint { return Constraint(tainted + t.Key) }

const (
	lacks       = "resource/"
	tainted     = "taint/"
	notOfFlavor = "not of flavor "
)

// Verdict explains a gang's current state. The code that makes a decision creates the verdict; other code only displays
// it.
type Verdict struct {
	Code Code `json:"code"`
	// Role is the role that cannot be placed, if any.
	Role string `json:"role,omitempty"`
	// Placed is the number of pods of Role that fit. Wanted is the number of pods of Role that are required.
	Placed int `json:"placed,omitempty"`
	Wanted int `json:"wanted,omitempty"`
	// Nodes is the number of nodes that were considered. RuledOut counts the nodes that each constraint excluded. A
	// node that lacks several resources is counted once for each of those resources.
	Nodes    int                `json:"nodes,omitempty"`
	RuledOut map[Constraint]int `json:"ruledOut,omitempty"`
	// Missing is the total request of the pods that do not fit. Missing includes only the resources that are
	// insufficient on at least one node.
	Missing resource.Vector `json:"missing,omitzero"`
	// MinFree is the capacity that must be free across the cluster. The field is set only if the cluster has less free
	// capacity than this amount.
	MinFree resource.Vector `json:"minFree,omitzero"`
	// Together is the kind of topology domain, such as a rack, that the gang's pods must share. The field is set if no
	// domain of that kind has enough capacity.
	Together string `json:"together,omitempty"`
	// Unlabeled is true if no suitable node has the label of that kind of domain.
	Unlabeled bool `json:"unlabeled,omitempty"`
	// HeldBy is the kind of workload that occupies the capacity that the gang needs. The field is set only if waiting
	// will not free that capacity.
	HeldBy Holder `json:"heldBy,omitempty"`
	// Unsure is true if a placement may exist although the search did not find one.
	Unsure bool `json:"unsure,omitempty"`
	// Temporary is true if the cause of the code TooBig ends without any action.
	Temporary bool `json:"temporary,omitempty"`
	// Closed is true if the only reason for the code Barred is that the gang's queue is currently closed.
	Closed bool `json:"closed,omitempty"`
	// Unplaceable is true if the rejection in the Veto field would still occur after all other gangs ended.
	Unplaceable bool `json:"unplaceable,omitempty"`
	// Veto is the most recent failure of a member's scheduling cycle.
	Veto Veto `json:"veto,omitzero"`
	// Queue is the queue whose quota the gang uses. The field is set only if the queue is relevant to the verdict.
	Queue string `json:"queue,omitempty"`
	// Position is the gang's 1-based position in its queue, and WaitingFor is the owner of the first gang in that
	// queue or for its nodes. WaitingFor omits an owner in another namespace, because that name is private to another tenant.
	Position   int    `json:"position,omitempty"`
	WaitingFor Object `json:"waitingFor,omitzero"`
	// HasRuntime is true if the gang declares its runtime. The field is set only for the code Behind.
	HasRuntime bool `json:"hasRuntime,omitempty"`
	// InOrder is true if the gang cannot be backfilled ahead of the earlier gangs of the queue.
	InOrder bool `json:"inOrder,omitempty"`
	// Detail describes an invalid setting: the problem, then a semicolon, then the fix.
	Detail string `json:"detail,omitempty"`
	// Words holds text that cannot be derived from the other fields.
	Words Words `json:"words,omitzero"`
	// Elastic is true if the verdict is about the members above the minimum of a running gang.
	Elastic bool `json:"elastic,omitempty"`
}

// Holder is a kind of workload that occupies capacity and keeps that capacity indefinitely.
type Holder string

// The kinds of holders.
const (
	Services Holder = "services"
	Others   Holder = "pods outside any gang"
)

// Veto describes why a member's scheduling cycle failed.
type Veto struct {
	// Check is the name of the kube-scheduler plugin that rejected the pod in the Pod field. Node is set if the
	// rejection was specific to a node.
	Check  string `json:"check,omitempty"`
	Pod    string `json:"pod,omitempty"`
	Node   string `json:"node,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// String formats the veto for logs.
func (v Veto) String() string {
	where := cmp.Or(v.Check, "Reason")
	if v.Node != "" {
		where += " on node " + v.Node
	}
	return where + ": " + v.Reason
}

// Describe returns the human-readable text of the verdict.
func (v Verdict) Describe() Words { return v.words().fit() }

// words is like Describe, but does not shorten the summary.
func (v Verdict) words() Words {
	var w Words
	switch v.Code {
	case Refused, Barred:
		w = v.refused()
	case TooBig:
		w = v.tooBig()
	case InWindow:
		w = Words{
			Summary: "waiting for nodes that are reserved by a window", Evidence: v.found("fit"),
			Fix: "Wait for the end of the window, or use other nodes. To see the windows, run muster window list.",
		}
	case NoRoom:
		w = v.noRoom()
	case Vetoed:
		w = v.vetoed()
	case NotStored:
		w = v.notStored()
	case Behind:
		w = v.behind()
	default:
		w.Summary = defaultSummaries[v.Code]
	}
	if v.Words.Summary == "" {
		w.Evidence = slices.Concat(w.Evidence, v.Words.Evidence)
	} else { // list the evidence for the custom summary before the other evidence
		w.Summary, w.Evidence = v.Words.Summary, slices.Concat(v.Words.Evidence, w.Evidence)
	}
	if v.Elastic {
		w.Summary = "running, but its next pod " + strings.Replace(w.Summary, "waiting", "is waiting", 1)
	}
	w.Fix = cmp.Or(v.Words.Fix, w.Fix)
	return w
}

// Add returns a copy of the verdict with the given sentences added to its evidence.
func (v Verdict) Add(evidence ...string) Verdict {
	v.Words.Evidence = slices.Concat(v.Words.Evidence, evidence)
	return v
}

// OrBetter returns a copy of v that has the summary and fix of the argument better, and the evidence of both v and
// better. It returns v unchanged if better has no summary.
func (v Verdict) OrBetter(better Words) Verdict {
	if better.Summary == "" {
		return v
	}
	v.Words = Words{Summary: better.Summary, Fix: better.Fix, Evidence: slices.Concat(better.Evidence, v.Words.Evidence)}
	return v
}

// String returns the full text of the verdict.
func (v Verdict) String() string { return v.words().String() }

// defaultSummaries holds the summaries for verdicts that have no more specific text.
var defaultSummaries = map[Code]string{
	Collecting:   "waiting for pods to be created",
	BackedOff:    "can't start yet: pods expected before never appeared",
	NeverInQueue: "can't start: it needs more than its queue may ever have",
	OverQuota:    "waiting for quota",
	AtLimit:      "waiting for a limit",
	MakingRoom:   "waiting for preempted pods to end",
	Reserved:     "starting: capacity is reserved for the whole minimum",
	Running:      "running",
	Short:        "running with fewer pods than its minimum",
	Leaving:      "stopping",
	Kept:         "can't stop: a pod can't be evicted",
}
