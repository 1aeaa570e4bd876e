package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

func TestASuccessorInheritsOnlyWhatNoGangCountsOn(t *testing.T) {
	for name, test := range map[string]struct {
		runtime         time.Duration
		executors, runs int
	}{"same size": {0, 2, 1}, "smaller": {0, 1, 1}, "larger": {0, 3, 0}, "declared runtime": {time.Hour, 2, 0}} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf, func(o *core.Options) { o.Reclaim.MaxPods = 0 })
			s.nodes(1, 4, 0)
			s.queues(queue.Spec{Name: "other", Backfill: true, Deserved: coresOf(4)})
			old, next := gangtest.Spark("v1", 2, one), gangtest.Spark("v2", test.executors, one)
			old.Runtime = test.runtime
			s.Declare(old)
			s.Pod(old.ID, "driver", "v1-driver", one)
			s.submit(timed("backlog", "other", 4, time.Hour))
			s.Terminate("v1-driver")
			s.End("v1-driver", core.Failed)
			s.Pod(next.ID, "driver", "v2-driver", one)
			s.Replace(old.ID, next)
			s.run(time.Second)
			wantBound(t, s.World, next.ID, test.runs)
			s.want(4 - 4*test.runs)
		})
	}
}

func TestABackfilledGangYieldsToTheSuccessorOfTheGangThatItPassed(t *testing.T) {
	o := core.DefaultOptions()
	o.Reclaim = reclaims
	w, long, first, _ := passing(o, false)
	next := gangtest.Group("next", 1)
	w.Pass(time.Minute)
	w.Pod(next.ID, "", "next-0", cores(4))
	w.Replace(first, next)
	evictions := 0
	onEvict(w, func(core.Evict) { evictions++ })
	for _, pod := range []string{"long-0", "long-1", "long-2"} {
		w.End(pod, core.Succeeded)
	}
	w.Remove(long)
	w.Pass(15 * time.Minute)
	if w.Pass(2 * time.Second); evictions != 1 {
		t.Errorf("%d pods were evicted, want 1", evictions)
	}
}
