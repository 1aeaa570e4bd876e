package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
)

// A slot that is held for a replacement pod is lost if its node is drained or removed. Controllers take seconds to
// create the replacement pod, so the gang reserves the next free capacity in the meantime. The gang does not preempt
// for this capacity, because the replacement pod might never be created.

// vacancy is a slot that was held for a replacement pod until a deadline, and that the gang has lost.
type vacancy struct {
	role  gang.Role
	until time.Time
}

// noteVacancy records a slot that is about to be lost, if the slot is held for a replacement pod.
func (m *Machine) noteVacancy(g *group, s *ledger.Slot) {
	if until, waits := g.deadlines[s.ID]; waits && g.phase == Started {
		m.vacancies[g.decl.ID] = append(m.vacancies[g.decl.ID], vacancy{gang.Role{Name: s.Role, Shape: s.Shape}, until})
		m.nothingToOffer = false
	}
}

// fillVacancies holds free capacity for the replacement pods that do not exist yet.
func (m *Machine) fillVacancies() {
	if len(m.vacancies) == 0 {
		return
	}
	for _, id := range ordered.Keys(m.vacancies) {
		g := m.groups[id]
		m.vacancies[id] = slices.DeleteFunc(m.vacancies[id], func(v vacancy) bool {
			return g.phase != Started || !v.until.After(m.now) || g.need().absent == 0 || g.slotsLacking(v.role.Name) <= 0 || m.fillVacancy(g, v)
		})
		if len(m.vacancies[id]) == 0 {
			delete(m.vacancies, id)
		}
	}
}

// fillVacancy tries to hold a slot for a vacancy, and reports whether it succeeded.
func (m *Machine) fillVacancy(g *group, v vacancy) bool {
	n := need{expected: []expectation{{v.role, 1}}}
	demand := queue.Demand{All: g.quotaFor(n), Expected: v.role.Shape.Request}
	if g.preempts != nil || m.queues.CheckLimits(g.queueName(), demand) != nil {
		return false
	}
	r, txn := m.request(g, n), m.book.Begin()
	m.book.Read(func(now cluster.View) { txn.Hold(r.slots(g, n, m.fillWant(g, now, r.Request, 0, r.Wants[0]))...) })
	held, err := txn.Commit()
	if err != nil || len(held) == 0 {
		return false
	}
	m.setDeadline(g, held[0].ID, v.until.Sub(m.now))
	m.settleGroup(g)
	return true
}
