package core

import (
	"fmt"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
)

// asksAreTrue checks that all of a gang's missing capacity is requested exactly while it is missing, apart from the
// initial delay.
func asksAreTrue(s Seen) error {
	if !s.Machine.synced {
		return nil
	}
	for _, id := range ordered.Keys(s.Machine.groups) {
		g := s.Machine.groups[id]
		lacks, pending := s.Machine.missingCapacity(g), !g.capacityRequest.due.IsZero()
		if err := s.Machine.lacksRightly(g, lacks); err != nil {
			return err
		}
		longest := max(s.Machine.opts.AskAfter, s.Machine.opts.CollectTimeout)
		switch known := g.capacityRequest.isFor(g.decl.Owner, lacks); {
		case len(lacks) == 0 && g.mayLackCapacity() && pending:
		case len(lacks) == 0 && (g.capacityRequest.open || pending):
			return fmt.Errorf("%s lacks nothing; asked: %t, about to ask: %t", id, g.capacityRequest.open, pending)
		case len(lacks) > 0 && known == pending:
			return fmt.Errorf("%s lacks %+v, asked for are %+v; about to ask: %t", id, lacks, g.capacityRequest.lacks, pending)
		case pending && (!g.capacityRequest.due.After(s.Machine.now) || g.capacityRequest.due.After(s.Machine.now.Add(longest))):
			return fmt.Errorf("it is %s, %s asks at %s", s.Machine.now, id, g.capacityRequest.due)
		}
	}
	return nil
}

// lacksRightly checks the missing capacity against the verdict and the member counts.
func (m *Machine) lacksRightly(g *group, lacks []Lack) error {
	asked, pods := 0, map[gang.PodID]bool{}
	for _, l := range lacks {
		asked += len(l.Pods) + l.Expected
		for _, pod := range l.Pods {
			if mem := m.members[pod]; mem == nil || mem.state == bound || mem.terminating || pods[pod] || m.book.ClaimedBy(pod) != nil {
				return fmt.Errorf("%s asks for capacity for %s, which is %+v", g.decl.ID, pod, mem)
			}
			pods[pod] = true
		}
	}
	want := 0
	switch code := g.verdictCode(); code {
	case gang.NoRoom, gang.TooBig:
		want = g.minimumInAll()
	case gang.OverQuota, gang.NeverInQueue:
		// More nodes help if the existing capacity is guaranteed to other queues.
		if g.quota.lacks.Queue == queue.Root && g.quota.lacks.Reserved {
			want = g.minimumInAll()
		}
	case gang.Behind:
		// The queue waits either for capacity to be freed or for something else.
		if want = g.minimumInAll(); !m.queueWaitsForCapacity() || g.heldBack == admission.HeldQuota {
			want = 0
		}
	case gang.Short, gang.Running, gang.Reserved:
		if want = m.unplaced(g); g.phase != Started {
			want = 0
		} else if n := g.need(); g.quotaLimited {
			want = len(n.members)
			for _, e := range n.expected {
				want += e.count
			}
		}
	}
	if asked != want {
		return fmt.Errorf("%s is %s and lacks %d members, %d are counted: %+v", g.decl.ID, g.verdictCode(), want, asked, lacks)
	}
	return nil
}

func (m *Machine) queueWaitsForCapacity() bool {
	for _, g := range m.groups {
		if g.phase == Waiting && g.attempt.blocksOthers || m.belowMinimum.Position(g.decl.ID) > 0 {
			return true
		}
	}
	return false
}

// unplaced counts a started gang's members without a slot: the expected members of the minimum, and the held members
// within their roles' maximums.
func (m *Machine) unplaced(g *group) int {
	held, expected, slots := map[string]int{}, map[string]int{}, map[string]int{}
	for _, mem := range g.heldWithoutSlot() {
		held[mem.Role]++
	}
	for _, e := range g.need().expected {
		expected[e.role.Name] = e.count
	}
	for _, s := range m.book.OfGang(g.decl.ID) {
		slots[s.Role]++
	}
	for _, r := range g.decl.Roles {
		if r.Max >= 0 {
			more := max(r.Max-slots[r.Name], g.slotsLacking(r.Name)) - expected[r.Name]
			held[r.Name] = min(held[r.Name], max(more, 0))
		}
	}
	return sum(held) + sum(expected)
}
