package volcano

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/test/testcluster"
)

func mpiJobsRun(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	startWholeOrWait(ctx, t, c, schema.GroupVersionResource{Group: "kubeflow.org", Version: "v2beta1", Resource: "mpijobs"}, func() *unstructured.Unstructured {
		return objects(t, testcluster.MPIOperator.Files(ctx, t, "examples/v2beta1/pi/pi.yaml"), "MPIJob")[0]
	}, "spec", "mpiReplicaSpecs", "Worker", "replicas")
}

func trainJobsRun(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	example := testcluster.Trainer.Files(ctx, t, "examples/yaml/04-volcano-integration.yaml")
	runtime := objects(t, example, "ClusterTrainingRuntime")[0]
	complete(t, runtime)
	must(t, c.Apply(ctx, runtime))
	startWholeOrWait(ctx, t, c, schema.GroupVersionResource{Group: "trainer.kubeflow.org", Version: "v1alpha1", Resource: "trainjobs"}, func() *unstructured.Unstructured {
		return objects(t, example, "TrainJob")[0]
	}, "spec", "trainer", "numNodes")
}

// complete sets the scheduler name volcano in a runtime's pods, which the example leaves to the user. It also sets the
// defaults of JobSet's webhook.
func complete(t *testing.T, runtime *unstructured.Unstructured) {
	t.Helper()
	set := func(object map[string]any, value any, path ...string) {
		must(t, unstructured.SetNestedField(object, value, path...))
	}
	spec, _, err := unstructured.NestedMap(runtime.Object, "spec", "template", "spec")
	must(t, err)
	set(spec, "All", "successPolicy", "operator")
	set(spec, true, "network", "enableDNSHostnames")
	jobs, _, err := unstructured.NestedSlice(spec, "replicatedJobs")
	must(t, err)
	for _, item := range jobs {
		if job, ok := item.(map[string]any); ok {
			set(job, "Indexed", "template", "spec", "completionMode")
			set(job, "OnFailure", "template", "spec", "template", "spec", "restartPolicy")
			set(job, "volcano", "template", "spec", "template", "spec", "schedulerName")
		}
	}
	set(spec, jobs, "replicatedJobs")
	set(runtime.Object, spec, "spec", "template", "spec")
}

// startWholeOrWait submits an example unchanged, and then two larger copies of which only one fits. workers is the
// field path of the worker count.
func startWholeOrWait(ctx context.Context, t *testing.T, c *testcluster.Cluster, kind schema.GroupVersionResource, example func() *unstructured.Unstructured, workers ...string) {
	large := func(name string) string {
		job := example()
		job.SetName(job.GetName() + name)
		must(t, unstructured.SetNestedField(job.Object, int64(12), workers...))
		must(t, c.Apply(ctx, job))
		return job.GetName()
	}
	small := example()
	must(t, c.Apply(ctx, small))
	must(t, c.AwaitPhase(ctx, small.GetName(), volcano.PodGroupRunning))
	first := large("-first")
	must(t, c.AwaitPhase(ctx, first, volcano.PodGroupRunning))
	second := large("-second")
	must(t, c.Await(ctx, testcluster.PodGroups, second, "it reports why it waits", testcluster.HasConditionMessage("waiting for capacity")))
	started := c.Pods.List(func(p *corev1.Pod) bool { return testcluster.MemberOf(p, second) && testcluster.Bound(p) })
	if len(started) > 0 {
		t.Errorf("%d pods of a waiting gang are bound", len(started))
	}
	jobs := c.Dynamic.Resource(kind).Namespace(testcluster.Namespace)
	must(t, jobs.Delete(ctx, first, metav1.DeleteOptions{}))
	must(t, c.AwaitPhase(ctx, second, volcano.PodGroupRunning))
	must(t, jobs.DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{})) // The next jobs need the capacity.
}
