package podloss

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// KubeletEvictions selects the events about pods that a kubelet has evicted.
var KubeletEvictions = fields.Set{"reason": "Evicted", "source": "kubelet"}

// LimitsStorage reports whether a kubelet can evict a pod for exceeding a storage limit.
func LimitsStorage(pod *corev1.Pod) bool {
	limitsVolume := func(v corev1.Volume) bool { return v.EmptyDir != nil && v.EmptyDir.SizeLimit != nil }
	limitsContainer := func(c corev1.Container) bool { return !c.Resources.Limits.StorageEphemeral().IsZero() }
	return slices.ContainsFunc(pod.Spec.Volumes, limitsVolume) ||
		slices.ContainsFunc(slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers), limitsContainer)
}

// MayHideEviction reports whether a pod has succeeded, and only an event could show that it was evicted.
func MayHideEviction(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded && !IsDisruptionTarget(pod) && LimitsStorage(pod)
}

// IsKubeletEviction reports whether KubeletEvictions selects an event.
func IsKubeletEviction(e *corev1.Event) bool {
	return e.Reason == KubeletEvictions["reason"] && e.Source.Component == KubeletEvictions["source"]
}

// FailEvicted changes the phase of each pod that has succeeded only because the kubelet evicted it for exceeding a storage limit.
// If such a pod exits with 0, the kubelet reports neither a reason nor a condition, and only an event shows the eviction.
// The pods must be in one namespace, and must not be shared with a cache.
func FailEvicted(ctx context.Context, live client.Reader, pods ...*corev1.Pod) error {
	suspects := slices.DeleteFunc(slices.Clone(pods), func(p *corev1.Pod) bool { return !MayHideEviction(p) })
	if len(suspects) == 0 {
		return nil
	}
	var events corev1.EventList
	if err := live.List(ctx, &events, client.InNamespace(suspects[0].Namespace), client.MatchingFields(KubeletEvictions)); err != nil {
		return err
	}
	for _, p := range suspects {
		if i := slices.IndexFunc(events.Items, func(e corev1.Event) bool { return e.InvolvedObject.UID == p.UID }); i >= 0 {
			p.Status.Phase, p.Status.Reason, p.Status.Message = corev1.PodFailed, events.Items[i].Reason, events.Items[i].Message
		}
	}
	return nil
}
