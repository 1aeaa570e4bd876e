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
	apierrors "k8s.io/apimachinery/pkg/api/errors"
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

// New returns the pod that pulls a group's images on a node.
func New(pull *v1alpha1.ImagePull, group *v1alpha1.ImagePullGroup, name, node string) *corev1.Pod {
	pod := base(pull.Namespace, node)
	pod.Name, pod.OwnerReferences = name, []metav1.OwnerReference{{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "ImagePull", Name: pull.Name, UID: pull.UID, Controller: new(true),
	}}
	spec := &pod.Spec
	spec.ServiceAccountName, spec.ImagePullSecrets = group.ServiceAccountName, slices.Clone(group.ImagePullSecrets)
	spec.Tolerations, spec.ActiveDeadlineSeconds = slices.Clone(group.Tolerations), ptr.To[int64](deadlineSeconds)
	for _, image := range group.Images {
		addImage(spec, image, corev1.PullIfNotPresent)
	}
	return pod
}

// base returns a pod without containers that meets the restricted Pod Security level.
func base(namespace, node string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace,
			Labels: map[string]string{
				v1alpha1.PrePullLabel: "true", v1alpha1.ManagedByLabel: v1alpha1.ManagedBy, "sidecar.istio.io/inject": "false",
			},
			Annotations: map[string]string{"linkerd.io/inject": "disabled"},
		},
		Spec: corev1.PodSpec{
			NodeName: node, SchedulerName: schedulerName, TerminationGracePeriodSeconds: ptr.To[int64](1),
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false), RestartPolicy: corev1.RestartPolicyNever,
			SecurityContext: &corev1.PodSecurityContext{
				RunAsNonRoot: new(true), RunAsUser: ptr.To[int64](nobody),
				SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
			},
		},
	}
}

func addImage(spec *corev1.PodSpec, image string, policy corev1.PullPolicy) {
	var zero resource.Quantity
	spec.Containers = append(spec.Containers, corev1.Container{
		Name: "image-" + strconv.Itoa(len(spec.Containers)), Image: image, ImagePullPolicy: policy, Command: []string{command},
		// Explicit zeros satisfy ResourceQuotas, and keep LimitRanges from adding their defaults.
		Resources: corev1.ResourceRequirements{
			Requests: corev1.ResourceList{corev1.ResourceCPU: zero, corev1.ResourceMemory: zero, corev1.ResourceEphemeralStorage: zero},
			Limits:   corev1.ResourceList{corev1.ResourceCPU: zero, corev1.ResourceMemory: zero},
		},
		SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
			Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		},
	})
}

// Create creates a pre-pull pod, unless it exists. It returns a refusal if admission rejects the pod, or turns it into
// an ordinary pod.
func Create(pod *corev1.Pod, create func(pod *corev1.Pod, dryRun []string) error) (refusal string, err error) {
	admitted := pod.DeepCopy()
	if err = create(admitted, []string{metav1.DryRunAll}); err == nil {
		if !Is(admitted) {
			return "a LimitRange or an admission webhook adds containers or resource requests to the pre-pull pod: " +
				"exempt pods with the label " + v1alpha1.PrePullLabel, nil
		}
		err = create(pod, nil)
	}
	switch {
	case apierrors.IsAlreadyExists(err):
		return "", nil
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err), apierrors.IsBadRequest(err), apierrors.IsInternalError(err):
		return "the pre-pull pod was refused: " + err.Error(), nil
	}
	return "", err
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
