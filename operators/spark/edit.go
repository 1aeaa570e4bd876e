package spark

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/operators/spark/life"
)

// plannedEdit describes the run that an edited spec would start.
type plannedEdit struct {
	// problem is the reason why the API server or the scheduler would reject the run, or empty.
	problem string
	// obstacle is the reason why the run would have to wait, or empty.
	obstacle string
	// pods holds the driver and, if it can be predicted, an executor.
	pods []*corev1.Pod
	// owned names the objects that are created with the driver.
	owned []string
}

// editTTL keeps the events of a busy application from repeating the requests of editProblem.
const editTTL = 10 * time.Second

// checkEdit finds out whether the edited spec of an application could run in place of its current driver.
func (r *Reconciler) checkEdit(ctx context.Context, seen *life.Seen, driver *corev1.Pod) (err error) {
	key := fmt.Sprint(seen.App.UID, " plans ", seen.App.Generation)
	cached, _ := r.responses.get(key)
	edit, found := cached.(*plannedEdit)
	if !found {
		edit = &plannedEdit{}
		if edit.problem, err = r.editProblem(ctx, seen.App, edit); err != nil {
			return err
		}
		r.responses.put(key, edit, editTTL)
	}
	seen.EditProblem, seen.EditObstacle = edit.problem, edit.obstacle
	if edit.problem != "" || driver.Status.Phase != corev1.PodRunning || driver.Spec.NodeName == "" || driver.DeletionTimestamp != nil {
		return nil
	}
	return r.checkOnNodes(ctx, seen, driver, edit)
}

// editProblem returns the problem of an edit, and sets its other fields.
func (r *Reconciler) editProblem(ctx context.Context, app *v1beta2.SparkApplication, edit *plannedEdit) (string, error) {
	predictionDenied := report.Read(app).PredictionDenied
	app = app.DeepCopy()
	delete(app.Annotations, bookkeeping.RunReport) // An edit resets the raised memory.
	options, err := r.planOptions(ctx, app)
	if needsConfigMap(err) {
		return err.Error(), nil
	} else if err != nil {
		return "", err
	}
	planned, err := plan.Make(app, plan.NewSubmission(app), options)
	if err != nil {
		return err.Error(), nil //nolint:nilerr // The error is the result.
	}
	if planned.Doomed != "" {
		return planned.Doomed, nil
	}
	for _, object := range planned.Owned {
		edit.owned = append(edit.owned, object.GetName())
	}
	edit.pods = []*corev1.Pod{planned.Driver.DeepCopy()}
	if err := r.assignAccount(ctx, app, edit.pods[0]); err != nil {
		return "", err
	}
	gang, unpredictable := admission.GangOf(planned.Objects)
	if unpredictable != nil && planned.Driver.Spec.SchedulerName == r.Options.Plan.SchedulerName {
		return unpredictable.Error(), nil //nolint:nilerr // The scheduler reads the settings in the same way, and would refuse them.
	}
	if unpredictable == nil {
		// A generated name would change the message each time.
		gang.Executor.Name, gang.Executor.GenerateName = planned.Driver.Name+"-exec", ""
		edit.pods = append(edit.pods, gang.Executor)
	}
	if problem, err := r.claimsProblem(ctx, app.Namespace, edit, gang.ExecutorClaims); problem != "" || err != nil {
		return problem, err
	}
	if problem, err := r.podsProblem(ctx, edit.pods, predictionDenied); problem != "" || err != nil {
		return problem, err
	}
	if problem, err := r.accountProblem(ctx, app, planned.Driver); problem != "" || err != nil {
		return problem, err
	}
	if unpredictable != nil {
		return "", nil //nolint:nilerr // The submission skips the quota check too.
	}
	return r.sizeProblem(ctx, app, gang, edit)
}

// podsProblem returns the API server's reason for refusing one of the pods of an edit, or "".
func (r *Reconciler) podsProblem(ctx context.Context, pods []*corev1.Pod, predictionDenied bool) (string, error) {
	for i, pod := range pods {
		switch err := r.Client.Create(ctx, pod, client.DryRunAll); {
		case err == nil, apierrors.IsAlreadyExists(err), admission.IsOverQuota(err): // The current run has the name and the quota.
		case !isDenial(err):
			return "", err
		case roles[i] == sparkconf.RoleDriver || !predictionDenied || admission.Refusal(err) != nil:
			return err.Error(), nil
		}
	}
	return "", nil
}

// isDenial reports whether the API server or an admission policy has refused an object.
func isDenial(err error) bool { return refused(err) || apierrors.IsInvalid(err) }

// sizeProblem is the part of editProblem that checks quota and capacity.
func (r *Reconciler) sizeProblem(
	ctx context.Context, app *v1beta2.SparkApplication, gang admission.Gang, edit *plannedEdit,
) (problem string, err error) {
	if problem = r.aboveQuota(ctx, app.Namespace, gang); problem != "" || app.Status.AppState.State != v1beta2.ApplicationStateRunning {
		return problem, nil
	}
	if r.scheduler == nil || gang.Driver.Spec.SchedulerName != r.Options.Plan.SchedulerName {
		return "", nil
	}
	problem, unknown := r.neverStarts(ctx, app, gang)
	if unknown {
		edit.obstacle = noResponse
	} else if problem == "" {
		edit.obstacle, err = r.growthObstacle(ctx, app, gang)
	}
	return problem, err
}

const (
	whatIfTimeout = 10 * time.Second
	noResponse    = "the scheduler does not respond"
)

// lastingCauses lists the reasons for waiting that no job's end removes.
var lastingCauses = []cause.Code{
	cause.QueueNotAllowed, cause.QueueClosed, cause.ExceedsQueueLimit, cause.NeverFits, cause.InvalidSetting, cause.ConstraintsCannotBeMet,
}

// neverStarts returns the scheduler's reason why a gang could not start even if all other jobs ended, or "". The
// scheduler's API is optional. While it does not respond, unknown is true, and its last reason for the same spec applies.
func (r *Reconciler) neverStarts(ctx context.Context, app *v1beta2.SparkApplication, gang admission.Gang) (reason string, unknown bool) {
	ctx, cancel := context.WithTimeout(ctx, whatIfTimeout)
	defer cancel()
	key := fmt.Sprint(app.UID, " edit ", app.Generation)
	result, err := r.scheduler.WhatIf(ctx, app.Namespace, explainv1.WhatIf{Queue: jobview.PodQueue(gang.Driver), Members: gang.Members()})
	switch problem, _ := errors.AsType[*explainv1.Problem](err); {
	case problem != nil && problem.Status == http.StatusBadRequest:
		reason = err.Error()
	case err != nil:
		last, _ := r.responses.get(key)
		reason, _ = last.(string)
	case result.Verdict != nil && !result.RequestsNodes && slices.Contains(lastingCauses, cause.Code(result.Verdict.Cause)):
		reason = cmp.Or(result.Verdict.Summary, result.Verdict.Message)
	}
	r.responses.put(key, reason, time.Hour)
	return reason, schedulerclient.IsTemporary(err)
}

// needsConfigMap reports whether an error of planOptions lasts until a user creates or corrects a ConfigMap.
func needsConfigMap(err error) bool {
	return errors.Is(err, defaults.ErrInvalid) || apierrors.IsNotFound(err) || apierrors.IsForbidden(err)
}

// keepCapacity asks the scheduler to keep a driver's capacity, or its position in the queue, for the next driver.
func keepCapacity(ctx context.Context, c client.Client, driver *corev1.Pod) error {
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"true"}}}`, bookkeeping.Restarting)
	return client.IgnoreNotFound(c.Patch(ctx, driver.DeepCopy(), client.RawPatch(types.MergePatchType, patch)))
}
