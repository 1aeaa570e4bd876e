package core

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// Seen is one step of the Machine, as the invariants inspect it.
type Seen struct {
	Machine *Machine
	Board   *Board
	Event   Event
	Out     []Decision
	Before  Snapshot
	// Stored returns the slots of a gang's Reservation in the API server.
	Stored func(gang.ID) []ReservedSlot
	// Leaving reports whether the API server records that a gang is being evicted.
	Leaving func(gang.ID) bool
}

// Snapshot is the relevant state before a step.
type Snapshot struct {
	now         time.Time
	synced      bool
	gangs       map[gang.ID]gangBefore
	slots       map[ledger.SlotID]*ledger.Slot
	preemptions preemption.UnderWay
	// stored holds the table of the previous leader, until it is restored.
	stored []StoredHold
	// evicting holds the members whose eviction is in progress.
	evicting map[gang.PodID]bool
	booked   bookedBefore
	promised map[gang.ID]bool
	// backfilledAt is the time of the last backfill round.
	backfilledAt time.Time
	queues       []queue.Record
}

type gangBefore struct {
	group       *group
	phase       Phase
	epoch       Epoch
	done        int
	deadline    time.Time // of the first slot
	pace        [preemption.Kinds]preemption.Pace
	restoreBy   time.Time
	grant       grant
	quota       *queue.Refusal
	queue       string
	check       planCheck
	reserve     resource.Vector
	noticeUntil time.Time
}

// Snap takes a Snapshot.
func (m *Machine) Snap() Snapshot {
	s := Snapshot{now: m.now, preemptions: slices.Clone(m.holds.Preemptions()), booked: m.snapBooking(), backfilledAt: m.backfilledAt, synced: m.synced, gangs: map[gang.ID]gangBefore{}, slots: map[ledger.SlotID]*ledger.Slot{}, evicting: map[gang.PodID]bool{}}
	s.promised, s.stored = map[gang.ID]bool{}, m.earlierHolds
	for _, h := range m.holds.All() {
		s.promised[h.Gang] = h.Promised
	}
	if m.opts.Reclaim.MaxPods > 0 {
		s.queues = m.queues.Records()
	}
	for id, g := range m.groups {
		s.gangs[id] = gangBefore{g, g.phase, g.epoch, g.doneInAll(), g.firstDeadline(), g.pace, g.restoreBy, g.grant, g.quota.lacks, g.queueName(), *cmp.Or(g.check, &planCheck{}), g.heldInReserve(), g.eviction.notice.Until}
		for _, slot := range m.book.OfGang(id) {
			s.slots[slot.ID] = slot
		}
		for _, placeholder := range m.book.Placeholders(id) {
			s.slots[placeholder] = m.book.Slot(placeholder)
		}
		for _, mem := range g.order {
			if mem.evicting {
				s.evicting[mem.ID] = true
			}
		}
	}
	return s
}

// preempts reports whether a gang was a preemptor, possibly under the previous leader.
func (s Snapshot) preempts(id gang.ID) bool {
	return slices.ContainsFunc(s.preemptions, func(pre *preemption.Preemption) bool { return pre.For == id }) ||
		slices.ContainsFunc(s.stored, func(h StoredHold) bool { return h.Preempts && h.Gang == id })
}

func (g *group) doneInAll() int { return sum(g.ended) + sum(g.lost) }

func (g *group) firstDeadline() time.Time {
	var first time.Time
	for _, t := range g.deadlines {
		if first.IsZero() || t.Before(first) {
			first = t
		}
	}
	return first
}

// Invariant is a property that must hold after each step.
type Invariant struct {
	Name  string
	Holds func(Seen) error
}

// Invariants lists the invariants of the Machine. Invariants about kube-scheduler and the API server are checked by the
// world that simulates them.
var Invariants = []Invariant{
	{"every index of the ledger is right", func(s Seen) error { return s.Machine.book.Assert() }},
	{"capacity is held only where there is capacity", heldCapacityExists},
	{"a slot belongs to a member of its gang", slotsAreClaimedByTheirOwn},
	{"members are counted correctly", rostersAreRight},
	{"a gang that has not been planned holds nothing", phasesAreTrue},
	{"the board matches a freshly built board", boardIsFresh},
	{"nothing is decided before the sources have synced", silentBeforeSync},
	{"volumes and claims are bound for a whole minimum with nodes only", preBindsForTheWhole},
	{"the latch opens for a whole minimum only", latchOpensForTheWhole},
	{"the board shows the zones as they are known", boardShowsZones},
	{"members that must be close together start in one domain", startsTogether},
	{"members that must be close together stay in one domain when they choose", staysTogether},
	{"no gang waits long for members to return", strayedAreNotAwaited},
	{"a gang that expects members is stored before one is released", storedBeforeRelease},
	{"members are released once, with the epoch of their plan", releasesAreInOrder},
	{"no gang starts while an earlier one waits for capacity", firstComeFirstServed},
	{"backfill does not delay the first gang that waits for capacity", backfillKeepsBookedStart},
	{"a booking is feasible, and moves only for a reason", bookingsHold},
	{"no elastic member gets capacity while a gang waits for capacity", elasticComesLast},
	{"no gang waits while there is capacity for it", noGangWaitsNeedlessly},
	{"a gang is skipped only while it can never start", skippedGangsCannotStart},
	{"a started gang holds its minimum or is known to be short", minimumIsKept},
	{"a gang's slots do not block its own members", slotsDoNotBlockOwnMembers},
	{"no capacity is given above a maximum", maximumIsKept},
	{"the minimum shrinks for a reason only", minimumShrinksForAReason},
	{"a notice lasts until a checkpoint or its end, and only while it is needed", noticesAreKept},
	{"evictions are in order", evictionsAreInOrder},
	{"a leaving gang holds nothing, and its eviction proceeds or reports why not", departuresGoOn},
	{"a gang is evicted only for a reason, and in time", minimumIsEnforced},
	{"no deadline is missed", deadlinesAreAhead},
	{"exactly the missing capacity is requested from autoscalers", asksAreTrue},
	{"only evictable pods are evicted", evictsTheMovable},
	{"every moved pod fits elsewhere, and its move is necessary", movesAreNeeded},
	{"a gang reclaims only capacity that it is entitled to", takesByRight},
	{"no pod is evicted for a plan that the filters have not passed", evictionsAreChecked},
	{"a gang grows only at the cost of elastic members and single pods of other queues", growthTakesLittle},
	{"a running gang stays in its queue", queuesAreSticky},
	{"the queues have the current demand and usable capacity", demandIsKnown},
	{"a gang starts with its minResources, and holds no more for them", minResourcesAreHeld},
	{"a move leads to a start, or to a reason", movesEndForAReason},
	{"capacity is kept only for gangs that wait, and not for long", capacityIsKeptForWaitingPreemptor},
	{"no capacity is promised to two gangs", nothingIsPromisedTwice},
	{"a preemptor gets its promised capacity as soon as it is free", promisesAreKept},
	{"queues are charged for the usage of their gangs", queuesAreChargedRightly},
	{"no queue gets more than it may have", quotasAreKept},
	{"the index of gangs is current", cohortsAreCurrent},
	{"members run in accepted flavors, on one GPU model, within the limits", flavorsAreRespected},
	{"no gang gets capacity that is guaranteed to other queues", guaranteesAreKept},
	{"no gang overtakes a gang that waits for quota", queuesAreInOrder},
	{"no queue exceeds its limit for expected members", expectedCapacityIsLimited},
	{"no more is non-preemptible than queues grant", grantsAreLimited},
	{"non-preemptible gangs are not evicted", nonPreemptibleIsKept},
	{"a step decides no more than there is to decide", stepsAreBounded},
}

func (m *Machine) allSlots() []*ledger.Slot {
	var out []*ledger.Slot
	for _, id := range ordered.Keys(m.groups) {
		out = append(out, m.book.OfGang(id)...)
		for _, placeholder := range m.book.Placeholders(id) {
			out = append(out, m.book.Slot(placeholder))
		}
	}
	return append(out, m.book.Kept()...)
}

// An external event can overcommit a node. The slots on that node are released in the same step, so no slot that counts
// is ever held on an overcommitted node.
func heldCapacityExists(s Seen) error {
	for _, slot := range s.Machine.allSlots() {
		if !s.Machine.book.Counts(slot) {
			continue
		}
		node := s.Machine.book.Node(slot.Node)
		if node == nil {
			return fmt.Errorf("a %s of %s is held on %s, which is gone", slot.Role, slot.Gang, slot.Node)
		}
		if why := cluster.Suits(node, &slot.Shape); len(why) > 0 {
			return fmt.Errorf("a %s of %s is held on %s: %v", slot.Role, slot.Gang, slot.Node, why)
		}
		free, _ := s.Machine.book.Free(slot.Node)
		if !slot.Shape.Request.Fits(free.Add(slot.Shape.Request)) {
			return fmt.Errorf("a %s of %s is held on %s, of which %s is free", slot.Role, slot.Gang, slot.Node, free)
		}
	}
	return nil
}

func slotsAreClaimedByTheirOwn(s Seen) error {
	for _, slot := range s.Machine.allSlots() {
		if slot.KeptFor != "" {
			continue
		}
		if slot.Claimant == "" {
			if r, ok := s.Machine.groups[slot.Gang].decl.Role(slot.Role); slot.Elastic {
				return fmt.Errorf("an elastic slot of %s waits for a member (%v, %v)", slot.Gang, r, ok)
			}
			continue
		}
		mem := s.Machine.members[slot.Claimant]
		if mem == nil || mem.Gang != slot.Gang || mem.Role != slot.Role {
			return fmt.Errorf("slot %d for a %s of %s is claimed by %+v", slot.ID, slot.Role, slot.Gang, mem)
		}
		if mem.state == bound && mem.node != slot.Node {
			return fmt.Errorf("%s is bound to %s, its slot is on %s", mem.ID, mem.node, slot.Node)
		}
	}
	return nil
}

func rostersAreRight(s Seen) error {
	for id, g := range s.Machine.groups {
		fresh := newRoster()
		for _, mem := range g.order {
			fresh.join(mem)
		}
		if !slices.Equal(fresh.order, g.order) || !maps.Equal(fresh.members, g.members) ||
			fresh.all != g.all || fresh.present != g.present || !maps.Equal(fresh.waiting, g.waiting) || !maps.Equal(fresh.running, g.running) {
			return fmt.Errorf("%s has %+v, counted are %+v", id, g.roster, fresh)
		}
		if n := g.need(); (g.phase == Collecting || g.phase == Waiting) && n.absent != g.missing() {
			return fmt.Errorf("%s lacks %d, %d are thought to be missing", id, n.absent, g.missing())
		}
	}
	return nil
}

func phasesAreTrue(s Seen) error {
	if !s.Machine.synced {
		return nil
	}
	m, members := s.Machine, 0
	for id, g := range m.groups {
		members += len(g.members)
		for pod, mem := range g.members {
			if m.members[pod] != mem || mem.Gang != id {
				return fmt.Errorf("member %s of %s is filed wrongly", pod, id)
			}
		}
		waits, slots := m.queues.Position(id) > 0, len(m.book.OfGang(id))
		switch {
		case waits != (g.phase == Waiting):
			return fmt.Errorf("%s is %s, in the queue: %t", id, g.phase, waits)
		case (g.phase == Collecting || g.phase == Waiting) && slots > 0:
			return fmt.Errorf("%s is %s and has %d slots", id, g.phase, slots)
		case g.phase != Collecting && !g.declared:
			return fmt.Errorf("%s is %s, but not declared", id, g.phase)
		case g.phase == Started && g.isOver():
			return fmt.Errorf("%s is started, though nothing is left of it", id)
		}
	}
	if members != len(m.members) {
		return fmt.Errorf("%d members, of which %d are in gangs", len(m.members), members)
	}
	return nil
}

func boardIsFresh(s Seen) error {
	held, places := map[string][]Held{}, map[gang.PodID]Placement{}
	for _, slot := range s.Machine.slotsByID() {
		held[slot.Node] = append(held[slot.Node], Held{Gang: slot.Gang, Role: slot.Role, Claimant: slot.Claimant, Request: slot.Shape.Request, GPUs: slot.Shape.GPUs})
		mem := s.Machine.members[slot.Claimant]
		if mem == nil || !mem.isOut() {
			continue
		}
		p := Placement{Gang: slot.Gang, Role: slot.Role, Node: slot.Node, Epoch: mem.epoch, Roams: mem.roams}
		if g := s.Machine.groups[slot.Gang]; g.phase == Starting {
			p.Check = g.nodesToCheck()
		}
		places[mem.ID] = p
	}
	shownHeld, shownPlaces := map[string][]Held{}, map[gang.PodID]Placement{}
	s.Board.nodes.Range(func(k, v any) bool { shownHeld[k.(string)] = v.([]Held); return true })
	s.Board.places.Range(func(k, v any) bool { shownPlaces[k.(gang.PodID)] = v.(Placement); return true })
	if !reflect.DeepEqual(held, shownHeld) {
		return fmt.Errorf("actual slots: %v, on the board: %v", held, shownHeld)
	}
	for id, p := range shownPlaces {
		p.Except, p.Within, p.Queue = nil, nil, "" // these date from the member's release
		shownPlaces[id] = p
		// Check is not updated after the latch has opened.
		if q, ok := places[id]; ok && q.Check == nil {
			p.Check = nil
			shownPlaces[id] = p
		}
	}
	if !reflect.DeepEqual(places, shownPlaces) {
		return fmt.Errorf("actual placements: %v, on the board: %v", places, shownPlaces)
	}
	return nil
}

func (m *Machine) slotsByID() []*ledger.Slot {
	out := m.allSlots()
	slices.SortFunc(out, func(a, b *ledger.Slot) int { return int(a.ID) - int(b.ID) })
	return out
}

func silentBeforeSync(s Seen) error {
	for _, d := range s.Out {
		switch d.(type) {
		case ShutLatch, DropReservation, WithdrawCapacityRequest: // for a gang that has been removed in the meantime
		default:
			if !s.Machine.synced {
				return fmt.Errorf("%T%+v", d, d)
			}
		}
	}
	return nil
}

func minimumIsKept(s Seen) error {
	for id, g := range s.Machine.groups {
		if g.phase != Started {
			continue
		}
		n, have := g.need(), 0
		for _, slot := range s.Machine.book.OfGang(id) {
			if !slot.Elastic {
				have++
			} else if g.slotsLacking(slot.Role) > 0 {
				return fmt.Errorf("%s lacks a %s, and has one above its minimum", id, slot.Role)
			}
		}
		lack := len(n.members) + n.absent
		for _, e := range n.expected {
			lack += e.count
		}
		if have+lack != g.minimumInAll() {
			return fmt.Errorf("%s has %d slots and lacks %d members, of a minimum of %d", id, have, lack, g.minimumInAll())
		}
		if known := s.Machine.belowMinimum.Position(id) > 0; known == n.empty() {
			return fmt.Errorf("%s lacks %d, known to be short: %t", id, lack, known)
		}
	}
	return nil
}

func slotsDoNotBlockOwnMembers(s Seen) error {
	for id, g := range s.Machine.groups {
		// A pinned gang's slots are kept for these very members, until the filters have checked its plan again.
		if g.phase != Started || g.all[bound] > 0 || g.inFlight() || g.pinned != nil {
			continue
		}
		for _, mem := range g.order {
			if mem.isPresent() && s.Machine.book.ClaimedBy(mem.ID) == nil && g.slotsLacking(mem.Role) > 0 {
				return fmt.Errorf("%s of %s waits, nothing of it runs, and it holds %d slots", mem.ID, id, len(s.Machine.book.Holding(id).Slots))
			}
		}
	}
	return nil
}

func maximumIsKept(s Seen) error {
	for id, g := range s.Machine.groups {
		for _, r := range g.decl.Roles {
			slots, ours := 0, false
			for _, slot := range s.Machine.book.Holding(id).Slots {
				if slot.Role == r.Name {
					slots++
					ours = ours || (slot.Elastic && s.Before.slots[slot.ID] == nil && s.Machine.book.Counts(slot) && !onlyMoved(s, slot))
				}
			}
			if ours && r.Max >= 0 && slots > r.Max {
				return fmt.Errorf("%s gets capacity for %d %s, at most %d may run", id, slots, r.Name, r.Max)
			}
		}
	}
	return nil
}

// onlyMoved reports whether a new slot is an old slot that followed its member, or that was displaced by such a slot.
func onlyMoved(s Seen, slot *ledger.Slot) bool {
	mem := s.Machine.members[slot.Claimant]
	_, chosen := s.Event.(NodeChosen)
	return chosen && mem != nil && mem.roams
}

func minimumShrinksForAReason(s Seen) error {
	for id, before := range s.Before.gangs {
		g := s.Machine.groups[id]
		if g == nil || g.doneInAll() <= before.done || g.epoch != before.epoch {
			continue
		}
		if gone, ok := s.Event.(PodGone); ok && gone.End != Failed {
			continue
		}
		if set, ok := s.Event.(PodSet); ok && set.Terminating && set.Pod.Node == "" {
			continue
		}
		if overdue := !before.deadline.IsZero() && !before.deadline.After(s.Machine.now); !overdue {
			return fmt.Errorf("%s: %d members are done, %d were before %T", id, g.doneInAll(), before.done, s.Event)
		}
	}
	return nil
}

func deadlinesAreAhead(s Seen) error {
	if !s.Machine.synced || s.Machine.unfinished {
		return nil
	}
	next, due := s.Machine.NextDeadline()
	if due && !next.After(s.Machine.now) {
		return fmt.Errorf("%s is past", next)
	}
	for id, g := range s.Machine.groups {
		if t := g.nextDeadline(s.Machine.now); !t.IsZero() && (!due || t.Before(next)) {
			return fmt.Errorf("something is due for %s at %s, the next deadline is %s", id, t, next)
		}
		if t := g.firstDeadline(); g.phase == Started && g.decl.BelowMinimum.Policy == gang.Continue && !t.IsZero() && !t.After(s.Machine.now) {
			return fmt.Errorf("%s still holds capacity for a member that should have come by %s", id, t)
		}
	}
	return nil
}

func stepsAreBounded(s Seen) error {
	limit := 10
	for _, g := range s.Machine.groups {
		limit += 6 + 2*len(g.members)
	}
	for range maps.Keys(s.Before.gangs) {
		limit += 6
	}
	if len(s.Out) > limit {
		return fmt.Errorf("%d decisions for %T, with %d gangs and %d members", len(s.Out), s.Event, len(s.Machine.groups), len(s.Machine.members))
	}
	return nil
}

func boardShowsZones(s Seen) error {
	for _, row := range s.Machine.book.View().Rows {
		shown := s.Board.Zones(row.Node.Name)
		if (shown == nil) != (row.Zones == nil) {
			return fmt.Errorf("zones of node %s are shown: %t, known: %t", row.Node.Name, shown != nil, row.Zones != nil)
		}
		if shown != nil && !reflect.DeepEqual(shown.Zones, row.Zones) {
			return fmt.Errorf("zones of node %s are shown as %+v, known as %+v", row.Node.Name, shown.Zones, row.Zones)
		}
	}
	return nil
}
