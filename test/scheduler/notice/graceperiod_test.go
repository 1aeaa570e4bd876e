package notice

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"

	"muster.sh/muster/test/testcluster"
)

// The pods of the Job have a long terminationGracePeriodSeconds, and the pods of the TFJob have a short period.
func longGracePeriods(s *scenario, job, tfJob []*corev1.Pod) {
	pods, dryRun := s.Client().CoreV1().Pods(testcluster.Namespace), []string{metav1.DryRunAll}
	short, long := ptr.To[int64](30), ptr.To[int64](3600)
	remove := func(p *corev1.Pod, grace *int64) error {
		return pods.Delete(s.ctx, p.Name, metav1.DeleteOptions{GracePeriodSeconds: grace, DryRun: dryRun})
	}
	evict := func(grace *int64) error {
		return pods.EvictV1(s.ctx, &policyv1.Eviction{
			ObjectMeta: metav1.ObjectMeta{Name: tfJob[0].Name}, DeleteOptions: &metav1.DeleteOptions{GracePeriodSeconds: grace, DryRun: dryRun},
		})
	}
	create := func(like *corev1.Pod) error {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "new"}, Spec: like.Spec}
		_, err := pods.Create(s.ctx, pod, metav1.CreateOptions{DryRun: dryRun})
		return err
	}

	cancel := s.preempt("waiting")
	noticed := s.awaitNotices(slices.Concat(job, tfJob))
	s.awaitAdmission("preemption notice", func() error { return remove(tfJob[0], long) })
	s.awaitAdmission("preemption notice", func() error { return remove(job[0], nil) })
	s.must(remove(job[0], short))
	s.must(remove(tfJob[0], nil))
	cancel()
	s.requireWithdrawal(noticed)
	s.must(remove(tfJob[0], long))

	s.deleteServiceWithNotice(job[0].Spec.NodeName)

	s.limitGracePeriods(`"60"`)
	s.awaitAdmission("at most 60", func() error { return remove(tfJob[0], long) })
	s.awaitAdmission("at most 60", func() error { return evict(long) })
	s.awaitAdmission("at most 60", func() error { return create(job[0]) })
	s.must(remove(job[0], nil))
	s.must(evict(nil))
	s.must(create(tfJob[0]))
	s.limitGracePeriods(`"invalid"`)
	s.awaitAdmission("at most 30", func() error { return create(job[0]) })
	s.limitGracePeriods("null")
	s.awaitAdmission("", func() error { return create(job[0]) })
}

// deleteServiceWithNotice requires that a pod with a notice and a long grace period is deleted with its Deployment.
func (s *scenario) deleteServiceWithNotice(node string) {
	pods, deployments := s.Client().CoreV1().Pods(testcluster.Namespace), s.Client().AppsV1().Deployments(testcluster.Namespace)
	objects, err := testcluster.Objects(`---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {
  metadata: {labels: {app: web}}, spec: {nodeName: ` + node + `, terminationGracePeriodSeconds: 3600, containers: [{name: a, image: a}]}}}}`)
	s.must(err)
	s.must(s.Apply(s.ctx, objects...))
	name := s.awaitPods("web", "ready", isReady)[0].Name
	notice := []byte(`{"status": {"conditions": [{"type": "muster.sh/PreemptionNotice", "status": "True"}]}}`)
	_, err = pods.Patch(s.ctx, name, types.StrategicMergePatchType, notice, metav1.PatchOptions{}, "status")
	s.must(err)
	s.awaitAdmission("preemption notice", func() error {
		return pods.Delete(s.ctx, name, metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}})
	})
	s.must(deployments.Delete(s.ctx, "web", metav1.DeleteOptions{}))
	s.awaitGone("web")
}

func cancelledVictim(s *scenario, _, _ []*corev1.Pod) {
	slow := s.read("testdata/victims.yaml")[1]
	remove := func() {
		s.must(s.SparkClient(s.T).Delete(s.ctx, slow))
		s.awaitGone("mnist")
	}
	slow.SetNamespace(testcluster.Namespace)
	s.must(unstructured.SetNestedField(slow.Object, int64(3600), "spec", "tfReplicaSpecs", "Worker", "template", "spec", "terminationGracePeriodSeconds"))
	remove()
	s.must(s.Apply(s.ctx, slow.DeepCopy()))
	defer remove()
	pods := s.awaitPods("mnist", "ready", isReady)

	defer s.preempt("impatient")()
	pods = s.awaitNotices(pods)
	s.muster("cancel", "mnist")
	for _, pod := range pods { // After the first deletion, the scheduler may withdraw the other notices.
		if grace := *s.awaitVersion(pod, isDeleted).DeletionGracePeriodSeconds; grace != 30 {
			s.Errorf("pod %s has a grace period of %d s, want 30 s", pod.Name, grace)
		}
	}
}

// limitGracePeriods sets the label of the namespace to a JSON value.
func (s *scenario) limitGracePeriods(value string) {
	s.Helper()
	patch := []byte(`{"metadata": {"labels": {"muster.sh/max-grace-period-seconds": ` + value + `}}}`)
	_, err := s.Client().CoreV1().Namespaces().Patch(s.ctx, testcluster.Namespace, types.MergePatchType, patch, metav1.PatchOptions{})
	s.must(err)
}

// awaitAdmission repeats a request until its error contains refusal, or until it succeeds if refusal is empty. The API server
// reads policies and namespaces from caches.
func (s *scenario) awaitAdmission(refusal string, request func() error) {
	s.Helper()
	var last error
	if wait.PollUntilContextCancel(s.ctx, 100*time.Millisecond, true, func(context.Context) (bool, error) {
		if last = request(); refusal == "" {
			return last == nil, nil
		}
		return last != nil && strings.Contains(last.Error(), refusal), nil
	}) != nil {
		s.Fatalf("got error %v, want %q", last, refusal)
	}
}
