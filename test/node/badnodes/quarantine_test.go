package badnodes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/kube/nodequarantine"
)

// victim is a Job that fails on one node. It prefers that node, as a job does if the node is the best fit.
const victim = `
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: batch/v1
kind: Job
metadata: {namespace: %[1]s, name: train}
spec:
  template:
    metadata: {labels: {muster.sh/queue: default}}
    spec:
      schedulerName: muster
      restartPolicy: Never
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 1, preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%[2]s]}]}}
      containers:
        - name: main
          image: ` + image + `
          args: [$(NODE), %[2]s]
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
`

func (f fixture) quarantine(t *testing.T) {
	bad := f.RealNodes()[0]
	failJobs := func(namespaces ...string) *corev1.Node {
		for _, namespace := range namespaces {
			f.apply(t, fmt.Sprintf(victim, namespace, bad))
		}
		f.awaitNode(t, bad, "it is tainted", func(n *corev1.Node) bool { return nodequarantine.Read(n).Effect != "" })
		must(t, f.Restart(f.ctx, localcluster.OperatorsComponent))
		return f.awaitNode(t, bad, "it is quarantined", func(n *corev1.Node) bool { return nodequarantine.Read(n).IsOpen() })
	}
	isReleased := func(n *corev1.Node) bool { s := nodequarantine.Read(n); return s.Effect == "" && !s.IsOpen() }

	failJobs("team-a", "team-b")
	f.requireViews(t, bad)
	f.requireOutput(t, "Released node", "nodes", "release", bad)
	f.awaitNode(t, bad, "the release is recorded", isReleased)
	f.requireOutput(t, "is not quarantined", "nodes", "release", bad)
	events := corev1.SchemeGroupVersion.WithResource("events")
	must(t, f.AwaitAll(f.ctx, events, "the release has an event", func(all []unstructured.Unstructured) bool {
		return slices.ContainsFunc(all, func(e unstructured.Unstructured) bool { return e.Object["reason"] == "NodeReleased" })
	}))

	n := failJobs("team-c", "team-d")
	state, base := nodequarantine.Read(n), client.MergeFrom(n.DeepCopy())
	if state.Relapses != 1 || state.Jobs != 2 {
		t.Errorf("the second quarantine is %+v", state)
	}
	state.NextProbe = state.Since
	must(t, state.Write(n))
	patch, err := base.Data(n)
	must(t, err)
	_, err = f.Client().CoreV1().Nodes().Patch(f.ctx, bad, types.MergePatchType, patch, metav1.PatchOptions{})
	must(t, err)
	f.awaitNode(t, bad, "the probe releases it", isReleased)
}

func (f fixture) requireViews(t *testing.T, bad string) {
	pod := f.Pod("pinned", 1, 0)
	pod.Labels, pod.Spec.NodeSelector = map[string]string{"muster.sh/queue": "default"}, map[string]string{corev1.LabelHostname: bad}
	pod.Spec.Containers[0].Image = image
	must(t, f.CreatePod(f.ctx, pod))
	must(t, f.Pods.Await(f.ctx, "the pod waits for the node", func(pods []*corev1.Pod) bool {
		return slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.Name == pod.Name && len(p.Status.Conditions) > 0 })
	}))
	const evidence = "2 jobs of 2 namespaces failed"
	f.requireOutput(t, "quarantined after job failures", "explain", pod.Name)
	f.requireOutput(t, "quarantined: "+evidence, "nodes")
	f.requireOutput(t, "A probe is due", "nodes", bad)
	f.requireOutput(t, evidence, "doctor")
	body, err := f.Client().CoreV1().RESTClient().Get().AbsPath("/apis/visibility.muster.sh/v1alpha1/nodes", bad).DoRaw(f.ctx)
	if text := string(body); err != nil || !strings.Contains(text, `"Quarantined"`) || !strings.Contains(text, evidence) {
		t.Errorf("the scheduler reports %s, error %v", body, err)
	}
	must(t, f.Client().CoreV1().Pods(pod.Namespace).Delete(f.ctx, pod.Name, metav1.DeleteOptions{}))
}

func (f fixture) policy(t *testing.T) {
	config := f.RESTConfig()
	config.Impersonate.UserName = localcluster.OperatorsComponent
	nodes := kubernetes.NewForConfigOrDie(config).CoreV1().Nodes()
	for patch, isAllowed := range map[string]bool{
		`{"spec":{"taints":[{"key":"muster.sh/quarantine","effect":"NoSchedule"}]}}`:                true,
		`{"metadata":{"annotations":{"muster.sh/quarantine":"{}"}}}`:                                true,
		`{"spec":{"taints":[{"key":"muster.sh/quarantine","effect":"NoExecute"}]}}`:                 false,
		`{"spec":{"taints":[{"key":"other","effect":"NoSchedule"}]}}`:                               false,
		`{"spec":{"unschedulable":true}}`:                                                           false,
		`{"metadata":{"labels":{"a":"b"}}}`:                                                         false,
		`{"metadata":{"annotations":{"muster.sh/evictions":"{}"}}}`:                                 false,
		`{"metadata":{"finalizers":["example.com/a"]}}`:                                             false,
		`{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Node","name":"a","uid":"a"}]}}`: false,
	} {
		_, err := nodes.Patch(f.ctx, f.RealNodes()[1], types.MergePatchType, []byte(patch), metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
		if isAllowed != (err == nil) || err != nil && !strings.Contains(err.Error(), "may change only") {
			t.Errorf("%s: error %v", patch, err)
		}
	}
}
