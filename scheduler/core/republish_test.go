package core_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

// publishedVerdicts collects the verdicts that are published for a gang, and for members above a minimum.
func publishedVerdicts(w *coretest.World, id gang.ID) (ofGang, toMembers *[]string) {
	ofGang, toMembers = &[]string{}, &[]string{}
	earlier := w.Observe
	w.Observe = func(e core.Stamped, out []core.Decision) {
		if earlier != nil {
			earlier(e, out)
		}
		for _, d := range out {
			switch d := d.(type) {
			case core.Explain:
				if d.Gang == id {
					*ofGang = append(*ofGang, d.Verdict.Describe().Summary)
				}
			case core.ExplainExtra:
				*toMembers = append(*toMembers, fmt.Sprintf("%s: %s: %s", d.Pod, d.Verdict.Code, d.Verdict.Describe().Summary))
			}
		}
	}
	return ofGang, toMembers
}

func TestReasonIsRepublishedWhenTheCauseChanges(t *testing.T) {
	w := coretest.Cluster(1, 4)
	published, _ := publishedVerdicts(w, "podgroup/default/g")
	inQueue(w, "g", "late", 1, 1)
	w.SetQueue(queue.Spec{Name: "late", Namespaces: []string{"other"}})
	if want := []string{"can't start: queue late doesn't exist", "can't start: namespace default may not use queue late"}; fmt.Sprint(*published) != fmt.Sprint(want) {
		t.Errorf("published %q, want %q", *published, want)
	}
}

func TestLateDeclarationUpdatesTheVerdict(t *testing.T) {
	w := coretest.Cluster(1, 4)
	const id = "podgroup/default/late"
	published, _ := publishedVerdicts(w, id)
	w.Pod(id, "", "late-0", one)
	w.Pass(core.DefaultOptions().CollectTimeout)
	w.Declare(gangtest.Group("late", 3))
	if n := len(*published); n < 2 || !strings.Contains((*published)[0], "PodGroup late in namespace default") || !strings.Contains((*published)[n-1], "3 start together") {
		t.Errorf("published %q", *published)
	}
}

// Writes to the API server are rate-limited, however often the reason changes.
func TestChangingReasonIsRateLimited(t *testing.T) {
	w := coretest.Cluster(1, 4)
	published, _ := publishedVerdicts(w, "podgroup/default/g")
	inQueue(w, "g", "late", 1, 1)
	for i := range 720 {
		w.SetQueue(queue.Spec{Name: "late", Namespaces: [][]string{nil, {"other"}}[i%2], Closed: true})
		w.Pass(5 * time.Second)
	}
	if n := len(*published); n < 3 || n > 9 {
		t.Errorf("published %d times in an hour: %q", n, *published)
	}
}

func TestElasticMembersShowWhyTheyWait(t *testing.T) {
	w := coretest.Cluster(1, 8)
	w.SetQueue(queue.Spec{Name: "q", Capability: coresOf(3)})
	_, published := publishedVerdicts(w, "")
	id := inQueue(w, "g", "q", 2, 6)
	w.Pass(2 * time.Second)
	if want := "[g-5: OverQuota: running, but its next pod is waiting for quota: 1 CPU in queue q]"; fmt.Sprint(*published) != want {
		t.Errorf("published for members: %q, want %q", *published, want)
	}
	r, _ := w.Machine.Record(id)
	if x := r.Extra; x == nil || x.Running != 1 || x.Waiting != 3 || x.Verdict.Code != gang.OverQuota {
		t.Errorf("above the minimum: %+v", x)
	}
	w.SetQueue(queue.Spec{Name: "q", Capability: coresOf(5)})
	w.Pass(time.Hour)
	if len(*published) != 1 {
		t.Errorf("while the last one waits for the same: %q", *published)
	}
	w.SetQueue(queue.Spec{Name: "q"})
	if r, _ := w.Machine.Record(id); r.Extra != nil || r.Bound != 6 {
		t.Errorf("%d of 6 run: %+v", r.Bound, r.Extra)
	}
}

func TestVetoedElasticMemberShowsTheVeto(t *testing.T) {
	w := coretest.Cluster(2, 8)
	w.Veto = keepApart(w)
	id := group(w, "g", 2)
	wantBound(t, w, id, 2)
	_, published := publishedVerdicts(w, id)
	w.Pod(id, "", "third", constrained())
	w.Pass(10 * time.Minute)
	if len(*published) != 1 || !strings.Contains((*published)[0], "third: Vetoed: running, but its next pod can't start yet: apart") {
		t.Errorf("published %q", *published)
	}
}

// KubeRay raises the minimum of its PodGroup before it creates the workers. Autoscalers act on the
// condition of a pod.
func TestAddedMembersWithoutCapacityGetAVerdict(t *testing.T) {
	w := world(1, 3)
	g := groupOf(w, "g", 3, gang.BelowMinimum{})
	var published [][]gang.PodID
	w.Observe = func(_ core.Stamped, out []core.Decision) {
		for _, d := range out {
			if e, ok := d.(core.Explain); ok && e.Verdict.Code == gang.Short {
				published = append(published, e.Waiting)
			}
		}
	}
	grow(w, g, 3, 5)
	w.Pass(time.Hour)
	if want := "[[] [g-3]]"; fmt.Sprint(published) != want {
		t.Errorf("reported pods = %v, want %s", published, want)
	}
	w.End("g-3", core.Deleted)
	if n := len(published); n != 3 || published[n-1][0] != "g-4" {
		t.Errorf("after the reported pod is gone: %v", published)
	}
}

// A driver that ends removes its executors first, which does not count as a new start.
func TestGangThatHasRunIsNotReportedAsStarting(t *testing.T) {
	w := coretest.Cluster(1, 4)
	a := app(w, "a", 2)
	executors(w, a, "a", 1, 2)
	published, _ := publishedVerdicts(w, a)
	w.End("a-exec-1", core.Deleted)
	w.Pass(time.Minute)
	if len(*published) != 0 {
		t.Errorf("published %q", *published)
	}
}

func TestTheFirstPodOfARefusedGangShowsWhy(t *testing.T) {
	s, w := newSteady(t.Fatalf), &workload{name: "typo", minimum: 1, replicas: 2, shape: one}
	shownOn := 0
	s.Observe = func(_ core.Stamped, out []core.Decision) {
		for _, d := range out {
			if e, is := d.(core.ExplainExtra); is && e.Verdict.Code == gang.Refused {
				shownOn++
			}
		}
	}
	s.Send(core.GangRefused{ID: w.id(), Verdict: gang.Verdict{Code: gang.Refused, Detail: "a typo"}})
	s.workloads = append(s.workloads, w)
	if s.run(time.Hour); shownOn != 1 {
		t.Errorf("the verdict is shown on a pod %d times", shownOn)
	}
}

func TestElasticMembersStopReportingAPreemptionThatHasEnded(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "red", Deserved: gpusOf(4), Notice: new(15 * time.Second)}, queue.Spec{Name: "blue", Deserved: gpusOf(4)})
	s.submit(workload{name: "first", queue: "red", minimum: 1, replicas: 8, shape: withGPUs(1, 1)})
	w, observe := s.add(workload{name: "second", queue: "blue", minimum: 1, replicas: 8, shape: withGPUs(1, 1)}), s.Observe
	var codes []gang.Code
	s.Observe = func(e core.Stamped, out []core.Decision) {
		observe(e, out)
		for _, d := range out {
			if x, ok := d.(core.ExplainExtra); ok && x.Gang == w.id() {
				codes = append(codes, x.Verdict.Code)
			}
		}
	}
	if s.run(time.Minute); fmt.Sprint(codes) != "[MakingRoom NoRoom]" {
		t.Errorf("published %v", codes)
	}
}

func TestARestartDoesNotResetTheAgeOfAVerdict(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 4)
	began := s.Now
	runs := s.submit(workload{name: "runs", minimum: 4, replicas: 4, shape: withGPUs(1, 1)})
	waits := s.submit(workload{name: "waits", minimum: 4, replicas: 4, shape: withGPUs(1, 1)})
	s.run(time.Hour)
	s.Restart()
	s.run(time.Minute)
	if r, _ := s.Machine.Record(runs.id()); !r.Since.Equal(began) {
		t.Errorf("the running gang has its verdict since %s, want %s", r.Since, began)
	}
	if r, _ := s.Machine.Record(waits.id()); !r.Since.IsZero() {
		t.Errorf("the waiting gang has its verdict since %s, want an unknown time", r.Since)
	}
}

func TestAFinishedGangDoesNotWaitForPods(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 4)
	w := s.submit(workload{name: "done", minimum: 2, replicas: 2, shape: withGPUs(1, 1)})
	w.replicas = 0
	for _, id := range slices.Sorted(maps.Keys(s.Bound)) {
		s.end(id, core.Succeeded)
	}
	s.run(time.Minute)
	if r, _ := s.Machine.Record(w.id()); r.Verdict.Describe().Summary != gang.Ended(2).Summary {
		t.Errorf("got the verdict %q", r.Verdict)
	}
}
