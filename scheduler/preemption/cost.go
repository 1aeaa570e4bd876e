package preemption

import (
	"math"
	"math/bits"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
)

// These constants determine the order of evictions. Optional (elastic) pods are evicted before any whole gang,
// regardless of size. Gangs of lower priority are evicted first, because an evicted gang of higher priority would
// preempt them anyway. Among otherwise equal victims, the victims that lose the least work are evicted first. A pod's
// lost work is its fraction of the cluster's capacity, multiplied by the time since its last checkpoint.
const (
	// restart is the estimated time that an evicted pod needs to run again. This time is added to the pod's lost work.
	restart = 30 * time.Second
	// leastPart is the smallest fraction of the cluster's capacity that is used in a pod's eviction cost, even if the
	// pod requests almost nothing.
	leastPart = 1e-6
	// OfGang is the factor that multiplies the eviction cost of pods that are evicted with their whole gang. With this
	// factor, one whole gang costs more than all individually evicted pods together.
	OfGang = 1 << 40
	// ofReplaceable is the factor for a required pod whose place an optional pod takes.
	ofReplaceable = 1 << 20
	// perPriority is the ratio between the eviction costs of adjacent priority levels, as a power of two. With this
	// ratio, one gang costs more than all gangs of the next lower priority together. Only the lowest maxPriorities
	// levels get distinct costs; all higher levels cost the same.
	perPriority, maxPriorities = 40, 16
)

// Cost returns the cost of evicting a pod with the given request. The argument all is the cluster's total capacity for
// gangs, and lost is the duration of the work that the eviction would waste.
func Cost(request, all resource.Vector, lost time.Duration) float64 {
	part := leastPart
	request.Each(func(name string, has int64) {
		if total := all.Get(name); total > 0 {
			part = max(part, float64(has)/float64(total))
		}
	})
	return part * float64(about(lost+restart))
}

// about returns a duration in seconds, rounded down to five significant bits. Pods with similar runtimes then have
// equal costs, and the search need not distinguish them.
func about(d time.Duration) int64 {
	seconds := uint64(max(d/time.Second, 1))
	rest := max(bits.Len64(seconds)-5, 0)
	return int64(seconds >> rest << rest)
}

// RankByPriority raises the eviction cost of whole gangs, so that borrowers go before the gangs of the claimant's own queue, and
// lower priorities go first within each queue. The priorities of different queues are not compared, because different tenants
// control them. The cost is unchanged for gangs that have exceeded their runtime.
func RankByPriority(units []Unit, own string) {
	priorities, borrowers := map[string][]int64{}, 0
	for i := range units {
		l := &units[i].Loss
		if at, known := slices.BinarySearch(priorities[l.Queue], l.Priority); units[i].Whole && !known {
			if priorities[l.Queue] = slices.Insert(priorities[l.Queue], at, l.Priority); l.Queue != own {
				borrowers = max(borrowers, len(priorities[l.Queue]))
			}
		}
	}
	for i := range units {
		if u := &units[i]; u.Whole && !u.Loss.Late {
			rank, _ := slices.BinarySearch(priorities[u.Loss.Queue], u.Loss.Priority)
			if u.Loss.Queue == own {
				rank += borrowers
			}
			u.Cost = math.Ldexp(u.Cost, perPriority*min(rank, maxPriorities))
		}
	}
}

// EvictsGang reports whether a victim is a whole gang.
func (f *Found) EvictsGang() bool {
	return slices.ContainsFunc(f.Units, func(u Unit) bool { return u.Whole })
}

// GoesBefore reports whether the order of evictions prefers these victims to the victims of another search for a gang of the
// queue own, regardless of lost work. Costs are not comparable, because each search ranks only its own candidates.
func (f *Found) GoesBefore(other *Found, own string) bool {
	return slices.ContainsFunc(other.Units, func(later Unit) bool {
		return !slices.ContainsFunc(f.Units, func(u Unit) bool { return !u.goesBefore(&later, own) })
	})
}

func (u *Unit) goesBefore(other *Unit, own string) bool {
	switch a, b := &u.Loss, &other.Loss; {
	case !u.Whole || !other.Whole:
		return other.Whole
	case a.Late || b.Late:
		return !b.Late
	case a.Queue != b.Queue:
		return b.Queue == own
	default:
		return a.Priority < b.Priority
	}
}
