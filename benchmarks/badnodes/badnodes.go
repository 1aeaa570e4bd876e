// Package badnodes measures how many jobs fail in a cluster with bad nodes. It runs the scheduler's state machine and the
// decisions of the quarantine controller in memory.
package badnodes

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/internal/kube/nodequarantine"
	"muster.sh/muster/operators/quarantine/plan"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// Mode selects the configuration of the quarantine.
type Mode string

// The modes. A blind probe succeeds on every node, and an exact probe fails on bad nodes.
const (
	Off        Mode = "off"
	BlindProbe Mode = "blind probe"
	ExactProbe Mode = "exact probe"
)

// Scenario describes a cluster and its jobs. All modes get the same jobs and bad nodes.
type Scenario struct {
	Nodes, Bad int
	// Load is the fraction of the GPUs that the jobs request on average.
	Load     float64
	Duration time.Duration
	Seed     uint64
}

// Outcome holds the counts of a simulation.
type Outcome struct {
	Jobs int
	// Failed counts the valid jobs that used up their retries, and Broken counts the failed jobs that no node can run.
	Failed, Broken int
	// BadQuarantines and HealthyQuarantines count how often a node of each type was quarantined.
	BadQuarantines, HealthyQuarantines int
}

type world struct {
	*simulation.Simulation
	outcome  *Outcome
	mode     Mode
	config   config.Quarantine
	nodes    []plan.Node
	isBad    map[string]bool
	jobs     map[*simulation.Job]*job
	runs     []*plan.Run
	evidence []plan.Failure
}

// Simulate runs a scenario, and adds its counts to the outcome.
func (o *Outcome) Simulate(s Scenario, mode Mode) {
	w := &world{
		Simulation: simulation.New(0, simulation.Options(), 0), outcome: o, mode: mode, config: config.NewOperatorsConfiguration().Quarantine,
		isBad: map[string]bool{}, jobs: map[*simulation.Job]*job{},
	}
	w.config.Probe.Command = []string{string(mode)}
	random := rand.New(rand.NewPCG(s.Seed, 0)) //nolint:gosec // equal seeds must give equal results
	for i, rank := range random.Perm(s.Nodes) {
		n := plan.Node{Name: fmt.Sprintf("node-%04d", i)}
		w.nodes, w.isBad[n.Name] = append(w.nodes, n), rank < s.Bad
		w.publish(n)
	}
	w.Tell(core.Synced{})
	w.Started, w.Ended = w.started, w.succeeded
	w.scheduleArrivals(s, random)
	if mode != Off {
		w.decide()
	}
	w.RunUntil(simulation.Epoch.Add(s.Duration), func(time.Duration) {})
}

// publish sends a node and its taint to the scheduler.
func (w *world) publish(n plan.Node) {
	node := cluster.Node{
		Name: n.Name, Ready: true,
		Allocatable: simulation.GPUNode,
	}
	if n.Effect != "" {
		node.Taints = []gang.Taint{{Key: nodequarantine.Key, Effect: gang.Effect(n.Effect)}}
	}
	w.Tell(core.NodeSet{Node: node})
}

// decide does the work of the quarantine controller, and schedules the next decision.
func (w *world) decide() {
	w.runs = slices.DeleteFunc(w.runs, func(r *plan.Run) bool { return !r.End.IsZero() && w.Now.Sub(r.End) > plan.Retention })
	w.evidence = plan.UpdateEvidence(w.evidence, w.runs, w.config.Window.Duration, w.Now)
	for i := range w.nodes {
		switch n := &w.nodes[i]; {
		case !n.NeedsProbe(w.Now):
			n.Probe = ""
		case w.mode == ExactProbe && w.isBad[n.Name]:
			n.Probe = nodequarantine.ProbeFailed
		default:
			n.Probe = nodequarantine.ProbeSucceeded
		}
	}
	for _, next := range plan.Decide(&w.config, w.nodes, w.evidence, w.Now).Changes {
		n := &w.nodes[slices.IndexFunc(w.nodes, func(n plan.Node) bool { return n.Name == next.Name })]
		switch {
		case n.IsOpen() || !next.IsOpen():
		case w.isBad[n.Name]:
			w.outcome.BadQuarantines++
		default:
			w.outcome.HealthyQuarantines++
		}
		*n = next
		w.publish(next)
	}
	w.At(w.Now.Add(plan.Interval), w.decide)
}
