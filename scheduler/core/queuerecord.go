package core

import (
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// QueueRecord describes a queue and its gangs.
type QueueRecord struct {
	queue.Record
	// Gangs counts the queue's declared gangs by verdict code. It excludes the gangs of child queues.
	Gangs map[gang.Code]int `json:"gangs,omitempty"`
}

// QueueRecords returns the records of all queues, ordered by name. The fair shares omit idle reservations.
func (m *Machine) QueueRecords() []QueueRecord {
	defer withoutIdleReservations(m)()
	records := m.queues.Records()
	out, byName := make([]QueueRecord, len(records)), make(map[string]*QueueRecord, len(records))
	for i, r := range records {
		out[i] = QueueRecord{Record: r, Gangs: map[gang.Code]int{}}
		byName[r.Name] = &out[i]
	}
	for _, g := range m.groups {
		if r := byName[g.queueName()]; r != nil && g.declared {
			r.Gangs[g.verdictCode()]++
		}
	}
	return out
}

// Pending returns, for each queue, the total requests of the gangs that wait directly in that queue. A gang counts with
// its existing and expected members, and with at least its MinResources. The totals include the waiting members of
// running gangs.
func (m *Machine) Pending() map[string]resource.Vector {
	defer m.pools.keepSelectors()()
	out := map[string]resource.Vector{}
	for _, g := range m.groups {
		switch name := g.queueName(); g.phase {
		case Waiting:
			out[name] = out[name].Add(g.withMinResources(g.requestInAll()))
		case Started:
			out[name] = out[name].Add(m.queues.Pending(g.decl.ID))
		}
	}
	return out
}

// Blocked returns, for each queue, the part of Pending that belongs to gangs that cannot start until a person changes
// something.
func (m *Machine) Blocked() map[string]resource.Vector {
	defer m.pools.keepSelectors()()
	out := map[string]resource.Vector{}
	for _, g := range m.groups {
		if g.phase == Waiting && cannotStart(g, g.verdictCode()) {
			name := g.queueName()
			out[name] = out[name].Add(g.withMinResources(g.requestInAll()))
		}
	}
	return out
}

func (g *group) requestInAll() resource.Vector {
	var n need
	for _, mem := range g.order {
		if mem.state != bound && mem.isPresent() {
			n.members = append(n.members, mem)
		}
	}
	for _, r := range g.decl.Roles {
		if r.Expected {
			n.expected = append(n.expected, expectation{r, max(g.minimum(r)-g.waiting[r.Name], 0)})
		}
	}
	return g.quotaFor(n)
}
