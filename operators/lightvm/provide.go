package lightvm

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/operators/lightvm/plan"
	"muster.sh/muster/operators/onepod"
)

// ensureService creates a Service, or updates the type and ports of the existing Service.
func (r *Reconciler) ensureService(ctx context.Context, vm *v1alpha1.LightVM, wanted *corev1.Service) error {
	existing := &corev1.Service{}
	err := r.Client.Get(ctx, client.ObjectKeyFromObject(wanted), existing)
	if apierrors.IsNotFound(err) {
		err = r.Client.Create(ctx, wanted)
		if apierrors.IsAlreadyExists(err) {
			return kind.Taken(ctx, r.Live, vm, "Service", wanted)
		}
		return portTaken(err)
	}
	switch {
	case err != nil:
		return err
	case !metav1.IsControlledBy(existing, vm):
		return kind.Taken(ctx, r.Live, vm, "Service", wanted)
	case !plan.Differs(existing, wanted):
		return nil
	}
	changed := existing.DeepCopy()
	changed.Spec.Type, changed.Spec.Ports = wanted.Spec.Type, wanted.Spec.Ports
	return portTaken(client.IgnoreNotFound(r.Client.Patch(ctx, changed, client.MergeFrom(existing))))
}

// portTaken replaces the error for an already allocated node port with an error that explains the fix.
func portTaken(err error) error {
	if err != nil && apierrors.IsInvalid(err) && strings.Contains(err.Error(), "provided port is already allocated") {
		return fault.New(cause.Blocked, "a node port is taken by another Service; change nodePort in spec.expose.ports, or remove it to get "+
			"a free port")
	}
	return err
}

// deleteExposedService deletes the Service for the exposed ports of a VM.
func (r *Reconciler) deleteExposedService(ctx context.Context, vm *v1alpha1.LightVM) error {
	existing := &corev1.Service{}
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: vm.Namespace, Name: plan.ExposedName(vm.Name)}, existing)
	if err != nil || !metav1.IsControlledBy(existing, vm) {
		return client.IgnoreNotFound(err)
	}
	return client.IgnoreNotFound(r.Client.Delete(ctx, existing, client.Preconditions{UID: &existing.UID}))
}

// ensureDisk creates the PersistentVolumeClaim for a VM's disk, unless the claim exists.
func (r *Reconciler) ensureDisk(ctx context.Context, vm *v1alpha1.LightVM) error {
	disk, err := plan.Disk(vm)
	if err != nil {
		return fault.New(cause.Blocked, "%v", err)
	}
	if disk == nil {
		return nil
	}
	return onepod.ProvideVolumeOfClass(ctx, r.Client, disk)
}

// resizeDisk expands the PersistentVolumeClaim of a VM, and records the new size in status. It does not need to read the
// current size first, because the API server rejects a smaller size.
func (r *Reconciler) resizeDisk(ctx context.Context, vm *v1alpha1.LightVM, status *v1alpha1.LightVMStatus) error {
	if size := vm.Spec.Disk.Size; size == "" || size == vm.Status.DiskSize {
		return nil
	}
	disk, err := plan.Disk(vm)
	if err != nil {
		return fault.New(cause.Blocked, "%v", err)
	}
	if disk != nil {
		err = r.grow(ctx, disk, vm.Name, status)
	}
	if err == nil {
		status.DiskSize = vm.Spec.Disk.Size
	}
	return err
}

// grow sets the size of a claim. If the size is rejected, grow records its actual size in status, because a disk that was
// kept from a deleted VM has no recorded size.
func (r *Reconciler) grow(ctx context.Context, disk *corev1.PersistentVolumeClaim, vmName string, status *v1alpha1.LightVMStatus) error {
	size := disk.Spec.Resources.Requests[corev1.ResourceStorage]
	before := disk.DeepCopy()
	before.Spec.Resources.Requests[corev1.ResourceStorage] = resource.Quantity{}
	err := r.Client.Patch(ctx, disk, client.MergeFrom(before))
	if !apierrors.IsForbidden(err) && !apierrors.IsInvalid(err) {
		return err
	}
	if status.DiskSize == "" && onepod.ReadClaim(ctx, r.Client, before) == nil {
		status.DiskSize = before.Spec.Resources.Requests.Storage().String()
	}
	fix := "remove spec.disk.size"
	if status.DiskSize != "" {
		fix = fmt.Sprintf("run: muster vm resize %s --disk %s -n %s", vmName, status.DiskSize, disk.Namespace)
	}
	if strings.Contains(err.Error(), "can not be less than") {
		return fault.New(cause.Blocked, "the disk (PersistentVolumeClaim %s) is already larger than %s, and a disk can't shrink; to keep "+
			"its size, %s", disk.Name, size.String(), fix)
	}
	return fault.New(cause.Blocked, "the disk can't grow to %s: %s; to keep its size, %s", size.String(), err, fix)
}

// adjust applies the changes that are possible while a VM has a pod: its resources, disk size, ports and disruption
// budget. A rejected change is reported in the status and retried.
func (r *Reconciler) adjust(ctx context.Context, vm *v1alpha1.LightVM, pod *corev1.Pod, step *plan.Step) error {
	if problem := lenient.Problem(vm); problem != "" {
		step.Hold("LightVMHindered", "can't be changed: "+problem)
		return nil
	}
	hindered := false
	for _, change := range []func() error{
		func() error { return r.resize(ctx, vm, pod, step) },
		func() error { return r.resizeDisk(ctx, vm, &step.Status) },
		func() error { return r.expose(ctx, vm, &step.Status) },
		func() error { return r.syncBudget(ctx, vm) },
	} {
		err := change()
		if err == nil {
			continue
		}
		why := onepod.StatusMessage(err)
		if why == "" {
			return err
		}
		why = strings.Replace(why, "can't start", "can't be changed", 1)
		reason := jobview.Reason(step.Status.Reason)
		resizeWaits := reason == jobview.WaitingForQuota || reason == jobview.WaitingForCapacity
		if hindered || resizeWaits { // Keep the earlier reason and its interval.
			step.Status.Message = why + ". Also: " + step.Status.Message
			continue
		}
		step.Status.Message, step.After, hindered = why, onepod.Recheck, true
	}
	return nil
}

// expose reconciles the Services for a VM's exposed ports and DNS name, and re-creates them if they were deleted. It records the
// address of the load balancer in status.
func (r *Reconciler) expose(ctx context.Context, vm *v1alpha1.LightVM, status *v1alpha1.LightVMStatus) error {
	var exposed corev1.Service
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: vm.Namespace, Name: plan.ExposedName(vm.Name)}, &exposed)
	if client.IgnoreNotFound(err) != nil {
		return err
	}
	status.ExternalAddress = ""
	for _, ingress := range exposed.Status.LoadBalancer.Ingress {
		status.ExternalAddress = cmp.Or(status.ExternalAddress, ingress.IP, ingress.Hostname)
	}
	if vm.Spec.Expose == nil {
		if err := r.deleteExposedService(ctx, vm); err != nil {
			return err
		}
	}
	for _, service := range plan.Services(vm) {
		if err := r.ensureService(ctx, vm, service); err != nil {
			return err
		}
	}
	return nil
}
