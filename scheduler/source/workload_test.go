package source

import (
	"fmt"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

func gangMembers(n string) podOption { return annotation(v1alpha1.GangMembersAnnotation, n) }

func ownedByJob(name, uid string) podOption {
	return func(p *v1.Pod) {
		yes := true
		p.OwnerReferences = append(p.OwnerReferences, metav1.OwnerReference{
			APIVersion: "batch/v1", Kind: "Job", Name: name, UID: types.UID(uid), Controller: &yes,
		})
	}
}

// ofJob makes a pod belong to Job j, with a gang minimum of n.
func ofJob(n string) podOption {
	return func(p *v1.Pod) {
		ownedByJob("j", "1")(p)
		gangMembers(n)(p)
	}
}

func TestAnnotatedPodsOfAJobAreAGang(t *testing.T) {
	s := newScenario(t)
	s.expect("synced")
	s.setPod(newPod("p0", ofJob("2"), label(v1alpha1.QueueLabel, "train")))
	s.expect("gang job/team/j/1; default 0..-1; min 2; queue train", "p0 is default of job/team/j/1")
	s.setPod(newPod("p1", ofJob("2"), label(v1alpha1.QueueLabel, "train")))
	s.expect("p1 is default of job/team/j/1")
	s.setPod(newPod("bare", ownedByJob("j", "1")))
	s.expect() // only pods with the annotation are members
}

func TestAPodThatNamesAQueueIsAGangByItself(t *testing.T) {
	s := newScenario(t)
	s.expect("synced")
	web := newPod("web", label(v1alpha1.QueueLabel, "web"))
	s.setPod(web)
	events, _ := s.take()
	e, ok := events[0].(core.GangSet)
	if !ok || !e.Gang.SinglePod || e.Gang.ID != "pod/team/web" || e.Gang.Owner.Kind != "Pod" || e.Gang.Owner.Name != "web" || e.Gang.Queue != "web" || e.Gang.Min() != 1 {
		t.Fatalf("emitted %+v", events)
	}
	s.setPod(newPod("plain"))
	s.expect() // it is not charged to any queue
	s.setPod(newPod("mistaken", label(v1alpha1.QueueLabel, "web"), annotation(v1alpha1.RuntimeAnnotation, "soon")))
	s.expect(`refused pod/team/mistaken: the annotation muster.sh/runtime="soon" is not a duration; use a value such as 90s or 10m`, "mistaken is default of pod/team/mistaken")
	s.removePod(web)
	s.expect("web Deleted", "gone pod/team/web")
}

func TestAPodMayNameItsQueueLate(t *testing.T) {
	s := newScenario(t)
	s.expect("synced")
	queued := func(name string) podOption { return label(v1alpha1.QueueLabel, name) }
	s.setPod(newPod("p"))
	s.setPod(newPod("p", queued("a")))
	s.expect("gang pod/team/p; default 0..-1; min 1; queue a", "p is default of pod/team/p")
	s.setPod(newPod("p", queued("b")))
	s.expect("p is default of pod/team/p", "gang pod/team/p; default 0..-1; min 1; queue b")
	s.setPod(newPod("p", annotation("color", "red"), queued("b")))
	s.expect()
	s.setPod(newPod("p"))
	s.expect("p Deleted", "gone pod/team/p")

	s.setPod(newPod("runs", on("n1")))
	s.setPod(newPod("runs", on("n1"), queued("a")))
	s.expect("runs on n1", "gang pod/team/runs; default 0..-1; min 1; queue a", "runs on n1 is default of pod/team/runs")
	s.setPod(newPod("p", on("n1"), ofJob("2")))
	s.expect("gang job/team/j/1; default 0..-1; min 2", "p on n1 is default of job/team/j/1")
}

func TestAlwaysRestartedPodIsAService(t *testing.T) {
	always := func(p *v1.Pod) { p.Spec.RestartPolicy = v1.RestartPolicyAlways }
	of := func(version, kind string) podOption {
		return func(p *v1.Pod) {
			ownedBy(kind, "owner", "1")(p)
			p.OwnerReferences[0].APIVersion = version
		}
	}
	for name, c := range map[string]struct {
		options []podOption
		want    bool
	}{
		"a pod by itself":            {[]podOption{always}, true},
		"one that is run once":       {nil, false},
		"one of a Deployment":        {[]podOption{always, of("apps/v1", "ReplicaSet")}, true},
		"a gang of a StatefulSet":    {[]podOption{always, of("apps/v1", "StatefulSet"), gangMembers("2")}, true},
		"one with a deadline":        {[]podOption{always, func(p *v1.Pod) { p.Spec.ActiveDeadlineSeconds = new(int64) }}, false},
		"a parameter server's TFJob": {[]podOption{always, of("kubeflow.org/v1", "TFJob"), gangMembers("2")}, false},
	} {
		if got := memberDeclaration(newPod("p", c.options...)).gang.RunsForever; got != c.want {
			t.Errorf("%s never ends: %t", name, got)
		}
	}
	if vm := newPod("p", of("muster.sh/v1alpha1", "LightVM"), gangMembers("1")); !memberDeclaration(vm).gang.IsVM {
		t.Error("the pod of a LightVM is not a VM")
	}
}

func TestWorkloads(t *testing.T) {
	jobSet := []podOption{ownedByJob("t-worker-0", "7"), label("jobset.sigs.k8s.io/jobset-name", "t"), label("jobset.sigs.k8s.io/replicatedjob-name", "worker")}
	lws := func(index string) []podOption {
		return []podOption{
			ownedBy("StatefulSet", "serve-1", "9"), label("leaderworkerset.sigs.k8s.io/name", "serve"),
			label("leaderworkerset.sigs.k8s.io/group-index", "1"), label("leaderworkerset.sigs.k8s.io/worker-index", index),
		}
	}
	object := func(version, kind, name, uid string) gang.Object {
		return gang.Object{APIVersion: version, Kind: kind, Namespace: "team", Name: name, UID: uid}
	}
	for name, c := range map[string]struct {
		options []podOption
		gang    gang.ID
		role    string
		owner   gang.Object
	}{
		"a Job":                        {[]podOption{ownedByJob("j", "1")}, "job/team/j/1", "default", object("batch/v1", "Job", "j", "1")},
		"another Job of its name":      {[]podOption{ownedByJob("j", "2")}, "job/team/j/2", "default", object("batch/v1", "Job", "j", "2")},
		"another controller":           {[]podOption{ownedBy("ReplicaSet", "r", "3")}, "controller/team/r/3", "default", object("apps/v1", "ReplicaSet", "r", "3")},
		"a JobSet of an old release":   {jobSet, "jobset/team/t", "worker", object("jobset.x-k8s.io/v1alpha2", "JobSet", "t", "")},
		"a JobSet":                     {append(jobSet, label("jobset.sigs.k8s.io/jobset-uid", "5")), "jobset/team/t/5", "worker", object("jobset.x-k8s.io/v1alpha2", "JobSet", "t", "5")},
		"a LeaderWorkerSet's leader":   {lws("0"), "lws/team/serve/1", "leader", object("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "serve", "")},
		"a LeaderWorkerSet's worker":   {lws("3"), "lws/team/serve/1", "worker", object("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "serve", "")},
		"a set with incomplete labels": {append(lws("0")[:2:2], gangMembers("2")), "controller/team/serve-1/9", "default", object("apps/v1", "StatefulSet", "serve-1", "9")},
	} {
		p := newPod("p", append(c.options, gangMembers("4"))...)
		id, role, ok := GangOf(p)
		if !ok || id != c.gang || role != c.role {
			t.Errorf("%s: %s of %s, %v", name, role, id, ok)
		}
		d := memberDeclaration(p)
		if d.broken != nil || d.gang.ID != c.gang || d.gang.Owner != c.owner || d.gang.MinMember != 4 {
			t.Errorf("%s: declared %+v, %v", name, d.gang, d.broken)
		}
	}
}

func TestInvalidGangMembersAnnotationIsRefused(t *testing.T) {
	for _, text := range []string{"", "0", "-1", "many", "1.5", "100001"} {
		s := newScenario(t)
		s.expect("synced")
		s.setPod(newPod("p", ofJob(text)))
		s.expect(
			fmt.Sprintf("refused job/team/j/1: the annotation muster.sh/gang-members=%q of a pod is not a number of pods; "+
				"set it to a whole number from 1 to 100000 in the pod template, or leave it out", text),
			"p is default of job/team/j/1")
	}
}

func TestNewestMemberDeclaresTheGang(t *testing.T) {
	s := newScenario(t)
	s.expect("synced")
	s.setPod(newPod("p0", ofJob("many")))
	s.take()
	s.setPod(newPod("p1", ofJob("3")))
	s.expect("gang job/team/j/1; default 0..-1; min 3", "p1 is default of job/team/j/1")
	s.setPod(newPod("p2", ofJob("2")))
	s.expect("gang job/team/j/1; default 0..-1; min 2", "p2 is default of job/team/j/1")
}

func TestPodWithoutAControllerHasNoFellowMembers(t *testing.T) {
	for name, options := range map[string][]podOption{
		"a bare pod":                nil,
		"a pod owned by a PodGroup": {ownedBy(podGroupKind, "g", "uid-g")},
	} {
		s := newScenario(t)
		s.take()
		s.setPod(newPod("p", append(options, gangMembers("2"))...))
		events, _ := s.take()
		refused, ok := events[0].(core.GangRefused)
		if !ok || refused.Owner.Name != "p" || refused.Owner.Kind != "Pod" ||
			refused.Verdict.Detail != "the pod has the annotation muster.sh/gang-members, but no controller that creates the other members; "+
				"use a Job, name a PodGroup instead, or remove the annotation" {
			t.Errorf("%s: emitted %v", name, events)
		}
	}
}

func TestGangThatItsMembersDeclaredEndsWithTheLastOfThem(t *testing.T) {
	s := newScenario(t)
	s.setPod(newPod("p0", ofJob("2"), on("n1")))
	s.setPod(newPod("p1", ofJob("2"), on("n1")))
	s.take()
	s.setPod(newPod("p0", ofJob("2"), on("n1"), phaseOf(v1.PodFailed)))
	s.expect("p0 Failed")
	s.setPod(newPod("p1", ofJob("2"), on("n1"), phaseOf(v1.PodFailed)))
	s.expect("p1 Failed", "gone job/team/j/1")
	s.setPod(newPod("again", ofJob("2")))
	s.expect("gang job/team/j/1; default 0..-1; min 2", "again is default of job/team/j/1")
	for _, name := range []string{"p0", "p1", "again"} {
		s.removePod(newPod(name, ofJob("2")))
	}
	if len(s.groups) != 0 {
		t.Fatalf("kept %v", s.groups)
	}
}

// A Job does not recreate pods that have succeeded.
func TestMembersThatHaveSucceededAreNotWaitedFor(t *testing.T) {
	succeeded := func(name string) *v1.Pod {
		return newPod(name, ofJob("3"), on("n1"), phaseOf(v1.PodSucceeded), created(1))
	}
	t.Run("when the scheduler starts", func(t *testing.T) {
		s := newScenario(t, newPod("retry", ofJob("3")), succeeded("p1"), succeeded("p2"))
		s.expect("gang job/team/j/1; default 0..-1; min 1", "retry is default of job/team/j/1", "synced")
	})
	t.Run("when the last ones have failed", func(t *testing.T) {
		s := newScenario(t)
		for _, name := range []string{"p0", "p1"} {
			s.setPod(newPod(name, ofJob("3"), on("n1")))
		}
		s.take()
		s.setPod(succeeded("p0"))
		s.setPod(newPod("p1", ofJob("3"), on("n1"), phaseOf(v1.PodFailed)))
		s.expect("p0 Succeeded", "p1 Failed", "gone job/team/j/1")
		s.setPod(newPod("retry", ofJob("3")))
		s.expect("gang job/team/j/1; default 0..-1; min 2", "retry is default of job/team/j/1")
	})
	t.Run("unless they are being deleted, so that all work is repeated", func(t *testing.T) {
		s := newScenario(t, newPod("again", ofJob("3")), newPod("p1", ofJob("3"), on("n1"), phaseOf(v1.PodSucceeded), deleting()))
		s.expect("gang job/team/j/1; default 0..-1; min 3", "again is default of job/team/j/1", "synced")
	})
	t.Run("and one at least starts, however many have", func(t *testing.T) {
		s := newScenario(t, newPod("last", ofJob("1")), succeeded("p1"), succeeded("p2"))
		s.expect("gang job/team/j/1; default 0..-1; min 1", "last is default of job/team/j/1", "synced")
	})
}

func TestGangIsAsOldAsItsFirstMember(t *testing.T) {
	s := newScenario(t)
	s.setPod(newPod("p0", ofJob("2"), created(0)))
	s.take()
	s.setPod(newPod("p1", ofJob("3"), created(5)))
	events, _ := s.take()
	if g := events[0].(core.GangSet).Gang; !g.Created.Equal(epoch) {
		t.Fatalf("created %s", g.Created)
	}
}
