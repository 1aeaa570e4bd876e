package core

import (
	"fmt"
	"slices"
)

func noticesAreKept(s Seen) error {
	m := s.Machine
	for _, u := range s.moved() {
		for _, p := range u.Pods {
			mem := m.members[p.ID]
			if period := m.groups[u.Gang].noticePeriod(); period > 0 && mem.runs() && mem.notice.Until.Before(mem.notice.Given.Add(period)) {
				return fmt.Errorf("%s has a notice period of %s, and gets %+v", p.ID, period, mem.notice)
			}
		}
	}
	for _, d := range s.Out {
		e, evicts := d.(Evict)
		if !evicts || e.Drain || !m.members[e.Pod].notice.Until.After(m.now) {
			continue
		}
		// A stored eviction of a whole gang was decided in an earlier step.
		if g := m.groups[e.Gang]; g.phase != Leaving && !m.members[e.Pod].Checkpointed && g.savedAt().IsZero() {
			return fmt.Errorf("%s is evicted early, without a checkpoint", e.Pod)
		}
	}
	for id, g := range m.groups {
		reported := !g.savedAt().IsZero() || slices.ContainsFunc(g.order, func(mem *member) bool { return mem.Checkpointed })
		if s.Before.gangs[id].noticeUntil.After(m.now) && g.phase == Leaving && !g.isOnNotice() && g.runs() && !reported && g.eviction.why != lostMembers {
			return fmt.Errorf("the notice of %s ends early, without a checkpoint", id)
		}
		if !m.synced || m.unfinished || m.notices.keptUntil().After(m.now) || g.phase == Leaving && (!g.isOnNotice() || g.inFlight()) {
			continue
		}
		for _, mem := range g.order {
			if mem.isOnNotice() && (len(m.holds.Preemptions()) == 0 || !mem.notice.Until.After(m.now) || g.alarm.IsZero() || g.alarm.After(mem.notice.Until)) {
				return fmt.Errorf("%s has the notice %+v, with %d preemptions and an alarm at %s", mem.ID, mem.notice, len(m.holds.Preemptions()), g.alarm)
			}
		}
	}
	return nil
}
