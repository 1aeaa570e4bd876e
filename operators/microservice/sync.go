package microservice

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/servicespec"
	"muster.sh/muster/operators/gpushares"
	"muster.sh/muster/operators/microservice/plan"
)

// errStale indicates that the cache is stale. A watch event will trigger another reconciliation.
var errStale = errors.New("the Microservice has changed")

// refused explains why the spec of a Microservice cannot be applied. The code is the reason of its condition.
func refused(reason, format string, values ...any) error {
	return fault.New(cause.Code(reason), format, values...)
}

// sync makes all objects of a Microservice match its spec, and returns the latest version and the rollout plan. If any
// object cannot be applied, none is changed.
func (r *Reconciler) sync(ctx context.Context, ms *v1alpha1.Microservice, observed *observation) (*plan.Version, *plan.RolloutPlan, error) {
	if problem := lenient.Problem(ms); problem != "" {
		return nil, nil, refused(plan.ReasonInvalid, "%s", problem)
	}
	if err := servicespec.Validate(&ms.Spec.MicroserviceVersion); err != nil {
		return nil, nil, refused(plan.ReasonInvalid, "%s", err)
	}
	history, err := servicespec.History(observed.revisions)
	if err != nil {
		return nil, nil, err
	}
	version, isNew := plan.Latest(ms, history, plan.Serving(observed.Deployment))
	ask := func(query string) plan.Answer { return r.Ask(ctx, query) }
	course, err := plan.PlanRollout(ms, version, history, &observed.Observed, observed.Now, ask, &r.Options)
	if err != nil {
		return nil, nil, refused(plan.ReasonInvalid, "%s", err)
	}
	wanted, err := r.desiredObjects(ms, version, course, observed)
	if err != nil {
		return nil, nil, refused(plan.ReasonInvalid, "%s", err)
	}
	if err := r.applyAll(ctx, ms, version, isNew, course, wanted, observed); err != nil {
		return nil, nil, err
	}
	return version, course, r.pruneRevisions(ctx, ms, history, version)
}

// applyAll validates the desired objects, writes them, and deletes obsolete objects.
func (r *Reconciler) applyAll(
	ctx context.Context, ms *v1alpha1.Microservice, version *plan.Version, isNew bool,
	course *plan.RolloutPlan, wanted []client.Object, observed *observation,
) error {
	if isNew || ms.Status.ObservedGeneration != ms.Generation || !isAccepted(ms) || !r.hasAll(observed, wanted) {
		if err := r.dryRun(ctx, ms, version, isNew, wanted, observed); err != nil {
			return err
		}
	}
	if err := r.claimHosts(ctx, ms, routeAmong(wanted), observed, func() error {
		return r.write(ctx, ms, version, isNew, course, wanted, observed)
	}); err != nil {
		return err
	}
	return r.prune(ctx, ms, wanted, observed)
}

// write stores the version and applies the desired objects.
func (r *Reconciler) write(
	ctx context.Context, ms *v1alpha1.Microservice, version *plan.Version, isNew bool,
	course *plan.RolloutPlan, wanted []client.Object, observed *observation,
) error {
	if isNew {
		if err := r.createRevision(ctx, ms, version); err != nil {
			return asRefusal(err)
		}
	}
	if ms.Status.Version != version.Number { // An operator crash may have left the version without the ConfigMap for its files.
		if err := r.addFiles(ctx, ms, version); err != nil {
			return asRefusal(err)
		}
	}
	if err := r.storeDecision(ctx, ms, course); err != nil {
		return err
	}
	for _, o := range wanted {
		if d, isDeployment := o.(*appsv1.Deployment); isDeployment {
			if err := gpushares.Provide(ctx, r.Client, r.Live, ms.Namespace, &d.Spec.Template.Spec); err != nil {
				return asRefusal(err)
			}
		}
		if err := r.apply(ctx, ms, o, observed); err != nil {
			return asRefusal(err)
		}
	}
	return nil
}

// storeDecision stores the start or the failure of a canary before any object changes. During a rollout, it returns
// errStale if the cache lacks the latest status, which may contain such a decision.
func (r *Reconciler) storeDecision(ctx context.Context, ms *v1alpha1.Microservice, course *plan.RolloutPlan) error {
	if status := plan.Decision(ms, course, time.Now()); status != nil {
		return r.setStatus(ctx, ms, *status)
	}
	if ms.Status.Rollout == nil {
		return nil
	}
	stored := &v1alpha1.Microservice{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(ms), stored); client.IgnoreNotFound(err) != nil {
		return err
	}
	if stored.ResourceVersion != ms.ResourceVersion {
		return errStale
	}
	return nil
}

// hasAll reports whether all desired objects exist.
func (r *Reconciler) hasAll(observed *observation, wanted []client.Object) bool {
	return !slices.ContainsFunc(wanted, func(o client.Object) bool {
		kind, err := r.Client.GroupVersionKindFor(o)
		return err != nil || observed.objects[object{kind.Kind, o.GetName()}] == nil
	})
}

func isAccepted(ms *v1alpha1.Microservice) bool {
	return slices.ContainsFunc(ms.Status.Conditions, func(c metav1.Condition) bool {
		return c.Type == v1alpha1.MicroserviceAccepted && c.Status == metav1.ConditionTrue
	})
}

// desiredObjects returns the objects that a Microservice should have. Dependencies of the pods come before the
// Deployments, and objects that route external traffic come after.
func (r *Reconciler) desiredObjects(
	ms *v1alpha1.Microservice, latest *plan.Version, c *plan.RolloutPlan, observed *observation,
) ([]client.Object, error) {
	if _, err := plan.Public(ms, latest); err != nil {
		return nil, err
	}
	public, err := plan.Public(ms, c.Serving)
	if err != nil { // The requested ports exist only in a version that is not serving yet.
		public = nil
	}
	all := []client.Object{plan.Budget(ms)}
	for _, s := range plan.Services(ms, c) {
		all = append(all, s)
	}
	for _, d := range plan.Deployments(ms, c, &r.Options) {
		all = append(all, d)
	}
	if a := plan.Autoscaler(ms); a != nil {
		all = append(all, a)
	}
	if public != nil {
		all = append(all, public)
	}
	if route := plan.Route(ms, c, &r.Options); route != nil && observed.HasRoutes {
		all = append(all, route)
	}
	return all, nil
}

// dryRun checks that all objects can be applied, without changing any.
func (r *Reconciler) dryRun(
	ctx context.Context, ms *v1alpha1.Microservice, v *plan.Version, isNew bool, wanted []client.Object, observed *observation,
) error {
	revision, err := plan.Revision(ms, v)
	if err != nil {
		return err
	}
	for _, o := range append([]client.Object{revision}, wanted...) {
		if err := r.checkFree(ctx, ms, o, observed); err != nil {
			return err
		}
	}
	if err := r.checkHosts(ctx, routeAmong(wanted), observed); err != nil {
		return err
	}
	if files := plan.Files(ms, v, metav1.OwnerReference{}); files != nil {
		switch err := r.Client.Create(ctx, files, client.DryRunAll); {
		case apierrors.IsAlreadyExists(err) && isNew:
			return r.checkExistingFiles(ctx, revision)
		case err != nil && !apierrors.IsAlreadyExists(err):
			return asRefusal(err)
		}
	}
	for _, o := range wanted {
		if _, err := r.serverSideApply(ctx, o, client.DryRunAll); err != nil {
			return asRefusal(err)
		}
	}
	return nil
}

// checkExistingFiles returns the error for a new version whose ConfigMap already exists. The version's pods would
// otherwise start with the wrong files.
func (r *Reconciler) checkExistingFiles(ctx context.Context, revision *appsv1.ControllerRevision) error {
	existing := &metav1.PartialObjectMetadata{}
	existing.SetGroupVersionKind(appsv1.SchemeGroupVersion.WithKind("ControllerRevision"))
	switch err := r.Live.Get(ctx, client.ObjectKeyFromObject(revision), existing); {
	case apierrors.IsNotFound(err):
		return refused(plan.ReasonWaiting,
			"waiting for ConfigMap %s of an earlier Microservice to be deleted. If it remains, delete it", revision.Name)
	case err != nil:
		return err
	}
	return errStale
}

// checkFree returns an error if an object with the same name exists and does not belong to the Microservice.
func (r *Reconciler) checkFree(ctx context.Context, ms *v1alpha1.Microservice, o client.Object, observed *observation) error {
	kind, err := r.Client.GroupVersionKindFor(o)
	if err != nil {
		return err
	}
	if observed.objects[object{kind.Kind, o.GetName()}] == nil {
		existing := &metav1.PartialObjectMetadata{}
		existing.SetGroupVersionKind(kind)
		switch err := r.Live.Get(ctx, client.ObjectKeyFromObject(o), existing); {
		case apierrors.IsNotFound(err), err == nil && metav1.IsControlledBy(existing, ms): // The cache is stale.
		case err != nil:
			return err
		case existing.DeletionTimestamp != nil || existing.Labels[v1alpha1.MicroserviceLabel] == ms.Name:
			return refused(plan.ReasonWaiting,
				"waiting for %s %s of an earlier Microservice to be deleted. If it remains, delete it", kind.Kind, o.GetName())
		default:
			return refused(plan.ReasonTaken, "%s %s exists and does not belong to this Microservice. Delete it, or give the Microservice "+
				"another name", kind.Kind, o.GetName())
		}
	}
	return nil
}

// unreadable is the text of the internal error that the API server returns for a list with a duplicate key, such as a
// repeated environment variable.
const unreadable = "failed to create typed patch object"

// asRefusal converts a rejection by the API server to a *fault.Error. It returns other errors unchanged.
func asRefusal(err error) error {
	if apierrors.IsInvalid(err) || apierrors.IsForbidden(err) && !apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) ||
		apierrors.IsBadRequest(err) || apierrors.IsRequestEntityTooLargeError(err) || strings.Contains(err.Error(), unreadable) {
		return refused(plan.ReasonInvalid, "the API server rejects the spec: %s", err)
	}
	return err
}

// createRevision stores a new version.
func (r *Reconciler) createRevision(ctx context.Context, ms *v1alpha1.Microservice, v *plan.Version) error {
	revision, err := plan.Revision(ms, v)
	if err != nil {
		return err
	}
	err = r.Client.Create(ctx, revision)
	if apierrors.IsAlreadyExists(err) {
		return errStale
	}
	return err
}

// addFiles creates the ConfigMap with the files of a version, before its pods start. The version's ControllerRevision
// owns the ConfigMap.
func (r *Reconciler) addFiles(ctx context.Context, ms *v1alpha1.Microservice, v *plan.Version) error {
	if plan.Files(ms, v, metav1.OwnerReference{}) == nil {
		return nil
	}
	revision := &metav1.PartialObjectMetadata{}
	revision.SetGroupVersionKind(appsv1.SchemeGroupVersion.WithKind("ControllerRevision"))
	if err := r.Live.Get(ctx, client.ObjectKey{Namespace: ms.Namespace, Name: plan.RevisionName(ms.Name, v.Number)}, revision); err != nil {
		return err
	}
	owner := metav1.OwnerReference{APIVersion: revision.APIVersion, Kind: revision.Kind, Name: revision.Name, UID: revision.UID}
	if err := r.Client.Create(ctx, plan.Files(ms, v, owner)); err != nil && !apierrors.IsAlreadyExists(err) {
		return err
	}
	return nil
}

// prune deletes the objects that a Microservice no longer needs.
func (r *Reconciler) prune(ctx context.Context, ms *v1alpha1.Microservice, wanted []client.Object, observed *observation) error {
	for key, o := range observed.objects {
		if key.name == plan.PublicName(ms.Name) && ms.Spec.LoadBalancer != nil {
			continue // Keep the Service until the version with its ports is serving.
		}
		if key.name == plan.NextName(ms.Name) && (plan.LeadsTo(observed.Route, key.name) || plan.IsPending(observed.Route)) {
			continue // Keep the object until the Gateway has acknowledged a route without it. Otherwise requests would fail.
		}
		if slices.ContainsFunc(wanted, func(w client.Object) bool {
			kind, err := r.Client.GroupVersionKindFor(w)
			return err != nil || kind.Kind == key.kind && w.GetName() == key.name
		}) {
			continue
		}
		r.applied.forgetObject(client.ObjectKeyFromObject(ms), key)
		if err := r.Client.Delete(ctx, o, client.PropagationPolicy(metav1.DeletePropagationBackground)); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}

// pruneRevisions deletes the versions that are no longer kept for rollback.
func (r *Reconciler) pruneRevisions(ctx context.Context, ms *v1alpha1.Microservice, history []plan.Version, latest *plan.Version) error {
	needed := []int64{latest.Number, ms.Status.Version}
	if ms.Status.Rollout != nil {
		needed = append(needed, ms.Status.Rollout.From)
	}
	for _, number := range plan.Outdated(history, needed...) {
		old := &appsv1.ControllerRevision{ObjectMeta: metav1.ObjectMeta{Namespace: ms.Namespace, Name: plan.RevisionName(ms.Name, number)}}
		if err := r.Client.Delete(ctx, old, client.PropagationPolicy(metav1.DeletePropagationBackground)); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}
