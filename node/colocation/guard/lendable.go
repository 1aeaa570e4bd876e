package guard

import (
	"math"

	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
)

// averagingRatio is how many times shorter the half-life of the CPU average is than the half-life of peaks. The average
// keeps a garbage collection of one second from counting as a peak.
const averagingRatio = 30

// estimate is the recent use of a pod. The peak rises at once and falls slowly.
type estimate struct {
	averageCPU float64
	peak       Amount
}

// lendable updates the estimates, and returns the capacity that latency-sensitive pods have requested but do not use.
func (g *Guard) lendable(s Sample) Amount {
	kept := math.Exp2(-s.Interval.Seconds() / g.HalfLife.Seconds())
	follow := func(peak, use float64) float64 { return use + max(peak-use, 0)*kept }
	var unused Amount
	freeMemory := s.Allocatable.Memory * (1 - g.Margin)
	estimates := make(map[types.UID]estimate, len(s.Pods))
	for _, p := range s.Pods {
		if p.Lent {
			continue
		}
		most := Amount{p.Request.CPU * (1 - g.Margin), p.Request.Memory * (1 - g.Margin)}
		e, known := g.estimates[p.UID]
		if !known { // A new pod has not reached its usual use yet, so it lends nothing.
			e = estimate{p.Use.CPU, most}
		} else {
			e.averageCPU = p.Use.CPU + (e.averageCPU-p.Use.CPU)*math.Pow(kept, averagingRatio)
			e.peak = Amount{follow(e.peak.CPU, e.averageCPU), follow(e.peak.Memory, p.Use.Memory)}
		}
		estimates[p.UID] = e
		freeMemory -= max(e.peak.Memory, p.Use.Memory)
		if p.Class == v1alpha1.ClassLatencySensitive && !p.Terminating {
			unused = Amount{unused.CPU + (most.CPU - e.peak.CPU), unused.Memory + (most.Memory - e.peak.Memory)}
		}
	}
	g.estimates = estimates
	return Amount{max(unused.CPU, 0), max(min(unused.Memory, freeMemory), 0)}
}
