package lightvm

import (
	"context"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/lightvm/plan"
)

// syncBudget creates or deletes the PodDisruptionBudget of a VM. A stopped VM has no budget, because monitoring systems
// raise an alert for a budget without pods.
func (r *Reconciler) syncBudget(ctx context.Context, vm *v1alpha1.LightVM) error {
	budget, existing := plan.Budget(vm), &policyv1.PodDisruptionBudget{}
	err := r.Client.Get(ctx, client.ObjectKeyFromObject(budget), existing)
	if client.IgnoreNotFound(err) != nil {
		return err
	}
	owned, wanted := err == nil && metav1.IsControlledBy(existing, vm), vm.Spec.DisruptionBudget && !vm.Spec.Stopped
	switch {
	case owned == wanted:
		return nil
	case owned:
		return client.IgnoreNotFound(r.Client.Delete(ctx, existing, client.Preconditions{UID: &existing.UID}))
	}
	if err := r.Client.Create(ctx, budget); !apierrors.IsAlreadyExists(err) {
		return err
	}
	return kind.Taken(ctx, r.Live, vm, "PodDisruptionBudget", budget)
}
