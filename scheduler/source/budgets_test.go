package source

import (
	"fmt"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
)

func newBudget(namespace, name string, allowed int32, labels map[string]string) *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Generation: 2},
		Spec:       policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{MatchLabels: labels}},
		Status:     policyv1.PodDisruptionBudgetStatus{ObservedGeneration: 2, DisruptionsAllowed: allowed},
	}
}

// budgetEvents returns the emitted budget events, and the budgets of the member p.
func (s *scenario) budgetEvents() (budgets []core.Event, ofMember [][]string) {
	events, _ := s.take()
	for _, e := range events {
		switch e := e.(type) {
		case core.BudgetSet, core.BudgetGone:
			budgets = append(budgets, e)
		case core.PodSet:
			ofMember = append(ofMember, e.Member.Budgets)
		}
	}
	return budgets, ofMember
}

func (s *scenario) expectBudgets(budgets []core.Event, ofMember ...[]string) {
	s.t.Helper()
	gotBudgets, gotMember := s.budgetEvents()
	if !slices.Equal(gotBudgets, budgets) || !slices.EqualFunc(gotMember, ofMember, slices.Equal) {
		s.t.Fatalf("got budgets %+v and a member with %v, want %+v and %v", gotBudgets, gotMember, budgets, ofMember)
	}
}

func TestMembersIncludeTheirBudgets(t *testing.T) {
	web := map[string]string{"app": "web"}
	s := newScenario(t)
	s.take()
	s.setBudget(newBudget("team", "b", 1, web))
	s.setBudget(newBudget("elsewhere", "b", 1, web))
	s.expectBudgets([]core.Event{core.BudgetSet{Name: "team/b", Allowed: 1}, core.BudgetSet{Name: "elsewhere/b", Allowed: 1}})

	s.setPod(newPod("p", ofJob("1"), label("app", "web")))
	s.expectBudgets(nil, []string{"team/b"})
	s.setPod(newPod("p", ofJob("1"), label("app", "web"), annotation("more", "of it")))
	s.expectBudgets(nil)

	s.setBudget(newBudget("team", "all", 3, nil))
	s.expectBudgets([]core.Event{core.BudgetSet{Name: "team/all", Allowed: 3}}, []string{"team/*", "team/*"})
	s.setBudget(newBudget("team", "b", 1, map[string]string{"app": "database"}))
	s.expectBudgets(nil, []string{"team/all"})
	s.removeBudget("team", "all")
	s.expectBudgets([]core.Event{core.BudgetGone{Name: "team/all"}}, nil)
}

func TestABudgetThatWasJustChangedAllowsNothing(t *testing.T) {
	s := newScenario(t)
	s.take()
	b := newBudget("team", "b", 2, nil)
	s.setBudget(b)
	b = b.DeepCopy()
	b.Generation++
	s.setBudget(b)
	b = b.DeepCopy()
	b.Status.ObservedGeneration++
	s.setBudget(b)
	s.setBudget(b)
	s.expectBudgets([]core.Event{
		core.BudgetSet{Name: "team/b", Allowed: 2}, core.BudgetSet{Name: "team/b", Allowed: 0}, core.BudgetSet{Name: "team/b", Allowed: 2},
	})
}

func TestBudgetWithoutSelectorMatchesNoPods(t *testing.T) {
	s := newScenario(t)
	s.take()
	b := newBudget("team", "b", 2, nil)
	b.Spec.Selector = nil
	s.setBudget(b)
	s.setPod(newPod("p", ofJob("1")))
	s.expectBudgets([]core.Event{core.BudgetSet{Name: "team/b", Allowed: 2}}, nil)
}

// The API server evicts these pods regardless of the budget.
func TestPodsThatNeedNoBudgetAreNotCharged(t *testing.T) {
	healthy, always := newBudget("team", "b", 0, nil), newBudget("team", "b", 0, nil)
	healthy.Status.CurrentHealthy, healthy.Status.DesiredHealthy = 2, 2
	always.Spec.UnhealthyPodEvictionPolicy = ptr.To(policyv1.AlwaysAllow)
	short := newBudget("team", "b", 0, nil)
	short.Status.CurrentHealthy, short.Status.DesiredHealthy = 1, 2
	for name, c := range map[string]struct {
		budget  *policyv1.PodDisruptionBudget
		pod     []podOption
		charged bool
	}{
		"one that is ready":                      {healthy, []podOption{on("n1"), isReady}, true},
		"one that is not, beside enough others":  {healthy, []podOption{on("n1")}, false},
		"one that is not, beside too few others": {short, []podOption{on("n1")}, true},
		"one that is not, where that is allowed": {always, []podOption{on("n1")}, false},
		"one that has not started":               {short, []podOption{on("n1"), phaseOf(v1.PodPending)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t)
			s.setBudget(c.budget)
			s.setPod(newPod("p", c.pod...))
			if got := len(s.budgetsOf(s.pods["uid-p"])) > 0; got != c.charged {
				t.Errorf("it is charged: %t", got)
			}
		})
	}
}

// After any changes to budgets and pods, each member is emitted with the same budgets that a full recomputation gives.
func TestIncrementalBudgetCountsMatchRecomputation(t *testing.T) {
	teams := []map[string]string{nil, {"app": "a"}, {"app": "b"}, {"tier": "x"}, {"app": "a", "tier": "x"}}
	rapid.Check(t, func(rt *rapid.T) {
		c := newCollector(settings{schedulerNames: []string{testScheduler}})
		c.start(nil, core.RunsLearned{})
		emitted := map[string][]string{}
		budgets := map[string]*policyv1.PodDisruptionBudget{}
		for range rapid.IntRange(1, 40).Draw(rt, "changes") {
			name := rapid.SampledFrom([]string{"1", "2", "3"}).Draw(rt, "name")
			switch rapid.IntRange(0, 3).Draw(rt, "change") {
			case 0, 1:
				options := []podOption{ofJob("1")}
				for key, value := range rapid.SampledFrom(teams).Draw(rt, "labels") {
					options = append(options, label(key, value))
				}
				if rapid.Bool().Draw(rt, "ready") {
					options = append(options, on("n"), isReady)
				}
				c.setPod(newPod(name, options...))
			case 2:
				b := newBudget("team", name, 1, rapid.SampledFrom(teams).Draw(rt, "selector"))
				if rapid.Bool().Draw(rt, "spares unready pods") {
					b.Spec.UnhealthyPodEvictionPolicy = ptr.To(policyv1.AlwaysAllow)
				}
				budgets[name] = b
				c.setBudget(b)
			case 3:
				delete(budgets, name)
				c.removeBudget("team", name)
			}
			events, _ := c.take()
			for _, e := range events {
				if e, is := e.(core.PodSet); is {
					emitted[e.Member.Name] = e.Member.Budgets
				}
			}
			for _, p := range c.pods {
				var want []string
				for name, b := range budgets {
					selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
					if err != nil {
						rt.Fatal(err)
					}
					if selector.Matches(labels.Set(p.obj.Labels)) && (ready(p.obj) || b.Spec.UnhealthyPodEvictionPolicy == nil) {
						want = append(want, "team/"+name)
					}
				}
				if len(want) > 1 {
					want = []string{"team/*", "team/*"}
				}
				if !slices.Equal(emitted[p.obj.Name], want) {
					rt.Fatalf("%s has the budgets %v, want %v", p.obj.Name, emitted[p.obj.Name], want)
				}
			}
		}
	})
}

// A tenant may create any number of budgets and pods. Each budget is matched only against that tenant's members, once
// when it is added and once when it is removed.
func TestBudgetsCostATenantsOwnPodsOnly(t *testing.T) {
	const n, m = 50, 40
	s := newScenario(t)
	for i := range m {
		s.setPod(newPod(fmt.Sprint("p", i), ofJob("1")))
		s.setPod(newPod(fmt.Sprint("q", i), ofJob("1"), in("elsewhere")))
	}
	for i := range n {
		s.setBudget(newBudget("team", fmt.Sprint("b", i), 1, nil))
	}
	for i := range n {
		s.removeBudget("team", fmt.Sprint("b", i))
	}
	if s.matched != 2*n*m {
		t.Errorf("%d budgets were matched against %d members %d times, want %d", n, m, s.matched, 2*n*m)
	}
}
