package lightvm

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/operators/lightvm/address"
	"muster.sh/muster/operators/lightvm/plan"
	"muster.sh/muster/operators/onepod"
	"muster.sh/muster/operators/onepod/life"
	"muster.sh/muster/operators/starttimeout"
)

// Reconciler reconciles LightVMs, one step at a time.
type Reconciler struct {
	// Client may read from a cache that is slightly stale.
	Client client.Client
	// Live reads directly from the API server.
	Live client.Reader
	// Addresses manages fixed addresses. It is nil if the IPPool CRDs are not installed.
	Addresses *address.Book
	// Quota checks the queue's quota before a running VM gets more resources. If Quota is nil, every increase is
	// allowed.
	Quota *Quota
	// Console reads the results of first-start scripts. If Console is nil, the results stay unknown.
	Console Console
	Events  events.EventRecorder
	Options plan.Options
	// StartTimeouts applies muster.sh/start-timeout. If it is nil, the annotation is ignored.
	StartTimeouts *starttimeout.Defaults
}

// Reconcile performs the next step for a LightVM.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	vm := &v1alpha1.LightVM{}
	if err := r.Client.Get(ctx, request.NamespacedName, vm); apierrors.IsNotFound(err) && r.Addresses != nil {
		after, err := r.Addresses.Release(ctx, request.Namespace, request.Name, time.Now())
		return ctrl.Result{RequeueAfter: after}, err
	} else if err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if vm.DeletionTimestamp != nil {
		return ctrl.Result{}, nil // The garbage collector deletes the VM's pod and Services.
	}
	if err := r.resumeIfCorrected(ctx, vm); err != nil {
		return onepod.Result(0, client.IgnoreNotFound(err))
	}
	pod, err := onepod.OwnedPod(ctx, r.Client, vm, vmpod.Name(vm.Name))
	if err != nil {
		return ctrl.Result{}, err
	}
	step := plan.Next(vm, pod, r.Options, time.Now())
	if step.NoSandbox {
		step.Explain(r.findObstacle(ctx, pod, time.Now()), pod, time.Now())
	}
	if !step.Delete {
		job := jobview.LightVM.Of(vm)
		why, next := r.StartTimeouts.CheckPod(ctx, r.Events, &job, pod, time.Now())
		if step.After = starttimeout.Sooner(step.After, next); why != "" {
			step.Cycle().GiveUp(cause.StartTimeout, why)
		}
	}
	step.RetryIfChanged(vm)
	err = r.applyStep(ctx, vm, pod, &step)
	return onepod.Result(step.After, err)
}

// applyStep stores the new status from a step, and then performs the step's actions.
func (r *Reconciler) applyStep(ctx context.Context, vm *v1alpha1.LightVM, pod *corev1.Pod, step *plan.Step) error {
	vm = vm.DeepCopy()
	if err := onepod.RecordCause(ctx, r.Client, vm, step.Cause, step.Status.Message); err != nil {
		return err
	}
	if err := r.keepAddress(ctx, vm, pod, step); err != nil {
		return err
	}
	if pod != nil && !step.Delete && !vm.Spec.Stopped {
		if err := r.adjust(ctx, vm, pod, step); err != nil {
			return err
		}
		if err := r.syncFirstStart(ctx, vm, pod, step); err != nil {
			return err
		}
	}
	step.Status.ObservedGeneration = vm.Generation
	if err := r.setStatus(ctx, vm, step.Status, step.Event); err != nil {
		return err
	}
	if step.Stop && step.Status.Phase == v1alpha1.LightVMFailed {
		if err := r.stopAfterFailure(ctx, vm); err != nil {
			return client.IgnoreNotFound(err)
		}
	}
	if vm.Spec.Stopped && pod == nil {
		return r.syncBudget(ctx, vm)
	}
	return kind.Apply(ctx, r.Client, r.Live, vm, pod, &step.Actions, &vm.Spec.Stopped, func() error { return r.start(ctx, vm, step) })
}

// setStatus stores the status and records the event, if the status has changed.
func (r *Reconciler) setStatus(ctx context.Context, vm *v1alpha1.LightVM, status v1alpha1.LightVMStatus, event *life.Event) error {
	return onepod.SetStatus(ctx, r.Client, r.Events, vm, &vm.Status, status, event)
}
