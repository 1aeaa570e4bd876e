package metrics

import (
	"strings"
	"testing"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/metricsapi"
	"muster.sh/muster/notebooks-api/jobs"
)

// run returns a successful run whose executors have a peak and a size in GiB.
func run(peak, size float64, changes ...func(*measurement)) *measurement {
	m := &measurement{workload: &workload{kind: jobview.PyTorch, job: &jobs.Job{State: jobs.Succeeded}}}
	use := metricsapi.ResourceUse{Peak: new(peak * gibibyte), Request: new(size * gibibyte), Limit: new(size * gibibyte)}
	m.Roles = []metricsapi.RoleUse{{Role: "executor", Pods: 4, ResourceUses: metricsapi.ResourceUses{Memory: use}}}
	for _, change := range changes {
		change(m)
	}
	return m
}

func TestMemoryAdvice(t *testing.T) {
	var (
		killed    = func(m *measurement) { m.Roles[0].OOMKilled = true }
		other     = func(m *measurement) { m.job.OOMKilled = []string{"driver"} }
		restarted = func(m *measurement) { m.restarted = map[string]bool{"executor": true} }
		short     = func(m *measurement) { m.Roles[0].TooShort = true }
		failed    = func(m *measurement) { m.job.State = jobs.Failed }
		spark     = func(m *measurement) { m.kind = jobview.Spark }
		submitted = func(m *measurement) { m.kind = jobview.Submitted }
		unseen    = func(m *measurement) {
			m.Roles, m.Missing = nil, &metricsapi.MissingData{Code: metricsapi.TooShort, Message: "too short"}
		}
		killedUnseen = func(m *measurement) { m.job.OOMKilled = []string{"executor-2"} }
	)
	const used = "executors used at most 2.1 GiB of 8 GiB in "
	for want, runs := range map[string][]*measurement{
		"Decrease: " + used + "the last 2 runs; request 3 GiB":                                                                         {run(1, 8), run(2.1, 8)},
		"Keep: executors used at most 2.1 GiB of 3 GiB in the last 2 runs; keep the request":                                           {run(2, 3), run(2.1, 8)},
		"Unknown: " + used + "the last 2 runs; a recommendation needs 2 measured runs that succeeded":                                  {run(1, 8, failed), run(2.1, 8)},
		"Decrease: " + used + "2 of the last 4 runs; request 3 GiB; 2 runs ended too soon to be measured":                              {run(0, 8, unseen), run(1, 8), run(2.1, 8), run(1, 8, short)},
		"Unknown: no measurements for executors; 2 runs ended too soon to be measured":                                                 {run(1, 8, short), run(1, 8, short)},
		"Unknown: no run was measured: too short":                                                                                      {run(0, 8, unseen), run(0, 8, unseen)},
		"Keep: " + used + "the last 3 runs; a run ran out of memory at 1 GiB, so do not request less":                                  {run(1, 8), run(2.1, 8), run(0.5, 1, killed)},
		"Keep: " + used + "the last 3 runs; a run reached its memory limit at 1 GiB, so do not request less":                           {run(1, 8), run(2.1, 8), run(0.99, 1)},
		"Keep: " + used + "the last 2 runs; a run ran out of memory, possibly in another role, so do not request less":                 {run(1, 8), run(2.1, 8, other)},
		"Keep: " + used + "the last 2 runs; a run had a container restart, possibly for lack of memory, so do not request less":        {run(1, 8), run(2.1, 8, restarted)},
		"Keep: " + used + "2 of the last 3 runs; a run ran out of memory, so do not request less; 1 run ended too soon to be measured": {run(1, 8), run(2.1, 8), run(0, 8, unseen, killedUnseen)},
		"Increase: " + used + "the last 2 runs; a run ran out of memory at 8 GiB; raise the request and the limit to at least 10 GiB":  {run(1, 8), run(2.1, 8, killed)},
		"Decrease: " + used + "the last 2 runs; request 3 GiB for heap and overhead together: lower spec.executor.memory, " +
			"and leave enough spec.executor.memoryOverhead for Python and native code": {run(1, 8, spark), run(2.1, 8)},
		"Increase: " + used + "the last run; a run ran out of memory at 8 GiB; raise the request and the limit to at least 10 GiB for heap and overhead together: " +
			"raise spark.executor.memoryOverhead, or spark.executor.memory if the log shows an OutOfMemoryError": {run(2.1, 8, submitted, killed)},
	} {
		if a := advise(runs)[0]; a.Action+": "+a.Message != want {
			t.Errorf("got  %s: %s\nwant %s", a.Action, a.Message, want)
		}
	}
}

func TestAnIdleRunCountsAsMeasured(t *testing.T) {
	idle := func(m *measurement) { m.Roles[0].CPU = metricsapi.ResourceUse{Peak: new(0.0), Request: new(2.0)} }
	if a := advise([]*measurement{run(1, 8, idle), run(1, 8, idle)})[1]; a.Runs != 2 || a.Recommended != 0.1 {
		t.Errorf("got %+v, want the smallest request from two runs", a)
	}
}

func TestAdviceNamesAReachedCPULimit(t *testing.T) {
	for peak, want := range map[float64]bool{0.2: true, 0.15: false} {
		limited := func(m *measurement) {
			m.Roles[0].CPU = metricsapi.ResourceUse{Peak: &peak, Request: new(0.1), Limit: new(0.2)}
		}
		if a := advise([]*measurement{run(1, 8, limited)})[1]; strings.Contains(a.Message, "at the CPU limit") != want {
			t.Errorf("a peak of %v CPUs gets the advice %q", peak, a.Message)
		}
	}
}
