package idlegpus

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/dev/metricstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// gangs maps pod names to the scheduler's answers.
type gangs map[string]*explainv1.HeldGPUs

func (gangs) AllQueues(context.Context) ([]explainv1.Queue, error) { return nil, nil }
func (g gangs) GPUsOf(_ context.Context, _, pod string, _ []string) (*explainv1.HeldGPUs, error) {
	return g[pod], nil
}

// scenario is a Job with one pod and two GPUs, in a queue with a timeout of 30 minutes. Times are minutes since its start.
type scenario struct {
	// second returns the utilization of the second GPU, or a negative number if there is no sample. The first GPU is idle.
	second func(minute float64) float64
	labels string
	change func(*explainv1.HeldGPUs)
	// want is the state after 29, 31, 45 and 47 minutes: running, warned or suspended.
	want string
}

func during(from, to, value float64) func(float64) float64 {
	return func(minute float64) float64 {
		if from <= minute && minute < to {
			return value
		}
		return 0
	}
}

var scenarios = map[string]scenario{
	"idle":               {want: "rwws"},
	"busy-once":          {second: during(10, 10.25, 1), want: "rrww"},
	"busy-again":         {second: during(40, 41, 80), want: "rwrr"},
	"gap":                {second: during(20, 23, -1), want: "rrrr"},
	"gap-across-minutes": {second: during(20.75, 21.5, -1), want: "rrrr"},
	"gap-in-one-minute":  {second: during(20.25, 21, -1), want: "rrrr"},
	"slow-scrapes": {
		second: func(minute float64) float64 { return -math.Mod(minute, 0.5) },
		change: func(h *explainv1.HeldGPUs) { h.Idle.OnlyReports = true }, want: "rwww",
	},
	"samples-end":  {second: during(42, 60, -1), want: "rwrr"},
	"outage":       {second: during(46.1, 60, -1), want: "rwwr"},
	"one-unknown":  {second: during(0, 60, -1), want: "rrrr"},
	"mig":          {labels: `,GPU_I_ID="7"`, want: "rrrr"},
	"shares":       {change: func(h *explainv1.HeldGPUs) { h.HasShares = true }, want: "rrrr"},
	"nobody-waits": {change: func(h *explainv1.HeldGPUs) { h.AreAwaited = false }, want: "rrrr"},
	"too-few":      {change: func(h *explainv1.HeldGPUs) { h.WouldSuffice = false }, want: "rwww"},
	"no-policy":    {change: func(h *explainv1.HeldGPUs) { h.Idle = nil }, want: "rrrr"},
	"only-reports": {change: func(h *explainv1.HeldGPUs) { h.Idle.OnlyReports = true }, want: "rwww"},
}

func (s *scenario) add(t *testing.T, name string, start time.Time, cluster client.Client, samples *strings.Builder) *explainv1.HeldGPUs {
	t.Helper()
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name, UID: types.UID(name), Generation: 1}}
	job.Status.Ready = new(int32(1))
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name, Labels: map[string]string{batchv1.JobNameLabel: name}},
		Spec: corev1.PodSpec{NodeName: "n", Containers: []corev1.Container{{
			Resources: corev1.ResourceRequirements{Limits: corev1.ResourceList{"nvidia.com/gpu": resource.MustParse("2")}},
		}}},
		Status: corev1.PodStatus{Phase: corev1.PodRunning, StartTime: &metav1.Time{Time: start}},
	}
	for _, o := range []client.Object{job, pod} {
		if err := cluster.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	for minute := 0.0; minute < 50; minute += 0.25 {
		at, of := start.Add(time.Duration(minute*float64(time.Minute))).UnixMilli(), fmt.Sprintf(`namespace="a",pod=%q`, name)
		fmt.Fprintf(samples, "%s{%s,kind=\"job\",workload=%[3]q,uid=%[3]q} 1 %d\n", workloadmetrics.PodSeries, of, name, at)
		fmt.Fprintf(samples, "DCGM_FI_DEV_GPU_UTIL{%s,UUID=\"first\"} 0 %d\n", of, at)
		value := 0.0
		if s.second != nil {
			value = s.second(minute)
		}
		if value >= 0 {
			fmt.Fprintf(samples, "DCGM_FI_DEV_GPU_UTIL{%s,UUID=\"second\"%s} %g %d\n", of, s.labels, value, at)
		}
	}
	held := &explainv1.HeldGPUs{Whole: 2, AreAwaited: true, WouldSuffice: true, Idle: &explainv1.IdleGPUPolicy{TimeoutSeconds: 1800}}
	if s.change != nil {
		s.change(held)
	}
	return held
}

func TestOnlyGPUsThatAreKnownToBeIdleAreReleased(t *testing.T) {
	slowtest.Skip(t)
	ctx, start := t.Context(), time.Now().Truncate(time.Minute).Add(-2*time.Hour)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	server, err := metricstore.StartStore(ctx, t.TempDir())
	must(err)
	t.Cleanup(server.Stop)
	store, err := workloadmetrics.NewStore(server.URL)
	must(err)
	cluster, answers := fake.NewClientBuilder().WithStatusSubresource().Build(), gangs{}
	var samples strings.Builder
	for name, s := range scenarios {
		answers[name] = s.add(t, name, start, cluster, &samples)
	}
	must(server.Insert(ctx, strings.NewReader(samples.String())))
	must(wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		found, err := findCandidates(ctx, store, start.Add(49*time.Minute))
		return len(found) == len(scenarios), err
	}))
	r := &releaser{client: cluster, events: &events.FakeRecorder{}, store: store, scheduler: answers, warned: map[candidate]jobview.IdleGPUs{}}
	got := map[string]string{}
	for _, minute := range []time.Duration{29, 31, 45, 47} {
		now := start.Add(minute * time.Minute)
		if minute == 47 { // The operators restart.
			r = &releaser{client: cluster, events: r.events, store: store, scheduler: answers, warned: map[candidate]jobview.IdleGPUs{}}
		}
		must(r.round(ctx, true, now))
		for name := range scenarios {
			job := &batchv1.Job{}
			must(cluster.Get(ctx, client.ObjectKey{Namespace: "a", Name: name}, job))
			got[name] += stateOf(job, now)
			if minute == 31 { // A tenant cannot postpone the suspension.
				delete(job.Annotations, bookkeeping.IdleGPUs)
				must(cluster.Update(ctx, job))
			}
		}
	}
	for name, s := range scenarios {
		if got[name] != s.want {
			t.Errorf("%s: got the states %s, want %s", name, got[name], s.want)
		}
	}
}

func stateOf(job *batchv1.Job, now time.Time) string {
	job.Status.Ready = new(int32(1))
	if job.Spec.Suspend != nil && *job.Spec.Suspend {
		job.Status = batchv1.JobStatus{Conditions: []batchv1.JobCondition{{Type: batchv1.JobSuspended, Status: corev1.ConditionTrue}}}
	}
	switch s := new(jobview.BatchJob.Of(job)).Status(jobview.Observed{Now: now}); {
	case s.Cause == cause.GPUsIdle && s.State == jobview.Suspended:
		return "s"
	case s.Cause == cause.GPUsIdle:
		return "w"
	case s.State == jobview.PhaseRunning:
		return "r"
	}
	return "?"
}
