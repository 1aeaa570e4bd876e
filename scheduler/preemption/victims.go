// Package preemption chooses pods to evict (victims), so that a gang that is waiting for capacity or quota can start.
// There are two kinds of preemption. Reclaim takes capacity that the waiting gang is entitled to. Consolidation evicts
// only pods that fit on other nodes.
//
// The type Gang divides a running gang into Units, which are sets of pods that are evicted together. Search finds the
// cheapest sufficient set of Units by simulating evictions on the ledger. A Preemption tracks the capacity that is
// reserved for the waiting gang until all victims have ended. Package core executes the preemption.
package preemption

import (
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// Unit is a set of pods that are evicted together: either one optional pod (beyond its gang's required minimum), or a
// whole gang.
type Unit struct {
	Gang gang.ID
	// Whole is true if the unit is the whole gang.
	Whole bool
	Pods  []Pod
	// Slots lists the gang's reservations for pods that do not exist yet. The reservations are released as soon as the
	// Unit is evicted.
	Slots []ledger.SlotID
	// Cost is the cost of evicting the unit. It is positive.
	Cost float64
	// Loss is the capacity that the unit's queue loses. It is set only for reclaim.
	Loss queue.Loss
	// Elsewhere is the planner request for placing the Unit's pods on other nodes. If the request is empty, the Unit
	// may be evicted even if no other node has capacity for its pods.
	Elsewhere planner.Request
	// Relocates is true in a search result if the Unit can move to other nodes, and therefore does not count toward the
	// amount that the waiting gang may reclaim. See Query.Relocate.
	Relocates bool
	// If kind is set, at most spare units of that kind may be evicted from the gang, so that it keeps its minimum.
	kind  string
	spare int
}

// Losses returns the loss of each unit.
func Losses(units []Unit) []queue.Loss {
	losses := make([]queue.Loss, len(units))
	for i := range units {
		losses[i] = units[i].Loss
	}
	return losses
}

// Pod is a pod that would be evicted.
type Pod struct {
	ID gang.PodID
	// Budget is the disruption budget that covers the pod. It is usually empty.
	Budget string
}

// Query defines a search for victims and its limits.
type Query struct {
	Kind Kind
	// Request is the request of the waiting gang.
	Request planner.Request
	// Units lists the units that may be evicted.
	Units []Unit
	// Leaving lists the pods that will end regardless of which victims the search chooses. Promised is the capacity
	// that other waiting gangs will take as soon as that capacity is free.
	Leaving  []gang.PodID
	Promised []ledger.Slot
	// Kept lists the slots that are reserved for the waiting gang itself.
	Kept []ledger.SlotID
	// Rights restricts the choice of victims, in addition to the disruption budgets. Nil means no restriction.
	Rights Rights
	// Grievance is the strength of a reclaim. Undone is true if the Trail has excluded possible victims.
	Grievance queue.Grievance
	Undone    bool
	// AfterPromise and NonPreemptible are true if a gang was excluded because it started on a promise, or is non-preemptible.
	AfterPromise, NonPreemptible bool
	// Confined is true if the rights include the share of a node pool.
	Confined bool
	// Relocate, if set, returns the planner request for placing a Unit on other nodes, or an empty request. The search
	// uses Relocate when Rights allows no sufficient set of victims: Units that fit on other nodes are then exempt from
	// the limits of Rights. If Relocate is set, Rights must also be set.
	Relocate func(*Unit) planner.Request
	// Budgets holds the number of evictions that each disruption budget currently allows. A budget that is not in the
	// map allows no evictions.
	Budgets map[string]int
	// MaxPods is the maximum number of pods to evict.
	MaxPods int
	// MaxTries limits the search for a cheaper set of victims after a first sufficient set was found. Evaluating one
	// set counts as one try, and fully verifying a set counts as 16 tries.
	MaxTries int
	// Work accumulates the work that searches have done for this query.
	Work int
}

// Rights defines which capacity a gang may take from other gangs.
type Rights interface {
	// Allow reports whether the given Units may be evicted together for the waiting gang. Every subset of an allowed
	// set must also be allowed.
	Allow(units []*Unit) bool
	// MissingQuota returns the quota that the waiting gang still lacks after the given Units are evicted, as a fraction
	// of the quota limit. The result is zero if the gang has enough quota. Adding a Unit increases the result only
	// if it leaves a guarantee unused, or needs the share of victims in the gang's own queue.
	MissingQuota(units []*Unit) float64
}

// OnlyQuota is the Rights of a search among victims that are already justified.
type OnlyQuota struct{ Rights }

// Allow implements Rights.
func (OnlyQuota) Allow([]*Unit) bool { return true }

// Replacing is the Rights of a gang whose victims in Queue must also free the given Quota.
type Replacing struct {
	Rights
	Queue string
	Quota resource.Vector
}

// MissingQuota implements Rights.
func (r Replacing) MissingQuota(units []*Unit) float64 {
	missing := r.Quota
	for _, u := range units {
		if u.Loss.Queue == r.Queue {
			missing = missing.Short(u.Loss.Of)
		}
	}
	return r.Rights.MissingQuota(units) + missing.Share(r.Quota)
}

// Found is the result of a search: the victims whose eviction lets the gang start.
type Found struct {
	Units []Unit
	// Shares is the placement of the gang after the evictions.
	Shares []planner.Share
	Cost   float64
}

// Find searches for victims, if the query has any evictable Units or terminating pods. For a consolidation, a result
// without victims counts as a failure.
func (q *Query) Find(book *ledger.Book) (Found, bool) {
	if len(q.Units)+len(q.Leaving) == 0 {
		return Found{}, false
	}
	found, ok := Search(book, q)
	return found, ok && (q.Kind == Reclaim || len(found.Units) > 0)
}

// Search finds a set of victims whose eviction gives the waiting gang enough quota and capacity. Victims that must be
// moved also have to fit into the remaining capacity. The set is empty if the gang fits after the pods in q.Leaving
// have ended. Search returns false if it finds no such set.
//
// Every victim in the result is necessary. The result is the cheapest set that Search finds within MaxTries, or else a
// set that was chosen greedily. Search verifies both kinds of result in the same way: it first places the waiting gang,
// as the scheduler will when the gang starts, and then places the victims one by one. Pods are evicted only from nodes
// that the waiting gang could use, or that count toward the request's MinFree, unless they free quota.
//
// The work is bounded regardless of the cluster size: by maxWork for the first solution, and by MaxTries for cheaper
// solutions. If maxWork is not enough, Search returns false.
func Search(book *ledger.Book, q *Query) (Found, bool) {
	s := newSearch(book, q, false)
	found, ok := s.run()
	if q.Work += s.work; !ok && s.lackedQuota && len(s.units) < len(q.Units) && s.lack(nil) == 0 {
		s = newSearch(book, q, true) // The victims themselves cause the lack, so pods on any node can help.
		found, ok = s.run()
		q.Work += s.work
	}
	return found, ok
}

// Took returns the approximate time that the given amount of search work takes on one core.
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

// choose returns the victims, and the placement of the gang after their eviction.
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

// needed returns the victims in set that are still necessary when the planner uses its exhaustive search, as it does
// when the gang starts. It tries to omit the most expensive victims first. If the planner's heuristics are exact for
// all requests involved, every victim in set is already necessary.
func (s *search) needed(set []int) []int {
	if s.q.Request.Exact() && !slices.ContainsFunc(set, func(u int) bool { return !s.units[u].Elsewhere.Exact() }) {
		return set
	}
	g := s.emptyScenario()
	g.setEvicted(true, set...)
	g.reduce()
	return g.set
}
