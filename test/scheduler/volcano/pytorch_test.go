package volcano

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

var pyTorchJobs = kubeflow.SchemeGroupVersion.WithResource(kubeflow.PyTorchJobPlural)

// wait is the init container in which workers wait for the master. The operator's default needs an image that the nodes
// lack.
const wait = `
- name: wait
  image: %s
  imagePullPolicy: Never
  command: [sh, -c, "until getent hosts {{.MasterAddr}}; do sleep 1; done"]
`

// steps is the number of training steps.
const steps = 300

func TestPyTorchTrains(t *testing.T) {
	if os.Getenv("MUSTER_TEST_PYTORCH") == "" {
		slowtest.SkipBecause(t, "fetches 3 GB of libraries and trains for minutes: set MUSTER_TEST_PYTORCH=1 to run it")
	}
	ctx := testcluster.Within(t, time.Hour) // The first run spends most of this time on builds and downloads.
	template := filepath.Join(t.TempDir(), "wait.yaml")
	operator := testcluster.TrainingOperator
	operator.Args = []string{"--pytorch-init-container-template-file=" + template}
	spec := testcluster.RealSpec{Nodes: 2, Config: chartConfig(t)}
	spec.Programs, spec.Manifest = testcluster.Programs(ctx, t, operator)
	tr, c := testcluster.StartTraining(ctx, t, "pytorch", spec)
	must(t, os.WriteFile(template, fmt.Appendf(nil, wait, tr.Image), 0o600))

	dir := tr.Folder(t, "train")
	job, err := runtime.DefaultUnstructuredConverter.ToUnstructured(pyTorchJob(tr, dir))
	must(t, err)
	must(t, c.Apply(ctx, &unstructured.Unstructured{Object: job}))
	testcluster.AwaitFile(ctx, t, dir, "checkpoint")
	must(t, c.Client().CoreV1().Pods(testcluster.Namespace).Delete(ctx, "train-worker-1", metav1.DeleteOptions{GracePeriodSeconds: ptr.To[int64](0)}))
	must(t, c.Await(ctx, pyTorchJobs, "train", "it has succeeded", succeeded))
	starts := 0
	for _, l := range testcluster.RequireFallingLoss(t, dir, steps) {
		if l.Step == 0 {
			starts++
		}
	}
	if starts != 1 {
		t.Errorf("training started %d times and did not resume from the checkpoint", starts)
	}
	c.RequireNoFault(t, 0)
}

// pyTorchJob returns a job with a master and two workers, which names no scheduler.
func pyTorchJob(tr *testcluster.Training, dir string) *kubeflow.PyTorchJob {
	replicas := func(n int32) *kubeflow.ReplicaSpec {
		return &kubeflow.ReplicaSpec{
			Replicas: &n, RestartPolicy: kubeflow.RestartPolicyOnFailure,
			Template: corev1.PodTemplateSpec{Spec: tr.Pod(kubeflow.PyTorchJobDefaultContainerName, dir)},
		}
	}
	return &kubeflow.PyTorchJob{
		TypeMeta:   metav1.TypeMeta{APIVersion: kubeflow.SchemeGroupVersion.String(), Kind: kubeflow.PyTorchJobKind},
		ObjectMeta: metav1.ObjectMeta{Namespace: testcluster.Namespace, Name: "train"},
		Spec: kubeflow.PyTorchJobSpec{PyTorchReplicaSpecs: map[kubeflow.ReplicaType]*kubeflow.ReplicaSpec{
			kubeflow.PyTorchJobReplicaTypeMaster: replicas(1), kubeflow.PyTorchJobReplicaTypeWorker: replicas(2),
		}},
	}
}

func succeeded(u *unstructured.Unstructured) bool {
	conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
	for _, c := range conditions {
		if c := c.(map[string]any); c["type"] == string(kubeflow.JobSucceeded) {
			return c["status"] == string(corev1.ConditionTrue)
		}
	}
	return false
}
