package volcano

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

var rayClusters = schema.GroupVersionResource{Group: "ray.io", Version: "v1", Resource: "rayclusters"}

// TestTheExamplesOfOperatorsRun takes the examples from the operators' own modules.
func TestTheExamplesOfOperatorsRun(t *testing.T) {
	slowtest.Skip(t)
	spec := spec(t)
	var manifest []byte
	spec.Programs, manifest = testcluster.Programs(t.Context(), t, testcluster.KubeRay, testcluster.TrainingOperator, testcluster.MPIOperator, testcluster.JobSet, testcluster.Trainer)
	spec.Manifest = append(spec.Manifest, manifest...)
	ctx, c := testcluster.Start(t, spec)
	t.Run("KubeRay's RayClusters are scheduled as gangs", func(t *testing.T) { rayClustersRun(ctx, t, c) })
	t.Run("the training operator's PyTorchJob starts", func(t *testing.T) { pyTorchJobRuns(ctx, t, c) })
	t.Run("mpi-operator's MPIJobs are scheduled as gangs", func(t *testing.T) { mpiJobsRun(ctx, t, c) })
	t.Run("Trainer's TrainJobs are scheduled as gangs", func(t *testing.T) { trainJobsRun(ctx, t, c) })
	c.RequireNoFault(t, 0)
}

// rayClustersRun submits KubeRay's example twice, to a queue that fits one RayCluster.
func rayClustersRun(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	example := func() []*unstructured.Unstructured {
		return objects(t, testcluster.KubeRay.Files(ctx, t, "config/samples/ray-cluster.volcano-scheduler-queue.yaml"), "Queue", "RayCluster")
	}
	first, second := example(), example()
	must(t, c.Apply(ctx, first...))
	must(t, c.AwaitPhase(ctx, "ray-test-cluster-0-pg", volcano.PodGroupRunning))
	second[1].SetName("test-cluster-1")
	must(t, c.Apply(ctx, second...))
	must(t, c.Await(ctx, testcluster.PodGroups, "ray-test-cluster-1-pg", "it reports why it waits", testcluster.HasConditionMessage("kuberay-test-queue")))
	must(t, c.Dynamic.Resource(rayClusters).Namespace(testcluster.Namespace).Delete(ctx, first[1].GetName(), metav1.DeleteOptions{}))
	must(t, c.AwaitPhase(ctx, "ray-test-cluster-1-pg", volcano.PodGroupRunning))
}

func pyTorchJobRuns(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	jobs := objects(t, testcluster.TrainingOperator.Files(ctx, t, "examples/pytorch/simple.yaml"), "PyTorchJob")
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: jobs[0].GetNamespace()}}
	_, err := c.Client().CoreV1().Namespaces().Create(ctx, namespace, metav1.CreateOptions{})
	must(t, err)
	must(t, c.Apply(ctx, jobs...))
	must(t, c.Pods.Await(ctx, "the master and its worker run", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, func(p *corev1.Pod) bool { return p.Namespace == namespace.Name && testcluster.Running(p) }) == 2
	}))
}

func objects(t *testing.T, texts [][]byte, kinds ...string) (all []*unstructured.Unstructured) {
	t.Helper()
	for _, text := range texts {
		found, err := testcluster.Objects(string(text), kinds...)
		must(t, err)
		all = append(all, found...)
	}
	return all
}
