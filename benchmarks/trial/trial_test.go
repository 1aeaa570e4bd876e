package trial

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/dev/slowtest"
)

// at returns the moment that is the given number of seconds after began.
func at(began time.Time, seconds float64) audit.Moment {
	t := began.Add(time.Duration(seconds * float64(time.Second)))
	return audit.Moment{After: t, By: t}
}

func TestTimesAreFromTheStartOrThePodsCreation(t *testing.T) {
	began := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	var pods []*audit.Pod
	for i, life := range [][2]float64{{-5, 1}, {-5, 2}, {3, 4}, {3, 4.5}} { // created, bound
		pods = append(pods, &audit.Pod{
			Namespace: scenario.Namespace, Name: fmt.Sprint(i), Labels: map[string]string{contender.GangLabel: fmt.Sprintf("g%d", i/2)},
			Created: at(began, life[0]), Bound: at(began, life[1]), Node: "n",
		})
	}
	var r Result
	m := &measured{Trial: Trial{Scenario: scenario.Scenario{Gangs: 2, Size: 2}}, result: &r, began: began}
	m.times(m.gangs(&audit.Timeline{Pods: slices.Concat(pods, []*audit.Pod{{Namespace: "other", Name: "not-ours"}})}))
	if r.Bound != 4 || r.Span != 4.5 || !slices.Equal(r.Binds, []float64{1, 2, 4, 4.5}) {
		t.Errorf("%d bound in %g s at %v", r.Bound, r.Span, r.Binds)
	}
	if r.PodLatency.Max != 2 || r.PodLatency.P50 != 1.5 {
		t.Errorf("latency of pods: %+v", r.PodLatency)
	}
	if r.GangLatency.Max != 2 || r.GangLatency.P50 != 2 {
		t.Errorf("latency of gangs: %+v", r.GangLatency)
	}
}

func TestStartupEndsWhenTheSchedulerIsIdleOrOnlyRunsItsCycles(t *testing.T) {
	for name, c := range map[string]struct {
		milliseconds []time.Duration
		want         time.Duration
	}{
		"idle":     {[]time.Duration{0, 400, 410}, 410},
		"periodic": {[]time.Duration{0, 400, 470, 540, 610, 680, 750, 820}, 470},
		"pausing":  {[]time.Duration{0, 400, 470, 540, 900, 970, 1040, 1110}, 0},
		"busy":     {[]time.Duration{0, 400, 800, 1200, 1600, 2000, 2400, 2800}, 0},
	} {
		var samples []time.Duration
		for _, ms := range c.milliseconds {
			samples = append(samples, ms*time.Millisecond)
		}
		if got, started := hasStarted(samples); started != (c.want > 0) || got != c.want*time.Millisecond {
			t.Errorf("%s: got %s and %t, want %s", name, got, started, c.want*time.Millisecond)
		}
	}
}

func TestPlaceholdersAreNotPartOfTheWorkload(t *testing.T) {
	m, bound, all := &measured{}, map[string]bool{}, &audit.Timeline{}
	for name, labels := range map[string]map[string]string{"member": {contender.GangLabel: "g"}, "placeholder": {"applicationId": "g"}} {
		pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "n"}}
		pod.Name, pod.Labels = name, labels
		all.Pods = append(all.Pods, &audit.Pod{Name: name, Labels: labels})
		if err := m.noteBound(pod, bound); err != nil {
			t.Fatal(err)
		}
	}
	if len(bound) != 1 || !bound["member"] {
		t.Errorf("got the bound pods %v, want only the member", bound)
	}
	if pods := withoutPlaceholders(all).Pods; len(pods) != 1 || pods[0].Name != "member" {
		t.Errorf("the timeline has the pods %v, want only the member", pods)
	}
}

func TestAResultIsReadAsItWasWritten(t *testing.T) {
	path := t.TempDir() + "/r.json"
	want := Result{Contender: "muster", Round: 2, Span: 3.5, Binds: []float64{1, 3.5}, Faults: []string{"x"}}
	if err := want.Write(path); err != nil {
		t.Fatal(err)
	}
	got, err := Read(path)
	if err != nil || got.Contender != want.Contender || got.Span != want.Span || !slices.Equal(got.Binds, want.Binds) {
		t.Errorf("read %+v, %v", got, err)
	}
	if _, err := Read(path + ".part"); err == nil {
		t.Error("a half-written result was left")
	}
}

// TestASmallRun runs Muster on a small version of each kind of scenario, on a real control plane. Each is large enough
// to exceed the CPU time resolution of 10 ms.
func TestASmallRun(t *testing.T) {
	slowtest.Skip(t)
	for _, s := range []scenario.Scenario{
		{Mode: scenario.Restart, Gangs: 35, Size: 4, Nodes: 12, Running: 20},
		{Mode: scenario.Concurrent, Gangs: 40, Size: 4, Nodes: 12},
		{Mode: scenario.Stream, Gangs: 5, Size: 4, Nodes: 12, Held: 80, Seconds: 3},
	} {
		t.Run(string(s.Mode), func(t *testing.T) {
			r := run(t, s)
			if s.Mode == scenario.Stream {
				if r.Bound == 0 || r.Rate != float64(r.Bound)/3 || r.Repeats != 0 {
					t.Errorf("%d bound, %g a second, with %d repeated writes", r.Bound, r.Rate, r.Repeats)
				}
			} else if r.Bound != s.Pods() {
				t.Errorf("%d of %d bound", r.Bound, s.Pods())
			}
			if s.Mode == scenario.Restart && (r.Ready <= 0 || r.ReadyCPU <= 0 || r.FirstCPU <= 0) {
				t.Errorf("it was ready after %g s and %s, and bound the first after %s", r.Ready, r.ReadyCPU, r.FirstCPU)
			}
			if r.GangLatency.Max > r.Span+1e-9 || r.Span <= 0 {
				t.Errorf("gangs took %+v, all of it %g s", r.GangLatency, r.Span)
			}
		})
	}
}

// TestASmallContest checks that a tenant reclaims its share, ten times faster than in the benchmark.
func TestASmallContest(t *testing.T) {
	slowtest.Skip(t)
	s := scenario.Scenario{Name: "contention/tenants", Mode: scenario.Contention, Nodes: 2, Seconds: 6}
	c := run(t, s).Contest
	if c == nil || c.Gangs != len(s.Arrivals()) || c.Awaited == 0 || c.Started != c.Awaited {
		t.Fatalf("got %+v", c)
	}
	if c.Waited.Max <= 0 || c.Utilisation <= 0 || c.Utilisation > 1 {
		t.Errorf("got %+v", c)
	}
	if (c.Finished == c.Gangs) != (c.EvictedPods == 0) || (c.EvictedPods == 0) != (c.EvictedS == 0) {
		t.Errorf("%d of %d gangs have finished, and %d pods were evicted after %g s", c.Finished, c.Gangs, c.EvictedPods, c.EvictedS)
	}
}

func TestPoolsAndAGuaranteeInASmallContest(t *testing.T) {
	slowtest.Skip(t)
	s := scenario.Scenario{Name: "contention/pools", Mode: scenario.Contention, Nodes: 4, Seconds: 6}
	if c := run(t, s).Contest; c == nil || c.Awaited != 3 || c.Started != 3 {
		t.Fatalf("got %+v", c)
	}
}

// run runs Muster on a scenario and fails the test on any failure or fault.
func run(t *testing.T, s scenario.Scenario) Result {
	t.Helper()
	c, err := contender.Find("muster", contender.Folders{})
	if err != nil {
		t.Fatal(err)
	}
	s.Name = cmp.Or(s.Name, "test")
	r, err := Trial{Scenario: s, Contender: c, Round: 1, Logs: t.ArtifactDir(), Timeout: 2 * time.Minute, Progress: t.Output()}.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if r.Failed != "" || len(r.Faults) > 0 {
		t.Errorf("failed %q, faults %v", r.Failed, r.Faults)
	}
	if r.Scheduler.CPU <= 0 || r.Costs["kube-apiserver"].CPU <= 0 || r.Share <= 0 || r.Share > 1.05 {
		t.Errorf("it has cost %+v, of which the scheduler %+v; share %g", r.Costs, r.Scheduler, r.Share)
	}
	return r
}
