package trial

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/audit"
)

// Result holds the results of one run. Times are in seconds from the scheduler's start, or from the first pod's
// creation if pods are created while the scheduler runs.
type Result struct {
	Scenario  scenario.Scenario `json:"scenario"`
	Contender string            `json:"contender"`
	Round     int               `json:"round"`
	At        time.Time         `json:"at"`
	// Timeout is the time limit of the run.
	Timeout time.Duration `json:"timeout,omitempty"`

	// Failed is the reason why the run failed, or empty on success.
	Failed string `json:"failed,omitempty"`
	// Unfit is the reason why the timings of a successful run are unreliable. It is empty if the timings are reliable.
	Unfit string `json:"unfit,omitempty"`

	// Processes lists all components of the cluster, including the scheduler's.
	Processes []Process `json:"processes"`

	Bound int `json:"bound"`
	// Finished counts the finished applications of a burst.
	Finished int `json:"finished,omitempty"`
	// Span is the time until the last pod was bound.
	Span float64 `json:"span"`
	// Binds holds the time at which each pod was bound, in order.
	Binds []float64 `json:"binds,omitempty"`
	// PodLatency is the time until a pod is bound, and GangLatency is the time until a gang has its minimum number of
	// pods bound. Both are measured from creation or from the scheduler's start, whichever is later.
	PodLatency  Distribution `json:"podLatency"`
	GangLatency Distribution `json:"gangLatency"`
	// GangLatencies holds the sorted latencies of all gangs.
	GangLatencies []float64 `json:"gangLatencies,omitempty"`

	// Ready is the time at which the started scheduler reported readiness.
	Ready float64 `json:"ready,omitempty"`
	// ReadyCPU is the scheduler's CPU time until it was ready. FirstCPU is the scheduler's CPU time until the first pod
	// was bound in a Restart scenario.
	ReadyCPU time.Duration `json:"readyCPU,omitempty"`
	FirstCPU time.Duration `json:"firstCPU,omitempty"`
	// Rate is the number of pods bound per second in a stream.
	Rate float64 `json:"rate,omitempty"`
	// Repeats counts the scheduler's repeated API writes and events for unschedulable gangs while other gangs were
	// being bound.
	Repeats int `json:"repeatedWrites,omitempty"`

	// Contest holds the results of a contention scenario.
	Contest *Contest `json:"contest,omitempty"`

	// Replay holds the results of a trace.
	Replay *Replay `json:"replay,omitempty"`

	// Costs holds each component's resource usage during the measurement.
	Costs map[string]meter.Cost `json:"costs"`
	// Scheduler is the total resource usage of the processes of the scheduler under test.
	Scheduler meter.Cost `json:"scheduler"`
	// Start is the CPU time that the scheduler under test needs to start and read all nodes. It is set only if the
	// measurement includes the scheduler's startup.
	Start time.Duration `json:"start,omitempty"`
	// LoopCPU and ProcessCPU are the cost of the isolated loop, in microseconds of CPU time per bound pod. Package loop
	// defines both.
	LoopCPU    float64 `json:"loopMicrosPerPod,omitempty"`
	ProcessCPU float64 `json:"processMicrosPerPod,omitempty"`
	// Share is the fraction of the host's CPU time that the cluster and the load generator used.
	Share float64 `json:"share"`

	Writes        float64  `json:"writesPerGang"` // excludes the one binding request per pod
	Events        float64  `json:"eventsPerGang"`
	Stranded      int      `json:"stranded"`
	StrandedGangS float64  `json:"strandedGangSeconds"`
	OverCommitted int      `json:"overCommitted"`
	StolenRoom    int      `json:"stolenRoom"`
	Faults        []string `json:"faults,omitempty"`
}

// Process records how a component was started.
type Process struct {
	Name string `json:"name"`
	// Own is true if the component belongs to the scheduler under test.
	Own bool `json:"own,omitempty"`
	// Command is the command line, with the cluster's directory replaced by DIR.
	Command []string `json:"command"`
	// Config is the content of the component's configuration file, if the component has such a file.
	Config string `json:"config,omitempty"`
}

// Distribution summarizes a set of durations.
type Distribution struct {
	P50 float64 `json:"p50"`
	P90 float64 `json:"p90"`
	P99 float64 `json:"p99"`
	Max float64 `json:"max"`
}

// distribution returns the distribution of sorted durations.
func distribution(sorted []float64) Distribution {
	at := func(part float64) float64 { return meter.Quantile(sorted, part) }
	return Distribution{P50: at(.5), P90: at(.9), P99: at(.99), Max: at(1)}
}

// take copies the results of the audit log analysis into r. If blind is true, the scheduler ignores gangs by design, so
// partly bound gangs do not count as errors.
func (r *Result) take(v *audit.Verdict, blind bool) {
	if blind {
		v.Findings = slices.DeleteFunc(v.Findings, func(f audit.Finding) bool { return f.Kind == audit.Stranded })
	}
	for _, f := range v.Faults() {
		r.Faults = append(r.Faults, fmt.Sprintf("%s %s: %s", f.Kind, f.Object, f.Detail))
	}
	r.Stranded, r.OverCommitted, r.StolenRoom = len(v.Of(audit.Stranded)), len(v.Of(audit.OverCommitted)), len(v.Of(audit.Stolen))
	r.StrandedGangS = audit.Lasted(v.Of(audit.Stranded)).Seconds()
}

// Write writes the result to a file.
func (r *Result) Write(path string) error {
	data, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("write a result: %w", err)
	}
	// Write atomically, so that an interrupted run is repeated.
	if err := os.WriteFile(path+".part", data, 0o644); err != nil {
		return fmt.Errorf("write a result: %w", err)
	}
	return os.Rename(path+".part", path)
}

// Read reads a result that Write wrote.
func Read(path string) (Result, error) {
	var r Result
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err != nil {
		return r, fmt.Errorf("read the result %s: %w", path, err)
	}
	return r, nil
}
