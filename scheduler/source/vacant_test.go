package source

import (
	"context"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/ptr"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"
)

const vacantGang = "podgroup/team/g"

// vacated returns a scenario in which a running gang of two loses both members.
func vacated(t *testing.T) *scenario {
	t.Helper()
	s := newScenario(t)
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 2}))
	for _, name := range []string{"a", "b"} {
		s.setPod(newPod(name, inGroup("g"), ownedBy("ReplicaSet", "web", "uid-web"), on("n1")))
	}
	s.take()
	s.removePod(newPod("a", inGroup("g"), on("n1")))
	s.expect("a Deleted")
	s.removePod(newPod("b", inGroup("g"), on("n1")))
	s.expect("b Deleted", "wake podgroup/team/g at 3s")
	return s
}

func TestAGangWhoseControllerMakesNoMoreHasEnded(t *testing.T) {
	s := vacated(t)
	s.after(vacantFor).woken(vacantGang)
	s.expect("ask ReplicaSet web of podgroup/team/g")
	s.collector.vacated(vacantGang, false)
	s.expect("gone podgroup/team/g", "gang podgroup/team/g; default 0..-1; min 2")
	s.setPod(newPod("c", inGroup("g"))) // the gang can start again
	s.expect("c is default of podgroup/team/g")
}

func TestAControllerThatReplacesItsPodsIsAskedAgain(t *testing.T) {
	s := vacated(t)
	s.after(vacantFor).woken(vacantGang)
	s.take()
	s.collector.vacated(vacantGang, true)
	s.expect("wake podgroup/team/g at 6s")
	s.after(4 * time.Minute)
	s.woken(vacantGang)
	s.take()
	s.collector.vacated(vacantGang, true)
	s.expect("wake podgroup/team/g at 4m27.3s") // the interval grows
	s.setPod(newPod("c", inGroup("g")))
	s.after(time.Hour).woken(vacantGang)
	s.collector.vacated(vacantGang, false) // a stale result
	s.expect("c is default of podgroup/team/g")
}

func TestControllersOfSucceededMembersAreNotChecked(t *testing.T) {
	s := newScenario(t)
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 1}))
	s.setPod(newPod("a", inGroup("g"), on("n1")))
	s.take()
	s.setPod(newPod("a", inGroup("g"), on("n1"), phaseOf(v1.PodSucceeded)))
	s.expect("a Succeeded")
}

func TestWhichControllersMakeOtherPods(t *testing.T) {
	meta := metav1.ObjectMeta{Namespace: "team", Name: "x", UID: "uid-x"}
	deleted := meta
	deleted.DeletionTimestamp, deleted.Finalizers = &metav1.Time{Time: epoch}, []string{"foregroundDeletion"}
	job := func(spec batchv1.JobSpec, conditions ...batchv1.JobConditionType) *batchv1.Job {
		j := &batchv1.Job{ObjectMeta: meta, Spec: spec}
		for _, c := range conditions {
			j.Status.Conditions = append(j.Status.Conditions, batchv1.JobCondition{Type: c, Status: v1.ConditionTrue})
		}
		return j
	}
	for name, c := range map[string]struct {
		kind, version, uid string
		found              runtime.Object
		want               bool
	}{
		"a Job":                          {kind: "Job", version: "batch/v1", found: job(batchv1.JobSpec{Parallelism: ptr.To[int32](2)}), want: true},
		"one that was resumed":           {kind: "Job", version: "batch/v1", found: job(batchv1.JobSpec{}), want: true},
		"one that is gone":               {kind: "Job", version: "batch/v1"},
		"one that has failed":            {kind: "Job", version: "batch/v1", found: job(batchv1.JobSpec{}, batchv1.JobFailed)},
		"one that is about to":           {kind: "Job", version: "batch/v1", found: job(batchv1.JobSpec{}, batchv1.JobFailureTarget)},
		"one that is suspended":          {kind: "Job", version: "batch/v1", found: job(batchv1.JobSpec{Suspend: new(true)}, batchv1.JobSuspended)},
		"one of no pods":                 {kind: "Job", version: "batch/v1", found: job(batchv1.JobSpec{Parallelism: ptr.To[int32](0)})},
		"one that is being deleted":      {kind: "Job", version: "batch/v1", found: &batchv1.Job{ObjectMeta: deleted}},
		"a later one of its name":        {kind: "Job", version: "batch/v1", uid: "uid-before", found: job(batchv1.JobSpec{})},
		"a ReplicaSet":                   {kind: "ReplicaSet", version: "apps/v1", found: &appsv1.ReplicaSet{ObjectMeta: meta, Spec: appsv1.ReplicaSetSpec{Replicas: ptr.To[int32](1)}}, want: true},
		"one that is scaled to 0":        {kind: "ReplicaSet", version: "apps/v1", found: &appsv1.ReplicaSet{ObjectMeta: meta, Spec: appsv1.ReplicaSetSpec{Replicas: ptr.To[int32](0)}}},
		"a StatefulSet scaled to 0":      {kind: "StatefulSet", version: "apps/v1", found: &appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{Replicas: ptr.To[int32](0)}}},
		"an unsupported controller kind": {kind: "MPIJob", version: "kubeflow.org/v2beta1", want: true},
		"a RayCluster that is gone":      {kind: "RayCluster", version: "ray.io/v1"},
	} {
		t.Run(name, func(t *testing.T) {
			var objects []runtime.Object
			if c.found != nil {
				objects = append(objects, c.found)
			}
			s := &Source{cfg: Config{Dynamic: dynamicfake.NewSimpleDynamicClient(scheme.Scheme, objects...)}}
			by := metav1.OwnerReference{APIVersion: c.version, Kind: c.kind, Name: "x", UID: "uid-x"}
			if c.uid != "" {
				by.UID = "uid-before"
			}
			if got := s.anyWantsPods(context.Background(), askControllers{namespace: "team", makers: []metav1.OwnerReference{by}}); got != c.want {
				t.Errorf("it makes others: %t", got)
			}
		})
	}
}
