package command

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/loop"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/benchmarks/trial"
)

// TestMain lets the test binary act as the process that measures the loop, like muster-bench.
func TestMain(m *testing.M) {
	if slices.Contains(os.Args, loop.Command) {
		if New().Execute() != nil {
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

func TestLoopRunsInSeparateProcess(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the whole scheduler for some seconds: not with -short")
	}
	c, err := contender.Find("muster", contender.Folders{})
	if err != nil {
		t.Fatal(err)
	}
	logs := t.TempDir()
	r, err := trial.Trial{
		Scenario:  scenario.Scenario{Name: "loop/test", Mode: scenario.Loop, Gangs: 10, Size: 5, Nodes: 20, Held: 50},
		Contender: c, Round: 1, Logs: logs, Timeout: time.Minute,
	}.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if r.Failed != "" || r.Bound != 50 || r.ProcessCPU <= 0 || r.Span <= 0 || r.Scheduler.CPU <= 0 {
		t.Errorf("%d bound in %g s at %g µs a pod, failed %q", r.Bound, r.Span, r.ProcessCPU, r.Failed)
	}
	for _, kept := range []string{"loop-test-20-nodes-muster-1.log", "loop-test-20-nodes-muster-1.pprof"} {
		if _, err := os.Stat(filepath.Join(logs, kept)); err != nil {
			t.Error(err)
		}
	}
}
