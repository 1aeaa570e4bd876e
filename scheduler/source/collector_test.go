package source

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	numa "volcano.sh/apis/pkg/apis/nodeinfo/v1alpha1"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// scenario drives a collector and checks its output as text.

type scenario struct {
	t *testing.T
	*collector
}

// newScenario returns a scenario that has started with the given pods.

func newScenario(t *testing.T, existing ...*v1.Pod) *scenario {
	s := &scenario{t, newCollector(settings{
		schedulerNames: []string{testScheduler}, configMapTimeout: 30 * time.Second, settle: 2 * time.Second, settleMax: 30 * time.Second,
	})}
	s.now = epoch.Add(time.Hour)
	for _, p := range existing {
		s.setPod(p)
	}
	s.start(nil, core.RunsLearned{})
	return s
}

// leading returns a collector that has started in an empty cluster.
func leading(t *testing.T) *collector {
	s := newScenario(t)
	s.expect("synced")
	return s.collector
}

// expect checks all events and tasks since the last call.

func (s *scenario) expect(want ...string) {
	s.t.Helper()
	events, tasks := s.take()
	var got []string
	for _, e := range events {
		got = append(got, describe(e))
	}
	for _, e := range tasks {
		got = append(got, describeTask(e))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		s.t.Fatalf("events and tasks (-want +got):\n%s", diff)
	}
}

// after advances the clock.

func (s *scenario) after(d time.Duration) *scenario {
	s.now = s.now.Add(d)
	return s
}

// settings delivers the Spark properties that the collector requested.

func describe(e core.Event) string {
	switch e := e.(type) {
	case core.NodeSet:
		return "node " + e.Node.Name
	case core.NodesSet:
		var names []string
		for _, n := range e.Nodes {
			names = append(names, n.Name)
		}
		return "nodes " + strings.Join(names, ", ")
	case core.NodeGone:
		return "node " + e.Name + " gone"
	case core.PodSet:
		return describePod(e)
	case core.PodGone:
		return fmt.Sprintf("%s %s", strings.TrimPrefix(string(e.ID), "uid-"), e.End)
	case core.GangSet:
		return describeGang(e.Gang)
	case core.GangRefused:
		return fmt.Sprintf("refused %s: %s", e.ID, e.Verdict.Detail)
	case core.GangGone:
		return fmt.Sprintf("gone %s", e.ID)
	case core.PastRun:
		return fmt.Sprintf("%s ran for %s", e.Application, e.Took)
	case core.QueueSet:
		return "queue " + e.Queue.Name
	case core.NamespaceSet:
		return "namespace " + e.Name + " charges " + e.Queue
	case core.BudgetSet:
		return "budget " + e.Name
	case core.ZonesReported:
		return "zones of " + e.Node
	case core.ReservationFound:
		return fmt.Sprintf("found %s %v", e.Gang, e.Slots)
	case core.Synced:
		return "synced"
	}
	return fmt.Sprintf("%T", e)
}

func describePod(e core.PodSet) string {
	parts := []string{e.Pod.Name}
	if e.Pod.Node != "" {
		parts = append(parts, "on "+e.Pod.Node)
	}
	if e.Member != nil {
		parts = append(parts, fmt.Sprintf("is %s of %s", e.Member.Role, e.Member.Gang))
	}
	if e.Terminating {
		parts = append(parts, "terminating")
	}
	return strings.Join(parts, " ")
}

func describeGang(g gang.Gang) string {
	parts := []string{"gang " + string(g.ID)}
	for _, r := range g.Roles {
		s := fmt.Sprintf("%s %d..%d", r.Name, r.Min, r.Max)
		if r.Expected {
			s += " expected " + r.Shape.Request.String()
		}
		if r.ScalesDown {
			s += " shrinks"
		}
		parts = append(parts, s)
	}
	if g.MinMember > 0 {
		parts = append(parts, fmt.Sprintf("min %d", g.MinMember))
	}
	if g.MaxNeeded != nil {
		parts = append(parts, fmt.Sprintf("at most %d", *g.MaxNeeded))
	}
	if len(g.Gates) > 0 {
		parts = append(parts, "gates "+strings.Join(g.Gates, ","))
	}
	if !g.MinResources.IsZero() {
		parts = append(parts, "needs "+g.MinResources.String())
	}
	if g.Queue != "" {
		parts = append(parts, "queue "+g.Queue)
	}
	return strings.Join(parts, "; ")
}

func describeTask(e task) string {
	switch e := e.(type) {
	case readConf:
		return fmt.Sprintf("read %s within %s", e.properties.ConfigMap, e.timeout)
	case stopReading:
		return "stop reading"
	case wake:
		return fmt.Sprintf("wake %s at %s", e.client, e.at.Sub(epoch.Add(time.Hour)))
	case askControllers:
		return fmt.Sprintf("ask %s %s of %s", e.makers[0].Kind, e.makers[0].Name, e.gang)
	case askSchedulers:
		return fmt.Sprintf("ask %s %s for the schedulers of %s", e.owner.Kind, e.owner.Name, e.gang)
	case discard:
		return "discard " + e.namespace + "/" + e.name
	}
	return fmt.Sprintf("%T", e)
}

func TestNoOpUpdatesAreNotEmitted(t *testing.T) {
	s := newScenario(t, newPod("p", on("n1")))
	s.expect("p on n1", "synced")
	s.setPod(newPod("p", on("n1"), func(p *v1.Pod) { p.Status.PodIP = "10.0.0.1" }))
	s.expect()
}

func TestOnlyBoundPodsAndMembersAreEmitted(t *testing.T) {
	s := newScenario(t)
	s.expect("synced")
	s.setPod(newPod("single"))
	s.setPod(newPod("foreign", scheduledBy("default-scheduler"), driverOf("app")))
	s.expect()
	s.setPod(newPod("foreign", scheduledBy("default-scheduler"), driverOf("app"), on("n1")))
	s.expect("foreign on n1")
	s.removePod(newPod("single"))
	s.expect()
}

func TestPodWithSchedulingGatesIsNotThereYet(t *testing.T) {
	s := newScenario(t)
	s.expect("synced")
	gate := func(p *v1.Pod) { p.Spec.SchedulingGates = []v1.PodSchedulingGate{{Name: "quota"}} }
	s.setPod(newPod("p", inGroup("g"), gate))
	s.expect()
	s.setPod(newPod("p", inGroup("g")))
	s.expect("p is default of podgroup/team/g")
}

func TestPodIsNotThereBeforeItsResourceClaimsAre(t *testing.T) {
	s := newScenario(t)
	s.expect("synced")
	claims := func(p *v1.Pod) {
		p.Spec.ResourceClaims = []v1.PodResourceClaim{
			{Name: "shared", ResourceClaimName: new("there")}, {Name: "own", ResourceClaimTemplateName: new("device")},
		}
	}
	made := func(p *v1.Pod) {
		p.Status.ResourceClaimStatuses = []v1.PodResourceClaimStatus{{Name: "own", ResourceClaimName: new("p-own-x")}}
	}
	s.setPod(newPod("p", inGroup("g"), claims))
	s.expect()
	s.setPod(newPod("p", inGroup("g"), claims, made))
	s.expect("p is default of podgroup/team/g")
}

func TestFirstObservedEndOfMemberIsEmitted(t *testing.T) {
	running := func(more ...podOption) *v1.Pod {
		return newPod("p", append([]podOption{inGroup("g"), on("n1")}, more...)...)
	}
	for name, c := range map[string]struct {
		changes []*v1.Pod
		removed *v1.Pod
		want    string
	}{
		"it fails": {changes: []*v1.Pod{running(phaseOf(v1.PodFailed))}, want: "p Failed"},
		"it is deleted, and fails of it": {
			changes: []*v1.Pod{running(deleting()), running(deleting(), phaseOf(v1.PodFailed))}, want: "p Deleted",
		},
		"it fails, and is deleted afterwards": {
			changes: []*v1.Pod{running(phaseOf(v1.PodFailed)), running(phaseOf(v1.PodFailed), deleting())}, want: "p Failed",
		},
		"it ends well":       {changes: []*v1.Pod{running(phaseOf(v1.PodSucceeded))}, want: "p Succeeded"},
		"it is gone at once": {removed: running(), want: "p Deleted"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, running())
			s.take()
			for _, p := range c.changes {
				s.setPod(p)
			}
			if c.removed != nil {
				s.removePod(c.removed)
			}
			events, _ := s.take()
			if got := describe(events[len(events)-1]); got != c.want {
				t.Fatalf("%s, want %s", got, c.want)
			}
			ends := 0
			for _, e := range events {
				if _, ok := e.(core.PodGone); ok {
					ends++
				}
			}
			if ends != 1 {
				t.Fatalf("its end was emitted %d times", ends)
			}
		})
	}
}

func TestStartEmitsDriversFirstAndWaitsForTheirSettings(t *testing.T) {
	s := newScenario(t,
		newPod("e1", executorOf("a"), ownedBy("Pod", "a", "uid-a"), on("n1"), created(time.Second)),
		newPod("b", driverOf("b"), created(5*time.Second)),
		newPod("a", driverOf("a"), on("n1")),
		newPod("old", driverOf("old"), on("n1"), phaseOf(v1.PodSucceeded)),
	)
	s.expect("a on n1 is driver of spark/team/a", "b is driver of spark/team/b", "e1 on n1 is executor of spark/team/a",
		"read a-conf within 0s", "read b-conf within 30s")
	s.settings("a", 1)
	s.expect("gang spark/team/a; driver 1..1; executor 1..1 expected " + executorShape)
	s.settings("b", 1)
	s.expect("gang spark/team/b; driver 1..1; executor 1..1 expected "+executorShape, "synced")
}

func TestStartDoesNotWaitForADriverThatEndsOrHasLostItsSettings(t *testing.T) {
	s := newScenario(t, newPod("a", driverOf("a"), on("n1")), newPod("b", driverOf("b"), on("n1")))
	s.take()
	s.setPod(newPod("a", driverOf("a"), on("n1"), phaseOf(v1.PodFailed)))
	s.expect("a Failed", "gone spark/team/a", "stop reading")
	s.confMissing("uid-b", errors.New("not found"))
	events, _ := s.take()
	if len(events) != 2 || describe(events[1]) != "synced" {
		t.Fatalf("emitted %v", events)
	}
}

func TestReservationsAreClaimedByTheDriverThatTheyName(t *testing.T) {
	reserve := func(name, namespace, id, uid string) reservation {
		r := reservation{}
		r.Name, r.Namespace = name, namespace
		r.Spec = v1alpha1.ReservationSpec{
			Gang: id, Owner: v1alpha1.ReservationOwner{UID: types.UID(uid)},
			Slots: []v1alpha1.ReservedSlots{{Role: "executor", Node: "n1", Count: 2}, {Role: "executor", Node: "n2", Count: 1}},
		}
		return r
	}
	s := &scenario{t, newCollector(settings{schedulerNames: []string{testScheduler}})}
	s.setPod(newPod("d", driverOf("app"), on("n1")))
	s.start([]reservation{
		reserve("good", "team", "spark/team/app", "uid-d"),
		reserve("of-an-earlier-driver", "team", "spark/team/app", "uid-before"),
		reserve("of-nobody", "team", "spark/team/other", "uid-d"),
		reserve("from-elsewhere", "elsewhere", "spark/team/app", "uid-d"),
		reserve("broken", "team", "", ""),
	}, core.RunsLearned{})
	s.take()
	s.settings("d", 3)
	s.expect("gang spark/team/app; driver 1..1; executor 3..3 expected "+executorShape,
		"found spark/team/app [{executor n1} {executor n1} {executor n2}]", "synced",
		"discard team/of-an-earlier-driver", "discard team/of-nobody", "discard elsewhere/from-elsewhere", "discard team/broken")
}

func TestAGangThatIsEvictedIsKnownByItsOwner(t *testing.T) {
	pg := newPodGroup("g", volcano.PodGroupSpec{MinMember: 2})
	s := &scenario{t, newCollector(settings{schedulerNames: []string{testScheduler}})}
	s.setPod(newPod("w", inGroup("g"), on("n1")))
	s.setGroup(volcanoGroups.declaration(object(t, pg, volcano.SchemeGroupVersion.WithKind("PodGroup"))))
	mark := func(name, uid string) reservation {
		r := reservation{}
		r.Name, r.Namespace = name, "team"
		r.Spec = v1alpha1.ReservationSpec{Gang: "podgroup/team/g", Owner: v1alpha1.ReservationOwner{UID: types.UID(uid)}, Leaving: true}
		return r
	}
	s.start([]reservation{mark("good", "uid-g"), mark("of-an-earlier-one", "uid-before")}, core.RunsLearned{})
	events, tasks := s.take()
	want := core.ReservationFound{Gang: "podgroup/team/g", Owner: s.groups["podgroup/team/g"].declared.gang.Owner, Leaving: true}
	if found := events[len(events)-2]; !reflect.DeepEqual(found, want) {
		t.Errorf("found is %+v, want %+v", found, want)
	}
	if !slices.Equal(tasks, []task{discard{"team", "of-an-earlier-one"}}) {
		t.Errorf("tasks: %v", tasks)
	}
}

func TestNodesAreEmitted(t *testing.T) {
	s := newScenario(t)
	s.take()
	n := &v1.Node{}
	n.Name = "n1"
	s.setNode(n)
	s.removeNode("n1")
	s.expect("node n1", "node n1 gone")
}

func TestStartEmitsAllExistingState(t *testing.T) {
	s := &scenario{t, newCollector(settings{schedulerNames: []string{testScheduler}, emptyGroups: true})}
	for _, name := range []string{"a", "b", "c"} {
		n := &v1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
		s.setNode(n)
		s.setQueue(queue.Spec{Name: name})
		s.setNamespace(name, "q")
		b := &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: name, Name: "b"}}
		s.setBudget(b)
		zones := numatopo("0-7", "1")
		zones.Name = name
		numatopologies.custom().set(s.collector, object(t, zones, numa.SchemeGroupVersion.WithKind("Numatopology")))
		s.setGroup(volcanoGroups.declaration(object(t, newPodGroup(name, volcano.PodGroupSpec{MinMember: 2}), volcano.SchemeGroupVersion.WithKind("PodGroup"))))
	}
	s.setPod(newPod("p", inGroup("a")))
	s.setPod(newPod("gone", inGroup("a")))
	s.removeNode("b")
	s.removeQueue("b")
	s.setNamespace("b", "")
	s.removeBudget("b", "b")
	s.removeGroup("podgroup/team/b")
	s.removePod(newPod("gone", inGroup("a")))
	s.expect()

	s.start(nil, core.RunsLearned{})
	s.expect("queue a", "queue c", "namespace a charges q", "namespace c charges q", "budget a/b", "budget c/b",
		"node a", "zones of a", "node c", "zones of c", "gang podgroup/team/a; min 2", "gang podgroup/team/c; min 2",
		"gang podgroup/team/a; default 0..-1; min 2", "p is default of podgroup/team/a", "synced")
}

func TestCollectorKeepsNoStateForEndedPods(t *testing.T) {
	s := newScenario(t)
	pods := []*v1.Pod{
		newPod("d", driverOf("app")), newPod("e", executorOf("app"), ownedBy("Pod", "d", "uid-d")),
		newPod("c", executorOf("client")), newPod("o", executorOf("x"), ownedBy("Pod", "x", "uid-x")),
		newPod("g", inGroup("g")), newPod("s", on("n1")), newPod("j", ofJob("2"), gatedBy("quota"), claiming("card")),
	}
	for _, p := range pods {
		s.setPod(p)
	}
	slices.Reverse(pods)
	for _, p := range pods {
		s.removePod(p)
	}
	left := len(s.pods) + len(s.apps) + len(s.clients) + len(s.groups) + len(s.orphans) + len(s.awaited) + len(s.jobs) + len(s.jobsOf) + len(s.gates) + len(s.devices.users)
	if left != 0 {
		t.Fatalf("kept: %v %v %v %v %v %v", s.pods, s.apps, s.clients, s.groups, s.orphans, s.awaited)
	}
}

// Runs that ended before this process started predict the duration of the next run.
func TestEarlierRunsAreEmitted(t *testing.T) {
	ended := func(name string, from, until time.Duration, options ...podOption) *v1.Pod {
		return newPod(name, append([]podOption{on("n1"), phaseOf(v1.PodSucceeded), func(p *v1.Pod) {
			p.Status.Conditions = []v1.PodCondition{
				{Type: v1.PodScheduled, Status: v1.ConditionTrue, LastTransitionTime: metav1.NewTime(epoch.Add(from))},
				{Type: v1.PodReady, Status: v1.ConditionFalse, LastTransitionTime: metav1.NewTime(epoch.Add(until))},
			}
		}}, options...)...)
	}
	spark := func(app, name string) podOption {
		return func(p *v1.Pod) {
			p.Labels = map[string]string{sparkconf.LabelAppID: app, sparkconf.LabelRole: RoleDriver, sparkconf.LabelAppName: name}
		}
	}
	group := annotation(volcano.KubeGroupNameAnnotationKey, "g")
	newScenario(t,
		ended("late", time.Minute, time.Hour, spark("spark-2", "nightly")),
		ended("early", time.Minute, 3*time.Minute, spark("spark-1", "nightly")),
		ended("g-0", 2*time.Minute, 5*time.Minute, group, annotation(v1alpha1.ApplicationAnnotation, "train")),
		ended("g-1", time.Minute, 4*time.Minute, group),
		ended("failed", 0, time.Minute, spark("spark-3", "broken"), phaseOf(v1.PodFailed)),
		ended("wordy", time.Minute, 2*time.Hour, spark("spark-4", strings.Repeat("long", 1000))),
	).expect("nightly ran for 2m0s", "train ran for 4m0s", "nightly ran for 59m0s", " ran for 1h59m0s", "synced")
}

func TestAPodOfAnotherSchedulerCountsOnItsNominatedNode(t *testing.T) {
	s := newScenario(t)
	s.expect("synced")
	nominate := func(node string, more ...podOption) {
		p := newPod("foreign", append(more, scheduledBy("default-scheduler"))...)
		p.Status.NominatedNodeName = node
		s.setPod(p)
	}
	nominate("n1")
	nominate("n1")
	nominate("n2")
	s.expect("foreign on n1", "foreign on n2")
	nominate("")
	s.expect("foreign Deleted")
	nominate("n1")
	nominate("n1", on("n2"))
	s.expect("foreign on n1", "foreign on n2")
}
