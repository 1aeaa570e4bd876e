// Package tensorflow tests that TFJobs run as with Kubeflow's operator, start as gangs, and leave nothing behind.
package tensorflow

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/test/testcluster"
)

var tfJobs = kubeflow.SchemeGroupVersion.WithResource(kubeflow.TFJobPlural)

// Each node fits two replicas.
const (
	nodes       = 4
	shape       = "cpu=5,memory=64Gi,nvidia.com/gpu=1"
	replicaCPUs = 2
)

// scenario is one subtest on a running cluster.
type scenario struct {
	*testing.T
	*testcluster.Cluster
	ctx context.Context
}

func TestTFJobs(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: nodes, Shape: shape, Operators: true,
	})
	for _, part := range []struct {
		name string
		tell func(*scenario)
	}{
		{"upstream's samples run unmodified", samples},
		{"the example of the guide runs", exampleOfTheGuide},
		{"a job may name a scheduler that is not running", namesVolcano},
		{"a job that does not fit starts no pods", wholeOrNothing},
		{"a suspended job releases its capacity and can resume", suspendAndResume},
		{"a failed worker is retried according to its policy", failedWorker},
		{"a worker that has succeeded doesn't run again", succeededWorker},
		{"a job that is resubmitted immediately waits for its old pods", againAtOnce},
		{"a job waits for a small quota and fails if the quota requires limits", quotas},
		{"a finished job is cleaned up", cleanUp},
		{"cancel stops the parameter servers of a finished job", cancelLeftovers},
		{"invalid jobs are rejected at admission", refusedAtOnce},
		{"an invalid job reports the reason", notValid},
		{"jobs finish even if the operator is killed", killedOperator},
		{"a worker on a lost node is replaced", lostNode},
		{"a missing scheduler is reported", volcanoDoesNotAnswer},
	} {
		ran := t.Run(part.name, func(t *testing.T) { part.tell(&scenario{t, c, ctx}) })
		if !ran {
			return // Its leftovers would disturb the next scenario.
		}
	}
	c.RequireNoFault(t, 0)
}

// job returns a TFJob with the given replicas, which all request the same CPU.
func job(name string, replicas map[kubeflow.ReplicaType]int32, changes ...func(*kubeflow.TFJob)) *kubeflow.TFJob {
	j := &kubeflow.TFJob{
		TypeMeta:   metav1.TypeMeta{APIVersion: kubeflow.SchemeGroupVersion.String(), Kind: kubeflow.TFJobKind},
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: testcluster.Namespace},
		Spec:       kubeflow.TFJobSpec{TFReplicaSpecs: map[kubeflow.ReplicaType]*kubeflow.ReplicaSpec{}},
	}
	for kind, n := range replicas {
		pod := (&testcluster.Cluster{}).Pod("", replicaCPUs, 0)
		pod.Spec.Containers[0].Name = kubeflow.TFJobDefaultContainerName
		j.Spec.TFReplicaSpecs[kind] = &kubeflow.ReplicaSpec{Replicas: &n, Template: corev1.PodTemplateSpec{Spec: pod.Spec}}
	}
	for _, change := range changes {
		change(j)
	}
	return j
}

func (s *scenario) submit(j *kubeflow.TFJob) {
	s.Helper()
	if _, err := s.Dynamic.Resource(tfJobs).Namespace(j.Namespace).Create(s.ctx, s.unstructured(j), metav1.CreateOptions{}); err != nil {
		s.Fatal(err)
	}
}

func (s *scenario) unstructured(j *kubeflow.TFJob) *unstructured.Unstructured {
	s.Helper()
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(j)
	if err != nil {
		s.Fatal(err)
	}
	return &unstructured.Unstructured{Object: object}
}

// await waits until a job's last true condition has the given type.
func (s *scenario) await(name string, kind kubeflow.JobConditionType) kubeflow.JobStatus {
	s.Helper()
	var status kubeflow.JobStatus
	// Job names are unique across namespaces.
	err := s.AwaitGlobal(s.ctx, tfJobs, name, "it is "+string(kind), func(u *unstructured.Unstructured) bool {
		var j kubeflow.TFJob
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &j); err != nil {
			return false
		}
		status = j.Status
		return last(status) == kind
	})
	if err != nil {
		s.Fatal(err)
	}
	return status
}

func last(status kubeflow.JobStatus) kubeflow.JobConditionType {
	for _, c := range slices.Backward(status.Conditions) {
		if c.Status == corev1.ConditionTrue {
			return c.Type
		}
	}
	return ""
}

// awaitPods waits until n pods of a job match.
func (s *scenario) awaitPods(job, what string, n int, matches func(*corev1.Pod) bool) []*corev1.Pod {
	s.Helper()
	var found []*corev1.Pod
	err := s.Pods.Await(s.ctx, fmt.Sprintf("%d pods of %s %s", n, job, what), func(pods []*corev1.Pod) bool {
		found = nil
		for _, pod := range pods {
			if of(job)(pod) && matches(pod) {
				found = append(found, pod)
			}
		}
		return len(found) == n
	})
	if err != nil {
		s.Fatal(err)
	}
	return found
}

func of(job string) func(*corev1.Pod) bool {
	return func(pod *corev1.Pod) bool { return pod.Labels[kubeflow.JobNameLabel] == job }
}

func anyPod(*corev1.Pod) bool { return true }

func runs(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodRunning && pod.DeletionTimestamp == nil
}

func (s *scenario) awaitNoPods(job string) {
	s.Helper()
	err := s.Pods.Await(s.ctx, "no pod of "+job+" is left", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, of(job)) == 0
	})
	if err != nil {
		s.Fatal(err)
	}
}

// exit ends a pod with a code, as its kubelet does.
func (s *scenario) exit(pod *corev1.Pod, code int32) {
	s.Helper()
	pods := s.Client().CoreV1().Pods(pod.Namespace)
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		now, err := pods.Get(s.ctx, pod.Name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		now.Status.Phase = corev1.PodSucceeded
		if code != 0 {
			now.Status.Phase = corev1.PodFailed
		}
		now.Status.ContainerStatuses = []corev1.ContainerStatus{{
			Name: kubeflow.TFJobDefaultContainerName, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code}},
		}}
		_, err = pods.UpdateStatus(s.ctx, now, metav1.UpdateOptions{})
		return err
	})
	if err != nil {
		s.Fatal(err)
	}
}

// pod returns the pod whose name has the given suffix.
func (s *scenario) pod(name string) *corev1.Pod {
	s.Helper()
	found := s.Pods.List(func(pod *corev1.Pod) bool { return pod.Name == name })
	if len(found) != 1 {
		s.Fatalf("found no pod %s", name)
	}
	return found[0]
}

func (s *scenario) patch(name string, spec any) {
	s.Helper()
	text, err := json.Marshal(map[string]any{"spec": spec})
	if err != nil {
		s.Fatal(err)
	}
	if _, err := s.Dynamic.Resource(tfJobs).Namespace(testcluster.Namespace).Patch(s.ctx, name, types.MergePatchType, text, metav1.PatchOptions{}); err != nil {
		s.Fatal(err)
	}
}

// remove deletes a job, and waits until its pods are gone.
func (s *scenario) remove(namespace, name string) {
	s.Helper()
	if err := s.Dynamic.Resource(tfJobs).Namespace(namespace).Delete(s.ctx, name, metav1.DeleteOptions{}); err != nil {
		s.Fatal(err)
	}
	s.awaitNoPods(name)
}

// operators is the component that is killed.
const operators = localcluster.OperatorsComponent
