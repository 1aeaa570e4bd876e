// Package v1 defines the JSON responses that muster-scheduler serves under /v1: the state of each gang with its reason,
// the usage of each queue, and predictions for hypothetical gangs. Unset fields are omitted. New fields may be added,
// but existing fields keep their meaning.
package v1

import "time"

// GangList is the response to GET /v1/gangs. It contains the gangs that are visible to the caller, sorted by kind,
// namespace and name.
type GangList struct {
	// Items lists the gangs on this page.
	Items []Gang `json:"items"`
	// Others counts the gangs that are hidden from the caller, across all pages.
	Others Others `json:"others,omitzero"`
	// Continue is the token for the next page. Pass it as the continue parameter. It is empty on the last page.
	Continue string `json:"continue,omitempty"`
}

// Others counts the gangs that are hidden from the caller.
type Others struct {
	// Gangs is the number of hidden gangs.
	Gangs int `json:"gangs"`
	// Verdicts is the number of hidden gangs for each verdict code.
	Verdicts map[string]int `json:"verdicts"`
}

// Gang is a group of pods that start together. It is the response to GET /v1/gangs/<namespace>/<name>.
type Gang struct {
	// Kind identifies how the gang was declared, such as spark, podgroup or job.
	Kind string `json:"kind"`
	// Namespace is the gang's namespace.
	Namespace string `json:"namespace"`
	// Name is the gang's name.
	Name string `json:"name"`
	// Owner is the object that represents the gang, such as the driver pod, the PodGroup or the Job.
	Owner Object `json:"owner,omitzero"`
	// Queue is the name of the queue that the gang is charged to.
	Queue string `json:"queue"`
	// Place is the gang's position among the waiting gangs of its queue, starting at 1. It is unset if the gang is not
	// waiting.
	Place int `json:"place,omitempty"`
	// Phase is Collecting, Waiting, Storing, Starting, Started or Leaving.
	Phase string `json:"phase"`
	// Created is the time when the gang was created.
	Created time.Time `json:"created"`
	// Minimum is the number of members that must start together.
	Minimum int `json:"minimum"`
	// Bound is the number of members that are bound to a node.
	Bound int `json:"bound"`
	// NonPreemptible reports whether the gang's queue protects the gang's minimum members from preemption.
	NonPreemptible bool `json:"nonPreemptible,omitempty"`
	// WaitsForLent reports whether the gang's required pods wait for lent capacity.
	WaitsForLent bool `json:"waitsForLent,omitempty"`
	// Verdict explains the gang's current state.
	Verdict Verdict `json:"verdict"`
	// Extra describes the members above the minimum. It is set if some of them are waiting.
	Extra *Extra `json:"extra,omitempty"`
	// Start is the start estimate for a gang that waits for its turn or for capacity.
	Start *Start `json:"start,omitempty"`
	// Quota describes the quota that the gang waits for. It is set only in responses for a single gang.
	Quota *QuotaUse `json:"quota,omitempty"`
	// PrePull is the progress of pulling the gang's images on its planned nodes. It is set only in responses for a single
	// gang, and only if image pre-pull is enabled.
	PrePull *PrePull `json:"prePull,omitempty"`
	// Ends is the time by which a started gang is expected to finish, if known.
	Ends time.Time `json:"ends,omitzero"`
	// EvictingWindow names the first maintenance window or reservation that will evict pods of a running gang, with its times.
	// It is set only in responses for a single gang.
	EvictingWindow string `json:"evictingWindow,omitempty"`
	// Forecast is the predicted end of a started gang that does not declare its runtime.
	Forecast *Forecast `json:"forecast,omitempty"`
	// Slots lists the capacity that the gang holds for each member. It is omitted in lists of gangs.
	Slots []Slot `json:"slots,omitempty"`
	// Alternatives predicts the outcome of variations of a gang that waits for capacity or quota. It is set only if the
	// request has the parameter alternatives=true.
	Alternatives []Alternative `json:"alternatives,omitempty"`
	// Flavors predicts the start of a waiting gang in each flavor that it can use, in order of preference. It is set only if
	// the request has the parameter alternatives=true.
	Flavors []FlavorStart `json:"flavors,omitempty"`
	// GPUs describes the GPUs that the gang holds. It is set only if the request has the parameter gpus=true.
	GPUs *HeldGPUs `json:"gpus,omitempty"`
	// Workload is the status of the gang's job or service. It includes problems of pods that have nodes, which the verdict omits.
	// The command muster explain and the HTTP API set it; the scheduler does not.
	Workload *WorkloadStatus `json:"workload,omitempty"`
}

// PrePull is the progress of pulling a gang's images before its pods are bound.
type PrePull struct {
	// Nodes is the number of planned nodes that need the images.
	Nodes int `json:"nodes"`
	// Pulled is the number of these nodes that have the images.
	Pulled int `json:"pulled"`
	// Pulling is the number of running pulls.
	Pulling int `json:"pulling"`
	// Problem describes the first pull that failed or was skipped.
	Problem string `json:"problem,omitempty"`
}

// WorkloadStatus is the status that every view shows for a workload.
type WorkloadStatus struct {
	// State is the workload's state.
	State string `json:"state"`
	// Reason is a machine-readable reason for the state.
	Reason string `json:"reason,omitempty"`
	// Cause is the code of the problem that affects the workload.
	Cause string `json:"cause,omitempty"`
	// Message is a human-readable explanation of the state.
	Message string `json:"message,omitempty"`
	// NeedsAction reports whether the workload needs a person to change something.
	NeedsAction bool `json:"needsAction"`
}

// Forecast is a prediction of a gang's end, based on the runtime of similar gangs.
type Forecast struct {
	// End is the predicted end time.
	End time.Time `json:"end"`
	// Runs is the number of earlier runs that the forecast is based on. It is unset if too few similar gangs have run.
	Runs int `json:"runs,omitempty"`
	// PreemptibleFrom is the time from which the gang can be evicted for the gang that it overtook through backfill. It
	// is unset unless the gang was backfilled based on a forecast.
	PreemptibleFrom time.Time `json:"preemptibleFrom,omitzero"`
}

// Alternative is the predicted outcome for a gang with different members.
type Alternative struct {
	// If describes the change, such as "16 workers had 2 GPUs each, instead of 8 with 4".
	If string `json:"if"`
	// Role is the role whose members would change.
	Role string `json:"role,omitempty"`
	// Count is the number of members that the role would have.
	Count int `json:"count"`
	// Request is the resource request of each of these members.
	Request Amounts `json:"request"`
	// CurrentRequest is the resource request that each member of the role has now.
	CurrentRequest Amounts `json:"currentRequest,omitempty"`
	// Foretold is the predicted outcome, if the gang keeps its position in the queue.
	Foretold Prediction `json:"foretold"`
	// Sooner reports whether the change is expected to make the gang start earlier.
	Sooner bool `json:"sooner,omitempty"`
	// Behind is the number of gangs that wait behind this gang. They go first if the gang is submitted again.
	Behind int `json:"behind,omitempty"`
}

// QuotaUse describes the limit that keeps a gang waiting, and the gangs that count toward that limit. Amounts are
// Kubernetes quantities.
type QuotaUse struct {
	// Queue is the queue that has the limit: the gang's queue or one of its ancestors.
	Queue string `json:"queue"`
	// Resource is the name of the limited resource.
	Resource string `json:"resource"`
	// Limit is the queue's limit for the resource.
	Limit string `json:"limit"`
	// Used is the amount that gangs use, or that is guaranteed to other queues.
	Used string `json:"used"`
	// Requested is the amount that the waiting gang requests.
	Requested string `json:"requested"`
	// Holders lists up to 12 gangs that use the quota, starting with the gang that ends first.
	Holders []QuotaHolder `json:"holders,omitempty"`
	// More is the number of gangs that use the quota and are not in Holders.
	More int `json:"more,omitempty"`
}

// QuotaHolder is a gang that uses quota. A gang that is hidden from the caller has no namespace, kind or name.
type QuotaHolder struct {
	// Namespace is the gang's namespace.
	Namespace string `json:"namespace,omitempty"`
	// Kind is the kind of the gang's owner.
	Kind string `json:"kind,omitempty"`
	// Name is the name of the gang's owner.
	Name string `json:"name,omitempty"`
	// Amount is the quota that the gang uses.
	Amount string `json:"amount"`
	// Ends is the time by which the gang is expected to finish, if known.
	Ends time.Time `json:"ends,omitzero"`
}

// Extra describes the members of a started gang that are above its minimum. These members start individually.
type Extra struct {
	// Running is the number of extra members that are running.
	Running int `json:"running"`
	// Waiting is the number of extra members that are waiting.
	Waiting int `json:"waiting"`
	// Verdict is the reason why the extra members are waiting.
	Verdict *Verdict `json:"verdict,omitempty"`
}

// Object refers to a Kubernetes object in the gang's namespace.
type Object struct {
	// APIVersion is the object's API version.
	APIVersion string `json:"apiVersion"`
	// Kind is the object's kind.
	Kind string `json:"kind"`
	// Name is the object's name.
	Name string `json:"name"`
}

// Verdict is the scheduler's explanation of a gang's current state.
type Verdict struct {
	// Code identifies the kind of verdict. The reason of the corresponding event is "Gang" followed by this code.
	Code string `json:"code"`
	// Cause is the code that the status of a job shows for this verdict. It is empty while the gang does not wait.
	Cause string `json:"cause,omitempty"`
	// NeedsAction reports whether the gang waits until a person changes something.
	NeedsAction bool `json:"needsAction,omitempty"`
	// Message is the full text of the verdict: the summary, the evidence and the suggested fix.
	Message string `json:"message"`
	// Summary is one short sentence that states which resource is missing and where. It is never truncated, and stays
	// valid while the code is unchanged. Details that change, such as numbers, are in Evidence.
	Summary string `json:"summary,omitempty"`
	// Evidence lists the details that support the summary.
	Evidence []string `json:"evidence,omitempty"`
	// Counts lists the sentences of Evidence that only repeat the fields Placed, Wanted, Nodes and RuledOut.
	Counts []string `json:"counts,omitempty"`
	// Cure is the suggested fix.
	Cure string `json:"cure,omitempty"`
	// Since is the time when the verdict changed to this code, or when this scheduler first observed it.
	Since time.Time `json:"since,omitzero"`
	// Role is the role that blocks the gang.
	Role string `json:"role,omitempty"`
	// Placed is the number of members of the blocking role that fit.
	Placed int `json:"placed,omitempty"`
	// Wanted is the number of members that the blocking role needs.
	Wanted int `json:"wanted,omitempty"`
	// Missing is the total capacity that the gang lacks.
	Missing Amounts `json:"missing,omitempty"`
	// Nodes is the number of nodes that the scheduler considered.
	Nodes int `json:"nodes,omitempty"`
	// RuledOut lists the constraints that excluded nodes, most frequent first.
	RuledOut []RuledOut `json:"ruledOut,omitempty"`
	// WaitingFor is the owner of the gang that is first in the queue or for the nodes, if it is in the same namespace.
	WaitingFor *Object `json:"waitingFor,omitempty"`
}

// Start is the start estimate for a waiting gang.
type Start struct {
	// At is the latest start time that the scheduler has promised to the gang. If it is unset, Unknown gives the
	// reason.
	At time.Time `json:"at,omitzero"`
	// Nodes is the number of nodes that are reserved for the gang.
	Nodes int `json:"nodes,omitempty"`
	// Unknown is the reason why no start time is known.
	Unknown string `json:"unknown,omitempty"`
	// Moved explains why the start is later than previously estimated.
	Moved string `json:"moved,omitempty"`
	// Supposed is the estimated start of a gang that has no promised start time. It assumes that the gangs
	// ahead start as soon as they fit, that all gangs run for their declared runtime, and that no gang from another
	// queue goes first. It is set together with At if the gang can start sooner in another flavor. Lists have it only
	// for booked and preempting gangs.
	Supposed time.Time `json:"supposed,omitzero"`
	// By replaces Supposed if the gang also waits for gangs with an unknown runtime. It is the estimated start if those
	// gangs keep running, so the gang can start earlier.
	By time.Time `json:"by,omitzero"`
	// Likely is the likely start, from declared and learned runtimes. The first 1,000 waiting gangs have it, also in lists.
	Likely *Likely `json:"likely,omitempty"`
	// WhyNoEstimate is the reason why Likely is not set, if Unknown does not give it.
	WhyNoEstimate string `json:"whyNoEstimate,omitempty"`
	// Steps lists, in order, the steps that lead to the start. It is set only for the gang at the head of the queue,
	// and only in responses for a single gang.
	Steps []Step `json:"steps,omitempty"`
	// Placings lists the nodes on which the members will be placed. It is set under the same conditions as Steps.
	Placings []Placing `json:"placings,omitempty"`
	// Members lists each member with its node. It is set under the same conditions as Steps, for up to 12 members.
	Members []PlannedMember `json:"members,omitempty"`
}

// NotEstimatedYet begins the reason for a gang that is newer than the latest estimates.
const NotEstimatedYet = "Muster has not estimated it yet"

// Likely is a likely start time, with a range that holds about 80 % of the actual starts.
type Likely struct {
	// At is the time that the start is as likely to precede as to follow.
	At time.Time `json:"at"`
	// Earliest is the beginning of the range.
	Earliest time.Time `json:"earliest"`
	// Latest is the end of the range. It is not a promise.
	Latest time.Time `json:"latest"`
}

// PlannedMember is a member of a waiting gang and the node that it is expected to get.
type PlannedMember struct {
	// Role is the member's role.
	Role string `json:"role,omitempty"`
	// Pod is the name of the member's pod. It is unset if the pod is not created yet.
	Pod string `json:"pod,omitempty"`
	// Node is the node's name.
	Node string `json:"node"`
	// Step is the number of steps after which the member fits on the node. It is unset if the member fits now.
	Step int `json:"step,omitempty"`
}

// Step is a point at which other gangs finish and free capacity for more members of a waiting gang.
type Step struct {
	// Ended lists the gangs that must finish and are visible to the caller.
	Ended []Ended `json:"ended,omitempty"`
	// Others is the number of gangs that must finish and are hidden from the caller.
	Others int `json:"others,omitempty"`
	// At is the time by which these gangs are expected to finish. It is unset if any of them does not declare its
	// runtime.
	At time.Time `json:"at,omitzero"`
	// Role is the role that still lacks capacity after this step. No role lacks capacity after the last step.
	Role string `json:"role,omitempty"`
	// Placed is the number of members of the role that fit after this step.
	Placed int `json:"placed,omitempty"`
	// Wanted is the number of members that the role needs.
	Wanted int `json:"wanted,omitempty"`
}

// Ended identifies a gang that must finish, by the gang's owner object.
type Ended struct {
	// Namespace is the gang's namespace.
	Namespace string `json:"namespace"`
	// Kind is the kind of the gang's owner.
	Kind string `json:"kind"`
	// Name is the name of the gang's owner.
	Name string `json:"name"`
}

// RuledOut is a constraint and the number of nodes that it excluded. A node is counted once for each resource that it
// lacks.
type RuledOut struct {
	// Constraint is resource/<name> for an insufficient resource, taint/<key> for an untolerated taint, or a phrase
	// such as "cordoned".
	Constraint string `json:"constraint"`
	// Reason is a human-readable form of the constraint, such as "not enough CPU".
	Reason string `json:"reason,omitempty"`
	// Nodes is the number of nodes that the constraint excluded.
	Nodes int `json:"nodes"`
}

// Slot is the capacity that is held for one member of a gang.
type Slot struct {
	// Role is the member's role.
	Role string `json:"role,omitempty"`
	// Node is the name of the node on which the capacity is held.
	Node string `json:"node"`
	// Pod is the name of the member's pod. It is unset if the pod is not created yet.
	Pod string `json:"pod,omitempty"`
	// Elastic reports whether the member is above the gang's minimum.
	Elastic bool `json:"elastic,omitempty"`
	// Request is the member's resource request.
	Request Amounts `json:"request"`
	// Flavor is the flavor of the node, if any.
	Flavor string `json:"flavor,omitempty"`
}

// Amounts maps resource names to quantities in Kubernetes notation.
type Amounts map[string]string

// Problem is an error response in the application/problem+json format (RFC 9457).
type Problem struct {
	// Title is a short summary of the problem.
	Title string `json:"title"`
	// Status is the HTTP status code.
	Status int `json:"status"`
	// Detail explains how to fix the problem.
	Detail string `json:"detail,omitempty"`
	// Leader is the holder identity of the Lease if another replica is the leader: its pod name, "_" and a number.
	Leader string `json:"leader,omitempty"`
	// Choices lists the matching gangs, as kind/name, if the requested name is ambiguous.
	Choices []string `json:"choices,omitempty"`
	// Code identifies some problems for programs.
	Code string `json:"code,omitempty"`
}

// UnknownPriorityClass is the Problem.Code of a query whose pods name a PriorityClass that does not exist.
const UnknownPriorityClass = "UnknownPriorityClass"

// Error returns the title and the detail as one message.
func (p *Problem) Error() string {
	if p.Detail == "" {
		return p.Title
	}
	return p.Title + ": " + p.Detail
}
