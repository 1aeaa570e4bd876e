package lightvm

import (
	"cmp"
	"context"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/operators/lightvm/plan"
	"muster.sh/muster/operators/onepod"
	"muster.sh/muster/operators/onepod/life"
)

// start creates the objects that a LightVM's pod needs, and then the pod. The requests that are most likely to be
// rejected come first, so that few objects are created for a VM that cannot start.
func (r *Reconciler) start(ctx context.Context, vm *v1alpha1.LightVM, step *plan.Step) error {
	if problem := lenient.Problem(vm); problem != "" {
		return r.refused(ctx, vm, step, fault.Invalid("", problem))
	}
	if err := cmp.Or(quantity.CheckResources("spec.resources", &vm.Spec.Resources), gpuclaim.Check(&vm.Spec.Resources)); err != nil {
		return r.refused(ctx, vm, step, fault.Invalid("", err.Error()))
	}
	if plan.Image(vm, r.Options) == "" {
		return r.refused(ctx, vm, step, fault.Invalid("", "no image is specified; set spec.image, or ask an administrator to set "+
			"lightVMs.machineImage in Muster's chart"))
	}
	address, err := r.reserve(ctx, vm)
	if err != nil {
		return r.refused(ctx, vm, step, err)
	}
	for _, service := range plan.Services(vm) {
		if err := r.ensureService(ctx, vm, service); err != nil {
			return r.refused(ctx, vm, step, err)
		}
	}
	if err := r.syncBudget(ctx, vm); err != nil {
		return r.refused(ctx, vm, step, err)
	}
	if err := r.ensureDisk(ctx, vm); err != nil {
		if onepod.IsUnbound(err) && vm.Status.ClaimName != plan.ClaimName(vm) {
			status := vm.Status
			status.Hostname, status.ClaimName = plan.Hostname(vm), plan.ClaimName(vm)
			if err := r.setStatus(ctx, vm, status, nil); err != nil {
				return err
			}
		}
		return r.refused(ctx, vm, step, err)
	}
	status := vm.Status
	status.Hostname, status.ClaimName = plan.Hostname(vm), plan.ClaimName(vm)
	status.Image, status.PodGeneration = plan.Image(vm, r.Options), vm.Generation
	status.ReservedAddress = address
	// Some drivers expand only unused volumes. A rejected size does not prevent the start: adjust reports it.
	if err := r.resizeDisk(ctx, vm, &status); err != nil && onepod.StatusMessage(err) == "" {
		return err
	}
	if err := r.setStatus(ctx, vm, status, nil); err != nil {
		return err
	}
	if err := kind.CreatePod(ctx, r.Client, r.Live, vm, plan.Pod(vm, r.Options)); err != nil {
		return r.refused(ctx, vm, step, err)
	}
	return nil
}

// kind describes LightVMs to package onepod.
var kind = onepod.Kind{Name: "LightVM", Label: v1alpha1.LightVMLabel}

// refused handles an error from creating one of the VM's objects. If the error is meant for users, refused reports it
// in the status and schedules a retry. It returns other errors unchanged.
func (r *Reconciler) refused(ctx context.Context, vm *v1alpha1.LightVM, step *plan.Step, err error) error {
	step.After, err = onepod.Refused(ctx, r.Client, vm, err, func(reason, message string) error {
		status := vm.Status
		status.Phase, status.Reason, status.Message = v1alpha1.LightVMWaiting, reason, message
		return r.setStatus(ctx, vm, status, life.Warning("LightVMHindered", message))
	})
	return err
}
