package core

import (
	"fmt"
	"slices"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
)

// Invariants of preemption.

// begun returns the preemption that this step began, or nil.
func (s Seen) begun() *preemption.Preemption {
	for _, pre := range s.Machine.holds.Preemptions() {
		if !slices.Contains(s.Before.preemptions, pre) {
			return pre
		}
	}
	return nil
}

// moved returns the units that this step begins to evict.
func (s Seen) moved() []preemption.Unit {
	if pre := s.begun(); pre != nil {
		return pre.Victims
	}
	return nil
}

// movesWhole reports whether a gang is evicted as a whole.
func (m *Machine) movesWhole(id gang.ID) bool {
	return slices.ContainsFunc(m.holds.Preemptions(), func(pre *preemption.Preemption) bool {
		return slices.ContainsFunc(pre.Victims, func(u preemption.Unit) bool { return u.Whole && u.Gang == id })
	})
}

// movedAlone returns the preemption that evicts a member individually, or nil.
func (m *Machine) movedAlone(pod gang.PodID) *preemption.Preemption {
	for _, pre := range m.holds.Preemptions() {
		if pre.Departing[pod] {
			return pre
		}
	}
	return nil
}

// evictsTheMovable checks that preemption evicts only pods that may be evicted.
func evictsTheMovable(s Seen) error {
	m, budgets := s.Machine, map[string]int{}
	for _, u := range s.moved() {
		if err := m.isEvictable(&u, s.begun().Kind); err != nil {
			return err
		}
		for _, p := range u.Pods {
			mem := m.members[p.ID]
			if mem == nil || mem.state != bound {
				return fmt.Errorf("%s does not run", p.ID)
			}
			if s.Before.evicting[p.ID] && mem.runs() && !slices.Contains(s.Out, Decision(CancelEviction{Gang: u.Gang, Pod: p.ID})) {
				return fmt.Errorf("%s is evicted already", p.ID)
			}
			if least := m.opts.limitsOf(s.begun().Kind).MinRuntime; mem.since.Add(least).After(m.now) {
				return fmt.Errorf("%s runs since %s, and now it is %s", p.ID, mem.since, m.now)
			}
			if m.haveBudgetsExpired(m.groups[s.begun().For].blockedSince) {
				continue // the time limit for budgets has expired
			}
			if len(mem.Budgets) > 1 {
				return fmt.Errorf("%s has budgets %v", p.ID, mem.Budgets)
			}
			for _, name := range mem.Budgets {
				if budgets[name]++; budgets[name] > m.budgets[name] {
					return fmt.Errorf("%d of budget %s, of which %d may be evicted", budgets[name], name, m.budgets[name])
				}
			}
		}
	}
	return nil
}

func (m *Machine) isEvictable(u *preemption.Unit, kind preemption.Kind) error {
	g := m.groups[u.Gang]
	if kind == preemption.Consolidate && (g.decl.Movable == gang.MovableNone || (u.Whole && g.decl.Movable != gang.MovableWhole)) {
		return fmt.Errorf("%s may not be moved so", u.Gang)
	}
	if u.Whole {
		return nil
	}
	if g.phase != Started || !g.need().empty() {
		return fmt.Errorf("%s is %s, or lacks members", u.Gang, g.phase)
	}
	for _, p := range u.Pods {
		if slot := m.book.ClaimedBy(p.ID); slot == nil || !slot.Elastic || !m.members[p.ID].runs() {
			return fmt.Errorf("%s is of the minimum, or being deleted", p.ID)
		}
	}
	return nil
}

func movesAreNeeded(s Seen) error {
	m, pre, units, pods := s.Machine, s.begun(), s.moved(), 0
	for _, d := range s.Out {
		if e, ok := d.(Evict); ok && m.groups[e.Gang].phase != Leaving && len(units) == 0 && (e.Grace == 0 || m.movedAlone(e.Pod) == nil) {
			return fmt.Errorf("%s is evicted without a preemptor", e.Pod)
		}
	}
	if pre == nil || !s.knew(units) || len(s.started()) > len(s.served()) || s.restored() {
		return nil // or a gang has started on other nodes than it was promised
	}
	for _, u := range units {
		pods += len(u.Pods)
	}
	switch {
	case pods > m.opts.limitsOf(pre.Kind).MaxPods:
		return fmt.Errorf("%d pods are moved", pods)
	case len(units) > 0 && s.Before.gangs[pre.For].pace[pre.Kind].Next.After(m.now) && s.Before.gangs[pre.For].check.epoch == 0:
		return fmt.Errorf("%v are moved although a recent preemption failed", units)
	case s.Before.gangs[pre.For].check.epoch != 0:
		return nil // the plan is of an earlier step: see evictionsAreChecked
	case !s.fitsWithout(units):
		return fmt.Errorf("without %v the gang has no capacity, or they have none", units)
	case slices.ContainsFunc(units, func(u preemption.Unit) bool { return s.Before.preempts(u.Gang) }):
		return nil // the search could not count the capacity that the victim was reclaiming
	}
	for k := range units {
		if slices.ContainsFunc(units[k].Pods, func(p preemption.Pod) bool { return m.holds.Preemptions().CountsOn(p.ID, pre) != nil }) {
			continue // An earlier preemptor has since moved to the victim's surplus, and has spared its own victim.
		}
		if fewer := slices.Delete(slices.Clone(units), k, k+1); s.fitsWithout(fewer) {
			return fmt.Errorf("%v is moved and need not be", units[k])
		}
	}
	return nil
}

// fitsWithout reports whether the preemptor has quota and fits after the given units are evicted, and whether those
// units then fit too. The other units stay in place.
func (s Seen) fitsWithout(units []preemption.Unit) bool {
	m, pre := s.Machine, s.begun()
	if pre.Kind == preemption.Reclaim && (s.lackWithout(units) > 0 || s.borrowsWithout(units)) {
		return false
	}
	txn := m.book.Suppose()
	txn.Release(keptSlots(m.book, pre)...)
	for _, p := range m.holds.Preemptions().Promised(m.book, nil) {
		if p.KeptFor != pre.For {
			txn.Hold(p)
		}
	}
	for _, id := range m.departingPods() {
		if !s.goes(id) {
			txn.Evict(id)
		}
	}
	for _, u := range units {
		for _, p := range u.Pods {
			txn.Evict(p.ID)
		}
	}
	for _, u := range s.staying(units) {
		for _, id := range u.Slots { // these slots were released
			txn.Hold(*s.Before.slots[id])
		}
		for _, own := range s.Before.preemptions { // A gang that stays also keeps the capacity that was promised to it.
			if u.Whole && own.For == u.Gang {
				for node, shape := range own.Takes {
					txn.Hold(ledger.Slot{KeptFor: own.For, Node: node, Shape: shape})
				}
			}
		}
	}
	g := m.groups[pre.For]
	if !enter(txn, m.request(g, g.claim()).Request) {
		return false
	}
	for _, u := range units {
		if !enter(txn, u.Elsewhere) {
			return false
		}
	}
	return true
}

// knew reports whether all slots of the units existed before this step. Newer slots are already released, so their size
// is unknown.
func (s Seen) knew(units []preemption.Unit) bool {
	for _, u := range units {
		for _, id := range u.Slots {
			if s.Before.slots[id] == nil {
				return false
			}
		}
	}
	return true
}

// restored reports whether a started gang got missing members of its minimum in this step. That takes precedence, even
// over a preemptor whose victim just freed the capacity.
func (s Seen) restored() bool {
	for id, g := range s.Machine.groups {
		for _, slot := range s.Machine.book.OfGang(id) {
			if g.phase == Started && !slot.Elastic && s.Before.slots[slot.ID] == nil {
				return true
			}
		}
	}
	return false
}

// goes reports whether a pod is a victim of the preemption.
func (s Seen) goes(id gang.PodID) bool {
	return slices.ContainsFunc(s.moved(), func(u preemption.Unit) bool {
		return slices.ContainsFunc(u.Pods, func(p preemption.Pod) bool { return p.ID == id })
	})
}

// staying returns the victims of the preemption, except the given units.
func (s Seen) staying(units []preemption.Unit) []preemption.Unit {
	return slices.DeleteFunc(slices.Clone(s.moved()), func(u preemption.Unit) bool {
		return slices.ContainsFunc(units, func(v preemption.Unit) bool { return u.Pods[0] == v.Pods[0] })
	})
}

func enter(txn *ledger.WhatIf, r planner.Request) bool {
	shares, v := planner.Plan(txn.View(), r)
	for _, share := range shares {
		for range share.Count {
			txn.Hold(ledger.Slot{Node: share.Node, Shape: r.Wants[share.Want].Shape})
		}
	}
	return v.Code == ""
}

func movesEndForAReason(s Seen) error {
	for _, pre := range s.Before.preemptions {
		if slices.Contains(s.Machine.holds.Preemptions(), pre) {
			continue
		}
		if err := s.endsForAReason(pre); err != nil {
			return err
		}
	}
	return nil
}

func (s Seen) endsForAReason(pre *preemption.Preemption) error {
	m, id, canceled := s.Machine, pre.For, map[gang.PodID]bool{}
	for _, d := range s.Out {
		if e, ok := d.(CancelEviction); ok {
			canceled[e.Pod] = true
		}
	}
	_, answered := s.Event.(Evicted)
	for pod, ours := range pre.Departing {
		mem := m.members[pod]
		if m.movedAlone(pod) != nil || mem != nil && m.groups[mem.Gang].phase == Leaving {
			continue // the pod is evicted for another gang, or with its own gang
		}
		if ours && mem != nil && (mem.evicting || mem.runs() && s.Before.evicting[pod] && !canceled[pod] && !answered) {
			return fmt.Errorf("%s is still being evicted without a preemptor", pod)
		}
	}
	g := m.groups[id]
	if g == nil || g != s.Before.gangs[id].group || g.epoch != s.Before.gangs[id].epoch || g.preemptionFailure != "" || g.forRunning {
		return nil
	}
	return fmt.Errorf("the move for %s ends", id)
}

func capacityIsKeptForWaitingPreemptor(s Seen) error {
	m, kept, alone := s.Machine, 0, map[gang.PodID]gang.ID{}
	evicting := slices.DeleteFunc(slices.Clone(m.holds.Preemptions()), func(pre *preemption.Preemption) bool { return pre.AwaitsNotice })
	if most := max(m.opts.Reclaim.AtOnce, 1); len(evicting) > most {
		return fmt.Errorf("others are evicted for %d gangs at once, and may be for %d", len(evicting), most)
	}
	for _, pre := range m.holds.Preemptions() {
		id := pre.For
		g := m.groups[id]
		switch kept += len(keptSlots(m.book, pre)); {
		case g == nil || g.preempts != pre || g.phase != Waiting && (g.phase != Started || g.claim().empty() || !m.opts.RunningGangsReclaim):
			return fmt.Errorf("others are evicted for %s, which does not wait", id)
		case !pre.Until.After(m.now):
			return fmt.Errorf("others are evicted for %s, which was to end at %s", id, pre.Until)
		}
		for pod, ours := range pre.Departing {
			if other := alone[pod]; ours && other != "" {
				return fmt.Errorf("%s goes for both %s and %s", pod, id, other)
			} else if ours {
				alone[pod] = id
			}
		}
	}
	if all := m.Kept(); all != kept {
		return fmt.Errorf("%d slots are kept without a preemptor", all-kept)
	}
	return nil
}

// nothingIsPromisedTwice checks that all preemptors will fit once all victims are gone. It inspects the nodes promised
// to the last preemptor.
func nothingIsPromisedTwice(s Seen) error {
	m, pre := s.Machine, s.begun()
	if pre == nil || len(s.started()) > 0 {
		return nil
	}
	txn := m.book.Suppose()
	txn.Evict(m.departingPods()...)
	txn.Hold(m.holds.Preemptions().Promised(m.book, nil)...)
	for node, takes := range pre.Takes {
		row, _ := txn.Row(node)
		if !takes.Request.Fits(row.Free.Add(takes.Request)) {
			return fmt.Errorf("%s is promised %s of node %s, of which %s is left with that", pre.For, takes.Request, node, row.Free)
		}
	}
	return nil
}

// promisesAreKept checks that no preemptor waits after all capacity for it has been freed.
func promisesAreKept(s Seen) error {
	if s.Machine.unfinished || s.Machine.crowded {
		return nil // the gang gets the capacity in the next step
	}
	m := s.Machine
	for _, pre := range m.holds.Preemptions() {
		g := m.groups[pre.For]
		if g.keepsTurn() {
			break
		}
		if g.pinned != nil || g.awaitsReturns() || !g.retryAt.IsZero() || m.shortOfCapacity() != nil || len(pre.Incomplete) > 0 && len(pre.Departing) > 0 && pre.TriedAt.Add(planInterval).After(m.now) {
			continue
		}
		if len(pre.Departing) > 0 && len(m.holds.Others(pre.For)) > 0 && g.checks.obstacle == admission.HeldQuota {
			continue // The victims still use the quota that the gang will get.
		}
		if r := m.request(g, g.claim()).Request; g.hasQuotaNow(m.holds) && fits(g.beginFor().View(), r) {
			return fmt.Errorf("%s waits although the capacity freed for it is available", g.decl.ID)
		}
	}
	return nil
}
