package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// withVolumeOn gives a shape a local volume, and labels its node.
func (s *steady) withVolumeOn(shape gang.Shape, node string) gang.Shape {
	if n, exists := s.Nodes[node]; exists {
		n.Labels = map[string]string{"host": node}
		s.SetNode(n)
	}
	shape.NeedsFullCycle, shape.Volumes = true, [][]gang.Term{{{{Key: "host", Operator: gang.In, Values: []string{node}}}}}
	return shape
}

func TestAGangIsBookedOnTheNodeOfItsVolume(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.submit(onePod("short", "", 4, 5*time.Minute, "n0"))
	s.submit(onePod("long", "", 2, time.Hour, "n1"))
	w := s.submit(workload{name: "local", minimum: 1, replicas: 1, shape: s.withVolumeOn(withGPUs(1, 4), "n1")})
	promised := s.Machine.Booked()[w.id()].At
	s.submit(onePod("late", "", 2, 10*time.Hour, "n1"))
	s.run(promised.Sub(s.Now))
	s.want(0, 0, 1, 0)
}

func TestAVolumeOnALostNodeIsNamedAsTheCause(t *testing.T) {
	for gpus, want := range map[int64]cause.Code{4: cause.VolumeUnavailable, 5: cause.NeverFits} {
		s := newSteady(t.Fatalf)
		s.nodes(2, 16, 4)
		w := s.submit(workload{name: "local", minimum: 1, replicas: 1, shape: s.withVolumeOn(withGPUs(1, gpus), "lost")})
		if r, _ := s.Machine.Record(w.id()); r.Verdict.Cause() != want {
			t.Errorf("with %d GPUs: got %s (%s), want %s", gpus, r.Verdict.Cause(), r.Verdict, want)
		}
	}
}

func TestAGangWithPodAffinityGetsOnlyAnEstimate(t *testing.T) {
	s, shape := newSteady(t.Fatalf), withGPUs(1, 2)
	s.nodes(2, 16, 4)
	s.submit(onePod("short", "", 4, 5*time.Minute))
	s.submit(onePod("long", "", 4, time.Hour))
	shape.NeedsFullCycle, shape.HasPodAffinity = true, true
	w := s.submit(workload{name: "spread", minimum: 2, replicas: 2, shape: shape})
	if start := s.Machine.Booked()[w.id()]; !start.At.IsZero() || start.Estimate.IsZero() {
		t.Errorf("got %+v", start)
	}
}

func TestAVictimIsSparedOnlyForANodeThatTheFiltersAccept(t *testing.T) {
	for rejected, evictions := range map[string]int{"": 1, "n2": 2} {
		s, shape := newSteady(t.Fatalf), withGPUs(1, 4)
		s.nodes(3, 16, 4)
		s.queues(queue.Spec{Name: "x", Deserved: gpusOf(12)}, queue.Spec{Name: "y", Notice: new(5 * time.Minute)})
		s.submit(workload{name: "victims", queue: "y", replicas: 2, shape: onNodes(shape, "n0", "n1")})
		s.submit(onePod("ends", "x", 4, 3*time.Minute))
		s.Veto = func(_ *core.Member, node string) string {
			return map[string]string{rejected: "volume in another zone"}[node]
		}
		shape.NeedsFullCycle = true
		s.submit(workload{name: "reclaims", queue: "x", minimum: 2, replicas: 2, shape: shape})
		s.wantEvictions(evictions)
		s.want(2-evictions, 0, 2)
	}
}

func TestARejectedGangDoesNotStandForItsKind(t *testing.T) {
	s, shape := newSteady(t.Fatalf), withGPUs(1, 4)
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(8)}, queue.Spec{Name: "y"}, queue.Spec{Name: "fixed", NotReclaimable: true})
	s.submit(onePod("stays", "fixed", 4, 0, "n0"))
	s.submit(onePod("victim", "y", 4, 0))
	s.Veto = func(mem *core.Member, node string) string {
		return map[string]string{"zonal-001 on n1": "volume in another zone"}[mem.Name+" on "+node]
	}
	shape.NeedsFullCycle = true
	s.submit(workload{name: "zonal", queue: "x", minimum: 1, replicas: 1, shape: shape})
	s.submit(workload{name: "regional", queue: "x", minimum: 1, replicas: 1, shape: shape})
	s.want(1, 0, 0, 1)
}

func TestAVolumeThatAnAbortedStartHasBoundConfinesItsPod(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 4)
	s.Async = true
	w := s.add(onePod("local", "", 4, 0))
	s.replace()
	s.Members["local-001"].Shape = s.withVolumeOn(w.shape, "lost")
	s.SendPod("local-001")
	s.nodes(1, 16, 4)
	delete(s.Nodes, "n0")
	s.Send(core.NodeGone{Name: "n0"})
	s.Async = false
	s.DeliverAll()
	s.run(time.Minute)
	if r, _ := s.Machine.Record(w.id()); r.Verdict.Cause() != cause.VolumeUnavailable {
		t.Errorf("got %s", r.Verdict)
	}
}

func TestAVolumeThatAFailedBindHasBoundConfinesAnOptionalMember(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	w := s.submit(onePod("local", "", 4, 0))
	s.Async, w.replicas = true, 2
	s.replace()
	planned, _ := s.Board.Placement("local-002")
	s.Members["local-002"].Shape = s.withVolumeOn(w.shape, "lost")
	s.SendPod("local-002")
	delete(s.Nodes, planned.Node)
	s.Send(core.NodeGone{Name: planned.Node})
	s.Async = false
	s.DeliverAll()
	s.Observe = func(_ core.Stamped, out []core.Decision) {
		for _, d := range out {
			if _, starts := d.(core.Release); starts {
				t.Fatal("the member was placed away from its volume")
			}
		}
	}
	s.nodes(2, 16, 4)
	s.run(time.Minute)
	s.want(1)
}

// withSlowVolumes returns a cluster of two nodes whose provisioner does not respond.
func withSlowVolumes(t *testing.T) *site {
	c := newWindowSite(t, 2)
	c.Claims = func(*core.Member) bool { return true }
	c.Hangs = c.Claims
	return c
}

func TestAGangThatWaitsForItsVolumesPublishesTheCause(t *testing.T) {
	c := withSlowVolumes(t)
	w := c.add(onePod("slow", "team", 8, time.Hour))
	published, _ := publishedVerdicts(c.World, w.id())
	c.replace()
	for _, want := range []struct {
		after time.Duration
		cause cause.Code
	}{{15 * time.Second, cause.Waiting}, {4 * time.Minute, cause.Waiting}, {time.Minute, cause.VolumeUnavailable}} {
		c.run(want.after)
		wantLastSummary(t, *published, "of pod slow-001")
		r, _ := c.Machine.Record(w.id())
		if r.Verdict.Cause() != want.cause || r.Verdict.Describe().Summary != (*published)[len(*published)-1] {
			t.Errorf("want the cause %s; got %s, and published %q", want.cause, r.Verdict, *published)
		}
	}
}

func TestAWindowReleasesAGangThatWaitsForItsVolumes(t *testing.T) {
	for _, isAnnounced := range []bool{false, true} {
		c := withSlowVolumes(t)
		if isAnnounced {
			c.addWindow(10*time.Minute, time.Hour, nil, "n1")
		}
		c.submit(workload{name: "slow", queue: "team", minimum: 2, replicas: 2, shape: withGPUs(1, 8), runtime: time.Minute})
		if c.run(8 * time.Minute); len(c.Board.Held("n1")) != 1 {
			t.Fatalf("the gang has no nodes\n%s", c.describe())
		}
		if !isAnnounced {
			c.addWindow(0, time.Hour, nil, "n1")
		}
		c.run(2 * time.Minute)
		if c.GoOn(); len(c.Board.Held("n1"))+len(c.Bound) > 0 {
			t.Errorf("the node is not empty\n%s", c.describe())
		}
		c.Hangs = nil
		if c.run(2 * time.Hour); c.workloads[0].started.IsZero() {
			t.Errorf("the gang did not run after the window\n%s", c.describe())
		}
	}
}
