package colocation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/test/testcluster"
)

func TestTheSchedulerGrantsClassesAndLentCapacity(t *testing.T) {
	ctx, cluster := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 4, Shape: "cpu=4,memory=16Gi", Colocation: true, Timeout: 3 * time.Minute,
	})
	f := &fixture{cluster, t, ctx}
	f.must(f.StartColocation(ctx))
	f.prepare()
	t.Run("admission", func(t *testing.T) { admission(&fixture{cluster, t, ctx}) })
	t.Run("classes", func(t *testing.T) { classes(&fixture{cluster, t, ctx}) })
	t.Run("lending", func(t *testing.T) { lending(&fixture{cluster, t, ctx}) })
}

// admission compares the scheduler's prediction with the chart's policy.
func admission(f *fixture) {
	for _, requests := range []string{"cpu: 1, memory: 1Gi", "cpu: 1001m, memory: 1.2Gi", "cpu: 0.007, memory: 1e9", "cpu: 128, memory: 4Ti"} {
		for _, role := range []string{"executor", "driver"} {
			pod := f.pod("probe", lent+", spark-role: "+role, requests)
			limited := pod.Spec.Containers[0].DeepCopy()
			limited.Name, limited.Resources.Limits = "init", corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("200")}
			pod.Spec.InitContainers = []corev1.Container{{Name: "bare", Image: "bare"}, *limited}
			got, err := f.admit(pod)
			f.must(err)
			resources := func(p *corev1.Pod) []corev1.ResourceRequirements {
				return []corev1.ResourceRequirements{
					p.Spec.Containers[0].Resources, p.Spec.InitContainers[0].Resources, p.Spec.InitContainers[1].Resources,
				}
			}
			want := resources(podclass.Admitted(pod))
			if !equality.Semantic.DeepEqual(resources(got), want) || podclass.IsLent(&got.Spec) != (role == "executor") {
				f.Errorf("%s with %s: got %v, want %v", role, requests, resources(got), want)
			}
		}
	}
	other, tuned := f.pod("probe", lent, "cpu: 1, memory: 1Gi"), f.pod("probe", "", "")
	other.Spec.SchedulerName = corev1.DefaultSchedulerName
	tuned.Annotations = map[string]string{v1alpha1.SysctlsAnnotation: "net.core.somaxconn=1, kernel.panic=1"}
	for want, pod := range map[string]*corev1.Pod{
		"memory requests": f.pod("probe", lent, "cpu: 1"), "schedulerName to muster": other, `"kernel.panic"`: tuned,
	} {
		if _, err := f.admit(pod); !strings.Contains(fmt.Sprint(err), want) {
			f.Errorf("got %v, want an error with %s", err, want)
		}
	}
	for _, job := range []*batchv1.Job{
		{ObjectMeta: other.ObjectMeta},
		{ObjectMeta: f.pod("probe", "a: b", "").ObjectMeta, Spec: batchv1.JobSpec{Template: corev1.PodTemplateSpec{ObjectMeta: other.ObjectMeta}}},
	} {
		job.Spec.Template.Spec = tuned.Spec
		job, err := f.Client().BatchV1().Jobs(namespace).Create(f.ctx, job, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		if f.must(err); !podclass.WantsLent(job.Spec.Template.Labels) || podloss.CountsAsFailure(job) {
			f.Errorf("a Job has the labels %v and the policy %v", job.Spec.Template.Labels, job.Spec.PodFailurePolicy)
		}
	}
}

func classes(f *fixture) {
	shop := f.start(f.pod("shop", "muster.sh/queue: web", "cpu: 1"), hasClass(v1alpha1.ClassLatencySensitive))
	f.start(f.pod("greedy", "muster.sh/queue: jobs, muster.sh/class: latency-sensitive", "cpu: 1"), hasClass(v1alpha1.ClassBatch))
	f.awaitEvent("greedy", "SettingIgnored", "The class of queue jobs is batch")

	f.queue("private", "muster.sh/granted-class: latency-sensitive, muster.sh/namespaces: other")
	intruder := f.pod("intruder", "muster.sh/queue: private, muster.sh/class: latency-sensitive", "")
	intruder.Spec.NodeName = shop.Spec.NodeName
	f.queue("web", "muster.sh/granted-class: standard")
	f.start(intruder, hasClass(v1alpha1.ClassStandard))
	f.await("shop", hasClass(v1alpha1.ClassStandard))
}

func lending(f *fixture) {
	const size = "cpu: 1, memory: 1Gi"
	nodes, err := f.Client().CoreV1().Nodes().List(f.ctx, metav1.ListOptions{})
	f.must(err)
	report := func(node int, lifetime time.Duration, evictions ...*corev1.Pod) {
		list := ""
		for _, p := range evictions {
			list += fmt.Sprintf("{uid: %q, resource: cpu},", p.UID)
		}
		f.apply(`{apiVersion: muster.sh/v1alpha1, kind: ColocationState, metadata: {name: %s}, expiresAt: %q, lentMilliCPU: 2000,
          lentMemoryMiB: 4096, evictions: [%s]}`, nodes.Items[node].Name, time.Now().Add(lifetime).Format(time.RFC3339), list)
	}
	report(0, -time.Second)
	first := f.pod("first", lent, size)
	first.Finalizers = []string{"example.com/keep"}
	f.start(first, waitsFor("waiting for lent capacity"))

	report(2, time.Hour)
	onLender := func(p *corev1.Pod) bool { return p.Spec.NodeName == nodes.Items[2].Name }
	f.start(f.pod("denied", `muster.sh/lent-capacity: "true"`, size), waitsFor("queue default does not allow lent capacity"))
	first, second := f.await("first", onLender), f.start(f.pod("second", lent, size), onLender)
	f.start(f.pod("third", lent, size), waitsFor("1 lent CPU"))
	// A gang that waits for lent capacity delays no other gang, even on its node.
	regular := f.pod("regular", "muster.sh/queue: jobs", size)
	regular.Spec.NodeSelector = map[string]string{corev1.LabelHostname: nodes.Items[2].Name}
	regular = f.start(regular, onLender)

	report(0, -time.Second, second)
	report(2, time.Hour, regular, first)
	f.await("first", podloss.Disrupted)
	f.awaitEvent("first", "Evicted", "taken back lent capacity")
	f.await("third", onLender)
	for _, name := range []string{"regular", "second"} {
		f.await(name, func(p *corev1.Pod) bool { return p.DeletionTimestamp == nil })
	}

	// A gang that waits for regular capacity does not keep later gangs from the lent capacity of its node.
	node := map[string]string{corev1.LabelHostname: nodes.Items[3].Name}
	for i, holds := range []func(*corev1.Pod) bool{testcluster.Bound, waitsFor("waiting for capacity")} {
		large := f.pod(fmt.Sprint("large-", i), "muster.sh/queue: jobs", "cpu: 100m, memory: 9Gi")
		large.Spec.NodeSelector = node
		f.start(large, holds)
	}
	report(3, time.Hour)
	f.start(f.pod("fourth", lent, size), testcluster.Bound)
}
