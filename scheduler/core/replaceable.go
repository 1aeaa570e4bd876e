package core

import (
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

// The oldest members make up a gang's minimum, and might run on the only nodes that another queue's gang can use. If that gang finds
// no other victims, an equal optional member joins the minimum instead, and the older member is evicted alone.

func (mem *member) kind() string { return mem.task() + "/" + mem.want() }

// addReplaceable adds the required members to the description of a gang that has optional members.
func (g *group) addReplaceable(v *preemption.Gang) {
	if len(v.Elastic) == 0 {
		return
	}
	isElastic := map[gang.PodID]bool{}
	for i := range v.Elastic {
		e := &v.Elastic[i]
		e.Kind, isElastic[e.ID] = g.members[e.ID].kind(), true
	}
	for _, mem := range v.Members {
		if !isElastic[mem.ID] && g.book.ClaimedBy(mem.ID) != nil {
			mem.Kind = g.members[mem.ID].kind()
			v.Replaceable = append(v.Replaceable, mem)
		}
	}
}

// replaceInMinimums makes each individual victim optional, in exchange for an equal member that stays.
func (m *Machine) replaceInMinimums(pre *preemption.Preemption) {
	for i := range pre.Victims {
		u := &pre.Victims[i]
		victim, slot := m.members[u.Pods[0].ID], m.book.ClaimedBy(u.Pods[0].ID)
		if u.Whole || slot.Elastic {
			continue
		}
		for _, s := range m.book.OfGang(u.Gang) {
			if mem := m.members[s.Claimant]; s.Elastic && mem != nil && mem.stays() && !pre.Departing[mem.ID] && mem.kind() == victim.kind() {
				m.book.SetElastic(slot.ID, true)
				m.book.SetElastic(s.ID, false)
				m.touch(m.groups[u.Gang])
				break
			}
		}
	}
}

// stays reports whether a member runs and is not about to be evicted.
func (mem *member) stays() bool { return mem.runs() && !mem.evicting && !mem.isOnNotice() }
