package source

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"

	appsv1 "k8s.io/api/apps/v1"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/cache"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/pullpod"
)

func replicaSet(name, minMember string) *appsv1.ReplicaSet {
	return &appsv1.ReplicaSet{ObjectMeta: metav1.ObjectMeta{
		Namespace: "team", Name: name, UID: "1", Annotations: map[string]string{volcano.VolcanoGroupMinMemberAnnotationKey: minMember},
	}}
}

// newTransform returns the transform for a cluster in which the namespace team has a queue and free has none. The
// controllers are not cached yet, as when a pod arrives before its owner.
func newTransform(t *testing.T) (cache.TransformFunc, *fake.Clientset) {
	client := fake.NewClientset(replicaSet("ranks", "3"), replicaSet("typo", "three"), &batchv1.Job{
		ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "whole", UID: "1", Annotations: map[string]string{v1alpha1.StartTogetherAnnotation: "true"}},
		Spec:       batchv1.JobSpec{Parallelism: new(int32(5)), Completions: new(int32(4))},
	}, &appsv1.DaemonSet{
		ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "agent", UID: "1"},
		Spec:       appsv1.DaemonSetSpec{Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "agent"}}},
	})
	factory := informers.NewSharedInformerFactory(client, 0)
	transform, _ := PodTransform(factory, client, TransformOptions{SchedulerNames: []string{testScheduler}, BindNamespaces: true, KueuePodGroups: true})
	for name, labels := range map[string]map[string]string{"team": {v1alpha1.QueueLabel: "team"}, "free": nil} {
		if err := factory.Core().V1().Namespaces().Informer().GetStore().Add(&v1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}); err != nil {
			t.Fatal(err)
		}
	}
	return transform, client
}

// transformed returns a pod after two passes through the transform, which informers may apply twice.
func transformed(t *testing.T, options ...podOption) *v1.Pod {
	t.Helper()
	transform, _ := newTransform(t)
	p := newPod("p", options...)
	for range 2 {
		if _, err := transform(p); err != nil {
			t.Fatal(err)
		}
	}
	return p
}

func priorityClass(name string) podOption { return func(p *v1.Pod) { p.Spec.PriorityClassName = name } }

func TestWhichPodsAreChargedToTheQueueOfTheirNamespace(t *testing.T) {
	forged, agent, selected := annotation(chargedAnnotation, ""), ownedBy("DaemonSet", "agent", "1"), label("app", "agent")
	for name, c := range map[string]struct {
		options []podOption
		want    string // its gang
	}{
		"a pod of a Deployment":               {[]podOption{ownedBy("ReplicaSet", "web", "1")}, "pod/team/p"},
		"a running pod":                       {[]podOption{on("n1")}, "pod/team/p"},
		"a member of a gang":                  {[]podOption{inGroup("g")}, "podgroup/team/g"},
		"a system priority":                   {[]podOption{priorityClass("system-cluster-critical")}, ""},
		"another high priority":               {[]podOption{priorityClass("high")}, "pod/team/p"},
		"a mirror pod":                        {[]podOption{on("n1"), annotation(v1.MirrorPodAnnotationKey, "x")}, ""},
		"a pod that has ended":                {[]podOption{phaseOf(v1.PodSucceeded)}, ""},
		"a namespace without a queue":         {[]podOption{in("free")}, ""},
		"an unknown namespace":                {[]podOption{in("new")}, ""},
		"a forged mark without a queue":       {[]podOption{in("free"), forged}, ""},
		"a pod that names another queue":      {[]podOption{label(v1alpha1.QueueLabel, "q")}, "pod/team/p"},
		"a pod of a DaemonSet":                {[]podOption{agent, selected}, ""},
		"the same with a queue":               {[]podOption{agent, selected, label(v1alpha1.QueueLabel, "q")}, "pod/team/p"},
		"the same with a forged mark":         {[]podOption{agent, selected, forged}, ""},
		"a DaemonSet that does not exist":     {[]podOption{ownedBy("DaemonSet", "fake", "1"), selected}, "pod/team/p"},
		"a DaemonSet with another UID":        {[]podOption{ownedBy("DaemonSet", "agent", "2"), selected}, "pod/team/p"},
		"a DaemonSet that selects other pods": {[]podOption{agent}, "pod/team/p"},
		"a DaemonSet of a fake API":           {[]podOption{agent, selected, func(p *v1.Pod) { p.OwnerReferences[0].APIVersion = "apps/v9" }}, "pod/team/p"},
		"group-min-member on the controller":  {[]podOption{ownedBy("ReplicaSet", "ranks", "1")}, "controller/team/ranks/1"},
		"an invalid group-min-member":         {[]podOption{ownedBy("ReplicaSet", "typo", "1")}, "pod/team/p"},
		"a forged inherited group-min-member": {[]podOption{ownedBy("ReplicaSet", "web", "1"), annotation(inheritedAnnotation, "2")}, "pod/team/p"},
	} {
		t.Run(name, func(t *testing.T) {
			if id, _, _ := GangOf(transformed(t, c.options...)); string(id) != c.want {
				t.Errorf("the pod is in gang %q, want %q", id, c.want)
			}
		})
	}
}

func TestAJobThatStartsTogetherDeclaresItsSize(t *testing.T) {
	pod := transformed(t, ownedBy("Job", "whole", "1"), func(p *v1.Pod) { p.OwnerReferences[0].APIVersion = "batch/v1" })
	if d := memberDeclaration(pod); d.gang.ID != "job/team/whole/1" || d.gang.MinMember != 4 || d.broken != nil {
		t.Errorf("got %+v", d)
	}
}

func TestKueueLabelsApplyOnlyIfEnabled(t *testing.T) {
	options := []podOption{label(kueueGroupLabel, "g"), label(kueueQueueLabel, "q"), annotation(kueueSizeAnnotation, "2")}
	if d := memberDeclaration(transformed(t, options...)); d.gang.ID != "kueue/team/g" || d.gang.MinMember != 2 || d.gang.Queue != "q" || d.broken != nil {
		t.Errorf("got %+v", d)
	}
	if d := memberDeclaration(transformed(t, options[0])); d.broken == nil {
		t.Error("a group without a size is accepted")
	}
	if queue := queueNamed(transformed(t, append(options, on("n1"))...)); queue != "" {
		t.Errorf("a running pod moves to queue %s", queue)
	}
	client := fake.NewClientset()
	disabled, _ := PodTransform(informers.NewSharedInformerFactory(client, 0), client, TransformOptions{SchedulerNames: []string{testScheduler}})
	forged := newPod("p", append(options, annotation(kueueAnnotation, ""))...)
	if _, err := disabled(forged); err != nil || classify(forged).kind != "" {
		t.Errorf("got %v, %v", classify(forged), err)
	}
}

func TestPrePullPodIsChargedOnlyIfItRunsAProgram(t *testing.T) {
	for command, want := range map[string]string{"/dev/null": "", "/train": "pod/team/p"} {
		pod := transformed(t, func(p *v1.Pod) {
			pull := pullpod.New(&v1alpha1.ImagePull{}, &v1alpha1.ImagePullGroup{Images: []string{"app"}}, "p", "n1")
			p.Labels, p.Spec, p.Status.Phase = pull.Labels, pull.Spec, v1.PodPending
			p.Spec.Containers[0].Command = []string{command}
		})
		if id, _, _ := GangOf(pod); string(id) != want {
			t.Errorf("with the command %s, the pod is in gang %q, want %q", command, id, want)
		}
	}
}

func TestAbsentOwnerIsReadOnce(t *testing.T) {
	transform, client := newTransform(t)
	for range 3 {
		if _, err := transform(newPod("p", ownedBy("DaemonSet", "fake", "1"))); err != nil {
			t.Fatal(err)
		}
	}
	if got := client.Actions(); len(got) != 1 {
		t.Errorf("the requests are %v, want one", got)
	}
}

func TestMinimumFollowsTheAnnotationOfTheController(t *testing.T) {
	const id = "controller/team/ranks/1"
	v := newView(t)
	v.setPod(transformed(t, ownedBy("ReplicaSet", "ranks", "1")))
	v.expectGang(id, "default 0..-1; min 3")
	v.setOwner("apps/v1", "ReplicaSet", replicaSet("ranks", "2"))
	v.expectGang(id, "default 0..-1; min 2")
	v.setOwner("apps/v1", "ReplicaSet", replicaSet("ranks", "two"))
	v.expectNotice("ReplicaSet ranks: ", `group-min-member="two" is ignored`)

	v = newView(t)
	v.setPod(transformed(t, ownedBy("ReplicaSet", "ranks", "1"), gangMembers("5")))
	v.setOwner("apps/v1", "ReplicaSet", replicaSet("ranks", "2"))
	v.expectGang(id, "default 0..-1; min 5") // the pod's own annotation takes precedence
}

func TestQueueNameOnAControllerIsReported(t *testing.T) {
	s, owner := newScenario(t), replicaSet("ranks", "3")
	owner.Annotations[volcano.QueueNameAnnotationKey] = "train"
	owner.Spec.Template.Labels = map[string]string{v1alpha1.QueueLabel: "train"}
	s.setOwner("apps/v1", "ReplicaSet", owner)
	s.expectNotice()
	owner.Spec.Template.Labels = nil
	s.setOwner("apps/v1", "ReplicaSet", owner)
	s.expectNotice("set it in the pod template")
}
