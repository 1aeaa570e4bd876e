package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/queue"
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

func TestAReclaimWaitsIfEvictionsWouldWasteMore(t *testing.T) {
	for name, c := range map[string]struct {
		ran, left time.Duration
		team      queue.Spec
		waits     bool
	}{
		"ends soon":            {ran: 30 * time.Minute, left: 10 * time.Minute, waits: true},
		"ends after the limit": {ran: 30 * time.Minute, left: 40 * time.Minute},
		"loses little":         {ran: time.Minute, left: 10 * time.Minute},
		"deserved":             {ran: 30 * time.Minute, left: 10 * time.Minute, team: queue.Spec{Deserved: queue.Limits{{Name: resource.CPU, Value: 2000}}}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(1, 4, 0)
			c.team.Name = "team"
			s.queues(c.team, queue.Spec{Name: "borrower"})
			s.add(workload{name: "old", queue: "borrower", minimum: 4, replicas: 4, shape: one, runtime: c.ran + c.left})
			s.run(c.ran)
			claimant := s.submit(workload{name: "new", queue: "team", minimum: 2, replicas: 2, shape: one})
			if c.waits {
				s.wantMessage(claimant, "no pods are evicted before then")
				s.wantEvictions(0)
			}
			s.want(0, 2)
		})
	}
}

func TestAReclaimDoesNotWaitForAJobThatRunsLate(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 4, 0)
	s.queues(queue.Spec{Name: "team"}, queue.Spec{Name: "borrower"})
	g := s.Gangs[s.add(workload{name: "old", queue: "borrower", minimum: 4, replicas: 4, shape: one}).id()]
	s.run(time.Hour)
	s.add(workload{name: "new", queue: "team", minimum: 2, replicas: 2, shape: one})
	for g.Runtime = 62 * time.Minute; g.Runtime < 93*time.Minute; g.Runtime += time.Minute { // The end is always two minutes away.
		s.Declare(g)
		s.run(time.Minute)
	}
	s.want(0, 2)
}
