package jobview

import (
	"cmp"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
)

// TensorFlow is the kind of TFJobs.
var TensorFlow = kubeflowKind(&Kind{
	Name: "tf", API: kubeflow.TFJobKind,
	Title: "TensorFlow job", Caption: "TensorFlow",
	typed:     lenient.Reader[kubeflow.TFJob](),
	Container: func(*corev1.Pod) string { return kubeflow.TFJobDefaultContainerName },
	lead:      []string{"chief-0", "master-0", "worker-0"},
}, "tfReplicaSpecs", func(o client.Object) training {
	job := o.(*kubeflow.TFJob)
	return training{&job.Spec.RunPolicy, job.Spec.TFReplicaSpecs, &job.Status}
})

// TFJobQueue returns the queue name that is set in a TFJob, or "". The TFJob operator charges all of the job's pods to
// that queue.
func TFJobQueue(job *kubeflow.TFJob) string {
	if policy := job.Spec.RunPolicy.SchedulingPolicy; policy != nil && policy.Queue != "" {
		return policy.Queue
	}
	return cmp.Or(job.Labels[v1alpha1.QueueLabel], queueOfSets(training{replicas: job.Spec.TFReplicaSpecs}.podSets("")))
}
