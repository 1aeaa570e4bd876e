package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
)

func TestAGangThatIsBeingBoundIsEvictedBeforeAnOldOne(t *testing.T) {
	for binding, want := range map[time.Duration][]int{3 * time.Second: {2, 0, 1}, 20 * time.Second: {0, 1, 1}} {
		s := newSteady(t.Fatalf)
		s.nodes(1, 3, 0)
		s.submit(workload{name: "old", minimum: 2, replicas: 2, shape: one})
		recent := s.submit(workload{name: "recent", minimum: 1, shape: one})
		urgent := s.submit(workload{name: "urgent", minimum: 1, shape: one, priority: 9})
		s.Hangs = func(mem *core.Member) bool { return mem.Gang == recent.id() }
		recent.replicas, urgent.replicas = 1, 1
		s.run(binding)
		s.Hangs = nil
		s.GoOn()
		s.run(10 * time.Second)
		s.want(want...)
	}
}
