package plan

import (
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/vm/vmpod"
)

// Budget returns the PodDisruptionBudget that refuses every eviction of a VM's running pod. It uses minAvailable, because
// maxUnavailable requires an owner with the scale subresource.
func Budget(vm *v1alpha1.LightVM) *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{Namespace: vm.Namespace, Name: vmpod.Name(vm.Name), Labels: labels(vm), OwnerReferences: owner(vm)},
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: new(intstr.FromInt32(1)), Selector: &metav1.LabelSelector{MatchLabels: labels(vm)},
		},
	}
}
