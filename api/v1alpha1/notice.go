package v1alpha1

import corev1 "k8s.io/api/core/v1"

// NoticePodCondition records the preemption notice of a pod. Its lastTransitionTime is the start of the notice, and its
// lastProbeTime is the end.
const NoticePodCondition corev1.PodConditionType = "muster.sh/PreemptionNotice"

// The reasons of NoticePodCondition: the pod is evicted alone, or with its whole gang.
const (
	NoticeForPod  = "PodPreempted"
	NoticeForGang = "GangPreempted"
)
