package waits

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/scheduler/core"
)

// In a six-week trace at 5,040 times the speed, backfill lowers the mean wait, and known runtimes lower it further.
func TestKnowingMoreMakesWaitsShorter(t *testing.T) {
	jobs, err := trace.Of("2869ce")
	if err != nil {
		t.Fatal(err)
	}
	const speed = 5040
	folded := windows(jobs, speed)[1]
	inLine := core.DefaultOptions()
	inLine.Backfill = 0
	waits := []Waits{
		Replay(folded, nodes(folded, speed), Nothing, inLine),
		Replay(folded, nodes(folded, speed), Nothing, core.DefaultOptions()),
		Replay(folded, nodes(folded, speed), Runtime, core.DefaultOptions()),
	}
	for i, w := range waits {
		if len(w.All) != len(folded) {
			t.Errorf("replay %d started %d of %d jobs", i, len(w.All), len(folded))
		}
		if i > 0 && mean(w.All) >= mean(waits[i-1].All) {
			t.Errorf("mean wait %s, and %s where less is known", mean(w.All), mean(waits[i-1].All))
		}
	}
	again := Replay(folded, nodes(folded, speed), Nothing, core.DefaultOptions())
	if !slices.Equal(again.All, waits[1].All) {
		t.Error("a second replay of the same jobs gave different waits")
	}
}

func TestTraceFiles(t *testing.T) {
	const header = "arrival_s,gpus,duration_s,model\r\n"
	for name, c := range map[string]struct{ text, want string }{
		// The second job needs the whole cluster, and waits for the first.
		"short, wide and saved on Windows": {"\ufeff" + header + "1700000000,64,1200,a\r\n1700000000,64,1200,a\r\n", "nothing 10s 20s 20s 10s 1 8"},
		// The second window has only the two late jobs. The three jobs wait for 0, 0 and 20 seconds.
		"after the first window": {header + "0,1,60,a\n4000000,32,1200,a\n4000000,32,1200,a", "nothing 6.7s 0s 20s 10s 2 4"},
		"lengthened":             {header + "0,1,59,a\n0,1,60,a", "1 of 2 jobs are lengthened"},
		"shortened":              {header + "0,1,302401,a\n0,1,302400,a", "1 of 2 jobs are shortened"},
		"rounded up":             {header + "0,25,60,a\n0,12,60,a", "1 of 2 jobs get additional GPUs"},
		"no large gang":          {header + "0,1,60,a", "runtime 0s 0s 0s – 1 4"},
		"accelerated":            {header + "0,1,60,a", "accelerated by a factor of 60."},
		"another form":           {"Jobs\rGPUs;Duration;Arrival\r1;60;0\rx;60;0\r", `skipped 1 row: GPUs is not a number of at least 0 (line 4: "x")`},
		"empty":                  {header, "has no jobs"},
		"too wide":               {header + "0,1000000,1,a", "skipped 1 row: the job has more than 16384 GPUs"},
	} {
		path, out, command := filepath.Join(t.TempDir(), "jobs.csv"), &strings.Builder{}, NewCommand()
		if err := os.WriteFile(path, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		command.SetOut(out)
		command.SetErr(out)
		command.SetArgs([]string{"--trace", path})
		if err := command.Execute(); !strings.Contains(strings.Join(strings.Fields(out.String()), " "), c.want) {
			t.Errorf("%s: got %q and error %v, want %q", name, out, err, c.want)
		}
	}
}

func TestEmptyTraceListIsRejected(t *testing.T) {
	command := NewCommand()
	command.SetOut(t.Output())
	command.SetErr(t.Output())
	command.SetArgs([]string{"--trace", ""})
	if err := command.Execute(); err == nil {
		t.Error("an empty list of traces was accepted")
	}
}

func TestClusterSizeIncludesRoundedGPUs(t *testing.T) {
	for _, gpus := range []int{25, 28} {
		// Twenty jobs with 28 GPUs for half a week need 35 nodes, which is 97 % of 36 nodes.
		if got := nodes(slices.Repeat([]trace.Job{{GPUs: gpus, Runs: week / 2}}, 20), 1); got != 36 {
			t.Errorf("jobs with %d GPUs get %d nodes, want 36", gpus, got)
		}
	}
}

func TestEveryCommandCountsSkippedRows(t *testing.T) {
	path := filepath.Join(t.TempDir(), "jobs.csv")
	if err := os.WriteFile(path, []byte("arrival,gpus,duration\n0,1,60\n0,x,60\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, command := range []*cobra.Command{NewCommand(), NewEstimatesCommand(), NewMaintenanceCommand()} {
		out := &strings.Builder{}
		command.SetOut(out)
		command.SetErr(io.Discard)
		command.SetArgs([]string{"--trace", path})
		if err := command.Execute(); err != nil || !strings.Contains(out.String(), "skipped 1 row") {
			t.Errorf("%s: got %q and error %v", command.Name(), out, err)
		}
	}
}
