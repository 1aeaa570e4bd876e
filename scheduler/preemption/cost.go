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

// RankByPriority increases the eviction cost of whole gangs according to their priority, so that lower priorities are
// evicted first. The cost is unchanged for gangs that are marked Late because they exceeded their maximum run time.
func RankByPriority(units []Unit) {
	var priorities []int64
	for i := range units {
		if units[i].Whole {
			priorities = append(priorities, units[i].Loss.Priority)
		}
	}
	slices.Sort(priorities)
	priorities = slices.Compact(priorities)
	for i := range units {
		if u := &units[i]; u.Whole && !u.Loss.Late {
			rank, _ := slices.BinarySearch(priorities, u.Loss.Priority)
			u.Cost = math.Ldexp(u.Cost, perPriority*min(rank, maxPriorities))
		}
	}
}

// EvictsGang reports whether a victim is a whole gang.
func (f *Found) EvictsGang() bool {
	return slices.ContainsFunc(f.Units, func(u Unit) bool { return u.Whole })
}

// GoesBefore reports whether the order of evictions prefers these victims to the victims of another search, regardless of
// lost work. Costs are not comparable, because each search ranks only the priorities of its own candidates.
func (f *Found) GoesBefore(other *Found) bool { return f.highestClass() < other.highestClass() }

// highestClass returns the highest priority of the whole gangs among the victims. Optional pods and gangs that exceeded
// their maximum run time rank below all priorities.
func (f *Found) highestClass() int64 {
	highest := int64(math.MinInt64)
	for i := range f.Units {
		switch u := &f.Units[i]; {
		case u.Whole && u.Loss.Late:
			highest = max(highest, math.MinInt64+1)
		case u.Whole:
			highest = max(highest, math.MinInt64+2, u.Loss.Priority)
		}
	}
	return highest
}
