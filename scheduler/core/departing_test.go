package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// The previous leader stored an eviction, and the API server is slow to answer the new leader's requests.
func TestANewLeaderCountsOnAnUnfinishedEviction(t *testing.T) {
	for evicted := range 4 {
		s := newSteady(t.Fatalf, func(o *core.Options) { o.CheckPlans = false })
		s.nodes(2, 4, 0)
		w := s.World
		w.SetQueue(queue.Spec{Name: "day", Deserved: coresOf(4)})
		w.SetQueue(queue.Spec{Name: "night", Deserved: coresOf(4)})
		inQueue(w, "first", "night", 4, 4)
		inQueue(w, "second", "night", 4, 4)
		w.Budget = func(gang.PodID) (string, bool) {
			if len(w.Dying) < evicted {
				return "", false
			}
			return "too many requests", true
		}
		owner := inQueue(w, "owner", "day", 3, 3)
		w.Pass(2 * time.Second)

		w.Crash(func(string) bool { return false })
		w.Async, w.Budget = true, nil
		for _, e := range append(w.Existing(), core.Synced{}) {
			w.Step(e)
		}
		w.Now = w.Now.Add(10 * time.Second)
		w.Step(core.Tick{})
		w.DeliverAll()
		if len(w.Dying) != 4 || code(w, owner) != gang.MakingRoom {
			t.Errorf("after %d evictions: %d pods terminate, and the owner is %s", evicted, len(w.Dying), code(w, owner))
		}
	}
}
