package submit

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
)

// creation is the result of creating a job.
type creation struct {
	request.Result
	// expected is the job's forecast, or nil.
	expected *explainv1.Prediction
}

// createDirectly creates a job with the Kubernetes API.
func (s *submission) createDirectly(ctx context.Context, conn *apiclient.Cluster, r *request.Submission) (creation, error) {
	scheduler, err := conn.SchedulerSettings(ctx)
	if err == nil {
		err = r.Kind.Complete(r.Object, scheduler.Name)
	}
	if err != nil {
		return creation{}, err
	}
	r.SchedulerName = scheduler.Name
	expected := s.predict(ctx, r)
	result, err := request.Create(ctx, workload.Objects{Cluster: conn}, r)
	if meta.IsNoMatchError(err) {
		err = workload.ErrMissingKind(r.Kind)
	}
	return creation{result, expected}, err
}

// createRemotely creates a job through Muster's server.
func createRemotely(ctx context.Context, s *apiclient.Server, r *request.Submission) (creation, error) {
	created, err := s.Submit(ctx, r)
	if err != nil {
		return creation{}, err
	}
	r.Object.SetName(created.Name)
	r.Object.SetUID(created.ID)
	return creation{request.Result{Replaced: created.Replaced, Warnings: created.Warnings}, unlessEmpty(&created.Forecast.Prediction)}, nil
}

// create submits a job and sets its name, or only validates the job if dryRun is set. The warnings of the result
// describe fields that were corrected or have no effect.
func (s *submission) create(
	ctx context.Context, conn *apiclient.Cluster, o *unstructured.Unstructured, dryRun bool,
) (creation, error) {
	if o.GetNamespace() == "" {
		o.SetNamespace(conn.Namespace)
	}
	r := &request.Submission{Kind: kindOf(o), Object: o, Replace: s.options.replace, Update: s.options.update, DryRun: dryRun}
	if conn.Server != nil {
		return createRemotely(ctx, conn.Server, r)
	}
	return s.createDirectly(ctx, conn, r)
}

// kindOf returns the kind of an object that is submitted.
func kindOf(o *unstructured.Unstructured) *jobview.Kind { return jobview.Named(o.GetKind()) }
