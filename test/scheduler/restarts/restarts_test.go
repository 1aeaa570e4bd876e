// Package restarts tests that gangs start all-or-nothing when the scheduler and the control plane are killed at random
// times, and that scheduler replicas fail over.
package restarts

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/test/testcluster"
)

const (
	members   = 4
	executors = 3
)

// seed returns $MUSTER_TEST_SEED, or a random seed if that is unset or 0.
func seed(t *testing.T) uint64 {
	s := rand.Uint64()
	if text := os.Getenv("MUSTER_TEST_SEED"); text != "" && text != "0" {
		var err error
		if s, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("MUSTER_TEST_SEED: %v", err)
		}
	}
	t.Logf("MUSTER_TEST_SEED=%d", s)
	return s
}

// scenario is a mix of PodGroups and Spark applications, a few of which fit at a time. While they run, components in
// victims are killed repeatedly.
type scenario struct {
	gangs, apps, kills int
	victims            []string
	binary             string // a scheduler binary to use instead of the current build
}

func (s scenario) workload() (groups []testcluster.PodGroup, applications []testcluster.SparkApp) {
	for i := range s.apps {
		applications = append(applications, testcluster.SparkApp{
			Name: fmt.Sprintf("app%02d", i), Executors: executors, Works: time.Second, StartDelay: time.Second,
		})
	}
	return equalGroups(s.gangs, time.Second), applications
}

// equalGroups returns identical gangs whose members run for the given time.
func equalGroups(gangs int, runs time.Duration) []testcluster.PodGroup {
	var groups []testcluster.PodGroup
	for i := range gangs {
		groups = append(groups, testcluster.PodGroup{Name: fmt.Sprintf("g%02d", i), Members: members, CPUs: 2, Runs: runs})
	}
	return groups
}

// lasting matches the pods that remain after they end: members and drivers, but not executors.
func lasting(pod *corev1.Pod) bool { return !testcluster.IsExecutor(pod) }

func (s scenario) lasting() int { return s.gangs*members + s.apps }

func (s scenario) play(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 4, Shape: "cpu=11,memory=64Gi", Binary: s.binary})
	random := rand.New(rand.NewPCG(seed(t), 0))
	c.PlaySpark(ctx, t)
	groups, applications := s.workload()
	if err := errors.Join(c.CreatePodGroups(ctx, groups...), c.SubmitSpark(ctx, applications...)); err != nil {
		t.Fatal(err)
	}
	share := s.lasting() / s.kills
	for i := range s.kills {
		// Pick a random bind in this share, so that some kills happen in the middle of a gang.
		moment := i*share + 1 + random.IntN(share-1)
		if err := c.Pods.Await(ctx, fmt.Sprintf("%d pods are bound", moment), func(pods []*corev1.Pod) bool {
			return testcluster.Count(pods, testcluster.And(lasting, testcluster.Bound)) >= moment
		}); err != nil {
			t.Fatal(err)
		}
		victim := s.victims[random.IntN(len(s.victims))]
		t.Logf("killing %s at bind %d", victim, moment)
		if err := c.Outage(ctx, victim); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Pods.Await(ctx, "all members and drivers have ended", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, testcluster.And(lasting, testcluster.Succeeded)) == s.lasting()
	}); err != nil {
		t.Error(err)
	}
	// A starting API server can deny a deletion. The audit must include the scheduler's next attempt.
	if err := c.AwaitAll(ctx, v1alpha1.ReservationResource, "none is left", func(all []unstructured.Unstructured) bool { return len(all) == 0 }); err != nil {
		t.Error(err)
	}
	c.RequireNoFault(t, executors)
}

func TestGangsStayWholeWheneverTheSchedulerIsKilled(t *testing.T) {
	scenario{gangs: 20, apps: 10, kills: 6, victims: []string{testcluster.MusterComponent}}.play(t)
}

func TestGangsStayWholeWheneverTheControlPlaneIsKilledToo(t *testing.T) {
	scenario{gangs: 12, apps: 6, kills: 3, victims: []string{testcluster.ControlPlane, testcluster.MusterComponent}}.play(t)
}
