package view

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/manager"
)

// HasCRD reports whether the cluster serves an optional kind. If the kind is missing, HasCRD arranges for the manager to
// stop with an error when the CRD is installed. The restarted process then runs the kind's controller.
func HasCRD(mgr ctrl.Manager, kind schema.GroupVersionKind) (bool, error) {
	_, err := mgr.GetRESTMapper().RESTMapping(kind.GroupKind(), kind.Version)
	if meta.IsNoMatchError(err) {
		mgr.GetLogger().Info("the CRD is not installed; to use this kind, run kubectl apply -f charts/muster/crds", "kind", kind.Kind)
		return false, mgr.Add(manager.RunnableFunc(func(ctx context.Context) error {
			if AwaitKind(ctx, mgr.GetRESTMapper(), kind, 15*time.Second) {
				return fmt.Errorf("the CRD of %s was installed: restarting to run its controller", kind.Kind)
			}
			return nil
		}))
	}
	if err != nil {
		return false, fmt.Errorf("look up the kind %s: %w", kind.Kind, err)
	}
	return true, nil
}

// AwaitKind polls until the cluster serves a kind. It returns false if the context ends first.
func AwaitKind(ctx context.Context, mapper meta.RESTMapper, kind schema.GroupVersionKind, interval time.Duration) bool {
	return wait.PollUntilContextCancel(ctx, interval, true, func(context.Context) (bool, error) {
		_, err := mapper.RESTMapping(kind.GroupKind(), kind.Version)
		return err == nil, nil
	}) == nil
}
