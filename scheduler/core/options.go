package core

import (
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
)

// Options configures a Machine.
type Options struct {
	// ExpectedTimeout is how long capacity is held for a member that has no pod yet. The timeout begins when the gang
	// starts, or when the driver that creates the member begins to run.
	ExpectedTimeout time.Duration
	// BackOff is the delay for a tenant whose expected pods were not created within ExpectedTimeout. The tenant's next
	// gang with expected members waits this long. The delay doubles with each repetition. Zero disables the backoff.
	BackOff time.Duration
	// BelowMinimum is the default policy for gangs that lose required members.
	BelowMinimum gang.BelowMinimum
	// MaxAttempts is the number of times that a gang is planned again after kube-scheduler's checks reject its nodes.
	// After these attempts the gang waits for the cluster to change, and other gangs can overtake it.
	MaxAttempts int
	// VetoTimeout is the longest time for which a node stays excluded after a member's scheduling cycle has rejected
	// the node.
	VetoTimeout time.Duration
	// CollectTimeout is how long the pods of a gang may take to be created before the gang is reported as waiting for
	// pods.
	CollectTimeout time.Duration
	// RetryAfter is how long a gang waits after its Reservation could not be
	// stored.
	RetryAfter time.Duration
	// AskAfter is how long a gang must lack the same capacity before that capacity is requested from autoscalers. Zero
	// disables capacity requests.
	AskAfter time.Duration
	// Strategy builds the placement strategy from samples of the typical resource requests of pods that use devices.
	// Defaults to planner.Pack. A journal records the strategy by name.
	Strategy func(usual []planner.Sample) planner.Strategy `json:"-"`
	// Backfill is the number of distinct requests for the same nodes that are considered for backfill.
	// Zero disables backfill.
	Backfill int
	// ForecastGrace is how long a backfilled gang that outlasts its predicted runtime may delay the first waiting gang.
	// After that time the backfilled gang is evicted, within the Reclaim limits. If ForecastGrace is zero or Reclaim is
	// disabled, such gangs are never evicted, and predicted runtimes are used only when the start time of the first
	// waiting gang is unknown.
	ForecastGrace time.Duration `json:",omitempty"`
	// MaxStarts is the maximum number of gangs that start in one step, or zero for no limit. A new leader might find
	// capacity for thousands of gangs, and the first gangs should be bound while it plans the rest.
	MaxStarts int
	// MaxChoosing is the maximum number of single pods that choose their nodes at the same time, or zero for no limit.
	// Each such pod has reserved capacity that the scheduling cycles of all other such pods must inspect.
	MaxChoosing int `json:",omitempty"`
	// Consolidation limits the eviction of pods that fit elsewhere. Reclaim limits the eviction of pods whose queue or
	// priority is less entitled to the capacity. By default no pod is evicted.
	Consolidation preemption.Limits `json:"Moves"`
	Reclaim       preemption.Limits
	// RunningGangsReclaim lets running gangs evict other pods, within the limits of Reclaim.
	RunningGangsReclaim bool `json:",omitempty"`
	// CheckPlans requires a CheckPlan before every eviction for another gang.
	CheckPlans bool `json:",omitempty"`
	// BindNamespaces restricts each namespace to its own queues: see queue.Tree.
	BindNamespaces bool `json:",omitempty"`
}

// DefaultOptions returns options that suit most clusters.
func DefaultOptions() Options {
	return Options{
		ExpectedTimeout: 5 * time.Minute, BackOff: time.Minute, BelowMinimum: gang.BelowMinimum{Policy: gang.Continue, Timeout: 5 * time.Minute},
		MaxStarts: 4, MaxChoosing: 500, Backfill: 100, ForecastGrace: 5 * time.Minute, MaxAttempts: 10,
		VetoTimeout: 30 * time.Second, CollectTimeout: 10 * time.Second, RetryAfter: time.Second,
	}
}

func (o *Options) limitsOf(kind preemption.Kind) *preemption.Limits {
	return [preemption.Kinds]*preemption.Limits{preemption.Reclaim: &o.Reclaim, preemption.Consolidate: &o.Consolidation}[kind]
}
