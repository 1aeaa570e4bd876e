package notebook

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/operators/notebook/plan"
	"muster.sh/muster/operators/onepod"
	"muster.sh/muster/operators/onepod/life"
	"muster.sh/muster/operators/sparkaccount"
)

// start creates the objects that a Notebook's pod needs, and then the pod.
func (r *Reconciler) start(ctx context.Context, nb *v1alpha1.Notebook, step *plan.Step) error {
	if problem := lenient.Problem(nb); problem != "" {
		return r.refused(ctx, nb, step, fault.Invalid("", problem))
	}
	settings, err := plan.SettingsOf(nb, r.Profiles)
	if err != nil {
		return r.refused(ctx, nb, step, fault.Invalid("", err.Error()))
	}
	objects, err := prerequisites(nb, settings)
	if err != nil {
		return r.refused(ctx, nb, step, fault.Invalid("", err.Error()))
	}
	var unbound error
	for _, o := range objects {
		if err := r.ensure(ctx, o); onepod.IsUnbound(err) {
			unbound = err // Report this error after the claim's name is stored in the status.
		} else if err != nil {
			return r.refused(ctx, nb, step, err)
		}
	}
	if nb.Status.ClaimName != plan.ClaimName(nb, settings) {
		status := nb.Status
		status.ClaimName = plan.ClaimName(nb, settings)
		if err := r.setStatus(ctx, nb, status, nil); err != nil {
			return err
		}
	}
	if unbound != nil {
		return r.refused(ctx, nb, step, unbound)
	}
	if err := kind.CreatePod(ctx, r.Client, r.Live, nb, plan.Pod(nb, settings, r.Options)); err != nil {
		return r.refused(ctx, nb, step, err)
	}
	return nil
}

// ensure creates an object if it does not exist.
func (r *Reconciler) ensure(ctx context.Context, o client.Object) error {
	if home, ok := o.(*corev1.PersistentVolumeClaim); ok {
		return onepod.ProvideVolume(ctx, r.Client, home)
	}
	if err := r.Client.Create(ctx, o); !apierrors.IsAlreadyExists(err) {
		return err
	}
	return nil
}

// prerequisites returns the objects that must exist before the pod is created. They outlive the pod.
func prerequisites(nb *v1alpha1.Notebook, settings *v1alpha1.NotebookSettings) ([]client.Object, error) {
	var objects []client.Object
	home, err := plan.Home(nb, settings)
	if err != nil {
		return nil, err
	}
	if home != nil {
		objects = append(objects, home)
	}
	if settings.Spark != nil && settings.ServiceAccountName == "" {
		account, binding := sparkaccount.Notebook.Objects(nb.Namespace)
		objects = append(objects, account, binding)
	}
	return objects, nil
}

// kind describes Notebooks to package onepod.
var kind = onepod.Kind{Name: "Notebook", Label: v1alpha1.NotebookLabel}

// refused handles an error from creating one of the Notebook's objects. If the error is meant for users, refused
// reports it in the status and schedules a retry. It returns other errors unchanged.
func (r *Reconciler) refused(ctx context.Context, nb *v1alpha1.Notebook, step *plan.Step, err error) error {
	step.After, err = onepod.Refused(ctx, r.Client, nb, err, func(reason, message string) error {
		status := nb.Status
		status.Phase, status.Reason, status.Message = v1alpha1.NotebookWaiting, reason, message
		return r.setStatus(ctx, nb, status, life.Warning("NotebookHindered", message))
	})
	return err
}
