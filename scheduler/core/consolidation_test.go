package core_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

var moves = preemption.Limits{MaxPods: 2, MaxTries: 1000, After: time.Minute, MinRuntime: 10 * time.Minute, Cooldown: 10 * time.Minute, Timeout: 2 * time.Minute}

// onEvict registers a callback for every later eviction decision.
func onEvict(w *coretest.World, do func(core.Evict)) {
	w.Observe = func(_ core.Stamped, out []core.Decision) {
		for _, d := range out {
			if e, ok := d.(core.Evict); ok {
				do(e)
			}
		}
	}
}

// scattered is a world of three four-core nodes that run a gang of four one-core members: the one member of the minimum
// on n0, and one elastic member on each node. A second gang needs four cores on each of two nodes.
type scattered struct {
	*coretest.World
	small, large gang.ID
	evicted      []gang.PodID
	reasons      []string
}

func newScattered(o preemption.Limits) *scattered {
	options := core.DefaultOptions()
	options.Consolidation = o
	s := &scattered{World: coretest.NewWith(options)}
	onEvict(s.World, func(e core.Evict) { s.evicted, s.reasons = append(s.evicted, e.Pod), append(s.reasons, e.Reason) })
	for i := range 3 {
		s.Node(fmt.Sprintf("n%d", i), 4, 64)
	}
	s.Send(core.Synced{})
	return s
}

// run starts the small gang on the nodes that the test chooses.
func (s *scattered) run(g gang.Gang, budgets ...string) {
	s.small = g.ID
	s.Declare(g)
	s.Async = true // so that the pods are bound before the Machine places them
	for i, node := range []string{"n0", "n0", "n1", "n2"} {
		name := fmt.Sprintf("%s-%d", g.Owner.Name, i)
		s.Now = s.Now.Add(time.Second)
		s.Pod(g.ID, "", name, gangtest.Shape(1, 1))
		s.Members[gang.PodID(name)].Budgets = budgets
		s.BindOutside(gang.PodID(name), node)
	}
	s.Async = false
	s.DeliverAll()
}

func (s *scattered) wait(name string, members int, cores int64) gang.ID {
	g := gangtest.Group(name, members)
	s.Now = s.Now.Add(time.Second)
	g.Created = s.Now
	s.Declare(g)
	for i := range members {
		s.Pod(g.ID, "", fmt.Sprintf("%s-%d", name, i), gangtest.Shape(cores, 1))
	}
	return g.ID
}

// stop removes the terminating pods.
func (s *scattered) stop() {
	for _, id := range slices.Sorted(maps.Keys(s.Dying)) {
		s.End(string(id), core.Failed)
	}
}

func small() gang.Gang { return gangtest.Group("small", 1) }

func (s *scattered) verdict(id gang.ID) gang.Verdict {
	r, _ := s.Machine.Record(id)
	return r.Verdict
}

func TestGangStartsAfterBlockingPodsHaveMoved(t *testing.T) {
	s := newScattered(moves)
	s.run(small())
	s.Pass(time.Hour)
	s.large = s.wait("large", 2, 4)
	if v := s.verdict(s.large); v.Code != gang.NoRoom {
		t.Fatalf("at first it is %s", v)
	}
	s.Pass(moves.After)
	if want := []gang.PodID{"small-2", "small-3"}; !slices.Equal(s.evicted, want) {
		t.Fatalf("%v are evicted, want %v", s.evicted, want)
	}
	if v := s.verdict(s.large); v.Code != gang.MakingRoom || !strings.Contains(v.String(), "2 pods of small") {
		t.Errorf("verdict of the waiting gang = %q", v)
	}
	if want := "moved to other nodes to free capacity for large"; s.reasons[0] != want {
		t.Errorf("eviction reason = %q, want %q", s.reasons[0], want)
	}
	s.stop()
	if n := s.BoundOf(s.large); n != 2 {
		t.Errorf("%d of 2 members of the gang run", n)
	}
	s.Pod(s.small, "", "small-4", gangtest.Shape(1, 1))
	s.Pod(s.small, "", "small-5", gangtest.Shape(1, 1))
	if s.Bound["small-4"] != "n0" || s.Bound["small-5"] != "n0" {
		t.Errorf("bound pods after the move: %v", s.Bound)
	}
}

func TestAGangThatAllowsItIsMovedAsAWhole(t *testing.T) {
	o := moves
	o.MaxPods = 4
	s := newScattered(o)
	g := gangtest.Group("small", 4)
	g.Movable = gang.MovableWhole
	s.run(g)
	s.Pass(time.Hour)
	s.large = s.wait("large", 2, 4)
	s.Pass(moves.After)
	if len(s.evicted) != 4 {
		t.Fatalf("%v are evicted", s.evicted)
	}
	if v := s.verdict(s.small); v.Code != gang.Leaving || !strings.Contains(v.String(), "to free capacity for large") {
		t.Errorf("verdict = %s", v)
	}
	for i := range 4 {
		s.Pod(s.small, "", fmt.Sprintf("again-%d", i), gangtest.Shape(1, 1))
	}
	for _, id := range s.evicted[:3] {
		s.End(string(id), core.Failed)
	}
	if n := s.BoundOf(s.small); n != 1 {
		t.Errorf("%d members of the evicted gang are bound, want only the last member", n)
	}
	s.stop()
	if s.BoundOf(s.large) != 2 || s.BoundOf(s.small) != 4 {
		t.Errorf("in the end %v are bound", s.Bound)
	}
}

func TestNoPodIsEvictedNeedlessly(t *testing.T) {
	for name, c := range map[string]struct {
		moves   func(*preemption.Limits)
		small   func(*gang.Gang)
		budgets []string
		before  func(*scattered)
		members int
		cores   int64
	}{
		"it is turned off":               {moves: func(o *preemption.Limits) { *o = preemption.Limits{} }},
		"it would be too many":           {moves: func(o *preemption.Limits) { o.MaxPods = 1 }},
		"they have not run for long":     {moves: func(o *preemption.Limits) { o.MinRuntime = 2 * time.Hour }},
		"they are not movable":           {small: func(g *gang.Gang) { g.Movable = gang.MovableNone }},
		"all of them are of the minimum": {small: func(g *gang.Gang) { g.MinMember = 4 }},
		"their gang lacks members":       {small: func(g *gang.Gang) { g.MinMember = 5 }},
		"their gang holds a slot for a lost member": {
			moves: func(o *preemption.Limits) { o.MaxPods = 4 },
			small: func(g *gang.Gang) {
				g.MinMember, g.Movable = 3, gang.MovableWhole
				g.BelowMinimum = gang.BelowMinimum{Policy: gang.Continue, Timeout: 10 * time.Hour}
			},
			before: func(s *scattered) { s.End("small-0", core.Failed) },
		},
		"a budget protects them":           {budgets: []string{"one"}, before: func(s *scattered) { s.SetBudget("one", 1) }},
		"their budget is not known":        {budgets: []string{"one"}},
		"several budgets count them":       {budgets: []string{"one", "two"}, before: func(s *scattered) { s.SetBudget("one", 9); s.SetBudget("two", 9) }},
		"they fit nowhere else":            {before: func(s *scattered) { s.Other("other", "n0", gangtest.Shape(2, 1).Request) }},
		"it would not help":                {members: 3},
		"the gang is larger than any node": {members: 1, cores: 5},
	} {
		t.Run(name, func(t *testing.T) {
			o, g := moves, small()
			if c.moves != nil {
				c.moves(&o)
			}
			if c.small != nil {
				c.small(&g)
			}
			s := newScattered(o)
			s.run(g, c.budgets...)
			if c.before != nil {
				c.before(s)
			}
			s.Pass(time.Hour)
			s.large = s.wait("large", max(c.members, 2), max(c.cores, 4))
			for range 5 {
				s.Pass(moves.After)
			}
			if len(s.evicted) > 0 {
				t.Errorf("%v are evicted", s.evicted)
			}
		})
	}
}

func TestCapacityThatVictimsLeaveIsKept(t *testing.T) {
	s := newScattered(moves)
	s.run(small())
	s.Pass(time.Hour)
	s.large = s.wait("large", 2, 4)
	s.Pass(moves.After)
	s.End("small-2", core.Failed)
	// One of the two victims is gone. Other pods can use neither its capacity nor the free capacity on its node.
	for node, cores := range map[string]int64{"n0": 2, "n1": 0, "n2": 0} {
		if free, _ := s.Free(node, "of another"); free.MilliCPU != cores*1000 {
			t.Errorf("%s is free on %s for others", free, node)
		}
	}
}

func TestFailedPreemptionIsCanceledAndReported(t *testing.T) {
	for name, c := range map[string]struct {
		refuses func(gang.PodID) (string, bool)
		then    func(*scattered)
		want    string
	}{
		"a budget refuses": {
			func(gang.PodID) (string, bool) { return "it would violate the budget", true },
			func(s *scattered) { s.Pass(moves.Timeout) },
			"Preemption failed: pod small-3 can't be evicted: it would violate the budget.",
		},
		"the eviction fails": {
			func(gang.PodID) (string, bool) { return "forbidden", false }, func(*scattered) {},
			"Preemption failed: pod small-2 can't be evicted: forbidden.",
		},
		"others take the capacity": {
			nil,
			func(s *scattered) { s.Other("other", "n1", gangtest.Shape(1, 1).Request); s.stop() },
			"Preemption failed: others took the capacity.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScattered(moves)
			s.run(small())
			s.Pass(time.Hour)
			s.large = s.wait("large", 2, 4)
			s.Budget = c.refuses
			s.Pass(moves.After)
			c.then(s)
			if v := s.verdict(s.large); v.Code != gang.NoRoom || !slices.Contains(v.Describe().Evidence, c.want) {
				t.Errorf("verdict = %s", v)
			}
			if n := s.Machine.Kept(); n != 0 {
				t.Errorf("%d slots are kept", n)
			}
			before := len(s.evicted)
			s.Budget = nil
			s.Pass(moves.Cooldown - moves.Timeout - time.Minute)
			if len(s.evicted) > before {
				t.Errorf("%v are evicted so soon again", s.evicted[before:])
			}
		})
	}
}

// TestHistoriesOfConsolidation runs random histories on a cluster in which moving pods helps.
func TestHistoriesOfConsolidation(t *testing.T) {
	staged{
		limits: func(h *history) {
			h.Options.Consolidation = preemption.Limits{MaxPods: 3, MaxTries: 100, After: 5 * time.Second, MinRuntime: 20 * time.Second, Cooldown: 20 * time.Second, Timeout: time.Minute}
		},
		scene: (*history).scatter, soonest: 5, latest: 60, steps: 60,
	}.check(t)
}

// staged describes histories that begin with running pods that block a waiting gang.
type staged struct {
	limits, scene func(*history)
	// soonest and latest bound the seconds that pass after the setup. steps is the minimum number of steps per history.
	soonest, latest, steps int
}

// check runs the histories. They must include failed preemptions, successful preemptions and evictions of whole gangs.
func (s staged) check(t *testing.T) {
	t.Helper()
	began, led, whole, most := 0, 0, 0, 0
	s.run(t, func(h *history) {
		began, led, whole, most = began+h.moved.began, led+h.moved.led, whole+h.moved.whole, max(most, h.moved.most)
	})
	text := fmt.Sprintf("%d preemptions began, for up to %d gangs at once; %d evicted a whole gang, and %d led to a start", began, most, whole, led)
	if t.Log(text); enough() && (led == 0 || whole == 0 || began == led) {
		t.Errorf("not all kinds have occurred: %s", text)
	}
}

// run runs the histories, and calls count at the end of each.
func (s staged) run(t *testing.T, count func(*history)) {
	t.Helper()
	rapid.Check(t, func(rt *rapid.T) {
		h := newHistory(rt)
		s.limits(h)
		h.Crash(func(string) bool { return false })
		h.before = h.Machine.Snap()
		for i := range 3 {
			h.Node(fmt.Sprintf("n%d", i), 4, 64)
		}
		h.DeliverAll()
		h.Step(core.Synced{})
		s.scene(h)
		h.Now = h.Now.Add(time.Duration(h.number("seconds", s.soonest, s.latest)) * time.Second)
		h.Step(core.Tick{})
		if h.chance("those that are in the way go", 1) {
			h.arrive()
			for _, id := range slices.Sorted(maps.Keys(h.Dying)) {
				h.endMember(id, core.Failed)
			}
			h.arrive()
		}
		for h.steps < s.steps {
			h.act()
		}
		h.windDown()
		h.checkReplay()
		count(h)
	})
}

// scatter runs a gang with elastic members on every node, and submits another gang that needs whole nodes.
func (h *history) scatter() {
	small := gangtest.Group(h.name("small"), h.number("minimum", 1, 3))
	small.Created, small.Movable = h.Now, h.moves()
	if small.NonPreemptible = h.chance("non-preemptible", 3); small.NonPreemptible {
		h.SetQueue(queue.Spec{Name: queue.Default, Weight: 1, Backfill: true, MaxNonPreemptible: coresOf(12)})
		h.arrive()
	}
	h.Declare(small)
	for i := range 3 {
		id := gang.PodID(h.name("pod"))
		h.Pod(small.ID, "", string(id), gangtest.Shape(int64(h.number("cores", 1, 2)), 1))
		h.BindOutside(id, fmt.Sprintf("n%d", i))
		h.arrive()
	}
	large := gangtest.Group(h.name("large"), h.number("nodes", 1, 2))
	large.Created = h.Now.Add(time.Second)
	h.Declare(large)
	for range large.MinMember {
		h.Pod(large.ID, "", h.name("pod"), gangtest.Shape(4, 1))
	}
	h.arrive()
}

func TestAGangThatWaitsForServicesDoesNotCancelALaterConsolidation(t *testing.T) {
	s, service := newScattered(moves), gangtest.Group("service", 1)
	s.run(small())
	s.Node("large", 8, 64)
	service.RunsForever = true
	s.Declare(service)
	s.Pod(service.ID, "", "service-0", gangtest.Shape(8, 1))
	s.wait("earlier", 1, 8)
	s.Pass(time.Hour)
	s.large = s.wait("large", 2, 4)
	s.Pass(moves.After)
	s.Pass(time.Second)
	s.Node("empty", 0, 0) // causes another pass
	wantVerdict(t, s.World, s.large, gang.MakingRoom, "2 pods of small")
}
