package source

import (
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podcharge"
)

// The labels and the annotation with which a client of Kueue, such as SkyPilot, declares a group of plain pods.
const (
	kueueGroupLabel     = "kueue.x-k8s.io/pod-group-name"
	kueueQueueLabel     = "kueue.x-k8s.io/queue-name"
	kueueSizeAnnotation = "kueue.x-k8s.io/pod-group-total-count"
)

// markKueuePod records in a cached pod that its Kueue labels apply. A bound pod names Kueue's queue only if it is charged to it,
// so enabling the setting moves no running pod.
func markKueuePod(p *v1.Pod) {
	if p.Labels[kueueGroupLabel] == "" {
		return
	}
	metav1.SetMetaDataAnnotation(&p.ObjectMeta, kueueAnnotation, "")
	queue := p.Labels[kueueQueueLabel]
	applies := p.Spec.NodeName == "" || podcharge.Of(p) == queue
	if queue != "" && queueNamed(p) == "" && applies {
		metav1.SetMetaDataLabel(&p.ObjectMeta, v1alpha1.QueueLabel, queue)
	}
}

func isInKueueGroup(p *v1.Pod) bool { return metav1.HasAnnotation(p.ObjectMeta, kueueAnnotation) }

// kueueGroup returns the workload for a pod's Kueue pod group. The group has no object, so the pod stands in as its owner.
func kueueGroup(p *v1.Pod) (workload, bool) {
	if !isInKueueGroup(p) {
		return workload{}, false
	}
	return workload{membership{kindKueue, p.Labels[kueueGroupLabel], roleDefault}, owner(p)}, true
}
