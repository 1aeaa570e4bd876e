// Package preemption decides whose eviction lets a gang start that waits for capacity or quota. It
// either reclaims from others what the gang has the better right to, or consolidates: then it evicts
// only pods that fit elsewhere.
//
// A Gang says what of a running gang may be evicted, in Units. Search finds the cheapest of them that
// are enough, on what-ifs of the ledger. The Preemption is what is kept for the gang from then on,
// until all its victims have ended. Package core carries it out.
package preemption

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// Unit is what is evicted together: a member above its gang's minimum, or a whole gang.
type Unit struct {
	Gang gang.ID
	// Whole says that it is all of the gang.
	Whole bool
	Pods  []Pod
	// Slots are held for members to come, and free as soon as it is evicted.
	Slots []ledger.SlotID
	// Cost of its eviction, above zero.
	Cost float64
	// Loss is what its queue loses with it, where queues matter.
	Loss queue.Loss
	// Elsewhere is how it is placed once it comes back. Without wants it need not fit
	// anywhere.
	Elsewhere planner.Request
	// Relocates is set in a result if the unit does not count against the gang's rights: see Query.Relocate.
	Relocates bool
}

// Pod is one that would be evicted.
type Pod struct {
	ID gang.PodID
	// Budget is the disruption budget against which its eviction counts; mostly empty.
	Budget string
}

// Query is what is looked for, and how far.
type Query struct {
	Kind Kind
	// Request of the gang that waits.
	Request planner.Request
	// Units that may be evicted.
	Units []Unit
	// Leaving pods are on their way out whatever is found, and Promised is what others will
	// take then.
	Leaving  []gang.PodID
	Promised []ledger.Slot
	// Rights limit who may be evicted, beside the budgets; nil for no such limits.
	Rights Rights
	// Relocate, if set, returns how a unit would be placed again, or no wants. If the Rights allow no set of victims,
	// units that fit elsewhere do not count against them. It requires Rights.
	Relocate func(*Unit) planner.Request
	// Budgets says how many more pods of each may be evicted now. Of one that is not there
	// none may.
	Budgets map[string]int
	// MaxPods is how many pods may be evicted at most.
	MaxPods int
	// MaxTries bounds the search for something cheaper than what was found first, and
	// so its time. A try looks at one set of units; a proof that all of a set fit
	// counts for 16.
	MaxTries int
	// Work is how much searches have looked at for it.
	Work int
}

// Rights are what a gang may take from others.
type Rights interface {
	// Allow says whether units may be evicted together for the gang. Of units that may, fewer
	// may as well.
	Allow(units []*Unit) bool
	// MissingQuota is how much of its quota the gang lacks once units have gone, as a part of
	// what it may have; zero if nothing. It never grows with the units.
	MissingQuota(units []*Unit) float64
}

// Found is whose eviction lets the gang start.
type Found struct {
	Units []Unit
	// Shares are where the gang fits then.
	Shares []planner.Share
	Cost   float64
}

// Find searches for victims, unless there is nobody who could leave anything. Who evicts nobody
// consolidates nothing.
func (q *Query) Find(book *ledger.Book) (Found, bool) {
	if len(q.Units)+len(q.Leaving) == 0 {
		return Found{}, false
	}
	found, ok := Search(book, q)
	return found, ok && (q.Kind == Reclaim || len(found.Units) > 0)
}

// Search finds units such that, once they have gone, the gang has the quota and fits, and
// then each unit fits again in the capacity that is left. There are none if the gang fits as soon
// as those have gone that leave anyway. It reports false if it finds no way.
//
// What it finds is irreducible: without any one of the units this is not so. As far as
// the tries go it is the cheapest of all sets as well; sets that are not reached are
// stood for by what a greedy choice finds. Both are proven in the same way: the gang is
// planned first, as it will be, and then the units one by one. Pods are evicted only from
// nodes that a member could use, or that count toward the request's MinFree.
//
// Its work is bounded, whatever there is to look at: by maxWork for what it finds first, and
// by the tries for what is cheaper. Where the former is not enough it finds no way.
func Search(book *ledger.Book, q *Query) (Found, bool) {
	s := newSearch(book, q, false)
	defer func() { q.Work += s.work }()
	return s.run()
}

// Took is about how long searches have taken on one core that looked at so much.
func Took(work int) time.Duration { return time.Duration(work) * 150 * time.Nanosecond }

func (s *search) run() (Found, bool) {
	if set, shares, ok := s.choose(); ok {
		return s.found(set, shares), true
	}
	if s.q.Relocate == nil {
		return Found{}, false
	}
	return s.runRelocating()
}

// choose returns the victims, and where the gang fits without them.
func (s *search) choose() ([]int, []planner.Share, bool) {
	s.thorough = true
	if shares, missing := s.prove(nil); missing == nothing {
		return nil, shares, true
	}
	s.thorough = false
	best := s.greedily()
	if cheaper := s.cheapest(best, s.q.MaxTries); cheaper != nil {
		best = cheaper
	}
	if best == nil {
		return nil, nil, false
	}
	s.thorough = true
	best = s.needed(best)
	shares, _ := s.prove(best)
	return best, shares, true
}

func (s *search) found(set []int, shares []planner.Share) Found {
	out := Found{Cost: s.cost(set), Shares: shares}
	for _, u := range set {
		out.Units = append(out.Units, *s.units[u].Unit)
	}
	return out
}

// needed are the units of a set without which it would not do, though plans are searched for as
// thoroughly as when the gang will start; the dearest stay first. Where no plan needs that, the
// set is irreducible already.
func (s *search) needed(set []int) []int {
	if s.q.Request.Exact() && !slices.ContainsFunc(set, func(u int) bool { return !s.units[u].Elsewhere.Exact() }) {
		return set
	}
	g := s.emptyScenario()
	g.let(true, set...)
	g.reduce()
	return g.set
}
