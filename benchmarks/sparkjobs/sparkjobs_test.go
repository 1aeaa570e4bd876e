package sparkjobs

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// at returns a time in seconds after the submission.
func at(seconds int) time.Time { return time.Unix(int64(1000+seconds), 0) }

func requireFigures(t *testing.T, got []figure, want map[string]float64) {
	t.Helper()
	values := map[string]float64{}
	for _, f := range got {
		values[strings.TrimSpace(f.name)] = f.value.Seconds()
	}
	for name, seconds := range want {
		if value, found := values[name]; !found || value != seconds {
			t.Errorf("%s: got %v s (found: %t), want %v s", name, value, found, seconds)
		}
	}
}

func TestBurstSeparatesWaitForCapacityFromScheduling(t *testing.T) {
	all := pods{
		{application: "a", driver: true, created: at(1), bound: at(2), running: at(3), ended: at(22)},
		{application: "b", driver: true, created: at(1), bound: at(25), running: at(26), ended: at(42)},
		{application: "a", created: at(8), bound: at(9), running: at(10), firstTask: at(15), ended: at(21)},
		{application: "b", created: at(30), bound: at(31), running: at(32), firstTask: at(37), ended: at(41)},
	}
	requireFigures(t, burstFigures(at(0), all, map[string]time.Time{"a": at(20), "b": at(40)}), map[string]float64{
		"submission to first task, median": 26, "submission to first task, last": 37,
		"submission to result, median": 30, "submission to result, last": 40, "result to next driver bound, median": 5,
		"capacity free (other applications)": 10.5, "driver bound (scheduler)": 2, "executor bound (scheduler)": 1,
	})
}

func TestTenantsHaveSharesWhenAllExecutorsRunTasks(t *testing.T) {
	first, second := borrower.name, claimant.name
	all := pods{
		{application: first, driver: true, bound: at(-20)},
		{application: first, bound: at(-10), firstTask: at(-5)},
		{application: first, bound: at(-10), firstTask: at(-5), deleted: at(2), ended: at(4)},
		{application: first, bound: at(-10), firstTask: at(-5), deleted: at(15), ended: at(18)},
		{application: first, created: at(5), ended: at(19)}, // never bound, so it frees no capacity
		{application: second, driver: true, created: at(1), bound: at(5), running: at(6)},
		{application: second, created: at(12), bound: at(19)},
	}
	if !uses(all, borrower, 2) || uses(all, claimant, 2) {
		t.Error("only the first application has its share until the second application's executor runs a task")
	}
	if all[6].firstTask = at(25); !uses(all, claimant, 2) {
		t.Error("the second application has its share")
	}
	requireFigures(t, tenantsFigures(at(0), all), map[string]float64{
		"second submission to equal shares, pods bound": 19, "second submission to equal shares, tasks running": 25,
		"victim evicted (scheduler)": 1, "last victim evicted (scheduler)": 3, "last victim ended (Spark, kubelet)": 3,
		"last executor bound (scheduler)": 1,
	})
}

func TestRecorderKeepsFirstTimeOfEachState(t *testing.T) {
	var r recorder
	object := &corev1.Pod{}
	r.note(object, false, at(1))
	object.Spec.NodeName = "node"
	r.note(object, false, at(2))
	object.Status.Phase = corev1.PodRunning
	r.note(object, false, at(3))
	r.note(object, true, at(4))
	want := pod{phase: corev1.PodRunning, created: at(1), bound: at(2), running: at(3), ended: at(4)}
	if len(r.pods) != 1 || r.pods[0] != want {
		t.Errorf("got %+v, want %+v", r.pods, want)
	}
}

func TestMissingOrWrongResultIsAnError(t *testing.T) {
	shared, a := sharedDir(filepath.Join(t.TempDir(), "shared")), application{name: "a", tasks: 1}
	if err := shared.create(); err != nil {
		t.Fatal(err)
	}
	if shared.verify(a) == nil {
		t.Error("a missing result is accepted")
	}
	for result, valid := range map[string]bool{"4999950000": true, "4999950001": false} {
		if err := os.WriteFile(shared.file("a.result"), []byte(result), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := shared.verify(a); (err == nil) != valid {
			t.Errorf("result %s: got error %v", result, err)
		}
	}
}

func TestReportShowsRangeAndTimeouts(t *testing.T) {
	var out strings.Builder
	err := writeReport(&out, tenants(), []outcome{
		{stack: "slow", timedOut: 3},
		{stack: "fast", rounds: [][]figure{{{"total", 4 * time.Second}}, {{"total", time.Second}}, {{"total", 2 * time.Second}}}},
	})
	const want = "SECONDS slow fast total - 2.00 (1.00 to 4.00) rounds that exceeded the time limit 3 of 3 0 of 3"
	if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.HasSuffix(got, want) {
		t.Errorf("got %q and error %v, want the suffix %q", got, err, want)
	}
}

func TestInvalidFlagsAreRejected(t *testing.T) {
	for flag, want := range map[string]string{
		"--applications=3": "even number", "--rounds=0": "--rounds", "--scenario=other": "unknown scenario",
		"--stack=other": "unknown stack", "--stack=kubeflow-volcano": "--volcano-dir",
	} {
		c := NewCommand()
		c.SetArgs([]string{flag})
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		if err := c.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", flag, err, want)
		}
	}
}
