package spark

import (
	"context"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	scheduling "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkspec"
	"muster.sh/muster/operators/spark/life"
)

// planOptions returns the plan options for an application, with its defaults. If the application has a YuniKorn queue
// path, planOptions checks whether a Queue with that exact name exists.
func (r *Reconciler) planOptions(ctx context.Context, app *v1beta2.SparkApplication) (options plan.Options, err error) {
	options, own := r.Options.Plan, ptr.Deref(app.Spec.SparkConfigMap, "")
	if options.SkipsSparkConfigMap || len(validation.IsDNS1123Subdomain(own)) > 0 { // The API server rejects a pod with an invalid name.
		own = ""
	}
	if options.Defaults, err = r.defaultsOf(ctx, app, own); err != nil {
		return options, err
	}
	path, _, ok := sparkspec.YuniKornQueue(&app.Spec)
	if !ok || len(validation.IsDNS1123Subdomain(path)) > 0 {
		return options, nil
	}
	queue := &metav1.PartialObjectMetadata{}
	queue.SetGroupVersionKind(scheduling.SchemeGroupVersion.WithKind("Queue"))
	switch err := r.Live.Get(ctx, client.ObjectKey{Name: path}, queue); {
	case err == nil:
		options.QueueExists = true
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err), meta.IsNoMatchError(err): // Treat the queue as missing.
	default:
		return options, err
	}
	return options, nil
}

// defaultsOf reads the defaults of an application. A burst of submissions shares one result, but a user who changes a
// ConfigMap and then submits always gets the new values.
func (r *Reconciler) defaultsOf(ctx context.Context, app *v1beta2.SparkApplication, own string) (defaults.Set, error) {
	type result struct {
		set defaults.Set
		at  time.Time
	}
	key, now := app.Namespace+" defaults "+own, time.Now()
	created := app.CreationTimestamp.Add(time.Second) // The timestamp is rounded down.
	if last, found := r.responses.get(key); found && app.Generation == 1 && last.(result).at.After(created) {
		return last.(result).set, nil
	}
	set, err := defaults.Read(ctx, r.getConfigMap, app.Namespace, own)
	if err == nil {
		r.responses.put(key, result{set, now}, defaultsTTL)
	}
	return set, err
}

const defaultsTTL = 5 * time.Second

func (r *Reconciler) getConfigMap(ctx context.Context, name types.NamespacedName) (*corev1.ConfigMap, error) {
	object := &corev1.ConfigMap{}
	return object, r.Live.Get(ctx, name, object)
}

// recordRequests stores the size of a run that depends on defaults, because clients read only the application.
func (r *Reconciler) recordRequests(ctx context.Context, app *v1beta2.SparkApplication, planned *plan.Plan) error {
	record, requests := report.Read(app), jobview.PlannedRequests(planned)
	if record.Requests == nil && equality.Semantic.DeepEqual(requests, jobview.SparkRequests(app)) {
		return nil
	}
	record.Requests = requests
	return r.setStatus(ctx, app, life.Step{Record: &record, Status: *app.Status.DeepCopy()})
}
