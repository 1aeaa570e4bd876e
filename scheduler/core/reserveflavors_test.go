package core_test

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/queue"
)

// trainer returns a gang with one pod, whose MinResources cover more pods like it.
func trainer(name, of string, gpus int64, flavors ...string) workload {
	w := train(name, of, 1, flavors...)
	w.minResources = resource.Vector{}.With(gpu, gpus)
	return w
}

// Every group that starts must be able to create all of its workers, whatever starts in the meantime.
func TestMinResourcesHoldInAFlavor(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newFleet(t, "a", "b", "a", "b"), t: rt}
		c.fail, c.NoLog = rt.Fatalf, true
		limits := map[string]int64{"a": int64(c.number("limit of a", 2, 9)), "b": int64(c.number("limit of b", 2, 9))}
		c.queues(queue.Spec{Name: "team", Backfill: true, Capability: slices.Concat(gpusIn("a", limits["a"]), gpusIn("b", limits["b"]))})
		accepted := rapid.SampledFrom([][]string{nil, {"a"}, {"b"}, {"b", "a"}})
		for range c.number("groups", 2, 5) {
			w := trainer("", "team", int64(c.number("gpus", 1, 6)), accepted.Draw(rt, "flavors")...)
			if c.chance("the manager has no GPU", 1) {
				if w.shape = withGPUs(1, 0); len(w.flavors) != 1 {
					w.shape = onNodes(w.shape, "n0", "n2")
				}
			}
			c.create(w, 1)
		}
		started := slices.DeleteFunc(slices.Clone(c.workloads), func(w *workload) bool { return c.running(w) == 0 })
		for _, w := range started {
			w.replicas += int(w.minResources.Get(gpu) - w.shape.Request.Get(gpu))
			w.shape.Request = withGPUs(1, 1).Request
		}
		c.run(time.Minute)
		for _, w := range started {
			if c.running(w) != w.replicas {
				c.fail("%s lacks workers\n%s", w.name, c.describe())
			}
		}
		for id, node := range c.Bound {
			if limits[c.Nodes[node].Flavor] -= c.Members[id].Shape.Request.Get(gpu); limits[c.Nodes[node].Flavor] < 0 {
				c.fail("a capability is exceeded\n%s", c.describe())
			}
		}
	})
}

// sharedFlavor returns a cluster in which the elastic gang of vision fills the flavor h.
func sharedFlavor(t *testing.T) *steady {
	s, notice := newFleet(t, "h", "h", "h", "h", "a", "a", "a", "a"), new(40*time.Second)
	s.queues(queue.Spec{Name: "research", Backfill: true, Deserved: gpusIn("h", 10), Notice: notice},
		queue.Spec{Name: "nlp", Parent: "research", Backfill: true, Deserved: gpusIn("h", 6)},
		queue.Spec{Name: "vision", Parent: "research", Backfill: true, Deserved: gpusIn("h", 4)},
		queue.Spec{Name: "ops", Backfill: true, Deserved: gpusIn("h", 6), Notice: notice})
	elastic := train("elastic", "vision", 4, "h")
	elastic.replicas = 16
	s.submit(elastic)
	return s
}

func TestMinResourcesReclaimTheirShareOfAFlavor(t *testing.T) {
	s := newFleet(t, "h", "h", "h", "h", "a", "a", "a", "a")
	s.queues(queue.Spec{Name: "nlp", Backfill: true, Deserved: gpusIn("h", 6)}, queue.Spec{Name: "vision", Backfill: true, Deserved: gpusIn("h", 10)})
	s.submit(train("whole", "vision", 15, "h"))
	s.submit(trainer("manager", "nlp", 6, "h"))
	s.want(0, 1)
}

func TestAReclaimForMinResourcesRunsBesideAnother(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		s := sharedFlavor(t)
		manager := s.add(trainer("manager", "nlp", 6, "h"))
		s.run(2 * time.Second)
		s.add(train("other", "ops", 2, "h"))
		if s.run(7 * time.Second); restarts {
			s.Restart()
		}
		s.run(40 * time.Second)
		manager.replicas = 6
		s.run(5 * time.Second)
		s.want(8, 6, 2)
		if s.notices != 8 {
			t.Errorf("%d notices were given\n%s", s.notices, s.describe())
		}
	}
}

func TestALaterJobLeavesTheFlavorQuotaOfAWaitingManager(t *testing.T) {
	s := newFleet(t, "a", "a", "b", "b")
	s.queues(queue.Spec{Name: "team", Backfill: true, Capability: gpusIn("a", 6)})
	first, manager := train("first", "team", 4, "a"), trainer("manager", "team", 6, "a")
	first.runtime, manager.shape = 10*time.Minute, withGPUs(1, 0)
	s.submit(first)
	s.submit(manager)
	s.submit(train("later", "team", 2, "a"))
	s.want(4, 0, 0)
	s.run(10 * time.Minute)
	s.want(0, 1, 0)
}
