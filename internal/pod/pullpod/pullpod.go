// Package pullpod defines the pod that makes a kubelet pull images without running them. muster-operators creates such
// pods, and the scheduler recognizes them.
//
// Each image has a container whose command cannot be executed. The kubelet pulls the image with the pod's credentials,
// the container fails to start, and the pod ends. Image volumes would avoid the failure, but Kubernetes 1.34 disables
// them by default. A pull through the CRI is not an option, because the kubelet would treat the image as preloaded and
// let every tenant use it.
package pullpod

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
)

const (
	// command is a device that the container runtime creates, so no image can put a program at this path. The chart's
	// queue-policy.yaml has the same value.
	command = "/dev/null"
	// schedulerName is served by no scheduler, because the pod already names its node.
	schedulerName = "muster-pre-pull"
	// deadlineSeconds limits how long a stalled pull counts against the limit of its queue.
	deadlineSeconds = 3600
	nobody          = 65534
)

// New returns the pod that pulls a group's images on a node. The pod meets the restricted Pod Security level.
func New(pull *v1alpha1.ImagePull, group *v1alpha1.ImagePullGroup, name, node string) *corev1.Pod {
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: pull.Namespace, Name: name,
			Labels: map[string]string{
				v1alpha1.PrePullLabel: "true", v1alpha1.ManagedByLabel: v1alpha1.ManagedBy, "sidecar.istio.io/inject": "false",
			},
			Annotations: map[string]string{"linkerd.io/inject": "disabled"},
			OwnerReferences: []metav1.OwnerReference{{
				APIVersion: v1alpha1.GroupVersion.String(), Kind: "ImagePull", Name: pull.Name, UID: pull.UID, Controller: ptr.To(true),
			}},
		},
		Spec: corev1.PodSpec{
			NodeName: node, SchedulerName: schedulerName, Tolerations: slices.Clone(group.Tolerations),
			ServiceAccountName: group.ServiceAccountName, ImagePullSecrets: slices.Clone(group.ImagePullSecrets),
			AutomountServiceAccountToken: ptr.To(false), EnableServiceLinks: ptr.To(false), RestartPolicy: corev1.RestartPolicyNever,
			ActiveDeadlineSeconds: ptr.To[int64](deadlineSeconds), TerminationGracePeriodSeconds: ptr.To[int64](1),
			SecurityContext: &corev1.PodSecurityContext{
				RunAsNonRoot: ptr.To(true), RunAsUser: ptr.To[int64](nobody),
				SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
			},
		},
	}
	var zero resource.Quantity
	for i, image := range group.Images {
		pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container{
			Name: "image-" + strconv.Itoa(i), Image: image, ImagePullPolicy: corev1.PullIfNotPresent, Command: []string{command},
			// Explicit zeros satisfy ResourceQuotas, and keep LimitRanges from adding their defaults.
			Resources: corev1.ResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceCPU: zero, corev1.ResourceMemory: zero, corev1.ResourceEphemeralStorage: zero},
				Limits:   corev1.ResourceList{corev1.ResourceCPU: zero, corev1.ResourceMemory: zero},
			},
			SecurityContext: &corev1.SecurityContext{
				AllowPrivilegeEscalation: ptr.To(false), ReadOnlyRootFilesystem: ptr.To(true),
				Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
			},
		})
	}
	return pod
}

// Is reports whether a pod is a pre-pull pod that runs no program and requests no resources. Tenants can set the label,
// so the label alone is not enough.
func Is(pod *corev1.Pod) bool {
	spec := &pod.Spec
	if pod.Labels[v1alpha1.PrePullLabel] == "" || spec.RestartPolicy != corev1.RestartPolicyNever ||
		len(spec.InitContainers)+len(spec.ResourceClaims)+len(spec.Overhead) > 0 || spec.Resources != nil {
		return false
	}
	for i := range spec.Containers {
		c := &spec.Containers[i]
		if !slices.Equal(c.Command, []string{command}) || len(c.Ports) > 0 {
			return false
		}
		for _, amount := range c.Resources.Requests {
			if !amount.IsZero() {
				return false
			}
		}
	}
	return true
}
