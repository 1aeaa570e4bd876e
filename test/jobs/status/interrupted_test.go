package status

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/kubectl/pkg/util/podutils"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/jobview/jobviewtest"
	"muster.sh/muster/test/testcluster"
)

// evictsAPodThatExitsWithZero checks that the pod runs again, instead of completing its Job and releasing a dependent job.
// The same holds for a deletion, which uses the only retry.
func (f *fixture) evictsAPodThatExitsWithZero(ctx context.Context, t *testing.T) {
	graceful := &jobviewtest.Mishap{
		Script: "trap 'exit 0' TERM; touch /tmp/ready; while true; do sleep 1 || true; done", Container: "readinessProbe: {exec: {command: [cat, /tmp/ready]}}",
	}
	template := strings.Replace(podTemplate(graceful, "main"), "terminationGracePeriodSeconds: 0", "terminationGracePeriodSeconds: 30", 1)
	must(t, f.submit(ctx, jobview.BatchJob, fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {name: graceful},
  spec: {backoffLimit: 1, template: %s}}`, template)))
	must(t, f.submit(ctx, jobview.BatchJob, fmt.Sprintf(`{apiVersion: batch/v1, kind: Job,
  metadata: {name: dependent, annotations: {muster.sh/after: graceful}}, spec: {template: %s}}`, template)))
	var first, next *corev1.Pod
	awaitOther := func(into **corev1.Pod) {
		must(t, f.Pods.Await(ctx, "a new pod is ready", func(pods []*corev1.Pod) bool {
			i := slices.IndexFunc(pods, func(p *corev1.Pod) bool {
				job := p.Labels[batchv1.JobNameLabel]
				return (job == "graceful" || job == "dependent") && podutils.IsPodReady(p) && (first == nil || p.UID != first.UID)
			})
			if i >= 0 {
				*into = pods[i]
			}
			return i >= 0
		}))
	}
	awaitOther(&first)
	must(t, f.Client().PolicyV1().Evictions(testcluster.Namespace).Evict(ctx, &policyv1.Eviction{
		ObjectMeta: metav1.ObjectMeta{Namespace: testcluster.Namespace, Name: first.Name},
	}))
	if awaitOther(&next); next.Labels[batchv1.JobNameLabel] != "graceful" {
		t.Fatalf("pod %s started after the eviction of %s", next.Name, first.Name)
	}
	first = next
	must(t, f.Client().CoreV1().Pods(testcluster.Namespace).Delete(ctx, first.Name, metav1.DeleteOptions{}))
	if awaitOther(&next); next.Labels[batchv1.JobNameLabel] != "graceful" {
		t.Errorf("pod %s started after the deletion of %s", next.Name, first.Name)
	}
}
