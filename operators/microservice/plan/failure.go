package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podexit"
)

const (
	// readyTimeout is how long a scheduled pod may take to become ready.
	readyTimeout = 10 * time.Minute
	// stuckTimeout is how long a scheduled pod may report that it cannot start, for example because of its image.
	stuckTimeout = 2 * time.Minute
	// unreadyTimeout is how long a pod that was ready may fail its readinessProbe.
	unreadyTimeout = 30 * time.Second
	// maxRestarts is the number of container restarts at which a canary version fails. Fewer restarts are tolerated,
	// because the application's dependencies may start late.
	maxRestarts = 3
)

// failure returns why the pods of the canary version have failed, or "". A pod that waits in the queue or was evicted
// does not count as failed.
func (t *canary) failure() string {
	for i := range t.seen.Pods {
		pod := &t.seen.Pods[i]
		if !runs(pod, t.latest.Number) {
			continue
		}
		if why := t.failureOf(pod); why != "" {
			return why
		}
	}
	// A step ends only without a recent exit, so such an exit has happened after the step.
	if name := recentExit(t.seen, t.latest.Number); name != "" && t.trial.Step > 0 && t.trial.Since == nil {
		return "container " + name + " has exited"
	}
	return ""
}

// runs reports whether a pod has the given version and is not being replaced.
func runs(pod *corev1.Pod, version int64) bool {
	return !isOver(pod) && pod.Labels[v1alpha1.MicroserviceVersionLabel] == strconv.FormatInt(version, 10)
}

func (t *canary) failureOf(pod *corev1.Pod) string {
	for i := range pod.Status.ContainerStatuses {
		if container := &pod.Status.ContainerStatuses[i]; container.RestartCount >= maxRestarts || t.failedSince(container) {
			return cmp.Or(crash(pod), "the container keeps restarting")
		}
	}
	for i := range pod.Status.InitContainerStatuses {
		container := &pod.Status.InitContainerStatuses[i]
		isDeclared := slices.ContainsFunc(t.latest.Spec.Sidecars, func(s v1alpha1.MicroserviceSidecar) bool { return s.Name == container.Name })
		if isDeclared && (container.RestartCount >= maxRestarts || t.failedSince(container)) {
			return cmp.Or(crash(pod), "sidecar "+container.Name+" has restarted")
		}
	}
	scheduled, ready := condition(pod, corev1.PodScheduled), condition(pod, corev1.PodReady)
	if isReady(pod) || scheduled == nil || scheduled.Status != corev1.ConditionTrue {
		return ""
	}
	waits := t.now.Sub(scheduled.LastTransitionTime.Time)
	reason, why := whyNotReady(&Observed{Pods: []corev1.Pod{*pod}, Warnings: t.seen.Warnings})
	switch {
	case waits > stuckTimeout && reason != startingReason:
		return why
	case waits > readyTimeout:
		return fmt.Sprintf("a pod is not ready %s after it was scheduled", readyTimeout)
	case ready != nil && t.trial.Since != nil && ready.LastTransitionTime.After(t.trial.Since.Time) &&
		t.now.Sub(ready.LastTransitionTime.Time) > unreadyTimeout:
		return "a pod that was ready fails its readinessProbe"
	}
	return ""
}

// failedSince reports whether a container has terminated during the current step. A step begins when all its pods are
// ready. A restart of the node is not a fault of the version.
func (t *canary) failedSince(container *corev1.ContainerStatus) bool {
	end := container.LastTerminationState.Terminated
	return t.trial.Since != nil && end != nil && podexit.KindOf(end) != podexit.Lost && !end.FinishedAt.Before(t.trial.Since)
}

func condition(pod *corev1.Pod, kind corev1.PodConditionType) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == kind {
			return c
		}
	}
	return nil
}
