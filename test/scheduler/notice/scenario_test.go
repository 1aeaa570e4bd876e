package notice

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	watchtools "k8s.io/client-go/tools/watch"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/test/testcluster"
)

// members is the number of pods of each victim and of the preemptor.
const members = 2

// scenario is the state of one test.
type scenario struct {
	*testing.T
	*testcluster.Cluster
	ctx context.Context
}

func (s *scenario) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *scenario) parse(manifest string) []*unstructured.Unstructured {
	s.Helper()
	objects, err := testcluster.Objects(manifest)
	s.must(err)
	return objects
}

func (s *scenario) read(file string) []*unstructured.Unstructured {
	s.Helper()
	text, err := os.ReadFile(file)
	s.must(err)
	return s.parse(string(text))
}

// grantNotice sets the notice period of the queue that all jobs use.
func (s *scenario) grantNotice(period string) {
	s.Helper()
	queue := testcluster.Examples(s.T, "../../../docs/guides/checkpoints.md", "Queue")[0]
	queue.SetAnnotations(map[string]string{v1alpha1.QueueNoticeAnnotation: period})
	s.must(s.Apply(s.ctx, queue))
}

const urgentClass = `
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: urgent}
value: 1000
`

const urgentJob = `
apiVersion: batch/v1
kind: Job
metadata: {name: %[1]s}
spec:
  parallelism: 2
  template:
    metadata:
      labels: {app: %[1]s, muster.sh/queue: training}
      annotations: {muster.sh/gang-members: "2"}
    spec:
      schedulerName: muster
      priorityClassName: urgent
      restartPolicy: Never
      containers: [{name: main, image: "muster.local/pause:1", resources: {requests: {cpu: 1500m}}}]
`

// preempt submits a Job that shares no node with a victim, and returns a function that deletes the Job.
func (s *scenario) preempt(name string) (cancel func()) {
	s.Helper()
	s.must(s.Apply(s.ctx, s.parse(fmt.Sprintf(urgentJob, name))...))
	return func() { s.deleteJob(name) }
}

// deleteJob deletes a Job, and waits until its pods are gone.
func (s *scenario) deleteJob(name string) {
	s.Helper()
	background := metav1.DeletePropagationBackground
	s.must(s.Client().BatchV1().Jobs(testcluster.Namespace).Delete(s.ctx, name, metav1.DeleteOptions{PropagationPolicy: &background}))
	s.awaitGone(name)
}

func (s *scenario) awaitGone(name string) {
	s.Helper()
	s.must(s.Pods.Await(s.ctx, "the pods of "+name+" are gone", func(pods []*corev1.Pod) bool {
		return !slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.Labels["app"] == name })
	}))
}

// awaitPods waits until a job has all its pods in a state, and returns them. It ignores deleted pods.
func (s *scenario) awaitPods(app, state string, matches func(*corev1.Pod) bool) (found []*corev1.Pod) {
	s.Helper()
	s.must(s.Pods.Await(s.ctx, "the pods of "+app+" are "+state, func(pods []*corev1.Pod) bool {
		found = slices.DeleteFunc(slices.Clone(pods), func(p *corev1.Pod) bool { return p.Labels["app"] != app || isDeleted(p) || !matches(p) })
		return len(found) == members
	}))
	return found
}

// awaitVersion returns the first later version of a pod that matches, even if the pod has changed again.
func (s *scenario) awaitVersion(pod *corev1.Pod, matches func(*corev1.Pod) bool) *corev1.Pod {
	s.Helper()
	versions, err := s.Client().CoreV1().Pods(pod.Namespace).Watch(s.ctx, metav1.SingleObject(pod.ObjectMeta))
	s.must(err)
	event, err := watchtools.UntilWithoutRetry(s.ctx, versions, func(e watch.Event) (bool, error) {
		p, ok := e.Object.(*corev1.Pod)
		return ok && p.UID == pod.UID && matches(p), nil
	})
	s.must(err)
	return event.Object.(*corev1.Pod)
}

// awaitEvent waits for an event about the named object.
func (s *scenario) awaitEvent(name, reason string) {
	s.Helper()
	events, err := s.Client().CoreV1().Events(testcluster.Namespace).Watch(s.ctx, metav1.ListOptions{
		FieldSelector: "involvedObject.name=" + name + ",reason=" + reason,
	})
	s.must(err)
	_, err = watchtools.UntilWithoutRetry(s.ctx, events, func(e watch.Event) (bool, error) { return e.Type == watch.Added, nil })
	s.must(err)
}

// patch changes the pods that still exist.
func (s *scenario) patch(pods []*corev1.Pod, patch string, subresources ...string) {
	s.Helper()
	for _, p := range pods {
		_, err := s.Client().CoreV1().Pods(p.Namespace).Patch(
			s.ctx, p.Name, types.StrategicMergePatchType, []byte(patch), metav1.PatchOptions{}, subresources...)
		if !apierrors.IsNotFound(err) {
			s.must(err)
		}
	}
}

func (s *scenario) annotate(pods []*corev1.Pod, key, value string) {
	s.Helper()
	s.patch(pods, fmt.Sprintf(`{"metadata": {"annotations": {%q: %q}}}`, key, value))
}

func condition(p *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, c := range p.Status.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return corev1.PodCondition{}
}

func isDeleted(p *corev1.Pod) bool { return p.DeletionTimestamp != nil }

func isReady(p *corev1.Pod) bool { return condition(p, corev1.PodReady).Status == corev1.ConditionTrue }

func hasNotice(p *corev1.Pod) bool { return p.Annotations[v1alpha1.EvictAtAnnotation] != "" }

func not(matches func(*corev1.Pod) bool) func(*corev1.Pod) bool {
	return func(p *corev1.Pod) bool { return !matches(p) }
}
