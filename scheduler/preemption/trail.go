package preemption

import (
	"maps"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/queue"
)

// Trail records which workloads have evicted each other, so that evictions end.
//
// A reclaim is undone if its victim later evicts the claimant, directly or through a chain of other workloads. An undone
// reclaim is not repeated unless the claimant's queue is further below its fair share than at any earlier attempt.
//
// With constant demand, a workload can evict forever only if it also loses pods forever, so endless evictions form a cycle.
// That cycle contains a reclaim between queues, because preemption within a queue follows priorities. Each round undoes that
// reclaim, and a queue's shortfall can reach a new maximum only a finite number of times. The argument needs no clock.
//
// A workload can also evict without gaining pods, if its plan fails during a notice. Any workload can then get the capacity, so
// a chain of evictions that begins there also undoes a reclaim. So does the failure of the plan itself, from the second attempt on.
//
// The zero value is an empty Trail.
type Trail struct {
	// evictions is keyed by the evicting workload, and then by its victim.
	evictions map[string]map[string]*evictions
	count     uint64
	// wasted holds the sequence number at which the evictions by a workload were last in vain.
	wasted map[string]uint64
	// size counts the pairs of workloads that were added or that Sweep has kept, and swept is its value after the last sweep.
	size, swept int
}

// evictions describes how one workload has evicted another.
type evictions struct {
	// first and last are the sequence numbers of the evictions since they were last undone.
	first, last uint64
	repeated    bool
	// overran is true if the other workload has evicted this one for an overrun.
	overran bool
	// exceeded is true if that overrun was of a declared runtime, and not of a forecast.
	exceeded bool
	// shortfall is the maximum of queue.Grievance.Shortfall over all evictions.
	shortfall resource.Vector
}

// Add records an eviction.
func (t *Trail) Add(claimant, victim string, g queue.Grievance) {
	t.count++
	e := t.between(claimant, victim)
	if e.last == 0 {
		e.first = t.count
	} else if t.wasted[claimant] >= e.first || t.isUndone(claimant, victim, e.first) {
		e.first, e.repeated = t.count, true
	}
	e.last, e.shortfall = t.count, e.shortfall.Max(g.Shortfall)
}

// NoteOverrun records that a workload was evicted for exceeding its runtime. If it reclaimed the capacity, it would probably
// lose it again in the same way.
func (t *Trail) NoteOverrun(late, evictor string, wasDeclared bool) {
	e := t.between(late, evictor)
	e.overran, e.exceeded = true, e.exceeded || wasDeclared
}

// HasExceeded reports whether a workload was evicted for exceeding its declared runtime. It may then evict no other workload for that
// reason, or the two would take turns forever.
func (t *Trail) HasExceeded(workload string) bool {
	for _, e := range t.evictions[workload] {
		if e.exceeded {
			return true
		}
	}
	return false
}

func (t *Trail) between(claimant, victim string) *evictions {
	if t.evictions == nil {
		t.evictions = map[string]map[string]*evictions{}
	}
	if t.evictions[claimant] == nil {
		t.evictions[claimant] = map[string]*evictions{}
	}
	if t.evictions[claimant][victim] == nil {
		t.evictions[claimant][victim] = &evictions{}
		t.size++
	}
	return t.evictions[claimant][victim]
}

// Protected returns the workloads from which a claimant may not reclaim again. A claim for guaranteed or deserved capacity may
// be repeated once, so that the cycle ends in its favor.
func (t *Trail) Protected(claimant string, g queue.Grievance) map[string]bool {
	protected := map[string]bool{}
	for victim, e := range t.evictions[claimant] {
		if e.overran && !g.Owed || g.Shortfall.Fits(e.shortfall) && (e.repeated || !g.Owed) &&
			(e.repeated && t.wasted[claimant] >= e.first || t.isUndone(claimant, victim, e.first)) {
			protected[victim] = true
		}
	}
	return protected
}

// NoteWasted records that a claimant has evicted pods without getting their capacity.
func (t *Trail) NoteWasted(claimant string) {
	if t.wasted == nil {
		t.wasted = map[string]uint64{}
	}
	t.wasted[claimant] = t.count
}

func (t *Trail) isUndone(claimant, victim string, after uint64) bool {
	seen := map[string]bool{}
	for other, at := range t.wasted {
		if at > after && t.leads(other, claimant, after, seen) {
			return true
		}
	}
	return t.leads(victim, claimant, after, seen)
}

// leads reports whether the evictions after a sequence number form a chain from one workload to another.
func (t *Trail) leads(from, to string, after uint64, seen map[string]bool) bool {
	seen[from] = true
	for next, e := range t.evictions[from] {
		if e.last > after && (next == to || !seen[next] && t.leads(next, to, after, seen)) {
			return true
		}
	}
	return false
}

// Forget removes the evictions by a workload whose demand has changed.
func (t *Trail) Forget(claimant string) { delete(t.evictions, claimant) }

// minSwept is the number of new entries that a sweep needs to be worth its time.
const minSwept = 1024

// Sweep removes the workloads that no longer exist, if the trail has doubled since the last sweep.
func (t *Trail) Sweep(existing func() map[string]bool) {
	if t.size < 2*t.swept+minSwept {
		return
	}
	exists := existing()
	t.size = 0
	maps.DeleteFunc(t.wasted, func(claimant string, _ uint64) bool { return !exists[claimant] })
	for claimant, victims := range t.evictions {
		maps.DeleteFunc(victims, func(victim string, _ *evictions) bool { return !exists[claimant] || !exists[victim] })
		if t.size += len(victims); len(victims) == 0 {
			delete(t.evictions, claimant)
		}
	}
	t.swept = t.size
}
