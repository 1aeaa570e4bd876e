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

	"muster.sh/muster/internal/dev/sparkdist"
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

func (f *fixture) evictsAFinishedPod(ctx context.Context, t *testing.T) {
	must(t, f.submit(ctx, jobview.BatchJob, fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {name: finished}, spec: {template: {spec: {
  restartPolicy: Never, terminationGracePeriodSeconds: 15, containers: [{name: main, image: %q, command: ["true"]}],
  initContainers: [{name: slow, image: %[1]q, restartPolicy: Always, command: [sleep, "10000"]}]}}}}`, sparkdist.NotebookImage)))
	var pod string
	must(t, f.Pods.Await(ctx, "the work is done", func(pods []*corev1.Pod) bool {
		return slices.ContainsFunc(pods, func(p *corev1.Pod) bool {
			pod = p.Name
			return p.Labels[batchv1.JobNameLabel] == "finished" && len(p.Status.ContainerStatuses) > 0 && p.Status.ContainerStatuses[0].State.Terminated != nil
		})
	}))
	must(t, f.Client().PolicyV1().Evictions(testcluster.Namespace).Evict(ctx, &policyv1.Eviction{
		ObjectMeta: metav1.ObjectMeta{Namespace: testcluster.Namespace, Name: pod},
	}))
	_, err := run(ctx, "", "wait", "-n", testcluster.Namespace, "job/finished")
	must(t, err)
	for _, p := range f.Pods.List(func(p *corev1.Pod) bool { return p.Labels[batchv1.JobNameLabel] == "finished" && p.Name != pod }) {
		t.Errorf("pod %s has repeated the work", p.Name)
	}
}

// exceedsStorageAndExitsWithZero checks that such a job has failed, also after its pod is gone.
func (f *fixture) exceedsStorageAndExitsWithZero(ctx context.Context, t *testing.T) {
	const (
		template = `{spec: {restartPolicy: Never,
  containers: [{name: tensorflow, image: %q, command: [sh, -c, %q], resources: {limits: {ephemeral-storage: 5Mi}}}]}}`
		job   = `{apiVersion: batch/v1, kind: Job, metadata: %s, spec: {template: %s}}`
		tfJob = `{apiVersion: kubeflow.org/v1, kind: TFJob, metadata: {name: filling-tf},
  spec: {runPolicy: {cleanPodPolicy: All}, tfReplicaSpecs: {Worker: {restartPolicy: Never, template: %s}}}}`
		fill = "trap 'exit 0' TERM; head -c 30000000 /dev/zero > /tmp/full; while true; do sleep 0.1; done"
	)
	submitDependent := func(name, upstream string) {
		metadata := fmt.Sprintf("{name: %s, annotations: {muster.sh/after: %s}}", name, upstream)
		must(t, f.submit(ctx, jobview.BatchJob, fmt.Sprintf(job, metadata, fmt.Sprintf(template, sparkdist.NotebookImage, "true"))))
	}
	expectFailure := func(name, part string) {
		if _, err := run(ctx, "", "wait", "-n", testcluster.Namespace, name); err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%s has the result %v, want an error with %q", name, err, part)
		}
	}
	filling := fmt.Sprintf(template, sparkdist.NotebookImage, fill)
	must(t, f.submit(ctx, jobview.BatchJob, fmt.Sprintf(job, "{name: filling}", filling)))
	must(t, f.submit(ctx, jobview.TensorFlow, fmt.Sprintf(tfJob, filling)))
	submitDependent("after-filling", "filling")
	submitDependent("after-filling-tf", "filling-tf")
	expectFailure("job/after-filling", "job/filling")
	expectFailure("job/after-filling-tf", "filling-tf")
	expectFailure("job/filling", "exited with 0 only because it was evicted")
	must(t, f.Client().CoreV1().Pods(testcluster.Namespace).DeleteCollection(ctx, metav1.DeleteOptions{},
		metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=filling"}))
	submitDependent("later", "filling")
	expectFailure("job/later", "job/filling")
}
