package plan

import (
	"fmt"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/nodeeviction"
)

// replicaTypes lists all replica types, the most essential first. If a job may start with only some of its replicas,
// the types at the end of this list are left out first.
var replicaTypes = []kubeflow.ReplicaType{
	kubeflow.TFJobReplicaTypeChief,
	kubeflow.TFJobReplicaTypeMaster,
	kubeflow.TFJobReplicaTypePS,
	kubeflow.TFJobReplicaTypeWorker,
	kubeflow.TFJobReplicaTypeEval,
}

// role is a replica type of a job, with its pods.
type role struct {
	kind kubeflow.ReplicaType
	spec *kubeflow.ReplicaSpec
	pods []*corev1.Pod // by index; nil for a replica without a pod
	// states holds the state of each replica. A replica that has succeeded may no longer have a pod.
	states []podState
}

// rolesOf returns the roles of a job, which must be valid and have its defaults applied.
func rolesOf(job *kubeflow.TFJob, pods []*corev1.Pod) []role {
	named := make(map[string]*corev1.Pod, len(pods))
	for _, pod := range pods {
		named[pod.Name] = pod
	}
	done := successesOf(job)
	var roles []role
	for _, kind := range replicaTypes {
		spec := job.Spec.TFReplicaSpecs[kind]
		if spec == nil {
			continue
		}
		r := role{kind: kind, spec: spec, pods: make([]*corev1.Pod, *spec.Replicas), states: make([]podState, *spec.Replicas)}
		for index := range r.pods {
			r.pods[index] = named[r.podName(job, index)]
			r.states[index] = stateOf(r.pods[index])
		}
		done.mark(&r)
		roles = append(roles, r)
	}
	return roles
}

// podName returns the name of a replica's pod and Service.
func (r *role) podName(job *kubeflow.TFJob, index int) string {
	return fmt.Sprintf("%s-%s-%d", job.Name, lower(r.kind), index)
}

func (r *role) in(s podState) int {
	n := 0
	for _, state := range r.states {
		if state == s {
			n++
		}
	}
	return n
}

// podsIn returns the existing pods of the replicas in a state.
func (r *role) podsIn(s podState) []*corev1.Pod {
	var pods []*corev1.Pod
	for index, pod := range r.pods {
		if pod != nil && r.states[index] == s {
			pods = append(pods, pod)
		}
	}
	return pods
}

// members returns the number of replicas that have a pod or need one.
func (r *role) members() int {
	return len(r.pods) - r.in(succeeded) + len(r.podsIn(succeeded))
}

// lead returns the role that must finish for the job to succeed: the chief or master if the job has one, and otherwise
// the workers.
func lead(roles []role) *role {
	var workers *role
	for i, r := range roles {
		if kubeflow.IsChiefOrMaster(r.kind) {
			return &roles[i]
		}
		if r.kind == kubeflow.TFJobReplicaTypeWorker {
			workers = &roles[i]
		}
	}
	return workers
}

// podState is the state of a replica. It is derived from the replica's pod while the pod exists.
type podState int

const (
	absent podState = iota
	// waiting means that the pod has not run yet, or its node is unreachable.
	waiting
	running
	succeeded
	// failed means that the pod failed by itself.
	failed
	// lost means that the pod was evicted, preempted, lost with its node, or rejected by the kubelet.
	lost
	// leaving means that the pod is being deleted; its name is free once it is gone. Its exit code is ignored, because
	// a process that exits with 0 when terminated has not finished its work.
	leaving
)

func stateOf(pod *corev1.Pod) podState {
	switch {
	case pod == nil:
		return absent
	case nodeeviction.ExceededShare(pod) != nil:
		return failed
	case pod.DeletionTimestamp != nil:
		return leaving
	case pod.Status.Phase == corev1.PodSucceeded && podloss.Interrupted(pod, nil):
		return lost
	case pod.Status.Phase == corev1.PodSucceeded:
		return succeeded
	case pod.Status.Phase == corev1.PodFailed && podloss.Disrupted(pod):
		return lost
	case pod.Status.Phase == corev1.PodFailed:
		return failed
	case pod.Status.Phase == corev1.PodRunning:
		return running
	default:
		return waiting
	}
}

// noExitCode is the placeholder for a container without an exit code. It counts as a retryable code.
const noExitCode = 0xbeef

// exitCode returns the exit code of the training container, or noExitCode.
func exitCode(pod *corev1.Pod) int32 {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == kubeflow.TFJobDefaultContainerName && status.State.Terminated != nil {
			return status.State.Terminated.ExitCode
		}
	}
	return noExitCode
}

// retries reports whether a failed pod of the role is replaced.
func (r *role) retries(pod *corev1.Pod) bool {
	switch r.spec.RestartPolicy {
	case kubeflow.RestartPolicyAlways, kubeflow.RestartPolicyOnFailure:
		return true
	case kubeflow.RestartPolicyExitCode:
		return exitCode(pod) >= 128 || nodeeviction.ExceededShare(pod) != nil
	default:
		return false
	}
}

// ownerOf returns the owner references that make the job the controller of an object.
func ownerOf(job *kubeflow.TFJob) []metav1.OwnerReference {
	return []metav1.OwnerReference{*metav1.NewControllerRef(job, kubeflow.SchemeGroupVersion.WithKind(kubeflow.TFJobKind))}
}
