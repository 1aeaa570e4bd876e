package jobview

import (
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/loose"
)

// PyTorch is the kind of PyTorchJobs, which Kubeflow's training operator runs.
var PyTorch = kubeflowKind(&Kind{
	Name: "pytorch", API: kubeflow.PyTorchJobKind, External: true,
	typed:     loose.Reader[kubeflow.PyTorchJob](),
	Container: func(*corev1.Pod) string { return kubeflow.PyTorchJobDefaultContainerName },
	lead:      []string{"master-0", "worker-0"},
}, "pytorchReplicaSpecs", func(o client.Object) training {
	job := o.(*kubeflow.PyTorchJob)
	return training{&job.Spec.RunPolicy, job.Spec.PyTorchReplicaSpecs, &job.Status}
})
