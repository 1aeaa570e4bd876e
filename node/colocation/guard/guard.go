// Package guard decides how much capacity a node lends, and when its batch pods are throttled or evicted. It does no I/O.
package guard

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
)

const (
	// hold is how long pressure must be absent before it counts as ended. It is also the time between evictions.
	hold = 5 * time.Second
	// minCPU is the number of cores that a throttled pod keeps, so that it can respond to probes.
	minCPU = 0.05
	// recovery is the part of the node's CPUs that throttled pods regain in each second without pressure.
	recovery = 0.05
	// busy is the CPU utilization below which other pods cannot be the cause of a service's pressure. Without this bound, a
	// service with too many threads on its exclusive CPUs would stop all batch work on the node.
	busy = 0.5
)

// Options holds the administrator's settings.
type Options struct {
	// Pressure is the part of the time for which a service may wait for CPU or memory.
	Pressure float64
	// EvictAfter is how long pressure must last despite throttling before pods on lent capacity are evicted.
	EvictAfter time.Duration
	// Margin is the part of a request that is never lent.
	Margin float64
	// HalfLife is the time in which a past peak of use loses half of its effect.
	HalfLife time.Duration
}

// Amount is CPU in cores and memory in bytes.
type Amount struct{ CPU, Memory float64 }

// Pod is the state of a running pod during one interval.
type Pod struct {
	UID               types.UID
	Class             v1alpha1.WorkloadClass
	Lent, Terminating bool
	Created           time.Time
	// Request includes lent capacity.
	Request, Use Amount
	// Stalled is the part of the interval for which the pod waited for each resource, other than for its own CPU limit.
	Stalled Amount
}

// Sample is the state of a node during one interval.
type Sample struct {
	Time        time.Time
	Interval    time.Duration
	Allocatable Amount
	// Utilization is the part of the node's CPU time that was used.
	Utilization float64
	Pods        []Pod
}

// Decision is the result of a step. Later steps do not change it.
type Decision struct {
	Lendable Amount
	// CPU and Memory hold the limits of throttled pods, in cores and bytes.
	CPU, Memory map[types.UID]float64
	// Evictions holds the resource for which each pod must leave.
	Evictions map[types.UID]corev1.ResourceName
}

// episode is a period of pressure.
type episode struct{ since, last time.Time }

func (e *episode) observe(now time.Time, pressed bool) {
	if pressed && !e.isActive(now) {
		e.since = now
	}
	if pressed {
		e.last = now
	}
}

func (e *episode) isActive(now time.Time) bool { return now.Sub(e.last) < hold }

// Guard holds the state between steps.
type Guard struct {
	Options
	cpu, memory episode
	// budget is the number of cores that all batch pods share. It is infinite while they are not throttled.
	budget    float64
	evictedAt time.Time
	estimates map[types.UID]estimate
	last      Decision
}

// New returns a Guard that throttles nothing and lends nothing yet.
func New(o Options) *Guard { return &Guard{Options: o, budget: math.Inf(1)} }

// Step returns the decision for the next interval.
func (g *Guard) Step(s Sample) Decision {
	var stalled Amount
	var batch []Pod
	memory := 0.0
	for _, p := range s.Pods {
		memory += p.Use.Memory
		switch p.Class {
		case v1alpha1.ClassLatencySensitive:
			stalled = Amount{max(stalled.CPU, p.Stalled.CPU), max(stalled.Memory, p.Stalled.Memory)}
		case v1alpha1.ClassBatch:
			batch = append(batch, p)
		}
	}
	g.cpu.observe(s.Time, stalled.CPU > g.Pressure && s.Utilization >= busy)
	// On a node with free memory, a service stalls only because of its own limit.
	g.memory.observe(s.Time, stalled.Memory > g.Pressure && memory > s.Allocatable.Memory*(1-g.Margin))
	d := Decision{CPU: g.throttleCPU(s, batch), Memory: g.throttleMemory(s, batch), Evictions: g.evict(s, memory)}
	if len(d.Evictions) > 0 || g.lacking(s.Time) != "" {
		clear(g.estimates) // Lending restarts from zero, so that replacement pods do not return at once.
	}
	d.Lendable = g.lendable(s)
	g.last = d
	return d
}

// throttleCPU halves the CPU time of batch pods in each interval with pressure, and raises it slowly afterward.
func (g *Guard) throttleCPU(s Sample, batch []Pod) map[types.UID]float64 {
	use, requests := 0.0, 0.0
	for _, p := range batch {
		use, requests = use+p.Use.CPU, requests+max(p.Request.CPU, minCPU)
	}
	if g.cpu.last.Equal(s.Time) {
		g.budget = min(g.budget, use, s.Allocatable.CPU) / 2
	} else if !g.cpu.isActive(s.Time) {
		g.budget += recovery * s.Allocatable.CPU * s.Interval.Seconds()
	}
	if g.budget >= s.Allocatable.CPU || len(batch) == 0 {
		g.budget = math.Inf(1)
		return nil
	}
	limits := map[types.UID]float64{}
	for _, p := range batch {
		limits[p.UID] = max(g.budget*max(p.Request.CPU, minCPU)/requests, minCPU)
	}
	return limits
}

// throttleMemory keeps batch pods from growing. A lower limit would stall them, because most nodes have no swap.
func (g *Guard) throttleMemory(s Sample, batch []Pod) map[types.UID]float64 {
	if !g.memory.isActive(s.Time) {
		return nil
	}
	limits := map[types.UID]float64{}
	for _, p := range batch {
		if limits[p.UID] = cmp.Or(g.last.Memory[p.UID], p.Use.Memory); !p.Lent {
			limits[p.UID] = max(limits[p.UID], p.Request.Memory)
		}
	}
	return limits
}

// lacking returns a resource that is under pressure now, and for which throttling has not helped, or "".
func (g *Guard) lacking(now time.Time) corev1.ResourceName {
	switch lasts := func(e episode) bool { return e.last.Equal(now) && now.Sub(e.since) >= g.EvictAfter }; {
	case lasts(g.memory):
		return corev1.ResourceMemory
	case lasts(g.cpu):
		return corev1.ResourceCPU
	}
	return ""
}

// evict returns the pods that must leave lent capacity. Throttling cannot free memory that is in use, so a node that runs
// out of memory does not wait for pressure.
func (g *Guard) evict(s Sample, memory float64) map[types.UID]corev1.ResourceName {
	evictions := map[types.UID]corev1.ResourceName{}
	excess := memory - s.Allocatable.Memory*(1-g.Margin/2)
	if g.cpu.isActive(s.Time) || g.memory.isActive(s.Time) {
		maps.Copy(evictions, g.last.Evictions)
	}
	var candidates []Pod
	for _, p := range s.Pods {
		if p.Lent && (p.Terminating || evictions[p.UID] != "") {
			excess -= p.Use.Memory
		} else if p.Lent {
			candidates = append(candidates, p)
		}
	}
	maps.DeleteFunc(evictions, func(uid types.UID, _ corev1.ResourceName) bool {
		return !slices.ContainsFunc(s.Pods, func(p Pod) bool { return p.UID == uid && !p.Terminating })
	})
	// Pods that exceed their memory request leave first. The newest pods are next, because they lose the least work.
	overuse := func(p Pod) float64 { return max(p.Use.Memory-p.Request.Memory, 0) }
	slices.SortFunc(candidates, func(a, b Pod) int {
		return cmp.Or(cmp.Compare(overuse(b), overuse(a)), b.Created.Compare(a.Created), cmp.Compare(a.UID, b.UID))
	})
	for _, p := range candidates {
		resource := g.lacking(s.Time)
		switch {
		case excess > 0:
			resource = corev1.ResourceMemory
		case resource == "" || s.Time.Sub(g.evictedAt) < hold:
			return evictions
		case resource == corev1.ResourceCPU && p.Use.CPU+p.Stalled.CPU < minCPU/2:
			continue // An idle pod takes nothing from the service.
		}
		evictions[p.UID], excess, g.evictedAt = resource, excess-p.Use.Memory, s.Time
	}
	return evictions
}
