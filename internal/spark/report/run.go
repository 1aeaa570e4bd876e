package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"

	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/spark/sparkconf"
)

// SparkRun is the report that users see.
type SparkRun struct {
	ApplicationID string `json:"applicationId,omitempty" doc:"The ID of the run in the Spark history server."`

	QueuedSeconds   int64 `json:"queuedSeconds" doc:"The time from the submission of this run until its driver had a node."`
	StartingSeconds int64 `json:"startingSeconds" doc:"The time until the driver's container started on that node."`
	RunningSeconds  int64 `json:"runningSeconds"`

	Stages        []SlowStage   `json:"stages,omitempty" doc:"The five stages that ran longest."`
	Incomplete    string        `json:"incomplete,omitempty" doc:"Why stages may be missing from a run that has ended."`
	LostExecutors map[Fault]int `json:"lostExecutors,omitempty" doc:"The number of lost executors for each reason, up to 500."`
	Findings      []RunFinding  `json:"findings,omitempty"`
}

// RunFinding is a problem of a run, with one setting to try.
type RunFinding struct {
	Code    string `json:"code" doc:"One of OutOfHeapMemory, OutOfContainerMemory, PythonWorkerCrashed, DiskFull, Evicted, Crashed, MemoryRaised, Skew, Spill and GarbageCollection. Later releases can add codes."`
	Message string `json:"message"`
	Setting string `json:"setting" example:"spark.executor.memory"`
}

// Of returns the report of an application's current run, or nil if nothing was recorded.
func Of(app *v1beta2.SparkApplication, now time.Time) *SparkRun {
	r := Read(app)
	if r.Started.IsZero() && len(r.Memory) == 0 {
		return nil
	}
	ended := app.Status.TerminationTime.Time
	end := cmp.Or(ended, now)
	scheduled, started := cmp.Or(r.Scheduled, r.Started, end), cmp.Or(r.Started, end)
	between := func(from, to time.Time) int64 { return max(int64(to.Sub(from).Seconds()), 0) }
	run := &SparkRun{
		ApplicationID: app.Status.SparkApplicationID,
		QueuedSeconds: between(app.Status.LastSubmissionAttemptTime.Time, scheduled), StartingSeconds: between(scheduled, started),
		RunningSeconds: between(started, end), Stages: r.Sample.Stages[:min(len(r.Sample.Stages), MaxStages)],
	}
	if !ended.IsZero() {
		run.Incomplete = r.Sample.gapUntil(ended)
	}
	run.addFaults(&r)
	run.addRaisedMemory(&r, app.Status.AppState.State == v1beta2.ApplicationStateCompleted)
	for i := range run.Stages {
		run.Stages[i].Name = logtail.Printable(run.Stages[i].Name)
		run.addSlowness(&run.Stages[i])
	}
	return run
}

// gapUntil describes the part of a finished run that the sample lacks. Even a short gap can hide whole jobs.
func (s *Sample) gapUntil(end time.Time) string {
	if s.At.IsZero() {
		return "the driver's REST API gave no sample of the stages"
	}
	return fmt.Sprintf("the last sample of the stages is from %s before the end", max(end.Sub(s.At).Round(time.Second), time.Second))
}

// add keeps the first finding of each code and setting.
func (run *SparkRun) add(f RunFinding) {
	if !slices.ContainsFunc(run.Findings, func(other RunFinding) bool { return other.Code == f.Code && other.Setting == f.Setting }) {
		run.Findings = append(run.Findings, f)
	}
}

func (run *SparkRun) addFaults(r *Record) {
	if r.Failure.Fault.Cause() != "" {
		run.add(r.Explain(r.Failure))
	}
	run.LostExecutors = map[Fault]int{}
	for _, l := range r.Losses {
		if l.Fault.Cause() == "" {
			continue
		}
		if run.LostExecutors[l.Fault] = len(l.Executors); l.Fault != Crashed { // Executors can also crash in a normal shutdown.
			run.add(r.Explain(Failure{sparkconf.RoleExecutor, l.Fault}))
		}
	}
}

func (run *SparkRun) addRaisedMemory(r *Record, succeeded bool) {
	for _, role := range []string{sparkconf.RoleDriver, sparkconf.RoleExecutor} {
		if size, raised := r.Memory[role]; raised {
			message := "this retry has " + size.Describe(role)
			if succeeded {
				message = "the run succeeded with " + size.Describe(role) + ". Set these values to avoid the retries"
			}
			setting := "spark." + role + ".memory"
			if size.OverheadMiB > size.HeapMiB { // A failure outside the heap makes the overhead the larger part.
				setting += "Overhead"
			}
			run.add(RunFinding{"MemoryRaised", message, setting})
		}
	}
}

// Describe returns the Spark settings for the memory of a role.
func (m PodMemory) Describe(role string) string {
	return fmt.Sprintf("spark.%s.memory=%dm and spark.%[1]s.memoryOverhead=%[3]dm", role, m.HeapMiB, m.OverheadMiB)
}

// A stage has a finding only if the problem is large, both in proportion and in absolute terms. The first tasks of an
// executor are slow for some seconds while its JVM warms up.
const (
	skewFactor, minSkewSeconds = 4, 30
	gcShare, minGCSeconds      = 0.2, 10
	minSpilledBytesPerTask     = 64 << 20
)

func (run *SparkRun) addSlowness(s *SlowStage) {
	longest, median := s.LongestTaskSeconds, s.MedianTaskSeconds
	if longest >= max(skewFactor*median, median+minSkewSeconds, s.Seconds/2) {
		run.add(RunFinding{"Skew", fmt.Sprintf("one task of stage %d ran for %.0fs, and the median is %.1fs. For a join, lower "+
			"spark.sql.adaptive.skewJoin.skewedPartitionThresholdInBytes. Otherwise partition by a more even key", s.ID, longest, median),
			"spark.sql.adaptive.skewJoin.skewedPartitionThresholdInBytes"})
	}
	if s.SpilledBytes/max(s.Tasks, 1) >= minSpilledBytesPerTask {
		run.add(RunFinding{"Spill", fmt.Sprintf("stage %d spilled %d MiB to disk. Raise spark.sql.shuffle.partitions for smaller tasks",
			s.ID, s.SpilledBytes>>20), "spark.sql.shuffle.partitions"})
	}
	if s.GCSeconds >= max(gcShare*s.TaskSeconds, minGCSeconds) {
		run.add(RunFinding{"GarbageCollection", fmt.Sprintf("stage %d spent %.0f%% of its task time in garbage collection. "+
			"Raise spark.executor.memory", s.ID, 100*s.GCSeconds/max(s.TaskSeconds, s.GCSeconds)), "spark.executor.memory"})
	}
}
