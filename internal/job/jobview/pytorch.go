package jobview

import (
	"cmp"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
)

// PyTorch is the kind of PyTorchJobs, which Kubeflow's training operator runs.
var PyTorch = kubeflowKind(&Kind{
	Name: "pytorch", API: kubeflow.PyTorchJobKind, External: true,
	Title: "PyTorch job", Caption: "PyTorch",
	typed:     lenient.Reader[kubeflow.PyTorchJob](),
	Container: func(*corev1.Pod) string { return kubeflow.PyTorchJobDefaultContainerName },
	complete:  completeQueue,
	lead:      []string{"master-0", "worker-0"},
}, "pytorchReplicaSpecs", func(o client.Object) training {
	job := o.(*kubeflow.PyTorchJob)
	return training{&job.Spec.RunPolicy, job.Spec.PyTorchReplicaSpecs, &job.Status}
})

// The paths of the PyTorchJob fields that name a queue. The training operator copies the first field only to a Volcano
// PodGroup, and the second field also to a coscheduling PodGroup. The operator copies no labels to the PodGroup.
var (
	trainingQueueField      = []string{"spec", "runPolicy", "schedulingPolicy", "queue"}
	trainingQueueAnnotation = []string{"metadata", "annotations", volcanoQueue}
)

// completeQueue sets the job's queue in both queue fields of a PyTorchJob, so that the job is charged to the queue with
// either a Volcano or a coscheduling PodGroup.
func completeQueue(o *unstructured.Unstructured, _ string) error {
	queue := cmp.Or(stringAt(o, trainingQueueField...), o.GetLabels()[v1alpha1.QueueLabel], stringAt(o, trainingQueueAnnotation...),
		queueOfSets(training{replicas: decode[kubeflow.PyTorchJob](o).Spec.PyTorchReplicaSpecs}.podSets("")))
	if queue == "" {
		return nil
	}
	return cmp.Or(unstructured.SetNestedField(o.Object, queue, trainingQueueField...),
		unstructured.SetNestedField(o.Object, queue, trainingQueueAnnotation...))
}
