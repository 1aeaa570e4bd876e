package lightvm

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/operators/lightvm/plan"
	"muster.sh/muster/operators/onepod"
)

// quotaRecheck is how often a waiting resize asks the scheduler again.
const quotaRecheck = 5 * time.Second

// causeNodeCapacity is the cause with which the API server rejects a resize that exceeds the node's allocatable resources.
const causeNodeCapacity = "NodeCapacity"

// resize changes the CPU and memory of a running pod to the values in the LightVM's spec. An increase waits for quota and capacity;
// a decrease is applied immediately.
func (r *Reconciler) resize(ctx context.Context, vm *v1alpha1.LightVM, pod *corev1.Pod, step *plan.Step) error {
	if pod.Status.Phase != corev1.PodRunning {
		return nil
	}
	if annotated := plan.WithGrantedSize(pod); annotated != nil {
		if err := r.Client.Patch(ctx, annotated, client.MergeFrom(pod)); err != nil {
			return client.IgnoreNotFound(err)
		}
		pod = annotated
	}
	resized := plan.Resize(vm, pod)
	if resized == nil {
		return nil
	}
	if err := quantity.CheckResources("spec.resources", &vm.Spec.Resources); err != nil {
		step.Hold("LightVMResizePending", err.Error())
		return nil
	}
	step.Status.Message = plan.Resizing
	growth := plan.Growth(pod, resized)
	if len(growth) == 0 || r.Quota == nil || pod.Spec.SchedulerName == corev1.DefaultSchedulerName {
		return r.patchSize(ctx, pod, resized)
	}
	// The cache may still show the size from before a resize that was just admitted.
	stored := &corev1.Pod{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(pod), stored); err != nil {
		return client.IgnoreNotFound(err)
	}
	if stored.ResourceVersion != pod.ResourceVersion {
		return onepod.ErrStale
	}
	waits, err := r.Quota.Admit(ctx, pod, growth, func() error { return r.patchSize(ctx, pod, resized) })
	if waits == nil {
		return err
	}
	if err := r.patchSize(ctx, pod, resized, client.DryRunAll); err != nil { // Waiting does not help if the node is too small.
		return err
	}
	step.Hold("LightVMResizePending", waits.Message)
	step.Status.Reason, step.After = string(waits.Reason), quotaRecheck
	if smaller := plan.ResizeWithout(vm, pod, growth); smaller != nil {
		return r.patchSize(ctx, pod, smaller)
	}
	return nil
}

// patchSize resizes a pod only if the pod is unchanged since it was read, because the quota check used that version of
// the pod.
func (r *Reconciler) patchSize(ctx context.Context, pod, resized *corev1.Pod, options ...client.SubResourcePatchOption) error {
	patch := client.StrategicMergeFrom(pod, client.MergeFromWithOptimisticLock{})
	err := r.Client.SubResource("resize").Patch(ctx, resized, patch, options...)
	if apierrors.HasStatusCause(err, causeNodeCapacity) {
		return fault.New(cause.Blocked, "%s", plan.TooLarge(resized))
	}
	if apierrors.IsInvalid(err) || apierrors.IsForbidden(err) && onepod.CauseOf(err) == cause.PodRefused {
		return fault.New(cause.Blocked, "the running VM cannot get this size (%v); choose another size, "+
			"or stop and start the VM if a node is large enough", err)
	}
	return client.IgnoreNotFound(err)
}
