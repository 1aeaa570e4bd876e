package badnodes

import (
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/test/testcluster"
)

const gpuGang = `
apiVersion: batch/v1
kind: Job
metadata: {namespace: default, name: gang, annotations: {muster.sh/infrastructure-retries: "3"}}
spec:
  parallelism: 2
  completions: 2
  backoffLimit: 0
  podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
  template:
    metadata: {annotations: {muster.sh/gang-members: "2"}}
    spec:
      schedulerName: muster
      restartPolicy: Never
      containers: [{name: main, image: "` + image + `", args: [wait], resources: {limits: {nvidia.com/gpu: 1}}}]
`

func (f fixture) lostGPU(t *testing.T) {
	awaitGang := func(except []*corev1.Pod) []*corev1.Pod {
		runs := func(p *corev1.Pod) bool {
			return p.Labels[batchv1.JobNameLabel] == "gang" && testcluster.Running(p) &&
				!slices.ContainsFunc(except, func(old *corev1.Pod) bool { return old.UID == p.UID })
		}
		must(t, f.Pods.Await(f.ctx, "the gang runs", func(pods []*corev1.Pod) bool { return testcluster.Count(pods, runs) == 2 }))
		return f.Pods.List(runs)
	}
	f.apply(t, gpuGang)
	first := awaitGang(nil)
	bad := first[0].Spec.NodeName
	untracked := f.watchUntracked(t)
	must(t, f.FailGPU(bad, "0", "xid 79"))
	if first[1].Spec.NodeName != bad { // The pod can have either GPU.
		must(t, f.FailGPU(bad, "1", "lost"))
	}
	awaitGang(first)
	if !<-untracked {
		t.Error("the Job counts the peer's eviction toward its backoff")
	}
	f.requireOutput(t, "fallen", "status", "gang")
	must(t, f.Await(f.ctx, batchv1.SchemeGroupVersion.WithResource("jobs"), "gang", "the loss is recorded", func(u *unstructured.Unstructured) bool {
		return len(podloss.LossesOf(u).Times) == 1
	}))
	must(t, f.AwaitAll(f.ctx, corev1.SchemeGroupVersion.WithResource("events"), "an event explains the eviction", func(events []unstructured.Unstructured) bool {
		return slices.ContainsFunc(events, func(e unstructured.Unstructured) bool {
			message, _ := e.Object["message"].(string)
			return e.Object["reason"] == "Evicted" && strings.Contains(message, nodeeviction.GPULost.Describe())
		})
	}))
	f.awaitNode(t, bad, "the requests are withdrawn", func(n *corev1.Node) bool { return n.Annotations[nodeeviction.Annotation] == "" })
}

// watchUntracked reports whether the first pod of the gang that is deleted has already lost its tracking finalizer.
func (f fixture) watchUntracked(t *testing.T) <-chan bool {
	w, err := f.Client().CoreV1().Pods("default").Watch(f.ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=gang"})
	must(t, err)
	t.Cleanup(w.Stop)
	result := make(chan bool, 1)
	go func() {
		defer close(result)
		for e := range w.ResultChan() {
			if p, ok := e.Object.(*corev1.Pod); ok && p.DeletionTimestamp != nil {
				result <- len(p.Finalizers) == 0
				return
			}
		}
	}()
	return result
}
