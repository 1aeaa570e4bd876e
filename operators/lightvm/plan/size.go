package plan

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	podresource "k8s.io/component-helpers/resource"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/internal/vm/vmspec"
)

// resizable lists the resources that can be resized while a VM runs.
var resizable = []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory}

// Resize returns a copy of a VM's pod with the resources from the VM's spec, or nil if the pod already has them.
func Resize(vm *v1alpha1.LightVM, pod *corev1.Pod) *corev1.Pod {
	resized := pod.DeepCopy()
	for i := range resized.Spec.Containers {
		c := &resized.Spec.Containers[i]
		if c.Name != vmpod.Container {
			continue
		}
		for _, name := range resizable {
			limit, limited := vm.Spec.Resources.Limits[name]
			request, requested := vm.Spec.Resources.Requests[name]
			if !requested { // Kubernetes defaults the request to the limit when it creates the pod.
				request, requested = limit, limited
			}
			// A value that is removed from the spec stays in effect until the next start.
			if current := c.Resources.Limits[name]; limited && !current.Equal(limit) {
				put(&c.Resources.Limits, name, limit)
			}
			if current := c.Resources.Requests[name]; requested && !current.Equal(request) {
				put(&c.Resources.Requests, name, request)
			}
		}
		// A resize must not change the QoS class. The pod of a VM that started without limits stays Burstable.
		if cpu := c.Resources.Requests.Cpu().MilliValue(); pod.Status.QOSClass == corev1.PodQOSBurstable && isGuaranteed(resized) && cpu > 1 {
			put(&c.Resources.Requests, corev1.ResourceCPU, *resource.NewMilliQuantity(cpu-1, resource.DecimalSI))
		}
	}
	if equality.Semantic.DeepEqual(resized.Spec.Containers, pod.Spec.Containers) {
		return nil
	}
	return resized
}

// isGuaranteed reports whether the resources of a pod's containers give it the QoS class Guaranteed.
func isGuaranteed(pod *corev1.Pod) bool {
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		for _, name := range resizable {
			if limit := c.Resources.Limits[name]; limit.IsZero() || !limit.Equal(c.Resources.Requests[name]) {
				return false
			}
		}
	}
	return true
}

// WithGrantedSize returns a copy of a pod whose annotations have the limits that the kubelet has applied, or nil if
// they are up to date. The downward API cannot show the status of a pod, but it can show annotations.
func WithGrantedSize(pod *corev1.Pod) *corev1.Pod {
	granted := containerOf(pod).Resources
	if granted == nil {
		return nil
	}
	annotated := pod.DeepCopy()
	for file, amount := range map[string]int64{
		vmpod.LimitOfCPU: granted.Limits.Cpu().MilliValue(), vmpod.LimitOfMemory: granted.Limits.Memory().Value(),
	} {
		value := vmpod.Unlimited
		if amount > 0 {
			value = strconv.FormatInt(amount, 10)
		}
		metav1.SetMetaDataAnnotation(&annotated.ObjectMeta, grantedAnnotation(file), value)
	}
	if maps.Equal(annotated.Annotations, pod.Annotations) {
		return nil
	}
	return annotated
}

// grantedAmount returns the amount of a resource that the kubelet has applied to a running pod, or "" if there is none.
func grantedAmount(pod *corev1.Pod, name corev1.ResourceName) string {
	i := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == vmpod.Container })
	if i < 0 || pod.Status.Phase != corev1.PodRunning {
		return ""
	}
	// A kubelet that cannot resize pods reports no resources.
	specified := &pod.Spec.Containers[i].Resources
	granted, wanted := vmspec.Amount(cmp.Or(containerOf(pod).Resources, specified), name), vmspec.Amount(specified, name)
	switch {
	case granted.IsZero():
		return ""
	case granted.Equal(wanted): // The kubelet reports 1G as 1000000000.
		return wanted.String()
	}
	return granted.String()
}

// grantedAnnotation returns the key of the pod annotation that holds one limit that the kubelet has applied. The
// downward API copies the annotation to the given file. The key avoids the prefix muster.sh/, because the scheduler
// warns about unknown annotations with that prefix.
func grantedAnnotation(file string) string { return "lightvm.muster.sh/" + vmpod.Granted + file }

// IsOutdated reports whether a pod that has not started differs from the pod that the VM needs now. Call it only for a
// pod that was created from an earlier spec, because admission controllers can also make an up-to-date pod differ.
func IsOutdated(vm *v1alpha1.LightVM, pod *corev1.Pod, o Options) bool {
	if pod.Spec.NodeName != "" && (pod.Status.Phase != corev1.PodPending || containerOf(pod).RestartCount > 0) {
		return false
	}
	wanted := Pod(vm, o)
	return Resize(vm, pod) != nil || needsNewAddress(vm) || !slices.Equal(dependencies(wanted), dependencies(pod)) ||
		wanted.Labels[v1alpha1.QueueLabel] != pod.Labels[v1alpha1.QueueLabel] ||
		!maps.Equal(wanted.Spec.NodeSelector, pod.Spec.NodeSelector) || logSourcesOf(wanted) != logSourcesOf(pod) ||
		wanted.Annotations[storageClassAnnotation] != pod.Annotations[storageClassAnnotation] ||
		wanted.Annotations[scriptAnnotation] != "" && pod.Annotations[scriptAnnotation] == "" ||
		!containsAll(pod.Spec.ImagePullSecrets, wanted.Spec.ImagePullSecrets) || !containsAll(pod.Spec.Tolerations, wanted.Spec.Tolerations) ||
		wanted.Spec.PriorityClassName != "" && wanted.Spec.PriorityClassName != pod.Spec.PriorityClassName
}

// containsAll reports whether a pod's list has all wanted items. Admission controllers can add further items.
func containsAll[T any](list, wanted []T) bool {
	return !slices.ContainsFunc(wanted, func(w T) bool {
		return !slices.ContainsFunc(list, func(item T) bool { return equality.Semantic.DeepEqual(item, w) })
	})
}

// needsNewAddress reports whether a VM's reserved address does not match its spec.
func needsNewAddress(vm *v1alpha1.LightVM) bool {
	desired, reserved := vm.Spec.Address, vm.Status.ReservedAddress
	return (desired != nil) != (reserved != "") || desired != nil && desired.IP != "" && desired.IP != reserved
}

// dependencies returns the names of the image, the claim and the Secret that a pod needs to start.
func dependencies(pod *corev1.Pod) []string {
	all := []string{pod.Spec.Containers[0].Image}
	for _, v := range pod.Spec.Volumes {
		switch {
		case v.PersistentVolumeClaim != nil:
			all = append(all, v.PersistentVolumeClaim.ClaimName)
		case v.Secret != nil:
			all = append(all, v.Secret.SecretName)
		}
	}
	return all
}

// ResizeWaits returns why a resize has not been applied yet, or "" if no resize is pending.
func ResizeWaits(pod *corev1.Pod) string {
	for _, c := range pod.Status.Conditions {
		if c.Type != corev1.PodResizePending || c.Status != corev1.ConditionTrue {
			continue
		}
		if c.Reason == corev1.PodReasonInfeasible {
			// The kubelet uses this reason also if it cannot resize the pod in place, for example with exclusive CPUs.
			return fmt.Sprintf("node %s is too small for %s, or cannot resize this VM while it runs; %s",
				pod.Spec.NodeName, describeRequests(pod), tooLargeFix)
		}
		return fmt.Sprintf("waiting for the resize: node %s does not have enough free capacity for %s; Kubernetes already "+
			"counts the new size, so other jobs may have to wait too; %s", pod.Spec.NodeName, describeRequests(pod), fullNodeFix)
	}
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodResizeInProgress && c.Status == corev1.ConditionTrue && c.Reason == corev1.PodReasonError {
			return fmt.Sprintf("the node cannot apply this size: %s; choose another size, or stop and start the VM", c.Message)
		}
	}
	i := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == vmpod.Container })
	granted := containerOf(pod).Resources
	if i < 0 || granted == nil {
		return ""
	}
	for _, name := range resizable {
		if wanted, limited := pod.Spec.Containers[i].Resources.Limits[name]; limited && !wanted.Equal(granted.Limits[name]) {
			return Resizing
		}
	}
	return ""
}

const tooLargeFix = "choose a smaller size, or stop and start the VM if another node is large enough"

// TooLarge returns the status message for a resized pod that requests more than its node's allocatable resources.
func TooLarge(resized *corev1.Pod) string {
	return fmt.Sprintf("node %s is too small for %s; %s", resized.Spec.NodeName, describeRequests(resized), tooLargeFix)
}

// describeRequests returns the requests of a VM's pod, such as "4 CPUs and 0.5 GiB of memory".
func describeRequests(pod *corev1.Pod) string {
	requests := podresource.PodRequests(pod, podresource.PodResourcesOptions{})
	round := func(amount float64) string { return strconv.FormatFloat(math.Round(amount*100)/100, 'f', -1, 64) }
	var parts []string
	switch cpus := round(requests.Cpu().AsApproximateFloat64()); cpus {
	case "0":
	case "1":
		parts = append(parts, "1 CPU")
	default:
		parts = append(parts, cpus+" CPUs")
	}
	if gib := round(requests.Memory().AsApproximateFloat64() / (1 << 30)); gib != "0" {
		parts = append(parts, gib+" GiB of memory")
	}
	return cmp.Or(strings.Join(parts, " and "), "this size")
}

// Resizing is the status message of a VM until its node has applied the new size.
const Resizing = "its size is being changed"

func put(list *corev1.ResourceList, name corev1.ResourceName, amount resource.Quantity) {
	if *list == nil {
		*list = corev1.ResourceList{}
	}
	(*list)[name] = amount
}
