package scenario

import (
	"fmt"
	"hash/crc32"
	"math"
	"path/filepath"
	"strings"
	"sync"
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

// Source is a generated workload or a file, for trace.Load.
type Source struct {
	Name    string        `json:"name"`
	Options trace.Options `json:"options,omitzero"`
}

// maxGangs is the most gangs that a local cluster can create and run in the time of a Trace.
const maxGangs = 600

// loaded caches the result of fold for each Source.
var loaded sync.Map

// OfSource returns the scenarios without and with declared runtimes for a source, and notes on the jobs that they omit. Their cluster's
// GPU time roughly equals the demand.
func OfSource(source Source) ([]Scenario, []string, error) {
	h, err := trace.Load(source.Name, source.Options)
	if err != nil {
		return nil, nil, err
	}
	jobs, all := fold(h.Jobs)
	notes := h.Notes()
	if len(jobs) < all {
		notes = append(notes, fmt.Sprintf("the replay uses %d of the %d jobs of the busiest period, evenly spaced", len(jobs), all))
	}
	loaded.Store(source, jobs)
	name := strings.TrimSuffix(filepath.Base(source.Name), filepath.Ext(source.Name))
	if source.Name != name { // The results of a changed file must not be mixed with earlier ones.
		name = fmt.Sprintf("%s-%08x", name, crc32.ChecksumIEEE(fmt.Append(nil, jobs)))
	}
	s := Scenario{Name: tracePrefix + name, Mode: Trace, Nodes: 1, Seconds: int(folded.In.Seconds()), Source: source}
	s.Nodes = max(s.MinNodes(), int(math.Round(s.Offered())))
	declared := s
	declared.Name, declared.Declared = declaredPrefix+name, true
	return []Scenario{s, declared}, notes, nil
}

// fold returns at most maxGangs of the jobs of the busiest period, and the number of all its jobs. A short history fills the replay too.
func fold(jobs []trace.Job) (some []trace.Job, all int) {
	f := folded
	f.Span = max(min(f.Span, jobs[len(jobs)-1].At/time.Duration(f.Spans)+time.Second), f.In)
	jobs = f.Busiest(jobs)
	for i := range min(len(jobs), maxGangs) {
		some = append(some, jobs[i*len(jobs)/min(len(jobs), maxGangs)])
	}
	return some, len(jobs)
}

// jobs returns the compressed jobs of a trace, or nil if they cannot be read.
func (s Scenario) jobs() []trace.Job {
	if s.Source.Name == "" {
		jobs, _ := trace.Of(s.Cluster())
		return folded.Busiest(jobs)
	}
	if _, known := loaded.Load(s.Source); !known {
		_, _, _ = OfSource(s.Source) // The report of stored results needs no file.
	}
	stored, _ := loaded.Load(s.Source)
	jobs, _ := stored.([]trace.Job)
	return jobs
}

// Cluster returns the name of the cluster that a Trace scenario replays.
func (s Scenario) Cluster() string {
	_, cluster, _ := strings.Cut(s.Name, "/")
	return cluster
}

// replay returns the gangs of a trace that arrive within s.Seconds.
func (s Scenario) replay() []Arrival {
	var all []Arrival
	for i, j := range s.jobs() {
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
	if s.Source.Name != "" {
		return fmt.Sprintf("the busiest jobs of %s%s, overlaid and accelerated", filepath.Base(s.Source.Name), declared)
	}
	return fmt.Sprintf("six weeks of training jobs from cluster %s of the Philly trace, overlaid and replayed %.0f times as fast: "+
		"%d gangs%s that request %.0f %% of all GPUs",
		s.Cluster(), folded.Factor(), len(s.replay()), declared, 100*s.Offered())
}
