package lightvm

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/vm/vmpod"
)

// hashSpec returns a hash of all fields of a VM's spec except spec.stopped.
func hashSpec(spec v1alpha1.LightVMSpec) string {
	spec.Stopped = false
	text, _ := json.Marshal(spec) //nolint:errchkjson // API types can always be encoded.
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// stopAfterFailure stops a VM that cannot start, and records which spec has failed.
func (r *Reconciler) stopAfterFailure(ctx context.Context, vm *v1alpha1.LightVM) error {
	old := vm.DeepCopy()
	vm.Spec.Stopped = true
	metav1.SetMetaDataAnnotation(&vm.ObjectMeta, vmpod.FailedSpecAnnotation, hashSpec(vm.Spec))
	return r.Client.Patch(ctx, vm, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{}))
}

// resumeIfCorrected starts a VM that stopAfterFailure has stopped, if its spec has changed since then. It also removes
// the record of the failure from a VM that a user has started.
func (r *Reconciler) resumeIfCorrected(ctx context.Context, vm *v1alpha1.LightVM) error {
	failed, found := vm.Annotations[vmpod.FailedSpecAnnotation]
	if !found || vm.Spec.Stopped && failed == hashSpec(vm.Spec) {
		return nil
	}
	old := vm.DeepCopy()
	delete(vm.Annotations, vmpod.FailedSpecAnnotation)
	if vm.Status.Phase == v1alpha1.LightVMFailed { // A copy of a failed VM has the annotation, but not the status.
		vm.Spec.Stopped = false
	}
	return r.Client.Patch(ctx, vm, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{}))
}

// findObstacle returns the reason why a node cannot start a pod, according to the pod's events. Only the events name a
// missing Secret, a volume that cannot be mounted, or an error of the container runtime.
func (r *Reconciler) findObstacle(ctx context.Context, pod *corev1.Pod, now time.Time) jobview.Finding {
	var list corev1.EventList
	if err := r.Live.List(ctx, &list, client.InNamespace(pod.Namespace),
		client.MatchingFields{"involvedObject.uid": string(pod.UID)}); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the events of a pod", "pod", pod.Name)
	}
	seen := jobview.Observed{Pods: jobview.LightVM.InspectAll([]corev1.Pod{*pod}), Warnings: jobview.Warnings{}, Now: now}
	for i := range list.Items {
		seen.Warnings.Note(&list.Items[i])
	}
	return seen.Obstacle()
}
