package idlegpus

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
)

// idleSite is the scheduler and the metrics store of a cluster in which all jobs are idle, and one gang waits. The timeout is a minute.
type idleSite struct {
	*releaser
	t *testing.T
	// gpus maps the names of the running jobs to their GPUs. lacking is the number of GPUs that the waiting gang still needs.
	gpus        map[string]int
	lacking     int
	isStoreDown bool
	now         time.Time
}

func newIdleSite(t *testing.T, gpus map[string]int, lacking int) *idleSite {
	s := &idleSite{t: t, gpus: gpus, lacking: lacking, now: time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)}
	cluster := fake.NewClientBuilder().WithStatusSubresource().Build()
	for name := range gpus {
		new(scenario).add(t, name, s.now.Add(-time.Hour), cluster, &strings.Builder{})
	}
	s.releaser = &releaser{client: cluster, events: &events.FakeRecorder{}, store: s, scheduler: s, warned: map[candidate]jobview.IdleGPUs{}}
	return s
}

func (*idleSite) AllQueues(context.Context) ([]explainv1.Queue, error) { return nil, nil }

func (s *idleSite) GPUsOf(_ context.Context, _, pod string, alsoIdle []string) (*explainv1.HeldGPUs, error) {
	freed := 0
	for name, count := range s.gpus {
		if name == pod || slices.Contains(alsoIdle, "a/"+name) {
			freed += count
		}
	}
	return &explainv1.HeldGPUs{
		Whole: s.gpus[pod], AreAwaited: s.lacking > 0, WouldSuffice: freed >= s.lacking, WouldStartAtOnce: freed >= s.lacking,
		Idle: &explainv1.IdleGPUPolicy{TimeoutSeconds: 60},
	}, nil
}

func (s *idleSite) Instant(_ context.Context, query string, _ time.Time) (found model.Vector, err error) {
	switch {
	case s.isStoreDown:
		return nil, errors.New("connection refused")
	case query != candidatesQuery:
		return model.Vector{{Value: 8}}, nil
	}
	for name := range s.gpus {
		value := model.LabelValue(name)
		found = append(found, &model.Sample{Metric: model.Metric{"namespace": "a", "kind": "job", "workload": value, "uid": value}})
	}
	return found, nil
}

// rounds runs some rounds. For each, it returns the name of the job that was suspended, or a dot.
func (s *idleSite) rounds(count int) (suspended string) {
	for range count {
		if err := s.round(s.t.Context(), true, s.now); (err != nil) != s.isStoreDown {
			s.t.Fatalf("got the error %v", err)
		}
		step := "."
		for name, gpus := range s.gpus {
			job := &batchv1.Job{}
			if err := s.client.Get(s.t.Context(), client.ObjectKey{Namespace: "a", Name: name}, job); err != nil {
				s.t.Fatal(err)
			}
			if job.Spec.Suspend != nil && *job.Spec.Suspend {
				step, s.lacking = name, s.lacking-gpus
				delete(s.gpus, name)
			}
		}
		suspended, s.now = suspended+step, s.now.Add(interval)
	}
	return suspended
}

func (s *idleSite) deadlineOf(name string) string {
	var pod corev1.Pod
	if err := s.client.Get(s.t.Context(), client.ObjectKey{Namespace: "a", Name: name}, &pod); err != nil {
		s.t.Fatal(err)
	}
	return pod.Annotations[bookkeeping.IdleDeadline]
}

func TestTheSuspensionsAreFewAndSmall(t *testing.T) {
	for lacking, want := range map[int]string{2: "..b...", 3: "..c...", 8: "..a...", 10: "..ab..", 12: "..ac..", 14: "..acb.", 15: "......"} {
		if got := newIdleSite(t, map[string]int{"a": 8, "b": 2, "c": 4}, lacking).rounds(6); got != want {
			t.Errorf("for %d GPUs: got %s, want %s", lacking, got, want)
		}
	}
}

func TestWorkloadsThatAreNeededTogetherGetTheirDeadlinesTogether(t *testing.T) {
	s := newIdleSite(t, map[string]int{"a": 2, "b": 2}, 4)
	want := s.now.Add(time.Minute)
	if s.rounds(1); len(s.warned) != 2 {
		t.Errorf("got the warnings %v", s.warned)
	}
	for c, warning := range s.warned {
		if !warning.Deadline.Equal(want) {
			t.Errorf("%s has the deadline %s, want %s", c.name, warning.Deadline, want)
		}
	}
}

func TestAnOutageOfTheStoreRestartsTheWarning(t *testing.T) {
	s := newIdleSite(t, map[string]int{"a": 2}, 2)
	got := s.rounds(1)
	if deadline, want := s.deadlineOf("a"), "2030-01-01T12:01:00Z"; deadline != want {
		t.Errorf("the pod has the deadline %q, want %s", deadline, want)
	}
	recorder := events.NewFakeRecorder(10)
	s.isStoreDown, s.releaser.events = true, recorder
	if got += s.rounds(2); len(recorder.Events) != 1 || !strings.Contains(<-recorder.Events, "IdleWarningWithdrawn") {
		t.Error("want one event for the withdrawal")
	}
	job := jobview.Named("job").Object()
	if err := s.client.Get(t.Context(), client.ObjectKey{Namespace: "a", Name: "a"}, job); err != nil || !jobview.IdleGPUsOf(job).At.IsZero() {
		t.Errorf("during the outage, the warning is %+v (%v)", jobview.IdleGPUsOf(job), err)
	}
	if deadline := s.deadlineOf("a"); deadline != "" {
		t.Errorf("during the outage, the pod has the deadline %s", deadline)
	}
	s.isStoreDown = false
	if got += s.rounds(3); got != ".....a" {
		t.Errorf("got %s", got)
	}
}
