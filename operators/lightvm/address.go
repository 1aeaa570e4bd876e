package lightvm

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/operators/lightvm/plan"
	"muster.sh/muster/operators/onepod"
)

// reserve returns the fixed address of a VM, or "" if the VM gets a new address at each start.
func (r *Reconciler) reserve(ctx context.Context, vm *v1alpha1.LightVM) (string, error) {
	if r.Addresses == nil {
		if vm.Spec.Address != nil {
			return "", fault.New(cause.Blocked, "the IPPool CRD is not installed; ask an administrator to apply charts/muster/crds and restart "+
				"muster-operators, or remove spec.address")
		}
		return "", nil
	}
	address, err := r.Addresses.Reserve(ctx, vm)
	if err != nil {
		return "", err
	}
	return address, r.recordAddress(ctx, vm, address)
}

// keepAddress keeps the fixed address of a LightVM that is stopped or has a pod.
func (r *Reconciler) keepAddress(ctx context.Context, vm *v1alpha1.LightVM, pod *corev1.Pod, step *plan.Step) error {
	if r.Addresses == nil || step.Create {
		return nil
	}
	address, err := r.Addresses.Keep(ctx, vm, pod != nil)
	if onepod.StatusMessage(err) != "" { // For example, the pool is not restored from a backup yet. The error is reported when the VM starts.
		step.After = onepod.Recheck
		return nil
	}
	if err != nil {
		return err
	}
	if step.Status.ReservedAddress = address; address == "" && pod != nil {
		return nil
	}
	return r.recordAddress(ctx, vm, address)
}

// recordAddress stores the fixed address in an annotation of the LightVM. An empty address removes the annotation.
func (r *Reconciler) recordAddress(ctx context.Context, vm *v1alpha1.LightVM, address string) error {
	if vm.Annotations[bookkeeping.ReservedAddress] == address {
		return nil
	}
	old := vm.DeepCopy()
	if metav1.SetMetaDataAnnotation(&vm.ObjectMeta, bookkeeping.ReservedAddress, address); address == "" {
		delete(vm.Annotations, bookkeeping.ReservedAddress)
	}
	return client.IgnoreNotFound(r.Client.Patch(ctx, vm, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{})))
}
