package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
)

func TestGrowingGangWaitsForReclaimOnce(t *testing.T) {
	const after = 10 * time.Second
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Reclaim.After = after })
	s.nodes(2, 8, 0)
	s.queues(named("a", "b")...)
	s.submit(workload{name: "borrower", queue: "a", minimum: 1, replicas: 16, shape: one})
	began := s.Now
	growing := s.submit(workload{name: "growing", queue: "b", minimum: 1, replicas: 1, shape: one})
	s.want(15, 1)
	if waited := s.evictions[0].Sub(began); waited < after {
		t.Errorf("the first eviction came after %s, want at least %s", waited, after)
	}

	for range 2 {
		growing.replicas++
		s.run(after / 2)
		s.want(16-growing.replicas, growing.replicas)
	}

	// Long after its last reclaim, the gang waits again.
	s.run(time.Minute)
	growing.replicas++
	s.run(after / 2)
	s.want(13, 3)
	s.run(after)
	s.want(12, 4)
}
