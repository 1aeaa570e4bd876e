package preemption

import (
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/ordered"
)

// proofTries is the number of tries that the full verification of one set of victims counts toward Query.MaxTries.
const proofTries = 16

// cheapest enumerates sets of victims in order of eviction cost. It returns the first set that lets the waiting gang
// start and costs less than the set in the argument than. It returns nil if it finds no such set within the given
// number of tries.
func (s *search) cheapest(than []int, tries int) []int {
	if len(s.units) == 0 {
		return nil
	}
	todo := ordered.NewHeap(goesBefore, candidate{set: []int{0}, cost: s.units[0].Cost})
	for ; tries > 0 && todo.Len() > 0; tries-- {
		c := todo.Pop()
		if than != nil && c.cost >= s.cost(than) {
			return nil
		}
		fits := s.allowed(c.set)
		if fits && !c.odd {
			if s.missingAfter(c.set, func(int, cluster.Row) {}) == nothing {
				tries -= proofTries
				if _, m := s.prove(c.set); m == nothing {
					return c.set
				}
			}
		}
		s.follow(todo, c, fits)
	}
	return nil
}

// candidate is a set of victims (Units) that the search still has to evaluate.
type candidate struct {
	set  []int
	cost float64
	// odd is true if the set contains a Unit but omits an identical Unit that comes directly before it in the search
	// order. Such a set is redundant, because the set with the earlier Unit is equivalent.
	odd bool
}

// follow adds the two successors of candidate c to the heap todo. One successor is c plus the next Unit, and the other
// is c with its last Unit replaced by the next Unit. The search therefore visits each set of victims once, after all
// cheaper sets.
func (s *search) follow(todo *ordered.Heap[candidate], c candidate, grows bool) {
	last := c.set[len(c.set)-1]
	if last+1 == len(s.units) {
		return
	}
	if grows && !c.odd {
		todo.Push(candidate{set: append(slices.Clip(c.set), last+1), cost: c.cost + s.units[last+1].Cost})
	}
	next := slices.Clone(c.set)
	next[len(next)-1] = last + 1
	todo.Push(candidate{next, c.cost - s.units[last].Cost + s.units[last+1].Cost, s.units[last+1].twin})
}

// goesBefore orders candidates by cost, then by size.
func goesBefore(a, b *candidate) bool {
	if a.cost != b.cost {
		return a.cost < b.cost
	}
	if len(a.set) != len(b.set) {
		return len(a.set) < len(b.set)
	}
	return slices.Compare(a.set, b.set) < 0
}
