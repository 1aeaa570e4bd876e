package preemption

import (
	"cmp"
	"maps"
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// search is the state of one search for victims. A set of victims is represented as an ascending list of indices into
// the units field.
type search struct {
	q    *Query
	book *ledger.Book
	// rows holds the free capacity of each node, assuming that terminating pods have ended. The map at holds the index
	// in rows for each node name.
	rows []cluster.Row
	at   map[string]int
	// leaving holds the pods that will end on each node, and promised holds the capacity that other gangs will take
	// there. Both changes happen regardless of which victims the search chooses.
	leaving  map[int][]gang.PodID
	promised map[int][]ledger.Slot
	// kept holds the slots on each node that count as free.
	kept map[int][]ledger.SlotID
	// units lists the possible victims whose eviction could free capacity, cheapest first.
	units []unit
	// onRow lists, for each node, the indices of the possible victims that have a pod or slot on the node, in ascending
	// order.
	onRow [][]int
	// fit is the number of pods of each Want that fit on each node, and total is the sum over all nodes.
	fit   [][]int
	total []int
	// banned holds the victims that the search has excluded, for example because they cannot be placed on any other node.
	banned map[int]bool
	// emptied caches the results of without.
	emptied map[rowVictims]cluster.Row
	// work counts the work done so far: see maxWork.
	work int
	// thorough enables the planner's slower exhaustive search, which finds placements that the heuristics miss. The
	// exhaustive search is used to decide whether an eviction is really needed.
	thorough bool
	// ignoresRights is true if the search checks the waiting gang's eviction rights only for each victim separately,
	// and not for the set as a whole. See relocate.
	ignoresRights bool
	// lackedQuota is true if a set of victims freed enough capacity, but no further victims gave the gang quota.
	lackedQuota bool
}

const (
	// maxWork limits the search for the first sufficient set of victims to a few tenths of a second. Evaluating one
	// victim (by itself or in a set) or one node counts as 1. Computing the free capacity of a node without some of its
	// pods counts as rowWork.
	maxWork = 2_000_000
	rowWork = 16
)

// unit is a Unit together with the indices of the nodes that hold the Unit's pods and slots.
type unit struct {
	*Unit
	on   map[int][]gang.PodID
	held map[int][]ledger.SlotID
	// rows lists the node indices that are keys of the maps on and held, in ascending order.
	rows []int
	// twin is true if the unit is interchangeable with the preceding unit.
	twin bool
}

// newSearch prepares a search for victims. If allUnits is true, the search also includes Units whose eviction frees
// nothing that the waiting gang needs.
func newSearch(book *ledger.Book, q *Query, allUnits bool) *search {
	s := &search{
		q: q, book: book, at: map[string]int{}, emptied: map[rowVictims]cluster.Row{},
		leaving: map[int][]gang.PodID{}, promised: map[int][]ledger.Slot{}, kept: map[int][]ledger.SlotID{}, banned: map[int]bool{},
	}
	txn := book.Suppose()
	txn.Evict(q.Leaving...)
	txn.Release(q.Kept...)
	txn.Hold(q.Promised...)
	s.rows = slices.Clone(txn.View().Rows)
	for i := range s.rows {
		s.at[s.rows[i].Node.Name] = i
	}
	for _, id := range q.Leaving {
		if i, ok := s.rowOf(id); ok {
			s.leaving[i] = append(s.leaving[i], id)
		}
	}
	for _, p := range q.Promised {
		if i, ok := s.at[p.Node]; ok {
			s.promised[i] = append(s.promised[i], p)
		}
	}
	for _, id := range q.Kept {
		if i, ok := s.at[book.Slot(id).Node]; ok {
			s.kept[i] = append(s.kept[i], id)
		}
	}
	s.count()
	s.gather(allUnits)
	return s
}

func (s *search) rowOf(id gang.PodID) (int, bool) {
	p, _ := s.book.Pod(id)
	i, ok := s.at[p.Node]
	return i, ok
}

// count computes how many pods of the waiting gang fit before any eviction.
func (s *search) count() {
	s.fit, s.total = make([][]int, len(s.q.Request.Wants)), make([]int, len(s.q.Request.Wants))
	for w := range s.q.Request.Wants {
		s.fit[w] = make([]int, len(s.rows))
		for i := range s.rows {
			s.fit[w][i] = s.times(w, i, s.rows[i])
			s.total[w] += s.fit[w][i]
		}
	}
}

// times returns how many pods of Want w fit on node i, if the node has the free capacity in row.
func (s *search) times(w, i int, row cluster.Row) int {
	want := &s.q.Request.Wants[w]
	if s.q.Request.Excludes(&want.Shape, s.rows[i].Node.Name) {
		return 0
	}
	return row.Times(&want.Shape, want.Count)
}

// gather selects the possible victims for the search. A Unit is selected if it is on a node that the waiting gang can
// use, or if it uses quota that the waiting gang lacks.
func (s *search) gather(allUnits bool) {
	for k := range s.q.Units {
		u := unit{Unit: &s.q.Units[k], on: map[int][]gang.PodID{}, held: map[int][]ledger.SlotID{}}
		for _, p := range u.Pods {
			if i, ok := s.rowOf(p.ID); ok {
				u.rows, u.on[i] = append(u.rows, i), append(u.on[i], p.ID)
			}
		}
		for _, id := range u.Slots {
			if i, ok := s.at[s.book.Slot(id).Node]; ok {
				u.rows, u.held[i] = append(u.rows, i), append(u.held[i], id)
			}
		}
		slices.Sort(u.rows)
		u.rows = slices.Compact(u.rows)
		if allUnits || slices.ContainsFunc(u.rows, s.useful) || s.hasMissingQuota(u.Unit) {
			s.units = append(s.units, u)
		}
	}
	slices.SortStableFunc(s.units, func(a, b unit) int { return cmp.Or(cmp.Compare(a.Cost, b.Cost), slices.Compare(a.rows, b.rows)) })
	s.onRow = make([][]int, len(s.rows))
	for k := range s.units {
		s.units[k].twin = k > 0 && s.alike(&s.units[k-1], &s.units[k])
		for _, i := range s.units[k].rows {
			s.onRow[i] = append(s.onRow[i], k)
		}
	}
}

func (s *search) hasMissingQuota(u *Unit) bool {
	return s.q.Rights != nil && s.q.Rights.MissingQuota([]*Unit{u}) < s.q.Rights.MissingQuota(nil)
}

func (s *search) useful(i int) bool {
	if r := &s.q.Request; !r.MinFree.IsZero() && !r.MinFreeInPool {
		return true
	}
	for w := range s.q.Request.Wants {
		if s.rows[i].Takes(&s.q.Request.Wants[w].Shape) {
			return true
		}
	}
	return false
}

// alike reports whether two single-pod units are interchangeable.
func (s *search) alike(a, b *unit) bool {
	if len(a.Pods) != 1 || len(b.Pods) != 1 || a.Slots != nil || b.Slots != nil {
		return false
	}
	if a.Gang != b.Gang || a.kind != b.kind || a.Cost != b.Cost || !slices.Equal(a.rows, b.rows) || a.Pods[0].Budget != b.Pods[0].Budget {
		return false
	}
	p, _ := s.book.Pod(a.Pods[0].ID)
	q, _ := s.book.Pod(b.Pods[0].ID)
	return p.Request.Equal(q.Request) && slices.Equal(p.HostPorts, q.HostPorts) && p.Aligned == nil && q.Aligned == nil &&
		p.GPUs.Equal(q.GPUs) && maps.Equal(p.OnGPUs, q.OnGPUs) && sameWants(a.Elsewhere.Wants, b.Elsewhere.Wants)
}

func sameWants(a, b []planner.Want) bool {
	return slices.EqualFunc(a, b, func(a, b planner.Want) bool {
		return a.Role == b.Role && a.Count == b.Count && a.Shape.Signature() == b.Shape.Signature()
	})
}

func (s *search) cost(set []int) float64 {
	sum := 0.0
	for _, u := range set {
		sum += s.units[u].Cost
	}
	return sum
}

// allowed reports whether a set of victims may be evicted together. The set must stay within MaxPods, the disruption
// budgets and the waiting gang's eviction rights. The set must not contain both a whole gang and single pods of the
// same gang.
func (s *search) allowed(set []int) bool {
	s.work += len(set)
	pods := 0
	for _, k := range set {
		pods += len(s.units[k].Pods)
	}
	if pods > s.q.MaxPods || !s.keepsMinimums(set) {
		return false
	}
	gone, parts := map[string]int{}, make(map[gang.ID]bool, len(set)) // a value in parts is true if the whole gang is evicted
	for _, k := range set {
		u := s.units[k]
		if whole, goes := parts[u.Gang]; goes && (whole || u.Whole) {
			return false
		}
		parts[u.Gang] = u.Whole
		for _, p := range u.Pods {
			if p.Budget != "" {
				if gone[p.Budget]++; gone[p.Budget] > s.q.Budgets[p.Budget] {
					return false
				}
			}
		}
	}
	return s.q.Rights == nil || s.ignoresRights || s.q.Rights.Allow(s.unitsOf(set))
}

// keepsMinimums reports whether each replaceable pod in a set leaves an optional pod to take its place.
func (s *search) keepsMinimums(set []int) bool {
	gone := map[[2]string]int{}
	return !slices.ContainsFunc(set, func(k int) bool {
		u := s.units[k]
		if u.kind == "" {
			return false
		}
		key := [2]string{string(u.Gang), u.kind}
		gone[key]++
		return gone[key] > u.spare
	})
}

// unitsOf returns the units of a set.
func (s *search) unitsOf(set []int) []*Unit {
	out := make([]*Unit, len(set))
	for i, u := range set {
		out[i] = s.units[u].Unit
	}
	return out
}

// rowVictims identifies a node, and has one bit for each of the node's victims in search.onRow.
type rowVictims struct {
	row     int
	victims uint64
}

// without returns the free capacity that node i would have after the given set of victims is evicted.
func (s *search) without(i int, set []int) cluster.Row {
	s.work += rowWork
	key, cacheable := rowVictims{row: i}, len(s.onRow[i]) <= 64
	for _, u := range set {
		if at, here := slices.BinarySearch(s.onRow[i], u); here {
			key.victims |= 1 << at
		}
	}
	if row, known := s.emptied[key]; known {
		return row
	}
	txn := s.book.Suppose()
	txn.Evict(s.leaving[i]...)
	txn.Release(s.kept[i]...)
	txn.Hold(s.promised[i]...)
	for _, u := range set {
		txn.Evict(s.units[u].on[i]...)
		txn.Release(s.units[u].held[i]...)
	}
	row, _ := txn.Row(s.rows[i].Node.Name)
	if cacheable {
		s.emptied[key] = row
	}
	return row
}

// rowsOf returns the indices of the nodes that the given victims are on, in ascending order.
func (s *search) rowsOf(set []int) []int {
	var rows []int
	for _, u := range set {
		rows = append(rows, s.units[u].rows...)
	}
	slices.Sort(rows)
	return slices.Compact(rows)
}
