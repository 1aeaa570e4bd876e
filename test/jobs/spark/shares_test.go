package spark

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/test/testcluster"
)

const equalQueues = `apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: east}
spec: {weight: 1}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: west}
spec: {weight: 1}
`

// places is the number of pods that fit on the two nodes in TestElasticApplicationsReachEqualShares.
const places = 8

// Two applications with dynamic allocation each have enough tasks for the whole cluster. The first application uses the
// whole cluster when the second is submitted.
func TestElasticApplicationsReachEqualShares(t *testing.T) {
	slowtest.Skip(t)
	s := newFixture(t)
	s.share = *resource.NewMilliQuantity(s.share.MilliValue()/2, resource.DecimalSI)
	s.play(t, func(s *scenario) {
		queues, err := testcluster.Objects(equalQueues)
		s.must(err)
		s.must(s.Apply(s.ctx, queues...))
		early, late := elasticIn("early", "east"), elasticIn("late", "west")
		s.submit(early)
		unblock := sync.OnceFunc(s.meet(early, 0)) // all tasks run
		defer unblock()
		first := s.awaitRunning(early, places-1)

		submitted := time.Now()
		s.submit(late)
		s.await("the late application has created an executor", func() bool { return len(s.executors(late, anyPod)) > 0 })
		asked := time.Now()
		const half = places/2 - 1
		s.await("both applications have half of the cluster", func() bool {
			return len(s.executors(early, testcluster.Bound)) == half && len(s.executors(late, testcluster.Running)) == half
		})
		s.Logf("equal shares %s after the second spark-submit, and %s after its first executor was created",
			time.Since(submitted).Round(100*time.Millisecond), time.Since(asked).Round(100*time.Millisecond))
		for _, pod := range s.executors(early, testcluster.Bound) {
			if !slices.ContainsFunc(first, func(old *corev1.Pod) bool { return old.UID == pod.UID }) {
				s.Errorf("executor %s replaces one that was evicted", pod.Name)
			}
		}

		unblock()
		defer s.letTasksFinish(early, late)()
		s.succeed(early)
		s.succeed(late)
	})
	s.judge(t)
}

func elasticIn(name, queue string) application {
	return application{name: name, executors: 1, steps: []int{places - 1}, settings: []sparksubmit.Setting{
		{Key: "spark.dynamicAllocation.enabled", Value: "true"},
		{Key: "spark.dynamicAllocation.shuffleTracking.enabled", Value: "true"},
		{Key: "spark.dynamicAllocation.minExecutors", Value: "1"},
		{Key: "spark.dynamicAllocation.maxExecutors", Value: strconv.Itoa(places - 1)},
		{Key: "spark.kubernetes.driver.label." + v1alpha1.QueueLabel, Value: queue},
	}}
}

// letTasksFinish lets every task attempt pass its rendezvous point, until stop is called.
func (s *scenario) letTasksFinish(applications ...application) (stop func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	var running sync.WaitGroup
	for _, a := range applications {
		for part := range a.steps[0] {
			running.Go(func() {
				for ctx.Err() == nil {
					if pipe, err := join(ctx, s.place(a, 0, part)); err == nil {
						_ = pipe.Close() // nothing was written
					}
				}
			})
		}
	}
	return func() { cancel(); running.Wait() }
}
