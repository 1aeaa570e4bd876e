package core_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// filtered returns a shape with constraints that only the filters evaluate.
func filtered(cpus int64) gang.Shape {
	s := cores(cpus)
	s.NeedsFullCycle, s.HasPodAffinity = true, true
	return s
}

// keepApart keeps the pods of two workloads out of each other's domains. domain returns the domain of a node.
func (s *steady) keepApart(a, b string, domain func(node string) string) {
	s.Conflict = func(x, y *core.Member, nodeOfX, nodeOfY string) bool {
		pair := [2]string{s.of[x.ID].name, s.of[y.ID].name}
		return domain(nodeOfX) == domain(nodeOfY) && (pair == [2]string{a, b} || pair == [2]string{b, a})
	}
}

func byNode(node string) string { return node }

// onlyOn lets the pods of a workload run on one node, as a local volume does.
func (s *steady) onlyOn(workload, node string) {
	s.Veto = func(m *core.Member, on string) string {
		if s.of[m.ID].name == workload && on != node {
			return `persistentvolumeclaim "data" is not here`
		}
		return ""
	}
}

// occupied returns a world whose nodes of 8 CPUs each run one single pod of that size.
func occupied(t *testing.T, nodes int) *steady {
	s := newSteady(t.Fatalf)
	s.nodes(nodes, 8, 0)
	s.submit(workload{name: "low", replicas: nodes, shape: cores(8)})
	return s
}

func TestNoPodIsEvictedForAGangThatTheFiltersReject(t *testing.T) {
	s := occupied(t, 2)
	s.onlyOn("typo", "nowhere")
	typo := s.submit(workload{name: "typo", minimum: 1, replicas: 1, shape: filtered(8), priority: 10})
	s.wantEvictions(0)
	wantVerdict(t, s.World, typo.id(), gang.NoRoom, `persistentvolumeclaim "data"`)
	s.Veto = nil
	s.wantEvictions(1)
	s.want(1, 1)
}

func TestGangWithMissingClaimDoesNotBlock(t *testing.T) {
	s := occupied(t, 2)
	s.Missing = func(m *core.Member) string {
		return map[string]string{"typo": `persistentvolumeclaim "data" not found`}[s.of[m.ID].name]
	}
	s.submit(workload{name: "typo", minimum: 1, replicas: 1, shape: filtered(8), priority: 20})
	s.submit(workload{name: "next", minimum: 1, replicas: 1, shape: cores(8), priority: 10})
	s.want(1, 0, 1)
	s.wantEvictions(1)
	s.Missing = nil
	s.wantEvictions(2)
	s.want(0, 1, 1)
}

func TestVictimsAreWhereTheFiltersAllowTheGang(t *testing.T) {
	for _, node := range []string{"n0", "n1", "n2", "n3"} {
		s := occupied(t, 4)
		s.onlyOn("urgent", node)
		s.submit(workload{name: "urgent", minimum: 1, replicas: 1, shape: filtered(8), priority: 10})
		s.want(3, 1)
		s.wantEvictions(1)
	}
}

func TestGangsWithConstraintsShareCapacityOfOneVictim(t *testing.T) {
	for _, hasPodAffinity := range []bool{false, true} {
		s, shape := occupied(t, 4), filtered(2)
		shape.HasPodAffinity = hasPodAffinity
		s.submit(workload{name: "urgent", replicas: 4, shape: shape, priority: 10})
		s.want(3, 4)
		s.wantEvictions(1)
	}
}

func TestAGangWithOnePodPerNodeGetsEnoughNodes(t *testing.T) {
	s := occupied(t, 4)
	s.keepApart("urgent", "urgent", byNode)
	s.submit(workload{name: "urgent", minimum: 3, replicas: 3, shape: filtered(2), priority: 10})
	s.want(1, 3)
	s.wantEvictions(3)
}

func TestAGangGetsTheDomainOfItsVolume(t *testing.T) {
	for _, node := range []string{"n0", "n3"} {
		s := newSteady(t.Fatalf)
		s.nodes(4, 8, 0)
		for name, n := range s.Nodes {
			n.Labels = map[string]string{"rack": map[bool]string{true: "a", false: "b"}[name < "n2"]}
			s.SetNode(n)
		}
		s.submit(workload{name: "low", replicas: 4, shape: cores(8)})
		s.onlyOn("urgent", node)
		urgent := s.submit(workload{name: "urgent", minimum: 2, shape: filtered(4), priority: 10})
		g := s.Gangs[urgent.id()]
		g.Topology = gang.Topology{Levels: []string{"rack"}, Required: true}
		s.Declare(g)
		urgent.replicas = 2
		s.wantEvictions(1)
		s.want(3, 2)
	}
}

func TestPodsThatViolateAConstraintArePreempted(t *testing.T) {
	oneZone := func(string) string { return "zone" }
	for name, c := range map[string]struct {
		minimum   int // of the blockers
		priority  int64
		domain    func(string) string
		running   []int
		evictions int
	}{
		"single pods":                   {priority: 10, domain: byNode, running: []int{1, 1}, evictions: 1},
		"a whole gang":                  {minimum: 2, priority: 10, domain: byNode, running: []int{0, 1}, evictions: 2},
		"an elastic member":             {minimum: 1, priority: 10, domain: byNode, running: []int{1, 1}, evictions: 1},
		"all pods in the zone":          {priority: 10, domain: oneZone, running: []int{0, 1}, evictions: 2},
		"not pods of the same priority": {domain: byNode, running: []int{2, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(2, 8, 0)
			s.keepApart("idle", "idle", byNode)
			s.submit(workload{name: "idle", minimum: c.minimum, replicas: 2, shape: filtered(1)})
			apart := s.Conflict
			s.keepApart("idle", "train", c.domain)
			blocks := s.Conflict
			s.Conflict = func(a, b *core.Member, x, y string) bool { return apart(a, b, x, y) || blocks(a, b, x, y) }
			s.submit(workload{name: "train", minimum: 1, replicas: 1, shape: filtered(1), priority: c.priority})
			s.want(c.running...)
			s.wantEvictions(c.evictions)
		})
	}
}

func TestAReplacementDoesNotTakeThePlaceOfAnEvictedBlocker(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.keepApart("web", "train", byNode)
	s.submit(workload{name: "web", replicas: 1, shape: one})
	s.submit(workload{name: "train", minimum: 1, replicas: 1, shape: filtered(1), priority: 10})
	s.want(0, 1)
	s.wantEvictions(1)
}

func TestEvictionsStopAfterAStartThatFailed(t *testing.T) {
	s := occupied(t, 1)
	s.Fate = func(id gang.PodID, _ string) coretest.Fate {
		if s.of[id].name == "urgent" {
			return coretest.Fails
		}
		return coretest.Binds
	}
	urgent := s.submit(workload{name: "urgent", minimum: 1, replicas: 1, shape: cores(8), priority: 10})
	s.wantEvictions(1)
	s.want(1, 0)
	if r, _ := s.Machine.Record(urgent.id()); !strings.Contains(r.Verdict.String(), "nothing more is evicted until") {
		t.Errorf("the gang is %s", r.Verdict)
	}
	// Nodes change constantly in a large cluster. The pauses then double.
	n := s.Nodes["n0"]
	for i := range 60 {
		n.Labels = map[string]string{"minute": string(rune('A' + i))}
		s.SetNode(n)
		s.run(time.Minute)
	}
	if len(s.evictions) < 4 || len(s.evictions) > 7 {
		t.Fatalf("pods were evicted at %v", s.evictions)
	}
	for i, least := 2, 2*time.Minute; i < len(s.evictions); i, least = i+1, min(2*least, 30*time.Minute) {
		if pause := s.evictions[i].Sub(s.evictions[i-1]); pause < least {
			t.Errorf("pause %d lasted %s, want %s or more", i, pause, least)
		}
	}
}

// The gang needs more than a third of the cluster, so it finds no victims and has no plan to check.
func TestAGangWithAMissingClaimAddsNoDemandBeyondItsShare(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 0)
	s.queues(named("a", "b", "c")...)
	s.Missing = func(m *core.Member) string {
		return map[string]string{"typo": `persistentvolumeclaim "data" not found`}[s.of[m.ID].name]
	}
	s.submit(workload{name: "a", queue: "a", minimum: 1, replicas: 16, shape: one})
	typo := s.submit(workload{name: "typo", queue: "b", minimum: 1, replicas: 1, shape: filtered(7)})
	s.submit(workload{name: "c", queue: "c", minimum: 1, replicas: 16, shape: one})
	s.run(5 * time.Minute)
	s.want(8, 0, 8)
	wantVerdict(t, s.World, typo.id(), gang.NoRoom, `persistentvolumeclaim "data"`)
	s.Missing = nil
	s.run(5 * time.Minute)
	wantVerdict(t, s.World, typo.id(), gang.NoRoom, "more than its queue's fair share")
}

func TestGangThatNoNodeAcceptsDoesNotBlock(t *testing.T) {
	s := occupied(t, 2)
	s.onlyOn("typo", "nowhere")
	s.submit(workload{name: "typo", minimum: 1, replicas: 1, shape: filtered(8), priority: 20})
	s.submit(workload{name: "next", minimum: 1, replicas: 1, shape: cores(8), priority: 10})
	s.want(1, 0, 1)
	s.wantEvictions(1)
	s.Veto = nil
	s.wantEvictions(2)
	s.want(0, 1, 1)
}

func TestGangWhosePodsExcludeEachOtherDoesNotBlock(t *testing.T) {
	for name, spec := range map[string]queue.Spec{
		"it lacks capacity": {Name: "team", Weight: 1, Backfill: true},
		"it lacks quota":    {Name: "team", Weight: 1, Backfill: true, Capability: queue.LimitsOf(map[string]int64{resource.CPU: 12_000})},
		"its queue is FIFO": {Name: "team", Weight: 1, Capability: queue.LimitsOf(map[string]int64{resource.CPU: 12_000})},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(2, 8, 0)
			s.queues(spec)
			low := 16
			if len(spec.Capability) > 0 {
				low = 12
			}
			s.submit(workload{name: "low", queue: "team", replicas: low, shape: one})
			s.keepApart("apart", "apart", byNode)
			apart := s.submit(workload{name: "apart", queue: "team", minimum: 3, replicas: 3, shape: filtered(1), priority: 20})
			s.submit(workload{name: "next", queue: "team", minimum: 2, replicas: 2, shape: one, priority: 10})
			s.want(low-2, 0, 2)
			s.wantEvictions(2)
			if r, _ := s.Machine.Record(apart.id()); !strings.Contains(r.Verdict.String(), "Only 2 pods could be placed") {
				t.Errorf("the gang is %s", r.Verdict)
			}
			if advice := s.Machine.Alternatives(apart.id()); len(advice) > 0 {
				t.Errorf("other sizes are proposed: %+v", advice)
			}
			s.Conflict = nil
			s.run(2 * time.Minute)
			s.want(low-5, 3, 2)
		})
	}
}

func TestAGangWhosePodsExcludeEachOtherAddsNoDemand(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 0)
	s.queues(named("a", "b", "c")...)
	s.keepApart("apart", "apart", byNode)
	s.submit(workload{name: "a", queue: "a", minimum: 1, replicas: 16, shape: one})
	s.submit(workload{name: "apart", queue: "b", minimum: 3, replicas: 3, shape: filtered(2)})
	s.submit(workload{name: "c", queue: "c", minimum: 1, replicas: 16, shape: one})
	s.run(5 * time.Minute)
	s.want(8, 0, 8)
}

// The conflicting pods will end, so the gang must not lose its position.
func TestAGangThatWaitsForConflictingPodsKeepsItsPlace(t *testing.T) {
	s := occupied(t, 2)
	s.keepApart("low", "train", byNode)
	train := s.submit(workload{name: "train", minimum: 2, replicas: 2, shape: filtered(8)})
	s.run(2 * time.Minute)
	if first, _, booked := s.Machine.FirstBooked(); !booked || first != train.id() {
		t.Errorf("the booked gang is %q", first)
	}
}

func TestAGangKeepsFreedCapacityWhileTheCacheStillHasItsVictim(t *testing.T) {
	for minimum := range 2 { // A single pod chooses its own node.
		s := newSteady(t.Fatalf, func(o *core.Options) { o.CheckPlans = false })
		s.nodes(1, 8, 0)
		s.queues(named("a", "b")...)
		s.submit(workload{name: "a", queue: "a", minimum: 1, replicas: 8, shape: one})
		stale := 2
		s.Passing, s.Veto = true, func(m *core.Member, _ string) string {
			if s.of[m.ID].name == "b" && stale > 0 {
				stale--
				return "Insufficient cpu"
			}
			return ""
		}
		s.submit(workload{name: "b", queue: "b", minimum: minimum, replicas: 1, shape: one})
		s.want(7, 1)
		s.wantEvictions(1)
	}
}

func TestAGangGrowsAsFarAsTheFiltersAllow(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 8, 0)
	s.queues(named("a", "b")...)
	s.keepApart("b", "b", byNode)
	s.submit(workload{name: "a", queue: "a", minimum: 1, replicas: 32, shape: one})
	s.submit(workload{name: "b", queue: "b", minimum: 1, replicas: 12, shape: filtered(1)})
	s.want(28, 4)
	s.wantEvictions(4)
}

func TestAnUnplaceableGangDoesNotCancelThePreemptionOfALaterGang(t *testing.T) {
	s := occupied(t, 3)
	s.queues(queue.Spec{Name: "a", Deserved: coresOf(16)})
	s.Missing = func(m *core.Member) string {
		return map[string]string{"typo": `persistentvolumeclaim "data" not found`}[s.of[m.ID].name]
	}
	s.submit(workload{name: "typo", queue: "a", minimum: 1, replicas: 1, shape: filtered(8), priority: 20})
	// The demand of the last gang raises the queue's fair share, so that the unplaceable gang would not borrow.
	last := s.submit(workload{name: "last", queue: "a", minimum: 1, shape: cores(8)})
	next := s.submit(workload{name: "next", queue: "a", minimum: 1, shape: one, priority: 10})
	g := s.Gangs[next.id()]
	g.MinResources = resource.Vector{MilliCPU: 6000}
	s.Declare(g)
	next.replicas, last.replicas = 1, 1
	s.replace()
	for range 10 { // The victim terminates slowly, while the scheduler keeps passing over the queues.
		s.Pass(time.Second)
		s.nodes(1, 0, 0)
		wantVerdict(t, s.World, next.id(), gang.MakingRoom, "")
	}
	s.run(30 * time.Second)
	s.want(1, 0, 1, 1)
	if len(s.evictions) != 2 {
		t.Errorf("%d pods were evicted", len(s.evictions))
	}
}

func TestMembersThatCannotStartDoNotStopTheGrowthOfOthers(t *testing.T) {
	pinned := onFirstNode(cores(6)) // n0 runs the minimum of the other gang, which cannot be evicted
	for name, stuck := range map[string]gang.Shape{"missing volume": filtered(1), "no victims on the node": pinned} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(2, 8, 0)
			s.queues(named("a", "b")...)
			s.Missing = func(m *core.Member) string {
				return map[bool]string{true: `persistentvolumeclaim "data" not found`}[m.Shape.NeedsFullCycle]
			}
			s.submit(workload{name: "a", queue: "a", minimum: 9, replicas: 16, shape: one})
			b := s.submit(workload{name: "b", queue: "b", minimum: 1, replicas: 1, shape: one})
			b.replicas, b.shape = 3, stuck
			s.run(time.Minute)
			b.replicas, b.shape = 7, one
			s.run(3 * time.Minute)
			s.want(11, 5)
			s.wantEvictions(5)
		})
	}
}

func TestAMemberWithAnUnusableVolumeDoesNotStopTheGrowthOfOthers(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 0)
	s.queues(named("a", "b")...)
	s.Veto = func(m *core.Member, _ string) string {
		return map[string]string{"db-002": "volume node affinity conflict"}[m.Name]
	}
	s.submit(workload{name: "a", queue: "a", minimum: 1, replicas: 16, shape: one})
	withVolume := one
	withVolume.NeedsFullCycle = true
	s.submit(workload{name: "db", queue: "b", minimum: 1, replicas: 4, shape: withVolume})
	s.run(3 * time.Minute)
	s.want(13, 3)
	s.wantEvictions(3)
}

func TestGangWithPodAffinityFindsDomainOrDoesNotBlock(t *testing.T) {
	for name, c := range map[string]struct {
		// domains holds the domain of each node. Each node has 4 CPUs.
		domains       string
		members, runs int
	}{
		"a host is too small":            {"abcd", 3, 0},
		"a host is too small among many": {"abcdefghijklmnopqrst", 3, 0},
		"a zone is too small":            {"aabb", 5, 0},
		"the last zone is large enough":  {"abcc", 3, 3},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(len(c.domains), 4, 0)
			domain := map[string]rune{}
			for i, d := range c.domains {
				domain[fmt.Sprintf("n%d", i)] = d
			}
			s.Conflict = func(a, b *core.Member, nodeOfA, nodeOfB string) bool {
				return s.of[a.ID].name == "near" && s.of[b.ID].name == "near" && domain[nodeOfA] != domain[nodeOfB]
			}
			s.Missing = func(m *core.Member) string {
				return map[string]string{"typo": `persistentvolumeclaim "data" not found`}[s.of[m.ID].name]
			}
			together := filtered(2)
			together.HasPodAffinity = true
			s.submit(workload{name: "low", minimum: 1, replicas: 4 * len(c.domains), shape: one})
			s.submit(workload{name: "typo", minimum: 1, replicas: 1, shape: filtered(2), priority: 10})
			s.submit(workload{name: "near", minimum: c.members, replicas: c.members, shape: together, priority: 10})
			s.submit(workload{name: "good", minimum: 2, replicas: 2, shape: one, priority: 10})
			s.want(4*len(c.domains)-2-2*c.runs, 0, c.runs, 2)
		})
	}
}

func TestThePublishedVerdictFollowsEachProbe(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.submit(workload{name: "high", replicas: 1, shape: cores(8), priority: 10})
	var published gang.Verdict
	s.Observe = func(_ core.Stamped, out []core.Decision) {
		for _, d := range out {
			if e, ok := d.(core.Explain); ok {
				published = e.Verdict
			}
		}
	}
	s.Missing = func(*core.Member) string { return `persistentvolumeclaim "data" not found` }
	typo := s.submit(workload{name: "typo", minimum: 1, replicas: 1, shape: filtered(8)})
	if !published.Unplaceable {
		t.Fatalf("the missing claim was not published: %s", published)
	}
	s.Missing = nil
	for range 120 {
		s.run(time.Second)
		if r, _ := s.Machine.Record(typo.id()); r.Verdict.Unplaceable != published.Unplaceable {
			t.Fatalf("the verdict is %q, but %q is published", r.Verdict, published)
		}
	}
	if published.Unplaceable {
		t.Errorf("the claim exists, but %q is published", published)
	}
}

func TestACorrectedDeploymentStartsBesideItsOldPods(t *testing.T) {
	for name, mistake := range map[string]gang.Shape{"missing claim": filtered(2), "too large": cores(100), "busy node": onFirstNode(cores(2))} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(2, 8, 0)
			s.submit(workload{name: "busy", replicas: 1, shape: onFirstNode(cores(8))})
			s.Missing = func(m *core.Member) string {
				return map[string]string{"old": `persistentvolumeclaim "data" not found`}[m.Template]
			}
			web := s.submit(workload{name: "web", minimum: 2, replicas: 2, shape: mistake, template: "old"})
			s.want(1, 0)
			web.shape, web.template, web.replicas = filtered(2), "new", 4
			s.run(time.Second)
			s.want(1, 2)
		})
	}
}

func TestASmallGangReclaimsFromLargePodsOnSeveralNodes(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 8, 0)
	s.queues(queue.Spec{Name: "a"}, queue.Spec{Name: "b"}, queue.Spec{Name: "idle", Weight: 10})
	s.submit(workload{name: "borrower", queue: "b", replicas: 8, shape: cores(4)})
	s.keepApart("spread", "spread", byNode)
	s.submit(workload{name: "spread", queue: "a", minimum: 3, replicas: 3, shape: filtered(2)})
	s.wantEvictions(3)
	s.want(5, 3)
}

// Creation times have a resolution of one second.
func TestADeploymentThatIsCorrectedWithinASecondStarts(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	web := s.submit(workload{name: "web", minimum: 1, replicas: 1, shape: cores(100), template: "old"})
	corrected := *s.Members[s.pods(web, false)[0]]
	corrected.ID, corrected.Name, corrected.Shape, corrected.Template = "a", "a", cores(1), "new"
	s.Members["a"] = &corrected
	s.SendPod("a")
	if s.run(time.Second); s.Bound["a"] == "" {
		t.Error("the corrected pod does not run")
	}
}

func TestAMissingClaimIsNamedBeforeTheTurnOfItsGang(t *testing.T) {
	w := coretest.Cluster(1, 4)
	for i := range 3 {
		submitTimed(w, fmt.Sprint("g", i), "", 1, 4, time.Hour)
	}
	id := submitTimed(w, "typo", "", 1, 4, time.Hour)
	published, _ := publishedVerdicts(w, id)
	for _, claim := range []string{`persistentvolumeclaim "data" not found`, ""} {
		for _, mem := range w.Members {
			if mem.Gang == id {
				mem.ClaimProblem = claim
				w.Send(core.PodSet{Pod: cluster.Pod{ID: mem.ID, Request: mem.Shape.Request, Gang: id}, Member: mem})
			}
		}
		w.Pass(time.Second)
		wantLastSummary(t, *published, cmp.Or(claim, "waiting for its turn"))
		if e := estimates(w)[id]; e.At.IsZero() != (claim != "") {
			t.Errorf("with the problem %q, the estimate is %+v", claim, e)
		}
		roles := []gang.Role{{Name: "worker", Min: 1, Expected: true, Shape: cores(1)}}
		if p, _ := w.Machine.WhatIfInstead(id, "", roles); p.Verdict.Unplaceable != (claim != "") {
			t.Errorf("with the problem %q, a smaller gang gets %s", claim, p.Verdict)
		}
	}
}

func TestAVolumeThatIsBeingProvisionedHidesNoMissingClaim(t *testing.T) {
	for provisioned := range 2 {
		s := newSteady(t.Fatalf)
		s.nodes(1, 4, 0)
		s.submit(workload{name: "first", minimum: 1, replicas: 1, shape: cores(4)})
		job := s.submit(workload{name: "job", minimum: 2, replicas: 2, shape: cores(1)})
		published, _ := publishedVerdicts(s.World, job.id())
		for i, id := range s.pods(job, false) {
			if s.Members[id].ClaimProblem = "not found"; i == provisioned {
				s.Members[id].ClaimProblem, s.Members[id].AwaitsProvisioner = "unbound claims", true
			}
			s.SendPod(id)
		}
		s.run(time.Minute)
		wantLastSummary(t, *published, "not found")
	}
}

func TestAVolumeThatIsBeingProvisionedNeedsNoActionAtFirst(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 4, 0)
	s.submit(workload{name: "first", minimum: 1, replicas: 1, shape: cores(4)})
	job := s.submit(workload{name: "job", minimum: 1, replicas: 1, shape: cores(1)})
	published, _ := publishedVerdicts(s.World, job.id())
	id := s.pods(job, false)[0]
	s.Members[id].ClaimProblem, s.Members[id].AwaitsProvisioner = "unbound claims", true
	s.SendPod(id)
	for _, want := range []string{"are provisioned", "unbound claims"} {
		s.run(3 * time.Minute)
		wantLastSummary(t, *published, want)
		if r, _ := s.Machine.Record(job.id()); r.Verdict.Cause().NeedsAction() != (want == "unbound claims") {
			t.Errorf("%s has the cause %s", r.Verdict, r.Verdict.Cause())
		}
	}
}
