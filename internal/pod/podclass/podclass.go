// Package podclass determines the workload class of a pod, and whether the pod runs on lent capacity.
package podclass

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
)

// classes lists the classes from the lowest.
var classes = []v1alpha1.WorkloadClass{v1alpha1.ClassBatch, v1alpha1.ClassStandard, v1alpha1.ClassLatencySensitive}

// Parse returns the class with a name.
func Parse(name string) (v1alpha1.WorkloadClass, error) {
	if class := v1alpha1.WorkloadClass(name); slices.Contains(classes, class) {
		return class, nil
	}
	return "", fmt.Errorf("unknown class %.64q; use batch, standard or latency-sensitive", name)
}

// Within returns the class of a pod whose queue grants the given class. The pod's label can only lower the class.
func Within(granted v1alpha1.WorkloadClass, pod *corev1.Pod) v1alpha1.WorkloadClass {
	if IsLent(&pod.Spec) {
		return v1alpha1.ClassBatch
	}
	wanted := v1alpha1.WorkloadClass(pod.Labels[v1alpha1.ClassLabel])
	if rank := slices.Index(classes, wanted); rank >= 0 && rank < slices.Index(classes, granted) {
		return wanted
	}
	return granted
}

// Condition returns the condition in which the scheduler has recorded the class of a pod, or nil.
func Condition(pod *corev1.Pod) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == v1alpha1.ClassPodCondition {
			return c
		}
	}
	return nil
}

// Of returns the class of a pod. Only the pod's status, which tenants cannot write, can raise the class above standard.
func Of(pod *corev1.Pod) v1alpha1.WorkloadClass {
	if c := Condition(pod); c != nil {
		if granted, err := Parse(c.Reason); err == nil {
			return Within(granted, pod)
		}
	}
	return Within(v1alpha1.ClassStandard, pod)
}
