package podclass

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/api/v1alpha1"
)

// IsLent reports whether a pod requests lent capacity.
func IsLent(spec *corev1.PodSpec) bool {
	for _, containers := range [][]corev1.Container{spec.Containers, spec.InitContainers} {
		for i := range containers {
			requests := containers[i].Resources.Requests
			if cpu, memory := requests[v1alpha1.ResourceLentMilliCPU], requests[v1alpha1.ResourceLentMemory]; !cpu.IsZero() || !memory.IsZero() {
				return true
			}
		}
	}
	return false
}

// WantsLent reports whether the labels of a pod opt in to lent capacity. A Spark driver never runs on lent capacity.
func WantsLent(labels map[string]string) bool {
	return labels[v1alpha1.LentCapacityLabel] == "true" && labels["spark-role"] != "driver"
}

// Admitted returns a pod as the chart's lent-capacity policy will store it. The policy moves the CPU and memory requests
// to the lent resources. Limits stay and default to the requests, so the kubelet enforces them even without Muster's agent.
func Admitted(pod *corev1.Pod) *corev1.Pod {
	if !WantsLent(pod.Labels) || pod.Spec.Resources != nil {
		return pod
	}
	admitted := *pod
	for _, containers := range []*[]corev1.Container{&admitted.Spec.Containers, &admitted.Spec.InitContainers} {
		*containers = slices.Clone(*containers)
		for i := range *containers {
			moveRequests(&(*containers)[i].Resources)
		}
	}
	return &admitted
}

func moveRequests(r *corev1.ResourceRequirements) {
	requests, limits := maps.Clone(r.Requests), corev1.ResourceList{}
	move := func(from, to corev1.ResourceName, amount int64) {
		if amount > 0 {
			lent := *resource.NewQuantity(amount, resource.DecimalSI)
			limits[from], limits[to] = requests[from], lent
			requests[from], requests[to] = resource.Quantity{Format: limits[from].Format}, lent
		}
	}
	move(corev1.ResourceCPU, v1alpha1.ResourceLentMilliCPU, requests.Cpu().MilliValue())
	move(corev1.ResourceMemory, v1alpha1.ResourceLentMemory, requests.Memory().Value())
	maps.Copy(limits, r.Limits)
	r.Requests, r.Limits = requests, limits
}
