package plan

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
)

// A container that keeps exiting is ready for a moment after each start, so readiness does not prove that a version works.
const (
	// minReadySeconds is how long a pod must be ready before it counts as available and replaces an old pod. The
	// kubelet reports an exit a few seconds late, so this period catches only the exits in about its first half.
	minReadySeconds = 10
	// settleTime is how long a restarted container must run before its pod counts as evidence for a new version.
	settleTime = 30 * time.Second
)

// recentExit returns the name of a container of the given version that has exited and has not run for settleTime since
// then, or "".
func recentExit(seen *Observed, version int64) string {
	for i := range seen.Pods {
		pod := &seen.Pods[i]
		if !runs(pod, version) {
			continue
		}
		containers := slices.Clone(pod.Status.ContainerStatuses)
		for j := range pod.Status.InitContainerStatuses {
			if container := &pod.Status.InitContainerStatuses[j]; isSidecar(pod, container.Name) {
				containers = append(containers, *container)
			}
		}
		for j := range containers {
			if !hasSettled(&containers[j], seen.Now) {
				return containers[j].Name
			}
		}
	}
	return ""
}

func hasSettled(container *corev1.ContainerStatus, now time.Time) bool {
	state := &container.State
	if container.RestartCount == 0 && container.LastTerminationState.Terminated == nil {
		return state.Terminated == nil
	}
	return state.Running != nil && now.Sub(state.Running.StartedAt.Time) >= settleTime
}

// isSidecar reports whether the named init container keeps running beside the application.
func isSidecar(pod *corev1.Pod, name string) bool {
	return slices.ContainsFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == name && c.RestartPolicy != nil })
}

// whyNotProven is like whyNotReady, but also explains the wait for a restarted container of the given version.
func whyNotProven(seen *Observed, version int64) (reason, why string) {
	reason, why = whyNotReady(seen)
	if name := recentExit(seen, version); name != "" && reason == startingReason {
		why = fmt.Sprintf("container %s has restarted; waiting until it has run for %s", name, settleTime)
	}
	return reason, why
}

// IsSettling reports whether a version that has not served yet waits for a restarted container. No watch event marks
// the end of that wait.
func IsSettling(ms *v1alpha1.Microservice, v *Version, seen *Observed) bool {
	return !hasServed(ms, v.Number) && recentExit(seen, v.Number) != ""
}
