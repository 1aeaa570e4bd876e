package tensorflow

import (
	"cmp"
	"context"
	"errors"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/operators/tensorflow/plan"
)

// Reconciler reconciles TFJobs, one plan at a time.
type Reconciler struct {
	// Client may read from a cache that is slightly stale.
	Client client.Client
	// Live reads directly from the API server.
	Live    client.Reader
	Events  events.EventRecorder
	Options plan.Options
}

// errStale indicates that the job has changed since it was observed. The watch event for that change triggers another
// reconciliation.
var errStale = errors.New("the job has changed")

// staleIfConflict converts a conflict from a write to the job to errStale. Do not use it for other objects, whose
// conflicts cause no watch event: for example, quota admission returns a conflict during a burst of creations.
func staleIfConflict(err error) error {
	if apierrors.IsConflict(err) {
		return errStale
	}
	return err
}

// recheck is the requeue delay for a blocked job, because fixing the problem may cause no watch event. It is also the
// maximum backoff after errors.
const recheck = 30 * time.Second

// Reconcile computes and applies the next plan for one job.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	seen, err := r.observe(ctx, request.NamespacedName)
	if err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	p := plan.Make(seen, r.Options)
	var h *fault.Error
	switch err := r.applyPlan(ctx, &seen, &p); {
	case errors.Is(err, errStale):
		return ctrl.Result{}, nil
	case errors.As(err, &h):
		return ctrl.Result{RequeueAfter: min(recheck, cmp.Or(p.Again, recheck))}, nil
	case err != nil:
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: p.Again}, nil
}

// observe reads a job and the objects that it controls.
func (r *Reconciler) observe(ctx context.Context, name types.NamespacedName) (plan.Observed, error) {
	seen := plan.Observed{Job: &kubeflow.TFJob{}, Now: time.Now()}
	if err := r.Client.Get(ctx, name, seen.Job); err != nil {
		return seen, err
	}
	options := []client.ListOption{client.InNamespace(name.Namespace), client.MatchingLabels(plan.Labels(name.Name))}
	var pods corev1.PodList
	if err := r.Client.List(ctx, &pods, options...); err != nil {
		return seen, err
	}
	var services corev1.ServiceList
	if err := r.Client.List(ctx, &services, options...); err != nil {
		return seen, err
	}
	for i := range pods.Items {
		if metav1.IsControlledBy(&pods.Items[i], seen.Job) {
			seen.Pods = append(seen.Pods, &pods.Items[i])
		}
	}
	for i := range services.Items {
		if metav1.IsControlledBy(&services.Items[i], seen.Job) {
			seen.Services = append(seen.Services, &services.Items[i])
		}
	}
	if !new(jobview.TensorFlow.Of(seen.Job)).Ended {
		if err := podloss.FailEvicted(ctx, r.Live, seen.Pods...); err != nil {
			return seen, err
		}
	}
	return seen, r.observeGroup(ctx, name, &seen)
}

func (r *Reconciler) observeGroup(ctx context.Context, name types.NamespacedName, seen *plan.Observed) error {
	if r.Options.Gangs != config.GangByPodGroup {
		return nil
	}
	var group volcano.PodGroup
	err := r.Client.Get(ctx, name, &group)
	if err == nil {
		seen.Group = &group
	}
	return client.IgnoreNotFound(err)
}
