package spark

import (
	"context"
	"errors"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkspec"
	"muster.sh/muster/operators/spark/life"
)

// preflight checks, before the driver is created, whether the driver would be able to create its executors. If the
// check fails, preflight returns the step to take instead of submitting the application.
func (r *Reconciler) preflight(ctx context.Context, app *v1beta2.SparkApplication, planned plan.Plan) *life.Step {
	gang, err := admission.GangOf(planned.Objects)
	if err == nil {
		if step := r.refuseAboveQuota(ctx, app, gang); step != nil {
			return step
		}
		err = r.dryRunExecutor(ctx, gang.Executor)
	}
	var step life.Step
	switch refusal := admission.Refusal(err); {
	case err != nil && admission.IsOverQuota(err):
		step = life.Held(app, err, time.Now())
	case refusal != nil && apierrors.IsInvalid(err):
		step = life.FailedForGood(app, refusal, time.Now())
	case refusal != nil:
		step = life.FailedForNow(app, refusal)
	case err != nil: // Go ahead with the real submission.
		if record := report.Read(app); isDenial(err) {
			record.PredictionDenied = true
			err = errors.Join(err, r.setStatus(ctx, app, life.Step{Record: &record, Status: *app.Status.DeepCopy()}))
		}
		ctrl.LoggerFrom(ctx).V(1).Info("cannot determine whether executors would be rejected", "reason", err.Error())
		return nil
	default:
		return r.awaitQuota(ctx, app, gang)
	}
	return &step
}

// awaitQuota delays a submission if the namespace's ResourceQuotas cannot fit the driver and the executors together.
// The operator's permission to read quotas is optional. Without that permission, the submission proceeds and Spark
// reports any quota error.
func (r *Reconciler) awaitQuota(ctx context.Context, app *v1beta2.SparkApplication, gang admission.Gang) *life.Step {
	now := time.Now()
	shortage, err := r.expected.reserve(client.ObjectKeyFromObject(app), gang, now, func() ([]corev1.ResourceQuota, error) {
		return r.quotas(ctx, app.Namespace)
	})
	if err != nil {
		ctrl.LoggerFrom(ctx).V(1).Info("can't read quotas", "reason", err.Error())
	}
	if shortage == "" {
		return nil
	}
	step := life.Held(app, errors.New(shortage), now)
	return &step
}

// refuseAboveQuota fails an application with a waiting client if it would exceed even an unused ResourceQuota.
func (r *Reconciler) refuseAboveQuota(ctx context.Context, app *v1beta2.SparkApplication, gang admission.Gang) *life.Step {
	if !sparkspec.HasWaitingClient(app) {
		return nil
	}
	if why := r.aboveQuota(ctx, app.Namespace, gang); why != "" {
		return new(life.FailedForGood(app, errors.New("can't start: "+why), time.Now()))
	}
	return nil
}

// aboveQuota returns a message if a gang would exceed even an unused ResourceQuota.
func (r *Reconciler) aboveQuota(ctx context.Context, namespace string, gang admission.Gang) string {
	quotas, _ := r.quotas(ctx, namespace) // awaitQuota logs the error.
	unused := make([]corev1.ResourceQuota, len(quotas))
	for i := range quotas {
		unused[i] = quotas[i]
		unused[i].Status.Used = nil
	}
	if shortage := admission.QuotaShortage(unused, gang.Pods(), nil); shortage != "" {
		return shortage + ". Request less, or raise the ResourceQuota"
	}
	return ""
}
