package core

import (
	"maps"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

// Two queues can each appear to borrow from the other, because their gangs compute different shares in different node
// pools or are compared by different resources. The queues would then evict each other's pods in a cycle. In every such
// cycle, some workload repeatedly reclaims capacity from another queue and then loses pods again. To break the cycle,
// that workload stops reclaiming for a period that doubles each time.

const (
	// cycleWindow is the longest time between two steps of an eviction cycle.
	cycleWindow = 5 * time.Minute
	// maxCycleRounds is the number of consecutive times that a workload can reclaim capacity and then lose pods before
	// the workload must stop reclaiming for a while.
	maxCycleRounds = 3
	// firstCyclePause is how long a workload stops reclaiming capacity the first time.
	firstCyclePause = 15 * time.Minute
)

// cycle records how a workload has alternated between reclaiming capacity and losing pods.
type cycle struct {
	// at is the time at which the workload last reclaimed capacity or lost pods, or the time at which its pause ends.
	at time.Time
	// reclaimed is true if the workload most recently reclaimed capacity, and false if it most recently lost pods.
	reclaimed bool
	rounds    int
	// pause is the length of the last pause.
	pause time.Duration
}

// noteCycles records a preemption for the preempting workload and for its victims, to detect eviction cycles.
func (m *Machine) noteCycles(g *group, pre *preemption.Preemption) {
	if pre.Kind != preemption.Reclaim {
		return
	}
	maps.DeleteFunc(m.cycles, func(_ string, c cycle) bool { return m.now.After(c.at.Add(cycleWindow)) })
	for _, u := range pre.Victims {
		key := workloadOf(m.groups[u.Gang])
		if c := m.cycles[key]; c.reclaimed {
			if c.at, c.reclaimed, c.rounds = m.now, false, c.rounds+1; c.rounds >= maxCycleRounds {
				c.pause = max(2*c.pause, firstCyclePause)
				c.at = m.now.Add(c.pause)
			}
			m.cycles[key] = c
		}
	}
	if slices.ContainsFunc(pre.Victims, func(u preemption.Unit) bool { return u.Loss.Queue != m.queueOf(g) }) {
		c := m.cycles[workloadOf(g)]
		c.at, c.reclaimed = latest(c.at, m.now), true
		m.cycles[workloadOf(g)] = c
	}
}

// isInCyclePause reports whether a gang was part of an eviction cycle, and so may currently evict only pods of its own
// queue.
func (m *Machine) isInCyclePause(g *group) bool { return m.cycles[workloadOf(g)].at.After(m.now) }

// describeCyclePause returns a note for a gang that waits for capacity during a pause, or nil for any other gang.
func (m *Machine) describeCyclePause(g *group, code gang.Code) []string {
	waits := code == gang.NoRoom || code == gang.OverQuota || code == gang.Short || code == gang.Running && len(m.extraMembers(g)) > 0
	if !waits || !m.isInCyclePause(g) {
		return nil
	}
	return []string{"The job does not reclaim from other queues until " + gang.Clock(m.cycles[workloadOf(g)].at) +
		", because it repeatedly reclaimed capacity and lost it again."}
}
