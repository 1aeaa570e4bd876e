package preemption

import "time"

// Kind is one of the two ways to free capacity for a waiting gang.
type Kind int

// The kinds of preemption.
const (
	// Reclaim evicts pods from capacity that the waiting gang is entitled to, because of its queue's quota or its
	// priority.
	Reclaim Kind = iota
	// Consolidate evicts only pods that can run on other nodes.
	Consolidate
	// Kinds is the number of kinds.
	Kinds
)

// Limits restricts evictions for waiting gangs.
type Limits struct {
	// MaxPods is the maximum number of pods that are evicted for one gang. Zero disables evictions.
	MaxPods int
	// MaxTries limits how many sets of victims a search evaluates. See Query.MaxTries.
	MaxTries int
	// After is how long a gang must wait before any pod is evicted for that gang. After is also the interval between
	// searches for victims, and this interval grows when searches fail.
	After time.Duration
	// MaxDelay is how long a reclaim can wait for other gangs to end, if evictions would waste more work than the wait.
	MaxDelay time.Duration `json:",omitempty"`
	// MinRuntime is how long a pod must have run before it can be evicted.
	MinRuntime time.Duration
	// Cooldown is how long a gang must wait to preempt again after a failed preemption.
	Cooldown time.Duration
	// Timeout is how long the evicted pods may take to terminate.
	Timeout time.Duration
	// AtOnce is the maximum number of concurrent preemptions. Zero means one.
	AtOnce int
	// BudgetsFor is how long disruption budgets may delay an eviction. Zero means no limit.
	BudgetsFor time.Duration `json:",omitempty"`
}
