// Package scenario defines the workloads of the scheduler benchmarks.
package scenario

import (
	"fmt"
	"slices"
	"strings"
)

// Mode determines when and how a scenario's pods are created.
type Mode string

const (
	// PreCreated pods exist before the scheduler is started.
	PreCreated Mode = "pre-created"
	// Concurrent pods are created while the scheduler runs.
	Concurrent Mode = "concurrent"
	// Burst submits many Spark-like applications at once to a cluster that has capacity for a fifth of the
	// applications. Each gang starts as a driver, which creates its executors once the driver is running.
	Burst Mode = "spark-burst"
	// Loop measures Muster's scheduling loop in isolation, without a cluster. All objects exist before scheduling
	// begins, and API requests are served from memory.
	Loop Mode = "loop"
	// Stream submits a new gang whenever all pods of a gang are bound, for a fixed time. Meanwhile, a backlog of
	// unschedulable gangs stays pending.
	Stream Mode = "stream"
	// Contention submits gangs over time to a cluster that cannot fit them all; see Arrivals.
	Contention Mode = "contention"
	// Restart kills the scheduler on a cluster with running pods, and creates more pods while the scheduler is down.
	Restart Mode = "restart"
	// Trace replays the gangs of a real cluster at higher speed; see Arrivals.
	Trace Mode = "trace"
)

// Scenario describes a set of gangs on identical nodes. Except in the modes Burst, Contention and Trace, all gangs fit
// at the same time.
type Scenario struct {
	Name string `json:"name"`
	Mode Mode   `json:"mode"`
	// Gangs is the number of gangs with Size pods each. In a Stream scenario, Gangs is the number of gangs that wait at
	// the same time. For pods that belong to no gang, Size is 1. Both fields are zero if the Arrivals method lists the
	// gangs.
	Gangs int  `json:"gangs"`
	Size  int  `json:"size"`
	Plain bool `json:"plain,omitempty"`
	Nodes int  `json:"nodes"`
	// Held is the number of additional pods in gangs that cannot start. It applies only to Loop and Stream.
	Held int `json:"held,omitempty"`
	// Running is the number of additional pods in gangs that are already running. It applies only to Restart.
	Running int `json:"running,omitempty"`
	// Seconds is the submission period of a Stream or Trace, or the period over which utilization is measured in
	// Contention.
	Seconds int `json:"seconds,omitempty"`
	// Declared is true if gangs report their expected run times to the scheduler. It applies only to Trace scenarios.
	Declared bool `json:"declared,omitempty"`
	// Source names the jobs of a Trace scenario that is not built in.
	Source Source `json:"source,omitzero"`
}

// Pods returns the total number of pods to bind.
func (s Scenario) Pods() int { return s.Gangs * s.Size }

// MinNodes returns the number of nodes that the scenario needs for the pods that must run at the same time.
func (s Scenario) MinNodes() int {
	pods := s.Pods() + s.Running
	if s.Mode == Burst {
		pods = s.Size
	}
	nodes := (pods + nodeCPUs - 1) / nodeCPUs
	if s.Mode == Contention || s.Mode == Trace {
		for _, a := range s.Arrivals() {
			nodes = max(nodes, (a.Size+nodeCPUs-1)/nodeCPUs, (a.Size*a.GPUs+NodeGPUs-1)/NodeGPUs)
		}
	}
	return nodes
}

// What returns a description of the scenario.
func (s Scenario) What() string {
	switch {
	case s.Mode == Burst:
		return fmt.Sprintf("%d Spark-like applications, each with a driver and %d executors", s.Gangs, s.Size-1)
	case s.Mode == Loop:
		return fmt.Sprintf("Muster's scheduling loop only: %d gangs of %d pods, with %d held pods", s.Gangs, s.Size, s.Held)
	case s.Mode == Stream:
		return fmt.Sprintf("gangs of %d pods submitted for %d seconds, with %s", s.Size, s.Seconds, count(s.Held/s.Size, "held gang"))
	case s.Mode == Restart:
		return fmt.Sprintf("scheduler restart with %d running pods and %s of %d pods",
			s.Running, count(s.Gangs, "pending gang"), s.Size)
	case s.Mode == Contention:
		return s.contested().about
	case s.Mode == Trace:
		return s.replayed()
	case s.Plain:
		return fmt.Sprintf("%d plain pods", s.Gangs)
	default:
		return fmt.Sprintf("%s of %s", count(s.Gangs, "gang"), count(s.Size, "pod"))
	}
}

// count formats a number followed by a singular or plural noun.
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// growthPrefix is the name prefix of the growth scenarios.
const growthPrefix = "growth/"

// IsGrowth reports whether s is a growth scenario. Growth scenarios differ only in their number of nodes.
func (s Scenario) IsGrowth() bool { return strings.HasPrefix(s.Name, growthPrefix) }

// Namespace is the namespace of a run's pods.
const Namespace = "bench"

// NodeShape is the capacity of each node, as in the public benchmark kube-scheduling-perf.
const (
	NodeShape = "cpu=16,memory=64Gi,pods=110"
	nodeCPUs  = 16
)

// Nodes in a Trace also have GPUs.
const (
	GPU      = "nvidia.com/gpu"
	NodeGPUs = 8
)

// Shape returns the capacity of each node.
func (s Scenario) Shape() string {
	if s.Mode == Trace {
		return fmt.Sprintf("%s,%s=%d", NodeShape, GPU, NodeGPUs)
	}
	return NodeShape
}

// Requests of every pod, as in kube-scheduling-perf. Pods in a Trace also request GPUs.
const (
	PodCPU    = "1"
	PodMemory = "1Gi"
)

// defaultNodes is the cluster size in kube-scheduling-perf.
const defaultNodes = 1000

// shapes lists the gang counts and sizes of kube-scheduling-perf, and variants with a fifth of the pods for machines
// with few cores.
var shapes = []struct{ gangs, size int }{
	{2000, 1}, {100, 20}, {4, 500}, {1, 2000},
	{10000, 1}, {500, 20}, {20, 500}, {1, 10000},
}

// small is the maximum number of pods in a scenario for a machine with few cores.
const small = 2000

// All lists every scenario.
func All() []Scenario {
	return slices.Concat(throughput(), growth(), []Scenario{sparkBurst()}, loops(), streams(), contention(), restarts(), traces())
}

// Small returns the scenarios that suit a machine with few cores. It excludes the growth scenarios, which vary the
// number of nodes. Those scenarios are useful only as a set and must be selected by name.
func Small() []Scenario {
	return slices.DeleteFunc(append(throughput(), sparkBurst()), func(s Scenario) bool { return s.Pods() > small })
}

// throughput returns the scenarios that measure how fast gangs and plain pods are bound.
func throughput() []Scenario {
	var all []Scenario
	for _, mode := range []Mode{PreCreated, Concurrent} {
		for _, s := range shapes {
			all = append(all, Scenario{
				Name: fmt.Sprintf("%s/%dx%d", mode, s.gangs, s.size), Mode: mode, Gangs: s.gangs, Size: s.size, Nodes: defaultNodes,
			})
		}
		all = append(all, Scenario{
			Name: fmt.Sprintf("%s/plain-%d", mode, small), Mode: mode, Gangs: small, Size: 1, Plain: true, Nodes: defaultNodes,
		})
	}
	return all
}

// growth returns scenarios with the same gangs on increasing numbers of nodes, to measure the cost per node.
func growth() []Scenario {
	var all []Scenario
	for _, nodes := range []int{500, 1000, 2000, 5000} {
		all = append(all, Scenario{
			Name: fmt.Sprintf(growthPrefix+"%d-nodes", nodes), Mode: PreCreated, Gangs: 100, Size: 20, Nodes: nodes,
		})
	}
	return all
}

// sparkBurst returns a scenario with 200 Spark applications, each with a driver and five executors, on a cluster that
// fits 40 applications.
func sparkBurst() Scenario {
	return Scenario{Name: string(Burst) + "/200x6", Mode: Burst, Gangs: 200, Size: 6, Nodes: 15}
}

// loops returns two Loop scenarios. The first has only schedulable pods, and the second adds an equal number of
// unschedulable pods.
func loops() []Scenario {
	free := Scenario{Name: string(Loop) + "/1000x20", Mode: Loop, Gangs: 1000, Size: 20, Nodes: 5000}
	held := free
	held.Held = held.Pods()
	held.Name = fmt.Sprintf("%s-held-%d", held.Name, held.Held)
	return []Scenario{free, held}
}

// streams returns two one-minute Stream scenarios. The first has no unschedulable gangs, and the second has a thousand.
func streams() []Scenario {
	free := Scenario{Mode: Stream, Gangs: 20, Size: 20, Nodes: 500, Seconds: 60}
	return []Scenario{free.Holding(0), free.Holding(1000)}
}

// Holding returns a copy of a Stream scenario with the given number of unschedulable gangs.
func (s Scenario) Holding(gangs int) Scenario {
	s.Held = gangs * s.Size
	s.Name = fmt.Sprintf("held/%dx%d", gangs, s.Size)
	return s
}

// restarts returns Restart scenarios for one large cluster and two smaller clusters that need fewer cores.
func restarts() []Scenario {
	var all []Scenario
	for _, c := range []struct{ nodes, running, gangs int }{{500, 5000, 100}, {1000, 10000, 200}, {5000, 50000, 1000}} {
		all = append(all, Scenario{
			Name: fmt.Sprintf("restart/%d-nodes", c.nodes), Mode: Restart, Gangs: c.gangs, Size: 20, Nodes: c.nodes, Running: c.running,
		})
	}
	return all
}
