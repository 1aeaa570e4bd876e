package vmspec

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
)

// Amount returns the size of a VM in one resource: the limit, or the request if there is no limit.
func Amount(resources *corev1.ResourceRequirements, name corev1.ResourceName) resource.Quantity {
	if limit, found := resources.Limits[name]; found {
		return limit
	}
	return resources.Requests[name]
}

// RequestedSize returns the size in a VM's spec.
func RequestedSize(vm *v1alpha1.LightVM) Size {
	text := func(name corev1.ResourceName) string {
		if amount := Amount(&vm.Spec.Resources, name); !amount.IsZero() {
			return amount.String()
		}
		return ""
	}
	return Size{CPU: text(corev1.ResourceCPU), Memory: text(corev1.ResourceMemory), Disk: vm.Spec.Disk.Size}
}

// CurrentSize returns the size that a VM has. A VM that is not running has the CPUs and memory of its next start. A
// field is empty if its value is unknown or unlimited.
func CurrentSize(vm *v1alpha1.LightVM) Size {
	size, s := RequestedSize(vm), &vm.Status
	if s.Phase == v1alpha1.LightVMRunning || s.CPU != "" || s.Memory != "" {
		size.CPU, size.Memory = s.CPU, s.Memory
	}
	if s.ClaimName != "" {
		size.Disk = s.DiskSize
	}
	return size
}

// PendingSize returns the values in a VM's spec that the VM does not have yet. The other fields are empty.
func PendingSize(vm *v1alpha1.LightVM) Size {
	pending := func(requested, current string) string {
		wanted, _ := quantity.Parse(requested) // An empty value is zero.
		if actual, _ := quantity.Parse(current); wanted.Equal(actual) {
			return ""
		}
		return requested
	}
	requested, current := RequestedSize(vm), CurrentSize(vm)
	return Size{pending(requested.CPU, current.CPU), pending(requested.Memory, current.Memory), pending(requested.Disk, current.Disk)}
}

// CurrentResources returns the resources in a VM's spec, with the current amounts in place of a pending resize.
func CurrentResources(vm *v1alpha1.LightVM) corev1.ResourceRequirements {
	resources, current, pending := *vm.Spec.Resources.DeepCopy(), CurrentSize(vm), PendingSize(vm)
	restore := func(name corev1.ResourceName, text string) {
		amount, _ := quantity.Parse(text)
		list := resources.Requests
		if _, limited := resources.Limits[name]; limited {
			list = resources.Limits
			delete(resources.Requests, name) // The status does not have the current request.
		}
		if list[name] = amount; amount.IsZero() {
			delete(list, name)
		}
	}
	if pending.CPU != "" {
		restore(corev1.ResourceCPU, current.CPU)
	}
	if pending.Memory != "" {
		restore(corev1.ResourceMemory, current.Memory)
	}
	return resources
}
