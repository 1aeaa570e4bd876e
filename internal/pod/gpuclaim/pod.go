package gpuclaim

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// IsUnconverted reports whether a container of a pod requests MemoryPerGPU.
func IsUnconverted(pod *corev1.PodSpec) bool {
	requests := func(c corev1.Container) bool {
		_, limited := c.Resources.Limits[MemoryPerGPU]
		_, requested := c.Resources.Requests[MemoryPerGPU]
		return limited || requested
	}
	return slices.ContainsFunc(pod.Containers, requests) || slices.ContainsFunc(pod.InitContainers, requests)
}

// ConvertPod is like Convert, for the operators, whose workloads can come from kubectl. It replaces the fields of the pod, and
// changes no map or slice that they refer to. After an error, the pod is unchanged.
func ConvertPod(pod *corev1.PodSpec) error {
	if !IsUnconverted(pod) {
		return nil
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(pod)
	if err != nil {
		return err
	}
	if _, err := Convert(&unstructured.Unstructured{Object: object{"spec": fields}}); err != nil {
		return err
	}
	var converted corev1.PodSpec
	if err = runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &converted); err == nil {
		*pod = converted
	}
	return err
}

// Check returns the error that ConvertPod would return for a container with the given resources.
func Check(r *corev1.ResourceRequirements) error {
	return ConvertPod(&corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Resources: *r}}})
}
