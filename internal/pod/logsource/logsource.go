// Package logsource declares the log sources of LightVMs and Microservices. A source is a sidecar container named
// log-NAME that prints the source to its stdout.
package logsource

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"
)

// Prefix begins the name of the container that prints a log source.
const Prefix = "log-"

// Sidecar returns the container of a log source. The container belongs in a pod's init containers, so that it starts
// before the main container and stops after it.
func Sidecar(source, image string, command ...string) corev1.Container {
	return corev1.Container{
		Name: Prefix + source, Image: image, Command: command, Resources: Resources(),
		RestartPolicy: ptr.To(corev1.ContainerRestartPolicyAlways), TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
}

// Resources returns the size of a sidecar. Its requests equal its limits, so that a Guaranteed pod stays Guaranteed.
func Resources() corev1.ResourceRequirements {
	size := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("25m"), corev1.ResourceMemory: resource.MustParse("32Mi")}
	return corev1.ResourceRequirements{Requests: size, Limits: size.DeepCopy()}
}
