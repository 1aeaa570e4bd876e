package source

import (
	"maps"
	"strings"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podcharge"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// expectBypass requires one report that contains the text, or no report if the text is empty.
func (v *view) expectBypass(text string) {
	v.t.Helper()
	var reports []string
	for _, task := range v.sync().tasks {
		if b, ok := task.(bypass); ok {
			reports = append(reports, b.note)
		}
	}
	v.tasks = nil
	if len(reports) != min(len(text), 1) || text != "" && !strings.Contains(reports[0], text) {
		v.t.Errorf("the reports are %q, want %q", reports, text)
	}
}

func TestRunningPodKeepsItsGangAndQueue(t *testing.T) {
	own, other := label(v1alpha1.QueueLabel, "own"), label(v1alpha1.QueueLabel, "other")
	const single = "gang pod/team/p; default 0..-1; min 1; queue own"
	for name, c := range map[string]struct {
		before, after []podOption
		want          string
	}{
		"another queue":           {[]podOption{own}, []podOption{other}, single},
		"no queue":                {[]podOption{own}, nil, single},
		"a PodGroup":              {[]podOption{own}, []podOption{own, inGroup("missing")}, single},
		"an invalid annotation":   {[]podOption{own}, []podOption{other, annotation(v1alpha1.RuntimeAnnotation, "?")}, single},
		"a member without a gang": {[]podOption{own, ofJob("1")}, nil, "gang job/team/j/1; default 0..-1; min 1; queue own"},
	} {
		t.Run(name, func(t *testing.T) {
			v := newView(t)
			v.setPod(newPod("p", append(c.before, on("n1"))...))
			v.expectBypass("")
			for _, options := range [][]podOption{c.after, c.before} {
				v.setPod(newPod("p", append(options, on("n1"))...))
				v.expectBypass("stays charged")
				if got := describeGang(v.gangs[v.pods["p"].Pod.Gang]); got != c.want {
					t.Errorf("got %s, want %s", got, c.want)
				}
			}
			if v.removePod(newPod("p")); len(v.groups) > 0 {
				t.Errorf("kept %v", v.groups)
			}
		})
	}
}

func TestQueueOfARelabeledPodSurvivesARestart(t *testing.T) {
	v := newView(t)
	v.setPod(newPod("p", on("n1"), label(v1alpha1.QueueLabel, "own")))
	v.setPod(newPod("p", on("n1")))
	stored := v.sync().tasks[0].(keepQueue).queue

	v = newView(t)
	v.setPod(transformed(t, on("n1"), in("free"), func(p *v1.Pod) {
		p.Status.Conditions = []v1.PodCondition{{Type: v1alpha1.QueuePodCondition, Message: stored}}
	}))
	v.expectGang("pod/free/p", "default 0..-1; min 1; queue own")
}

// expectStored requires exactly these requests to store a queue, by pod name, and the report of expectBypass.
func (v *view) expectStored(want map[string]string, report string) {
	v.t.Helper()
	got := map[string]string{}
	for _, task := range v.sync().tasks {
		if k, ok := task.(keepQueue); ok {
			got[k.pod.Name] += k.queue
		}
	}
	if !maps.Equal(got, want) {
		v.t.Errorf("the stored queues are %v, want %v", got, want)
	}
	v.expectBypass(report)
}

func (v *view) expectQueue(pod, want string) {
	v.t.Helper()
	if got := v.sync().gangs[v.pods[pod].Pod.Gang].Queue; got != want {
		v.t.Errorf("the gang of %s is in queue %q, want %q", pod, got, want)
	}
}

func keptIn(queue string) podOption {
	return func(p *v1.Pod) {
		p.Status.Conditions = append(p.Status.Conditions, v1.PodCondition{Type: v1alpha1.QueuePodCondition, Message: queue})
	}
}

func TestRunningPodGroupKeepsItsQueue(t *testing.T) {
	for name, c := range map[string]struct {
		member  podOption
		declare func(queue string) declaration
	}{
		"Volcano": {inGroup("g"), func(queue string) declaration {
			pg := newPodGroup("g", volcano.PodGroupSpec{Queue: queue})
			return volcanoGroups.declaration(object(t, pg, volcano.SchemeGroupVersion.WithKind("PodGroup")))
		}},
		"coscheduling": {label(coschedulingLabel, "g"), func(queue string) declaration {
			pg := newCoschedulingGroup(map[string]any{"minMember": int64(1)})
			pg.SetLabels(map[string]string{v1alpha1.QueueLabel: queue})
			return coschedulingGroups.declaration(pg)
		}},
		"Kubernetes": {inSchedulingGroup("g"), func(queue string) declaration {
			pg := newKubernetesGroup(gangPolicy(1))
			pg.Labels = map[string]string{v1alpha1.QueueLabel: queue}
			return kubernetesGroup(pg)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			v := newView(t)
			v.setGroup(c.declare("first"))
			v.setPod(newPod("p", c.member))
			v.setPod(newPod("late", c.member))
			v.setGroup(c.declare("own")) // no member is bound yet
			v.setPod(newPod("p", c.member, on("n1")))
			v.expectStored(nil, "")

			v.setGroup(c.declare("other"))
			v.expectStored(map[string]string{"p": "own"}, `stays charged to queue "own"`)
			v.setGroup(c.declare("other"))
			v.setPod(newPod("p", c.member, on("n1"), isReady))
			v.setPod(newPod("late", c.member, on("n1")))
			v.expectStored(map[string]string{"late": "own"}, "")
			v.expectQueue("p", "own")

			// The scheduler restarts before the older pod has its condition.
			bound := []*v1.Pod{newPod("p", c.member, on("n1"), created(0)), newPod("late", c.member, on("n1"), created(1), keptIn("own"))}
			v = newView(t)
			v.collector = newCollector(v.collector.settings)
			v.setGroup(c.declare("other"))
			for _, p := range append(bound, newPod("next", c.member, created(2))) {
				v.setPod(p)
			}
			v.start(nil, core.RunsLearned{})
			v.expectStored(map[string]string{"p": "own"}, "")
			v.expectQueue("p", "own")

			v.removePod(bound[1])
			v.expectQueue("next", "own")
			v.removePod(bound[0])
			v.expectQueue("next", "other")
			v.setPod(newPod("next", c.member, on("n1")))
			v.expectStored(nil, "")
		})
	}
}

func TestOtherChangesOfARunningGangsQueue(t *testing.T) {
	const id = "podgroup/team/g"
	declare := func(v *view, queue string) { v.setVolcano(newPodGroup("g", volcano.PodGroupSpec{Queue: queue})) }
	for name, c := range map[string]struct {
		change func(*view)
		queue  string
		stored map[string]string
		report string
	}{
		"another queue than the namespace's": {func(v *view) { declare(v, "other") }, "", map[string]string{"p": "own"}, "stays charged"},
		"the namespace's queue by name":      {func(v *view) { declare(v, "own") }, "", nil, ""},
		"a new queue of the namespace":       {func(v *view) { v.setNamespace("team", "other"); declare(v, "") }, "", map[string]string{"p": "own"}, ""},
		"a PodGroup that is created again":   {func(v *view) { v.removeGroup(id); declare(v, "other") }, "", map[string]string{"p": "own"}, "stays charged"},
		"the same while its pods terminate": {func(v *view) {
			v.removeGroup(id)
			v.setPod(newPod("p", inGroup("g"), on("n1"), deleting()))
			declare(v, "other")
		}, "other", nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			v := newView(t)
			v.setNamespace("team", "own")
			declare(v, "")
			v.setPod(newPod("p", inGroup("g"), on("n1")))
			c.change(v)
			v.expectStored(c.stored, c.report)
			v.expectQueue("p", c.queue)
		})
	}
	t.Run("a new member of a Job", func(t *testing.T) {
		v := newView(t)
		v.setPod(newPod("p", ofJob("1"), on("n1"), label(v1alpha1.QueueLabel, "own")))
		v.setPod(newPod("q", ofJob("1"), label(v1alpha1.QueueLabel, "other")))
		v.expectStored(map[string]string{"p": "own"}, "stays charged")
		v.expectQueue("q", "own")
	})
}

func TestRunningPodMayChangeOtherAnnotations(t *testing.T) {
	v, own := newView(t), label(v1alpha1.QueueLabel, "own")
	v.setPod(newPod("p", on("n1"), own))
	v.setPod(newPod("p", on("n1"), own, annotation(v1alpha1.NonPreemptibleAnnotation, "true")))
	if v.expectBypass(""); !v.gangs["pod/team/p"].NonPreemptible {
		t.Error("the annotation had no effect")
	}
}

func TestNewPodThatEvadesTheQuotaCheckIsReported(t *testing.T) {
	pinned := func(p *v1.Pod) { p.Spec.NodeName = "n1" }
	managed := func(manager, fields string) podOption {
		return func(p *v1.Pod) {
			p.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: manager, FieldsV1: metav1.NewFieldsV1(fields)}}
		}
	}
	const nodeName = `{"f:spec":{"f:containers":{},"f:nodeName":{}}}`
	foreign := scheduledBy("default-scheduler")
	for name, c := range map[string]struct {
		options []podOption
		gang    gang.ID
		report  string
	}{
		"spec.nodeName":                    {[]podOption{pinned}, "pod/team/p", "spec.nodeName"},
		"the same with another scheduler":  {[]podOption{pinned, foreign}, "pod/team/p", "spec.nodeName"},
		"the same once it runs":            {[]podOption{on("n1"), foreign, managed("kubectl", nodeName)}, "pod/team/p", "spec.nodeName"},
		"the same with a missing PodGroup": {[]podOption{pinned, inGroup("missing")}, "pod/team/p", "spec.nodeName"},
		"the same with a bad annotation":   {[]podOption{pinned, annotation(v1alpha1.RuntimeAnnotation, "?")}, "pod/team/p", "spec.nodeName"},
		"the same without a queue":         {[]podOption{pinned, in("free")}, "", ""},
		"bound by another scheduler":       {[]podOption{on("n1"), foreign}, "", ""},
		"the same after a first apply":     {[]podOption{on("n1"), foreign, managed("before-first-apply", nodeName)}, "", ""},
		"the same with a label nodeName":   {[]podOption{on("n1"), foreign, managed("kubectl", `{"f:metadata":{"f:labels":{"f:nodeName":{}}},"f:spec":{}}`)}, "", ""},
		"a fake DaemonSet":                 {[]podOption{ownedBy("DaemonSet", "fake", "1")}, "pod/team/p", `DaemonSet "fake"`},
		"a real DaemonSet":                 {[]podOption{ownedBy("DaemonSet", "agent", "1"), label("app", "agent")}, "", ""},
		"a system priority":                {[]podOption{priorityClass("system-node-critical")}, "", "not charged to queue team"},
	} {
		t.Run(name, func(t *testing.T) {
			v := newView(t)
			v.bound = true
			v.setNamespace("team", "team")
			v.setPod(transformed(t, c.options...))
			v.expectBypass(c.report)
			if _, declared := v.gangs[c.gang]; v.pods["p"].Pod.Gang != c.gang || declared != (c.gang != "") {
				t.Errorf("the pod is in gang %q, want the declared gang %q", v.pods["p"].Pod.Gang, c.gang)
			}
		})
	}
}

func TestANewLeaderReportsOnlyTheBypassThatNoLeaderHasSeen(t *testing.T) {
	pinned := func(p *v1.Pod) { p.Spec.NodeName = "n1" }
	published := func(p *v1.Pod) { p.Annotations = podcharge.Annotations(p, "team") }
	for report, option := range map[string]podOption{"spec.nodeName": in("team"), "": published} {
		v := newView(t)
		v.bound, v.starting = true, true
		v.setNamespace("team", "team")
		v.setPod(transformed(t, pinned, option))
		v.expectBypass(report)
	}
}
