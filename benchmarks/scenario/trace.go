package scenario

import (
	"fmt"
	"strings"
	"time"

	"muster.sh/muster/benchmarks/trace"
)

// folded overlays the six busiest weeks of a job trace and compresses them into two minutes. Each job runs for at least
// one second, so that starting its pods is worthwhile, and for at most one minute.
var folded = trace.Fold{Spans: 6, Span: 7 * 24 * time.Hour, In: 2 * time.Minute, Least: time.Second, Most: time.Minute}

const (
	tracePrefix    = "trace/"
	declaredPrefix = "trace-declared/"
	// traceNodes is the cluster size at which the available GPU time roughly equals the GPU time that each of the two
	// traces requests.
	traceNodes = 11
)

// traces returns two scenarios for each traced cluster. Gangs report their expected run times to the scheduler only in
// the second scenario.
func traces() []Scenario {
	var all []Scenario
	for _, declared := range []bool{false, true} {
		for _, cluster := range trace.Clusters() {
			s := Scenario{Name: tracePrefix + cluster, Mode: Trace, Nodes: traceNodes, Seconds: int(folded.In.Seconds()), Declared: declared}
			if declared {
				s.Name = declaredPrefix + cluster
			}
			all = append(all, s)
		}
	}
	return all
}

// Cluster returns the name of the cluster that a Trace scenario replays.
func (s Scenario) Cluster() string {
	_, cluster, _ := strings.Cut(s.Name, "/")
	return cluster
}

// replay returns the gangs of a trace that arrive within s.Seconds.
func (s Scenario) replay() []Arrival {
	jobs, err := trace.Of(s.Cluster())
	if err != nil {
		return nil // there is no such trace
	}
	var all []Arrival
	for i, j := range folded.Busiest(jobs) {
		if j.At >= time.Duration(s.Seconds)*time.Second {
			break
		}
		a := Arrival{At: j.At, Name: fmt.Sprintf("job-%04d", i), Runs: j.Runs}
		a.Size, a.GPUs = trace.Pods(j.GPUs, NodeGPUs)
		if s.Declared {
			a.Says = j.Runs
		}
		all = append(all, a)
	}
	return all
}

// Large reports whether a gang needs several nodes.
func (a Arrival) Large() bool { return a.Size*a.GPUs > NodeGPUs }

// Offered returns the GPU time that the gangs of a Trace request, as a fraction of the cluster's GPU time during the
// submission period.
func (s Scenario) Offered() float64 {
	var asked time.Duration
	for _, a := range s.replay() {
		asked += time.Duration(a.Size*a.GPUs) * a.Runs
	}
	return asked.Seconds() / float64(s.Nodes*NodeGPUs*s.Seconds)
}

// replayed returns the description of a Trace scenario.
func (s Scenario) replayed() string {
	declared := ""
	if s.Declared {
		declared = " with declared runtimes"
	}
	return fmt.Sprintf("six weeks of training jobs from cluster %s of the Philly trace, overlaid and replayed %.0f times as fast: "+
		"%d gangs%s that request %.0f %% of all GPUs",
		s.Cluster(), folded.Factor(), len(s.replay()), declared, 100*s.Offered())
}
