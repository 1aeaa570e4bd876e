package core

import (
	"fmt"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// HeldUp records since when each gang has been waiting or leaving, across leader changes.
type HeldUp map[gang.ID]time.Time

// Note returns an error if a pod is deleted despite its budget before any gang has waited for the budget time limit.
func (h HeldUp) Note(m *Machine, out []Decision) error {
	for _, d := range out {
		e, ok := d.(Evict)
		if !ok || !e.Delete || e.Grace > 0 { // Budgets apply when a notice is given.
			continue
		}
		longest := time.Duration(0)
		for _, since := range h {
			longest = max(longest, m.now.Sub(since))
		}
		if may := m.opts.Reclaim.BudgetsFor; may == 0 || longest < may {
			return fmt.Errorf("%s is deleted after %s, and budgets may hold it up for %s", e.Pod, longest, may)
		}
	}
	if !m.synced {
		return nil
	}
	for id := range h {
		if g := m.groups[id]; g == nil || g.phase == Started {
			delete(h, id)
		}
	}
	for id, g := range m.groups {
		if _, known := h[id]; !known && g.phase != Started {
			h[id] = m.now
		}
	}
	return nil
}
