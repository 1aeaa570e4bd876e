// Package podexit classifies and explains how a container ended.
package podexit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/pod/logtail"
)

// Kind is the way in which a container ended.
type Kind int

// The kinds of exits.
const (
	// Exited means that the process exited by itself or by a signal, with any code.
	Exited Kind = iota
	OutOfMemory
	// CannotStart means that the runtime could not start the process. The container has no log.
	CannotStart
	// Lost means that the exit status is unknown, because the node or its container runtime restarted.
	Lost
)

// Killed is the exit code after SIGKILL, which the log of the process cannot explain.
const Killed = 128 + 9

// kinds maps the reasons of the kubelet, containerd and Docker to kinds.
var kinds = map[string]Kind{
	"OOMKilled": OutOfMemory, "StartError": CannotStart, "ContainerCannotRun": CannotStart, "ContainerStatusUnknown": Lost, "Unknown": Lost,
}

// KindOf returns how a container ended.
func KindOf(end *corev1.ContainerStateTerminated) Kind { return kinds[end.Reason] }

// Why returns a message that explains why a pod failed. subject names the process that exited, such as "the server".
// output is the last output of that process, and may be empty.
func Why(pod *corev1.Pod, end *corev1.ContainerStateTerminated, subject, output string) string {
	switch {
	case KindOf(end) == OutOfMemory:
		return "the processes needed more memory than resources.limits.memory (OOMKilled); increase the limit"
	case pod.Status.Message != "":
		return strings.TrimPrefix(pod.Status.Reason+": "+pod.Status.Message, ": ")
	case KindOf(end) == CannotStart:
		return fmt.Sprintf("%s cannot start: %s", subject, Tail(logtail.Lines(end.Message)))
	case output != "":
		return fmt.Sprintf("%s exited with code %d: %s", subject, end.ExitCode, Tail(logtail.Lines(output)))
	default:
		return fmt.Sprintf("%s exited with code %d (%s)", subject, end.ExitCode, cmp.Or(end.Reason, "Error"))
	}
}

// Runtime returns how long a container ran. For a container that could not start, the start time is 1970-01-01 or is
// missing.
func Runtime(end *corev1.ContainerStateTerminated) time.Duration {
	if end.StartedAt.Unix() <= 0 {
		return 0
	}
	return end.FinishedAt.Sub(end.StartedAt.Time)
}

// Tail returns the end of a log, shortened to fit in a status message.
func Tail(text string) string {
	const maxBytes = 600
	if text = strings.TrimSpace(text); len(text) > maxBytes {
		text = "…" + strings.ToValidUTF8(text[len(text)-maxBytes:], "")
	}
	return text
}

// TrueSince returns when a condition of a pod became true, or the zero time if it is not true.
func TrueSince(pod *corev1.Pod, kind corev1.PodConditionType) time.Time {
	for _, c := range pod.Status.Conditions {
		if c.Type == kind && c.Status == corev1.ConditionTrue {
			return c.LastTransitionTime.Add(time.Nanosecond) // The result must be nonzero even if the condition has no time.
		}
	}
	return time.Time{}
}

// MemoryLimit returns the memory limit of a container, or else of its pod. It returns "" if neither has a limit.
func MemoryLimit(pod *corev1.Pod, container string) string {
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		if limit, set := c.Resources.Limits[corev1.ResourceMemory]; set && c.Name == container {
			return limit.String()
		}
	}
	if r := pod.Spec.Resources; r != nil && !r.Limits.Memory().IsZero() {
		return r.Limits.Memory().String()
	}
	return ""
}
