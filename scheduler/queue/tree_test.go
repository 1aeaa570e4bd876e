package queue_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

func cores(n int64) resource.Vector { return resource.Vector{MilliCPU: n * 1000} }

// whole returns a demand without separately limited parts.
func whole(n int64) queue.Demand { return queue.Demand{All: cores(n)} }

func limit(n int64) queue.Limits { return queue.LimitsOf(map[string]int64{resource.CPU: n * 1000}) }

// tree returns a tree with 100 cores and the given queues, each one second younger than the previous queue.
func tree(specs ...queue.Spec) *queue.Tree {
	t := queue.NewTree()
	t.SetTotal(cores(100))
	for i, s := range specs {
		s.Weight = max(s.Weight, 1)
		s.Created = gangtest.Epoch0.Add(time.Duration(i) * time.Second)
		t.Set(s)
	}
	return t
}

func in(name string, second int, q string) queue.Entry {
	e := entry(name, second)
	e.Queue = q
	return e
}

// ask requests quota in a new turn.
func ask(t *queue.Tree, q string, n int64) *queue.Refusal {
	return t.Turn().RequestQuota(in("g", 0, q), whole(n))
}

func TestCapabilitiesOfQueueAndAncestorsApply(t *testing.T) {
	tr := tree(
		queue.Spec{Name: "research", Capability: limit(60)},
		queue.Spec{Name: "nlp", Parent: "research", Capability: limit(40)},
		queue.Spec{Name: "vision", Parent: "research"},
	)
	tr.Charge("a", "nlp", whole(30))
	tr.Charge("b", "vision", whole(20))
	for _, c := range []struct {
		queue string
		n     int64
		want  string
	}{
		{"nlp", 10, ""},
		{"nlp", 11, "nlp: 11 beside 30 of 40"},
		{"nlp", 41, "nlp: never 41 of 40"},
		{"vision", 10, ""},
		{"vision", 11, "research: 11 beside 50 of 60"},
		{"vision", 61, "research: never 61 of 60"},
		{"default", 50, ""},
		{"default", 500, ""}, // the gang lacks capacity, not quota
	} {
		got := ""
		if r := ask(tr, c.queue, c.n); r != nil {
			got = figures(r)
		}
		if got != c.want {
			t.Errorf("%d for %s: %q, want %q", c.n, c.queue, got, c.want)
		}
	}
	tr.Charge("b", "vision", queue.Demand{})
	if r := ask(tr, "vision", 30); r != nil {
		t.Errorf("after b has ended: %s", r)
	}
}

func TestGuaranteeIsNeverLent(t *testing.T) {
	tr := tree(
		queue.Spec{Name: "a", Guarantee: cores(40)},
		queue.Spec{Name: "b"},
		queue.Spec{Name: "c", Guarantee: cores(10)},
	)
	tr.Charge("x", "a", whole(15))
	tr.Charge("y", "b", whole(30))
	if r := ask(tr, "b", 20); r != nil {
		t.Errorf("20 of the 50 cores that are not guaranteed: %s", r)
	}
	r := ask(tr, "b", 21)
	if want := "root: 21 beside 80 of 100"; r == nil || figures(r) != want || !r.OfCluster() {
		t.Errorf("21: %v, want %s", r, want)
	}
	if r := ask(tr, "b", 51); r == nil || !r.Never {
		t.Errorf("capacity guaranteed to other queues must be refused permanently: %v", r)
	}
	for _, n := range []int64{25, 45} { // its own guarantee, and then the unguaranteed capacity too
		if r := ask(tr, "a", n); r != nil {
			t.Errorf("%d for a: %s", n, r)
		}
	}
	if r := ask(tr, "a", 46); r == nil || r.Never {
		t.Errorf("46 for a: %v", r)
	}
}

func TestAGuaranteeIsKeptWithinTheCapabilityOfTheQueueAbove(t *testing.T) {
	tr := tree(
		queue.Spec{Name: "research", Capability: limit(50)},
		queue.Spec{Name: "nlp", Parent: "research", Guarantee: cores(20)},
		queue.Spec{Name: "vision", Parent: "research"},
	)
	if r := ask(tr, "vision", 31); r == nil || r.Queue != "research" || !r.Reserved {
		t.Errorf("31 for vision: %v", r)
	}
	tr.Charge("v", "vision", whole(30))
	if r := ask(tr, "nlp", 20); r != nil {
		t.Errorf("its guarantee: %s", r)
	}
}

func TestRefusedGangWithholdsQuotaFromLaterGangs(t *testing.T) {
	tr := tree(
		queue.Spec{Name: "research", Capability: queue.LimitsOf(map[string]int64{resource.CPU: 20000, "gpu.example/a": 4})},
		queue.Spec{Name: "nlp", Parent: "research"},
		queue.Spec{Name: "vision", Parent: "research"},
		queue.Spec{Name: "own", Parent: "research", Guarantee: cores(4)},
		queue.Spec{Name: "other"},
		queue.Spec{Name: "loose", Capability: limit(10), Backfill: true},
	)
	tr.Charge("old", "nlp", whole(10))
	turn := tr.Turn()
	if r := turn.RequestQuota(in("big", 1, "nlp"), whole(8)); r == nil || r.Behind {
		t.Fatalf("8 of 6: %v", r)
	}
	if r := turn.RequestQuota(in("small", 2, "vision"), whole(1)); r == nil || !r.Behind {
		t.Errorf("a later gang took quota that an earlier gang waits for: %v", r)
	}
	if n := turn.CountWithinQuota("vision", cores(1), 5); n != 0 {
		t.Errorf("%d members above the minimum take quota that a gang waits for", n)
	}
	for _, c := range []struct {
		queue string
		more  resource.Vector
	}{
		{"vision", resource.Vector{}.With("gpu.example/a", 2)}, // no gang waits for this resource
		{"own", cores(4)},   // within its own guarantee
		{"other", cores(9)}, // outside the quota of that queue
	} {
		if r := turn.RequestQuota(in("x", 3, c.queue), queue.Demand{All: c.more}); r != nil {
			t.Errorf("%s of %s: %s", c.more, c.queue, r)
		}
	}
	if r := turn.RequestQuota(in("large", 4, "loose"), whole(11)); r == nil || !r.Never {
		t.Errorf("more than ever: %v", r)
	}
	tr.Charge("y", "loose", whole(5))
	turn = tr.Turn()
	if r := turn.RequestQuota(in("large", 4, "loose"), whole(6)); r == nil {
		t.Error("6 of 5")
	}
	if r := turn.RequestQuota(in("small", 5, "loose"), whole(5)); r != nil {
		t.Errorf("this queue lets others pass: %s", r)
	}
}

func TestBlockedGangBlocksItsOwnQueue(t *testing.T) {
	tr := tree(
		queue.Spec{Name: "research", Capability: limit(10)},
		queue.Spec{Name: "nlp", Parent: "research", Priority: 1},
		queue.Spec{Name: "own", Parent: "research", Guarantee: cores(4)},
	)
	tr.Charge("old", "nlp", whole(5))
	tr.Add(in("large", 0, "nlp"))
	tr.Add(in("behind", 1, "own"))
	tr.Add(in("small", 2, "own"))
	var asked []gang.ID
	turn := tr.Turn()
	for e, ok := turn.Next(); ok; e, ok = turn.Next() {
		asked = append(asked, e.Gang)
		turn.RequestQuota(e, map[gang.ID]queue.Demand{"large": whole(3), "behind": whole(5), "small": whole(1)}[e.Gang])
	}
	// behind takes more than its queue is guaranteed, and small would not.
	if want := []gang.ID{"large", "behind"}; !slices.Equal(asked, want) {
		t.Errorf("asked %v, want %v", asked, want)
	}
}

func TestCapacityIsCountedInMembers(t *testing.T) {
	tr := tree(queue.Spec{Name: "q", Capability: limit(10)})
	for each, want := range map[int64]int{1: 7, 2: 5, 3: 3, 11: 0} {
		if got := tr.Turn().CountWithinQuota("q", cores(each), 7); got != want {
			t.Errorf("%d cores each: %d, want %d", each, got, want)
		}
	}
}

// order is in which order gangs are served if each gets one core and starts at once.
func order(tr *queue.Tree) []gang.ID {
	var out []gang.ID
	turn := tr.Turn()
	for e, ok := turn.Next(); ok; e, ok = turn.Next() {
		tr.Remove(e.Gang)
		tr.Charge(e.Gang, e.Queue, whole(1))
		out = append(out, e.Gang)
	}
	return out
}

func TestQueuesAreServedByPriorityThenShareThenAge(t *testing.T) {
	for name, c := range map[string]struct {
		specs []queue.Spec
		want  string
	}{
		"equal queues take turns, the older gang first": {
			[]queue.Spec{{Name: "a"}, {Name: "b"}}, "a1 b1 a2 b2 a3 b3"},
		"one of three times the weight has three for one": {
			[]queue.Spec{{Name: "a", Weight: 3}, {Name: "b"}}, "a1 b1 a2 a3 b2 b3"},
		"a queue of higher priority goes first": {
			[]queue.Spec{{Name: "a"}, {Name: "b", Priority: 1}}, "b1 b2 b3 a1 a2 a3"},
		"a queue that deserves more by name gets more": {
			[]queue.Spec{{Name: "a", Deserved: limit(20)}, {Name: "b", Deserved: limit(60)}}, "a1 b1 b2 b3 a2 a3"},
		"a queue that deserves nothing goes last": {
			[]queue.Spec{{Name: "a", Deserved: limit(0)}, {Name: "b", Deserved: limit(60)}}, "a1 b1 b2 b3 a2 a3"},
	} {
		t.Run(name, func(t *testing.T) {
			tr := tree(c.specs...)
			for i := range 3 {
				tr.Add(in("a"+string(rune('1'+i)), 2*i, "a"))
				tr.Add(in("b"+string(rune('1'+i)), 2*i+1, "b"))
			}
			var got []string
			for _, id := range order(tr) {
				got = append(got, string(id))
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("%v, want %s", got, c.want)
			}
		})
	}
}

func TestSharesAreComparedOnEveryLevel(t *testing.T) {
	tr := tree(
		queue.Spec{Name: "research"}, queue.Spec{Name: "ops"},
		queue.Spec{Name: "nlp", Parent: "research"}, queue.Spec{Name: "vision", Parent: "research"},
	)
	for i := range 4 {
		tr.Add(in("n"+string(rune('1'+i)), i, "nlp"))
		tr.Add(in("o"+string(rune('1'+i)), i, "ops"))
		if i < 2 {
			tr.Add(in("v"+string(rune('1'+i)), i, "vision"))
		}
	}
	// ops gets as many as nlp and vision together.
	want := []gang.ID{"o1", "n1", "v1", "o2", "n2", "o3", "v2", "o4", "n3", "n4"}
	if got := order(tr); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestGangWithinShareGoesBeforeBorrower(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*queue.Tree)
		want   gang.ID
	}{
		"even with higher usage":                       {func(tr *queue.Tree) { tr.Charge("x", "nlp", whole(20)) }, "modest"},
		"unless its queue has a lower priority":        {func(tr *queue.Tree) { tr.Set(queue.Spec{Name: "idle", Weight: 1, Deserved: limit(30), Priority: 1}) }, "greedy"},
		"even if it borrows from a sibling":            {func(tr *queue.Tree) { tr.Charge("x", "nlp", whole(31)) }, "modest"},
		"not if its whole branch borrows":              {func(tr *queue.Tree) { tr.Charge("x", "vision", whole(61)) }, "greedy"},
		"unless the other gang does not borrow either": {func(tr *queue.Tree) { tr.SetRequest("greedy", cores(30)) }, "greedy"},
	} {
		t.Run(name, func(t *testing.T) {
			tr := tree(
				queue.Spec{Name: "idle", Deserved: limit(30)}, queue.Spec{Name: "research", Deserved: limit(70)},
				queue.Spec{Name: "nlp", Parent: "research", Deserved: limit(40)}, queue.Spec{Name: "vision", Parent: "research", Deserved: limit(30)},
			)
			tr.Add(in("greedy", 1, "idle"))
			tr.SetRequest("greedy", cores(31))
			tr.Add(in("modest", 2, "nlp"))
			tr.SetRequest("modest", cores(10))
			c.change(tr)
			if first, _ := tr.Turn().Next(); first.Gang != c.want {
				t.Errorf("%s goes first, want %s", first.Gang, c.want)
			}
		})
	}
}

func TestInvalidDeclarations(t *testing.T) {
	for name, c := range map[string]struct {
		specs []queue.Spec
		want  map[string]string
	}{
		"a parent that does not exist": {
			[]queue.Spec{{Name: "a", Parent: "b"}},
			map[string]string{"a": "spec.parent b does not exist; create it, or use another queue"}},
		"a cycle, and a queue below it": {
			[]queue.Spec{{Name: "a", Parent: "b"}, {Name: "b", Parent: "c"}, {Name: "c", Parent: "a"}, {Name: "d", Parent: "a"}},
			map[string]string{
				"a": "spec.parent forms a cycle: a > b > c > a; change one of them",
				"b": "spec.parent forms a cycle: b > c > a > b; change one of them",
				"c": "spec.parent forms a cycle: c > a > b > c; change one of them",
				"d": "spec.parent forms a cycle: d > a > b > c > a; change one of them",
			}},
		"itself as parent": {
			[]queue.Spec{{Name: "a", Parent: "a"}},
			map[string]string{"a": "spec.parent forms a cycle: a > a; change one of them"}},
		"more deserved than it may have": {
			[]queue.Spec{{Name: "a", Deserved: limit(5), Capability: limit(4)}},
			map[string]string{"a": "spec.deserved[cpu]=5 is more than spec.capability[cpu]=4; lower the first or raise the second"}},
		"more guaranteed than deserved": {
			[]queue.Spec{{Name: "a", Guarantee: cores(6), Deserved: limit(5)}},
			map[string]string{"a": "spec.guarantee.resource[cpu]=6 is more than spec.deserved[cpu]=5; lower the first or raise the second"}},
		"children that are guaranteed more than their parent, where the older child wins": {
			[]queue.Spec{{Name: "p", Guarantee: cores(10)}, {Name: "b", Parent: "p", Guarantee: cores(6)}, {Name: "a", Parent: "p", Guarantee: cores(5)}, {Name: "c", Parent: "p", Guarantee: cores(4)}},
			map[string]string{"a": "spec.guarantee.resource[cpu]=5 brings the total of the child queues of p to 11, above the limit of 10; lower " +
				"the value, or raise the limit in queue p"}},
		"children that deserve more than their parent": {
			[]queue.Spec{{Name: "p", Deserved: limit(10)}, {Name: "a", Parent: "p", Deserved: limit(11)}},
			map[string]string{"a": "spec.deserved[cpu]=11 brings the total of the child queues of p to 11, above the limit of 10; lower the " +
				"value, or raise the limit in queue p"}},
		"a child of a refused queue": {
			[]queue.Spec{{Name: "p", Refused: "spec.weight=-1 is negative"}, {Name: "a", Parent: "p"}},
			map[string]string{"p": "spec.weight=-1 is negative", "a": "the queue above it is refused: p: spec.weight=-1 is negative"}},
		"all is well": {
			[]queue.Spec{{Name: "p", Deserved: limit(10), Capability: limit(20)}, {Name: "a", Parent: "p", Guarantee: cores(2), Deserved: limit(10)}, {Name: "b", Parent: "p", Capability: limit(50)}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			tr := tree(c.specs...)
			for _, s := range c.specs {
				if got := tr.Problem(s.Name); got != c.want[s.Name] {
					t.Errorf("%s: %q, want %q", s.Name, got, c.want[s.Name])
				}
				if why := tr.DeniedReason(s.Name, "team"); c.want[s.Name] != "" && why == "" {
					t.Errorf("%s may be used", s.Name)
				}
			}
		})
	}
}

func TestNamespaceAccessToQueues(t *testing.T) {
	tr := tree(
		queue.Spec{Name: "open"},
		queue.Spec{Name: "listed", Namespaces: []string{"a", "b"}},
		queue.Spec{Name: "below", Parent: "listed"},
		queue.Spec{Name: "narrow", Parent: "listed", Namespaces: []string{"b"}},
		queue.Spec{Name: "shut", Closed: true},
		queue.Spec{Name: "in-shut", Parent: "shut"},
	)
	tr.SetHome("c", "narrow")
	for _, c := range []struct{ queue, namespace, want string }{
		{"open", "z", ""},
		{"default", "z", ""},
		{"below", "a", ""},
		{"below", "z", "namespace z may not use queue below; use another queue, or ask for access"},
		{"narrow", "a", "namespace a may not use queue narrow; use another queue, or ask for access"},
		{"narrow", "b", ""},
		{"narrow", "c", ""},
		{"listed", "a", "queue listed has child queues; use one of them, which muster queues lists"},
		{"root", "a", "queue root has child queues; use one of them, which muster queues lists"},
		{"in-shut", "a", "queue shut is closed; use another queue, or wait"},
		{"nowhere", "a", "queue nowhere doesn't exist; create it, or use another queue"},
	} {
		if got := tr.DeniedReason(c.queue, c.namespace); got != c.want {
			t.Errorf("%s in %s: %q, want %q", c.namespace, c.queue, got, c.want)
		}
	}
	for _, c := range []struct{ named, namespace, want string }{{"x", "c", "x"}, {"", "c", "narrow"}, {"", "z", "default"}} {
		if got := tr.Of(c.named, c.namespace); got != c.want {
			t.Errorf("%q in %s: %s, want %s", c.named, c.namespace, got, c.want)
		}
	}
	tr.SetHome("c", "")
	if tr.DeniedReason("narrow", "c") == "" || tr.Of("", "c") != "default" {
		t.Error("the permission was revoked")
	}
	tr.Set(queue.Spec{Name: "default", Namespaces: []string{"kube-system"}})
	if tr.DeniedReason("default", "z") == "" || tr.DeniedReason("default", "kube-system") != "" {
		t.Error("an administrator can't close the queue default")
	}
}

func TestABoundNamespaceUsesOtherQueuesOnlyWhereTheyListIt(t *testing.T) {
	specs := []queue.Spec{
		{Name: "own"}, {Name: "part", Parent: "own"}, {Name: "open"}, {Name: "listed", Namespaces: []string{"team"}, Listed: true},
		{Name: "nobody", Listed: true}, {Name: "below", Parent: "nobody"},
	}
	free, bound := tree(specs...), queue.NewTree()
	bound.Bind()
	for _, s := range specs {
		bound.Set(s)
	}
	for _, tr := range []*queue.Tree{free, bound} {
		tr.SetHome("team", "root.own")
		tr.SetHome("part", "part")
		tr.SetHome("inside", "below")
	}
	const instead = "; omit the queue to use the default queue own, or ask for access"
	for _, c := range []struct{ queue, namespace, want string }{
		{"part", "team", ""},
		{"open", "team", "namespace team may not use queue open" + instead},
		{"default", "team", "namespace team may not use queue default" + instead},
		{"listed", "team", ""},
		{"part", "part", ""},
		{"open", "without", ""},
		{"default", "without", ""},
		{"below", "without", "namespace without may not use queue below; use another queue, or ask for access"},
		{"below", "inside", ""},
	} {
		if got := bound.DeniedReason(c.queue, c.namespace); got != c.want {
			t.Errorf("%s in %s: %q, want %q", c.namespace, c.queue, got, c.want)
		}
		if free.DeniedReason(c.queue, c.namespace) != "" || free.WouldDeny(c.queue, c.namespace) != (c.want != "") || bound.WouldDeny(c.queue, c.namespace) {
			t.Errorf("%s in %s: WouldDeny does not report the effect of binding", c.namespace, c.queue)
		}
	}
	if got := bound.Of("", "team"); got != "own" {
		t.Errorf("a path on a namespace stands for queue %s", got)
	}
}

func TestAQueueThatIsGoneIsChargedUntilAllOfItHasEnded(t *testing.T) {
	tr := tree(queue.Spec{Name: "p", Capability: limit(10)}, queue.Spec{Name: "q", Parent: "p"})
	tr.Charge("g", "q", whole(4))
	tr.Add(in("w", 1, "q"))
	tr.Unset("q")
	if !tr.Used("q").Equal(cores(4)) || !tr.Used("p").IsZero() || !tr.Used("root").Equal(cores(4)) {
		t.Errorf("q %s, p %s", tr.Used("q"), tr.Used("p"))
	}
	if got := order(tr); len(got) != 1 {
		t.Errorf("%v wait", got)
	}
	tr.Set(queue.Spec{Name: "q", Parent: "p", Weight: 1})
	if !tr.Used("p").Equal(cores(5)) {
		t.Errorf("p %s after q is back", tr.Used("p"))
	}
}

func TestParentUsageDoesNotConsumeChildGuarantees(t *testing.T) {
	tr := tree(queue.Spec{Name: "a"}, queue.Spec{Name: "below", Parent: "a", Guarantee: cores(40)}, queue.Spec{Name: "b"})
	tr.Charge("old", "a", whole(30))
	for n, want := range map[int64]bool{30: true, 31: false} {
		if r := ask(tr, "b", n); (r == nil) != want {
			t.Errorf("%d for another: %v", n, r)
		}
	}
	if got := tr.Turn().CountWithinQuota("a", cores(1), 100); got != 30 {
		t.Errorf("it has quota for %d more, want 30", got)
	}
}

func TestShareIsRelativeToEntitlement(t *testing.T) {
	tr := tree(queue.Spec{Name: "a", Deserved: queue.LimitsOf(map[string]int64{resource.CPU: 10000, "example.com/gpu": 0})})
	tr.SetTotal(cores(100).With("example.com/gpu", 8))
	tr.Charge("g", "a", queue.Demand{All: cores(5).With("example.com/gpu", 1)})
	r := tr.Records()[0]
	if r.Name != "a" || r.Share != 0.5 || r.Borrowed.Get("example.com/gpu") != 1 {
		t.Errorf("%+v", r)
	}
}

// YuniKorn's queue names are paths.
func TestAPathNamesItsLastQueue(t *testing.T) {
	tree := queue.NewTree()
	tree.Set(queue.Spec{Name: "nlp"})
	tree.Set(queue.Spec{Name: "root.own"})
	for named, want := range map[string]string{
		"root.default": "default", "root.research.nlp": "nlp", "root.nlp": "nlp", "nlp": "nlp",
		"root.own": "root.own", "root.nowhere": "root.nowhere", "research.nlp": "research.nlp", "root": "root", "": "default",
	} {
		if got := tree.Of(named, "team"); got != want {
			t.Errorf("%q is queue %s, want %s", named, got, want)
		}
	}
}

func TestDeservedCannotExceedAncestorCapability(t *testing.T) {
	tree := queue.NewTree()
	tree.Set(queue.Spec{Name: "top", Capability: limit(2)})
	tree.Set(queue.Spec{Name: "middle", Parent: "top"})
	tree.Set(queue.Spec{Name: "low", Parent: "middle", Deserved: limit(5)})
	if problem := tree.Problem("low"); !strings.Contains(problem, "spec.deserved[cpu]=5") || !strings.Contains(problem, "top") {
		t.Errorf("it is refused because of %q", problem)
	}
	tree.Set(queue.Spec{Name: "low", Parent: "middle", Deserved: limit(2)})
	if problem := tree.Problem("low"); problem != "" {
		t.Error(problem)
	}
}

func TestTheGuaranteeOfAFlavorIsNotBorrowed(t *testing.T) {
	const fast = resource.CPU + "@fast"
	tr := tree(queue.Spec{Name: "a", Weight: 1, Guarantee: resource.Vector{}.With(fast, 2000)}, queue.Spec{Name: "b", Weight: 100})
	tr.SetTotal(cores(4).With(fast, 4000))
	for used, want := range map[int64]int64{2: 0, 3: 1000} {
		tr.Charge("job", "a", queue.Demand{All: cores(used).With(fast, used*1000)})
		if got := tr.Records()[0]; got.Borrowed.MilliCPU != want {
			t.Errorf("queue %s has borrowed %s of %s, want %dm", got.Name, got.Borrowed, got.Used, want)
		}
	}
}

func TestTheFairShareOfAFlavorStaysWithinTheCapability(t *testing.T) {
	const fast = resource.CPU + "@fast"
	tr := tree(queue.Spec{Name: "a", Weight: 1, Deserved: []resource.Amount{{Name: fast, Value: 6000}}, Capability: limit(4)},
		queue.Spec{Name: "b", Weight: 1})
	tr.SetTotal(cores(12).With(fast, 6000))
	defer tr.SupposePending(queue.Entry{Gang: "backlog", Queue: "a"}, cores(6).With(fast, 6000))()
	for _, r := range tr.Records() {
		if r.Name == "a" && r.FairShare.Get(fast) != 4000 {
			t.Errorf("the fair share is %s, want 4 CPUs of the flavor", r.FairShare)
		}
	}
}

func TestStaticSharesAddUpToTheCluster(t *testing.T) {
	const fast = resource.CPU + "@fast"
	for _, test := range []struct{ total, usedFast, usedOther, borrowed int64 }{
		{6, 4, 0, 0}, {6, 6, 0, 2}, {9, 4, 0, 0}, {9, 4, 1, 1}, {9, 0, 3, 0}, {18, 6, 1, 2}, {18, 6, 5, 5},
	} {
		tr := tree(queue.Spec{Name: "a", Weight: 1, Deserved: []resource.Amount{{Name: fast, Value: 4000}}}, queue.Spec{Name: "b", Weight: 1})
		tr.SetTotal(cores(test.total).With(fast, 6000))
		tr.Charge("job", "a", queue.Demand{All: cores(test.usedFast+test.usedOther).With(fast, test.usedFast*1000)})
		var shares, borrowed int64
		for _, r := range tr.Records() {
			shares, borrowed = shares+r.Entitled.MilliCPU, borrowed+r.Borrowed.MilliCPU
		}
		if shares != test.total*1000 || borrowed != test.borrowed*1000 {
			t.Errorf("%+v: the shares add up to %dm, and %dm is borrowed", test, shares, borrowed)
		}
	}
}

func TestASuppositionIsNotAChange(t *testing.T) {
	tr := tree(queue.Spec{Name: "a", Weight: 1, Capability: limit(4)})
	tr.Promise("first", "a", whole(2))
	tr.Promise("second", "a", whole(2))
	before := tr.Changes()
	func() {
		defer tr.SupposeWithdrawn("first")()
		defer tr.SupposeWithdrawn("second")()
	}()
	if tr.Changes() != before {
		t.Error("a query counts as a change, so the scheduler would repeat its pass forever")
	}
	if tr.Withdraw("first"); tr.Changes() == before {
		t.Error("a withdrawal does not count as a change")
	}
}

func TestTheShareOfOneFlavorDoesNotCoverAnother(t *testing.T) {
	const fast = resource.CPU + "@fast"
	tr := tree(queue.Spec{Name: "a", Weight: 1, Deserved: []resource.Amount{{Name: fast, Value: 6000}}}, queue.Spec{Name: "b", Weight: 1})
	tr.SetTotal(cores(12).With(fast, 6000))
	tr.Charge("runs", "b", queue.Demand{All: cores(1)})
	if got := tr.DescribeBorrowing("a", cores(6)); len(got) != 1 || !strings.Contains(got[0], "share of 4 CPUs") {
		t.Errorf("outside the flavor: %q", got)
	}
	if got := tr.DescribeBorrowing("a", cores(6).With(fast, 6000)); got != nil {
		t.Errorf("in the flavor: %q", got)
	}
}
