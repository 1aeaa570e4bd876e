package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/chartlabels"
)

const setDefaultClass = "Install a storage provisioner if there is none, then: " +
	"kubectl annotate storageclass NAME storageclass.kubernetes.io/is-default-class=true"

// storage checks that the PersistentVolumeClaims of Muster's components, notebooks and VMs use an existing
// StorageClass.
func (e *examination) storage(ctx context.Context) ([]Finding, error) {
	claims, claimsErr := e.pendingClaims(ctx)
	classes, classesErr := e.Kube.StorageV1().StorageClasses().List(ctx, metav1.ListOptions{})
	// Kubernetes writes the default StorageClass into pending claims. A pending claim without a class therefore shows
	// that the cluster has no default StorageClass.
	var withoutClass []string
	var found []Finding
	byMissingClass := map[string][]string{}
	for i := range claims {
		name, class := klog.KObj(&claims[i]).String(), claims[i].Spec.StorageClassName
		switch {
		case e.isLeftOver(ctx, &claims[i]):
			found = append(found, Finding{
				Level: Warning, Problem: fmt.Sprintf("Claim %s has no volume, and no component uses it any more.", name),
				Fix: fmt.Sprintf("kubectl -n %s delete pvc %s", claims[i].Namespace, claims[i].Name),
			})
		case class == nil:
			withoutClass = append(withoutClass, name)
		case *class != "" && classesErr == nil &&
			!slices.ContainsFunc(classes.Items, func(c storagev1.StorageClass) bool { return c.Name == *class }):
			byMissingClass[*class] = append(byMissingClass[*class], name)
		}
	}
	if len(withoutClass) > 0 {
		problem := fmt.Sprintf("The cluster has no default StorageClass, so these claims get no volume: %s.", list(withoutClass))
		found = append(found, e.unmet(true, problem, setDefaultClass)...)
	} else if classesErr == nil && !slices.ContainsFunc(classes.Items, isDefaultClass) {
		found = append(found, e.unmet(false, "The cluster has no default StorageClass. The HTTP API (api.enabled), "+
			"the log store (logs.enabled), notebooks and light VMs need volumes.", setDefaultClass)...)
	}
	for _, class := range slices.Sorted(maps.Keys(byMissingClass)) {
		found = append(found, Finding{
			Level:   Fault,
			Problem: fmt.Sprintf("StorageClass %s does not exist, so these claims get no volume: %s.", class, list(byMissingClass[class])),
			Fix:     "Create the StorageClass. Or correct the class name and delete the claims, because their class cannot be changed.",
		})
	}
	return found, cmp.Or(claimsErr, classesErr)
}

// isLeftOver reports whether a claim belongs to the chart and no Deployment mounts it. Helm keeps claims when their
// component is disabled.
func (e *examination) isLeftOver(ctx context.Context, claim *corev1.PersistentVolumeClaim) bool {
	if !chartlabels.Match(claim.Labels) {
		return false
	}
	all, err := e.Kube.AppsV1().Deployments(claim.Namespace).List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Selector})
	return err == nil && !slices.ContainsFunc(all.Items, func(d appsv1.Deployment) bool {
		return slices.ContainsFunc(d.Spec.Template.Spec.Volumes, func(v corev1.Volume) bool {
			return v.PersistentVolumeClaim != nil && v.PersistentVolumeClaim.ClaimName == claim.Name
		})
	})
}

func isDefaultClass(c storagev1.StorageClass) bool {
	return c.Annotations["storageclass.kubernetes.io/is-default-class"] == "true" ||
		c.Annotations["storageclass.beta.kubernetes.io/is-default-class"] == "true"
}

// pendingClaims returns the unbound claims that the chart or the operators have created.
func (e *examination) pendingClaims(ctx context.Context) ([]corev1.PersistentVolumeClaim, error) {
	return listVisible(e, func(namespace string) ([]corev1.PersistentVolumeClaim, error) {
		var claims []corev1.PersistentVolumeClaim
		for _, selector := range []string{chartlabels.Selector, v1alpha1.NotebookLabel, v1alpha1.LightVMLabel} {
			page, err := e.Kube.CoreV1().PersistentVolumeClaims(namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
			if err != nil {
				return nil, err
			}
			claims = append(claims, page.Items...)
		}
		return slices.DeleteFunc(claims, func(c corev1.PersistentVolumeClaim) bool {
			return c.Status.Phase != corev1.ClaimPending || c.Spec.VolumeName != ""
		}), nil
	})
}
