package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

// A gang can fail to start after evictions for reasons that no check predicts, such as a volume that cannot be
// provisioned. Such a gang must not evict the same victims again and again.

// maxCooldown is the longest pause after evictions that did not let a gang start.
const maxCooldown = 30 * time.Minute

// futility records the evictions that were made for a gang since evictions last allowed one of its members to be bound.
type futility struct {
	// evictedFor is a member for which pods were evicted. The field is cleared when that member is bound.
	evictedFor gang.PodID
	// pausedFor is the member that did not start after the last evictions. Evictions for the gang are paused, and
	// resume when this member is bound.
	pausedFor gang.PodID
	// rejected is true if a member has failed after the evictions for a reason that kube-scheduler's filters would not
	// detect, such as a failed binding.
	rejected bool
	// onlyWaited is true if the last preemption had no victims, and waited for pods that were ending anyway.
	onlyWaited bool
	// cooldown is the length of the last pause in evictions, and until is the end of that pause.
	cooldown time.Duration
	until    time.Time
	// stuckAt, if set, is the state in which evicting again would fail in the same way.
	stuckAt *circumstances
}

// circumstances holds version counters that change when the gang's declaration, the gang's pods or any node changes.
type circumstances struct{ gang, nodes uint64 }

func (g *group) circumstances() circumstances {
	return circumstances{g.revision, g.book.Changes().Nodes}
}

// noteFutile pauses evictions for a gang, for twice as long as the previous pause.
func (m *Machine) noteFutile(g *group, kind preemption.Kind, why string) {
	f := &g.futile
	if f.stuckAt = nil; f.rejected {
		now := g.circumstances()
		f.stuckAt = &now
		why += "; nothing more is evicted until the job's pods or a node change"
	}
	f.cooldown = max(m.opts.limitsOf(kind).Cooldown, min(2*f.cooldown, maxCooldown))
	f.pausedFor, f.evictedFor, f.rejected, f.until = f.evictedFor, "", false, m.now.Add(f.cooldown)
	g.preemptionFailure = why
	for kind := range preemption.Kinds {
		m.searchLater(g, kind, f.cooldown)
	}
	m.reviewed[g.decl.ID] = true
}

// mayEvictAgain reports whether more pods may be evicted for a gang, given the outcome of earlier evictions for it.
func (m *Machine) mayEvictAgain(g *group, kind preemption.Kind) bool {
	f := &g.futile
	if f.evictedFor != "" {
		if slices.ContainsFunc(g.withoutSlot(), func(mem *member) bool { return mem.ID == f.evictedFor }) {
			m.noteFutile(g, kind, "the job did not start after the evictions")
		}
		f.evictedFor = ""
	}
	if f.until.After(m.now) {
		m.searchLater(g, kind, f.until.Sub(m.now))
		return false
	}
	return f.stuckAt == nil || *f.stuckAt != g.circumstances()
}
