package jobview

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
)

// describeNotice returns a message about the preemption notice of a pod, or "".
func describeNotice(pod *corev1.Pod) string {
	c := conditionOf(pod, v1alpha1.NoticePodCondition)
	if c == nil || c.Status != corev1.ConditionTrue {
		return ""
	}
	message := fmt.Sprintf("stopping by %s: %s", c.LastProbeTime.UTC().Format("15:04:05 UTC"), c.Message)
	if c.Reason == v1alpha1.NoticeForPod {
		return "pod " + pod.Name + " is " + message
	}
	return message
}

// withNotice replaces a finding with the preemption notice of a running pod, unless the finding needs action. This also
// hides the failed readiness probes that report a checkpoint.
func (seen *Observed) withNotice(f Finding) Finding {
	pod := first(seen.Pods, (*PodStatus).hasNotice)
	if pod == nil || f.Cause.NeedsAction() {
		return f
	}
	count := 1
	for i := range seen.Pods {
		if p := &seen.Pods[i]; p.hasNotice() && p.notice != pod.notice { // The pods of a whole gang have the same message.
			count++
		}
	}
	if count > 1 {
		return Finding{Message: fmt.Sprintf("%d pods are being preempted; %s", count, pod.notice)}
	}
	return Finding{Message: pod.notice}
}

func (s *PodStatus) hasNotice() bool { return s.notice != "" && s.Phase == corev1.PodRunning }

// HasNotice reports whether a running pod has a preemption notice.
func (s *Status) HasNotice() bool { return first(s.Pods, (*PodStatus).hasNotice) != nil }
