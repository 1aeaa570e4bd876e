package plan

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/pod/podexit"
)

// Outcome is the state of a run.
type Outcome int

// The outcomes of a run.
const (
	// Waiting means that the pod has not ended, and that some of its containers are not running.
	Waiting Outcome = iota
	Running
	Succeeded
	// Failed means that a container exited with an error that the node may have caused.
	Failed
	// Interrupted means that the pod ended for a known reason, such as an eviction, a deletion or an OOM kill.
	Interrupted
)

// Run is the execution of one pod on a node.
type Run struct {
	Node      string `json:"node"`
	Namespace string `json:"namespace"`
	Pod       string `json:"pod"`
	// Job identifies the pods that fail together, across namespaces. Member identifies a pod and its retries in the job.
	Job    string `json:"job"`
	Member string `json:"member"`
	// Image identifies the content of the pod's first image, if the kubelet has reported it.
	Image   string    `json:"image,omitempty"`
	Start   time.Time `json:"start"`
	End     time.Time `json:"end"`
	Outcome Outcome   `json:"-"`
}

var (
	// jobKeys lists the labels and annotations that name a pod's job, in order of precedence.
	jobKeys = []string{
		"sparkoperator.k8s.io/app-name", "spark-app-selector", "jobset.sigs.k8s.io/jobset-name", "training.kubeflow.org/job-name",
		"scheduling.k8s.io/group-name", "scheduling.volcano.sh/group-name", "scheduling.x-k8s.io/pod-group",
	}
	// memberKeys lists the labels and annotations that distinguish the pods of a job.
	memberKeys = []string{
		"spark-role", "jobset.sigs.k8s.io/replicatedjob-name", "jobset.sigs.k8s.io/job-index", batchv1.JobCompletionIndexAnnotation,
		"training.kubeflow.org/replica-type", "training.kubeflow.org/replica-index", "volcano.sh/task-spec", "volcano.sh/task-index",
	}
)

// RunOf returns the run of a bound pod.
func RunOf(pod *corev1.Pod, now time.Time) Run {
	r := Run{
		Node: pod.Spec.NodeName, Namespace: pod.Namespace, Pod: pod.Name, Job: Digest(pod.Namespace, jobName(pod)), Member: memberOf(pod),
		Start: cmp.Or(pod.Status.StartTime, &pod.CreationTimestamp).Time,
	}
	statuses := pod.Status.ContainerStatuses
	if len(statuses) > 0 && statuses[0].ImageID != "" {
		r.Image = Digest(statuses[0].ImageID)
	}
	switch exit, isOOM := firstError(pod); {
	case podloss.Disrupted(pod):
		r.Outcome, r.End = Interrupted, podloss.At(pod)
	case pod.DeletionTimestamp != nil:
		r.Outcome, r.End = Interrupted, now
	case pod.Status.Phase == corev1.PodSucceeded:
		r.Outcome, r.End = Succeeded, podloss.At(pod)
	case pod.Status.Phase == corev1.PodFailed && (isOOM || pod.Status.Reason != "" || exit.IsZero()):
		r.Outcome, r.End = Interrupted, cmp.Or(exit, podloss.At(pod))
	case pod.Status.Phase == corev1.PodFailed:
		r.Outcome, r.End = Failed, exit
	case len(statuses) > 0 && !slices.ContainsFunc(statuses, func(s corev1.ContainerStatus) bool { return s.State.Running == nil }):
		r.Outcome = Running
		for _, s := range statuses { // Image pulls and crash loops do not count as running time.
			if started := s.State.Running.StartedAt.Time; started.After(r.Start) {
				r.Start = started
			}
		}
	}
	return r
}

// firstError returns when the first container exited with an error, and whether any container ran out of memory.
func firstError(pod *corev1.Pod) (at time.Time, isOOM bool) {
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if end := s.State.Terminated; end != nil && end.ExitCode != 0 {
			isOOM = isOOM || podexit.KindOf(end) == podexit.OutOfMemory
			if at.IsZero() || end.FinishedAt.Time.Before(at) {
				at = end.FinishedAt.Time
			}
		}
	}
	return at, isOOM
}

func jobName(pod *corev1.Pod) string {
	for _, key := range jobKeys {
		if name := cmp.Or(pod.Labels[key], pod.Annotations[key]); name != "" {
			return name
		}
	}
	if group := pod.Spec.SchedulingGroup; group != nil && group.PodGroupName != nil {
		return *group.PodGroupName
	}
	if owner := metav1.GetControllerOf(pod); owner != nil {
		return string(owner.UID)
	}
	return pod.Name
}

// memberOf includes the images and commands, so that a corrected job does not count as a retry.
func memberOf(pod *corev1.Pod) string {
	var parts []string
	for _, key := range memberKeys {
		parts = append(parts, cmp.Or(pod.Labels[key], pod.Annotations[key]))
	}
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		parts = slices.Concat(parts, []string{c.Image}, c.Command, c.Args)
	}
	return Digest(parts...)
}

// Digest returns an identifier of fixed length for the parts.
func Digest(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return fmt.Sprintf("%x", sum[:12])
}
