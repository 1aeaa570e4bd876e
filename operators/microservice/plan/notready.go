package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	appsv1 "k8s.io/api/apps/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/refusal"
	"muster.sh/muster/internal/pod/podexit"
)

// startingReason is the reason for pods that are starting normally.
const startingReason = string(jobview.Starting)

// whyNotReady returns a reason code and a message that explain why pods are not ready, with a fix if one is known.
func whyNotReady(seen *Observed) (reason, why string) {
	if refused := refusalOf(seen.Deployment); refused != nil {
		return string(refused.Cause.QueuedReason()), refused.Short + ". " + refused.More
	}
	var waiting []corev1.Pod
	current := map[string]bool{}
	for _, pod := range jobview.WithoutSuperseded(jobview.Microservice.InspectAll(seen.Pods)) {
		current[pod.Name] = true
	}
	for i := range seen.Pods {
		pod := &seen.Pods[i]
		if isOver(pod) || isReady(pod) || !current[pod.Name] {
			continue
		}
		if why := crash(pod); why != "" {
			return string(jobview.ProgramFailed), why
		}
		waiting = append(waiting, *pod)
	}
	// Leave the time at zero, so that Obstacle never reports an unresponsive scheduler.
	obstacle := (&jobview.Observed{Pods: jobview.Microservice.InspectAll(waiting), Warnings: seen.Warnings}).Obstacle()
	reason, why = string(obstacle.Cause.QueuedReason()), obstacle.Message
	switch obstacle.Cause {
	case "":
		return startingReason, "waiting for the pods to start and pass their readinessProbe"
	case cause.ImagePullFailed:
		why += ". Correct spec.image, or name a Secret for its registry in spec.imagePullSecrets"
	case cause.ContainerConfigInvalid:
		why += ". Create it, or correct spec.env"
	case cause.VolumeUnavailable:
		why += ". Create the missing object or key, or correct spec.files or spec.volumes"
	}
	return reason, why
}

// lacksCapacity reports whether the API server rejects the pods, for example because of a ResourceQuota, or a pod has
// waited for a queue or a node for longer than scheduling usually takes.
func lacksCapacity(seen *Observed) bool {
	const schedulingTime = 30 * time.Second
	return refusalOf(seen.Deployment) != nil || slices.ContainsFunc(seen.Pods, func(pod corev1.Pod) bool {
		scheduled := condition(&pod, corev1.PodScheduled)
		return (scheduled == nil || scheduled.Status != corev1.ConditionTrue) && seen.Now.Sub(pod.CreationTimestamp.Time) > schedulingTime
	})
}

// refusalOf returns why the API server rejects the pods of a Deployment, or nil. The Deployment may be nil.
func refusalOf(d *appsv1.Deployment) *refusal.Refusal {
	if d == nil {
		return nil
	}
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
			refused := refusal.Of(errors.New(c.Message)) // The message is the API server's.
			return &refused
		}
	}
	return nil
}

// isOver reports whether a pod is being replaced. A failed pod was evicted or rejected by its node, because a failed
// container is restarted in place.
func isOver(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
}

func isReady(pod *corev1.Pod) bool {
	c := condition(pod, corev1.PodReady)
	return c != nil && c.Status == corev1.ConditionTrue
}

// crash describes the last failure of a pod's container, or returns "" if it has not failed.
func crash(pod *corev1.Pod) string {
	for i := range pod.Status.InitContainerStatuses {
		container := &pod.Status.InitContainerStatuses[i]
		if end := cmp.Or(container.State.Terminated, container.LastTerminationState.Terminated); end != nil && !container.Ready &&
			(end.ExitCode != 0 || isSidecar(pod, container.Name)) {
			return fmt.Sprintf("container %s exits with code %d: %s", container.Name, end.ExitCode, cmp.Or(podexit.Tail(end.Message), end.Reason))
		}
	}
	for i := range pod.Status.ContainerStatuses {
		container := &pod.Status.ContainerStatuses[i]
		end := container.State.Terminated
		if end == nil {
			end = container.LastTerminationState.Terminated
		}
		switch {
		case end == nil || container.RestartCount == 0 && container.State.Terminated == nil:
		case podexit.KindOf(end) == podexit.OutOfMemory:
			return "the container needed more memory than spec.resources.limits.memory; increase the limit"
		case podexit.KindOf(end) == podexit.Lost:
			return "the container was lost, probably because its node restarted"
		case end.Message == "":
			return fmt.Sprintf("the container exits with code %d (%s), without output", end.ExitCode, end.Reason)
		default:
			return fmt.Sprintf("the container exits with code %d: %s", end.ExitCode, podexit.Tail(end.Message))
		}
	}
	return ""
}

// IsMounting reports whether a pod has a node but no sandbox yet. The kubelet mounts volumes before it creates the
// sandbox, and reports a failed mount only in an event.
func IsMounting(pod *corev1.Pod) bool {
	sandbox := condition(pod, corev1.PodReadyToStartContainers)
	return !isOver(pod) && pod.Spec.NodeName != "" && pod.Status.Phase == corev1.PodPending && len(pod.Spec.Volumes) > 0 &&
		(sandbox == nil || sandbox.Status != corev1.ConditionTrue)
}
