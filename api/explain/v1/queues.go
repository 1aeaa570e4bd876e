package v1

// QueueList is the response to GET /v1/queues. It contains the declared queues and the default queue, sorted by name.
type QueueList struct {
	// Items lists the queues on this page.
	Items []Queue `json:"items"`
	// Total is the capacity that all queues share.
	Total Amounts `json:"total,omitempty"`
	// Unavailable is the part of Total that is unused on nodes that are cordoned or not ready.
	Unavailable Amounts `json:"unavailable,omitempty"`
	// Continue is the token for the next page. It is empty on the last page.
	Continue string `json:"continue,omitempty"`
}

// The states of queues.
const (
	QueueOpen    = "Open"
	QueueClosed  = "Closed"
	QueueRefused = "Refused"
)

// Queue describes the quota and usage of a queue.
type Queue struct {
	// Name is the queue's name.
	Name string `json:"name"`
	// Parent is the name of the parent queue. It is unset for a top-level queue.
	Parent string `json:"parent,omitempty"`
	// State is Open, Closed or Refused.
	State string `json:"state"`
	// Problem explains why the queue is refused, and how to fix it.
	Problem string `json:"problem,omitempty"`
	// Warnings describes the policies for sharing that do not work as they are set.
	Warnings []string `json:"warnings,omitempty"`
	// Weight is the queue's weight for sharing capacity.
	Weight int64 `json:"weight"`
	// Priority is the queue's priority, which takes precedence over shares.
	Priority int64 `json:"priority,omitempty"`
	// FairShare is the queue's part of the usable capacity at the current demand of all queues. It is
	// at most the queue's own demand. Other queues can reclaim any use beyond it.
	FairShare Amounts `json:"fairShare,omitempty"`
	// Guaranteed is the capacity that is never lent to other queues.
	Guaranteed Amounts `json:"guaranteed,omitempty"`
	// Deserved is the queue's static share, which does not depend on demand.
	Deserved Amounts `json:"deserved,omitempty"`
	// Capability is the maximum capacity that the queue can use.
	Capability Amounts `json:"capability,omitempty"`
	// Used is the capacity that is charged to the queue and its descendants.
	Used Amounts `json:"used,omitempty"`
	// Borrowed is the part of Used that exceeds Deserved.
	Borrowed Amounts `json:"borrowed,omitempty"`
	// NotReclaimable reports whether other queues are prevented from reclaiming the capacity that this queue has
	// borrowed.
	NotReclaimable bool `json:"notReclaimable,omitempty"`
	// Expected is the part of Used that is reserved for pods that are not created yet.
	Expected Amounts `json:"expected,omitempty"`
	// MaxExpected is the limit for Expected.
	MaxExpected Amounts `json:"maxExpected,omitempty"`
	// NonPreemptible is the part of Used that is protected from preemption.
	NonPreemptible Amounts `json:"nonPreemptible,omitempty"`
	// MaxNonPreemptible is the limit for NonPreemptible.
	MaxNonPreemptible Amounts `json:"maxNonPreemptible,omitempty"`
	// Running is the number of gangs that have capacity in the queue and its descendants.
	Running int64 `json:"running,omitempty"`
	// MaxRunning is the limit for Running.
	MaxRunning int64 `json:"maxRunning,omitempty"`
	// MaxPerUser is the most that each user may have in the queue and its descendants.
	MaxPerUser Amounts `json:"maxPerUser,omitempty"`
	// UserTurns reports whether the users of the queue take turns.
	UserTurns bool `json:"userTurns,omitempty"`
	// PastUsage is the average usage, in which the weight of the past halves after each UsageHalfLife.
	PastUsage Amounts `json:"pastUsage,omitempty"`
	// UsageHalfLife is a duration such as 7d. It is unset if past usage does not order the queue.
	UsageHalfLife string `json:"usageHalfLife,omitempty"`
	// Budget is set if the queue has a budget.
	Budget *QueueBudget `json:"budget,omitempty"`
	// IdleGPUs is set if the queue has or inherits a timeout for idle GPUs.
	IdleGPUs *IdleGPUPolicy `json:"idleGPUs,omitempty"`
	// Pending is the total request of the queue's own waiting gangs.
	Pending Amounts `json:"pending,omitempty"`
	// Blocked is the part of Pending that belongs to gangs that cannot start until a person changes something.
	Blocked Amounts `json:"blocked,omitempty"`
	// Share is the highest ratio of used to deserved capacity among all resources.
	Share float64 `json:"share"`
	// Waiting is the number of waiting gangs in this queue, excluding its descendants.
	Waiting int `json:"waiting"`
	// Gangs is the number of the queue's gangs for each verdict code.
	Gangs map[string]int `json:"gangs,omitempty"`
}

// QueueBudget is the budget of a queue for the current month.
type QueueBudget struct {
	// GPUHours is the number of hours after which the queue goes last.
	GPUHours float64 `json:"gpuHours"`
	// Used is the number of GPU hours that the queue and its descendants have used.
	Used float64 `json:"used"`
}
