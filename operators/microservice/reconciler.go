package microservice

import (
	"context"
	"errors"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/kube/eventnote"
	"muster.sh/muster/operators/microservice/plan"
)

// Reconciler reconciles Microservices.
type Reconciler struct {
	// Client may read from a cache that is slightly stale.
	Client client.Client
	// Live reads directly from the API server.
	Live    client.Reader
	Events  events.EventRecorder
	Options plan.Options
	// HasRoutes reports whether the HTTPRoute CRD is currently installed.
	HasRoutes func(ctx context.Context) (bool, error)

	// Now returns the current time.
	Now func() time.Time
	// Ask runs a Prometheus query. It is nil unless Options.HasMetrics is true.
	Ask func(ctx context.Context, query string) plan.Answer

	applied applyCache
	turns   turns
	// claiming is locked while a host name is added to a route.
	claiming sync.Mutex
}

const (
	// recheck is the requeue delay for a Microservice with a problem. The requeue is needed because fixing the problem
	// may cause no watch event.
	recheck = time.Minute
	// soon is the requeue delay for transient problems.
	soon = 2 * time.Second
	// podCheckInterval is the requeue delay while a pod waits for its volumes, because events are not watched, and while
	// a restarted container must keep running.
	podCheckInterval = 10 * time.Second
)

// Reconcile makes the objects of a Microservice match its spec.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	ms := &v1alpha1.Microservice{}
	if err := r.Client.Get(ctx, request.NamespacedName, ms); err != nil {
		r.applied.forget(request.NamespacedName)
		r.turns.forget(request.NamespacedName)
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if ms.DeletionTimestamp != nil {
		return ctrl.Result{}, nil // The garbage collector deletes the Microservice's objects.
	}
	result, err := r.reconcile(ctx, ms)
	if errors.Is(err, errEarlierRival) {
		return ctrl.Result{RequeueAfter: soon}, nil
	} else if err != nil {
		r.turns.use(ms, 1)
	}
	switch {
	case errors.Is(err, errStale), apierrors.IsConflict(err): // Concurrent updates of a ResourceQuota also cause conflicts.
		return ctrl.Result{RequeueAfter: soon}, nil
	case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		return ctrl.Result{}, nil
	}
	return result, err
}

func (r *Reconciler) reconcile(ctx context.Context, ms *v1alpha1.Microservice) (ctrl.Result, error) {
	if ms.Spec.Autoscaling != nil && ms.Spec.Replicas == nil {
		return ctrl.Result{}, r.initReplicas(ctx, ms)
	}
	observed, err := r.observe(ctx, ms)
	if err != nil {
		return ctrl.Result{}, err
	}
	latest, course, err := r.sync(ctx, ms, observed)
	var refused *fault.Error
	if observed.HasRoutes && (err == nil || errors.As(err, &refused)) {
		r.turns.use(ms, maxFailures)
	}
	if errors.As(err, &refused) {
		return r.handleRefusal(ctx, ms, observed, refused)
	}
	if err != nil {
		return ctrl.Result{}, err
	}
	status := plan.Status(ms, latest, course, &observed.Observed, &r.Options)
	result := ctrl.Result{RequeueAfter: course.After}
	switch {
	case course.After > 0:
	case observed.isMounting, plan.IsSettling(ms, latest, &observed.Observed):
		result.RequeueAfter = podCheckInterval
	case len(ms.Spec.Hosts) > 0 && !observed.HasRoutes:
		result.RequeueAfter = crdCheckInterval
	case status.Message != "":
		result.RequeueAfter = recheck
	}
	return result, r.setStatus(ctx, ms, status)
}

// handleRefusal keeps the existing objects of a Microservice safe while its spec cannot be applied, and reports why.
func (r *Reconciler) handleRefusal(
	ctx context.Context, ms *v1alpha1.Microservice, observed *observation, refused *fault.Error,
) (ctrl.Result, error) {
	status, after := plan.Refused(ms, string(refused.Code), refused.Problem), recheck
	if err := r.releaseLostHosts(ctx, observed.Route); err != nil {
		return ctrl.Result{}, err
	}
	if refused.Code == plan.ReasonWaiting {
		after = soon
	} else if route := plan.WithoutCanaryTraffic(ms, observed.Route); route != nil { // No check runs without a valid spec.
		if !equality.Semantic.DeepEqual(route.Spec, observed.Route.Spec) {
			patch := client.MergeFromWithOptions(observed.Route, client.MergeFromWithOptimisticLock{})
			if err := r.Client.Patch(ctx, route, patch); client.IgnoreNotFound(err) != nil {
				return ctrl.Result{}, err
			}
		}
		plan.WithdrawCanary(&status)
	}
	if err := r.scale(ctx, ms, observed.Deployment); err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: after}, r.setStatus(ctx, ms, status)
}

// scale applies the autoscaler's replica count even if the rest of the spec is refused, because the previous version
// keeps serving.
func (r *Reconciler) scale(ctx context.Context, ms *v1alpha1.Microservice, d *appsv1.Deployment) error {
	wanted := plan.Replicas(ms)
	if d == nil || ms.Spec.Autoscaling == nil || ptr.Deref(d.Spec.Replicas, 1) == wanted {
		return nil
	}
	scaled := d.DeepCopy()
	scaled.Spec.Replicas = &wanted
	return client.IgnoreNotFound(r.Client.Patch(ctx, scaled, client.MergeFrom(d)))
}

// initReplicas sets an unset spec.replicas to the current number of pods, because the autoscaler reads that field.
func (r *Reconciler) initReplicas(ctx context.Context, ms *v1alpha1.Microservice) error {
	d := &appsv1.Deployment{}
	if err := r.Client.Get(ctx, client.ObjectKeyFromObject(ms), d); client.IgnoreNotFound(err) != nil {
		return err
	}
	old, counted := ms.DeepCopy(), ms.DeepCopy()
	if metav1.IsControlledBy(d, ms) && d.Spec.Replicas != nil {
		counted.Status.Replicas = *d.Spec.Replicas // The status includes surge pods during a rollout.
	}
	replicas := plan.Replicas(counted)
	ms.Spec.Replicas = &replicas
	return client.IgnoreNotFound(r.Client.Patch(ctx, ms, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{})))
}

// setStatus stores the status, updates ms and records events, if the status has changed.
func (r *Reconciler) setStatus(ctx context.Context, ms *v1alpha1.Microservice, status v1alpha1.MicroserviceStatus) error {
	if equality.Semantic.DeepEqual(ms.Status, status) {
		return nil
	}
	before, updated := ms.Status, ms.DeepCopy()
	updated.Status = status
	if err := r.Client.Status().Update(ctx, updated); err != nil {
		return client.IgnoreNotFound(err)
	}
	ms.Status, ms.ResourceVersion = status, updated.ResourceVersion
	for _, event := range plan.Events(&before, &status) {
		r.Events.Eventf(ms, nil, event.Type, event.Reason, action, "%s", eventnote.Fit(event.Message))
	}
	return nil
}

// action is the action field of the recorded events.
const action = "Reconcile"
