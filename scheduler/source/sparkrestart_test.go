package source

import (
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/scheduler/core"
)

// restarted returns a scenario in which a marked driver has ended, and its successor waits for the last old executor.
func restarted(t *testing.T) (*scenario, *v1.Pod) {
	t.Helper()
	s, owner := newScenario(t), ownedBy("SparkApplication", "stream", "uid-stream")
	s.setPod(newPod("d1", driverOf("v1"), owner, on("n1")))
	s.settings("d1", 1)
	executor := newPod("e1", executorOf("v1"), ownedBy("Pod", "d1", "uid-d1"), on("n1"))
	marked := newPod("d1", driverOf("v1"), owner, on("n1"), annotation(bookkeeping.Restarting, "true"))
	s.setPod(executor)
	s.setPod(marked)
	s.removePod(marked)
	s.setPod(newPod("d2", driverOf("v2"), owner, created(time.Hour)))
	s.take()
	s.settings("d2", 1)
	s.expect()
	return s, executor
}

func TestASuccessorIsDeclaredWhenItsPredecessorHasNoPods(t *testing.T) {
	s, executor := restarted(t)
	s.removePod(executor)
	events, _ := s.take()
	if set, ok := events[len(events)-1].(core.GangSet); !ok || set.Replaces != "spark/team/v1" || !set.Gang.Created.Equal(executor.CreationTimestamp.Time) {
		t.Errorf("got %+v", events)
	}
	s.woken("spark/team/v1")
	s.expect()
}

func TestARestartKeepsCapacityForALimitedTime(t *testing.T) {
	s, _ := restarted(t)
	s.woken("spark/team/v1")
	s.expect("gang spark/team/v2; driver 1..1; executor 1..1 expected "+executorShape, "gone spark/team/v1")
}
