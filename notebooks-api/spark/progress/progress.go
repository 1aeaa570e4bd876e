// Package progress reports the progress of jobs, as far as it is known.
package progress

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/spark/drivers"
	"muster.sh/muster/operators/spark/progress"
)

// API serves the progress endpoints.
type API struct {
	drivers *drivers.Drivers
	reader  *progress.Reader
}

// New returns an API that queries Spark drivers.
func New(d *drivers.Drivers) *API {
	const timeout = 5 * time.Second
	return &API{d, progress.NewReaderBy(budget.Transport{Next: d.Transport}, timeout)}
}

// Register adds the progress routes to api.
func (a *API) Register(api huma.API) {
	huma.Register(api, huma.Operation{
		OperationID: "get-progress", Method: http.MethodGet, Path: "/v1/jobs/{id}/progress", Tags: []string{"jobs"},
		Summary: "Get the progress of a job",
		Errors:  problem.Statuses(404, 409),
	}, a.get)
	a.registerStages(api)
}

// Progress is the progress of a job. Unknown values are omitted.
type Progress struct {
	Jobs      *Count `json:"jobs,omitempty" doc:"For a Spark application, the Spark jobs that have started. The totals grow as the application starts more jobs."`
	Stages    *Count `json:"stages,omitempty" doc:"The stages of the Spark jobs that have started."`
	Tasks     *Count `json:"tasks,omitempty" doc:"The tasks of the Spark jobs that have started. failed counts failed attempts, which Spark retries."`
	Executors *int   `json:"executors,omitempty" doc:"The current number of executors."`
	Pods      *Count `json:"pods,omitempty" doc:"For a Job or a TFJob, the pods that have completed successfully."`
	Unknown   string `json:"unknown,omitempty" doc:"The reason why the progress is incomplete or out of date."`
}

// Count is the number of finished items and their total.
type Count struct {
	Done   int64  `json:"done"`
	Total  int64  `json:"total"`
	Failed *int64 `json:"failed,omitempty"`
}

// One holds the job ID of a request path.
type One struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of the job."`
}

// Response is a response that contains a job's progress.
type Response struct{ Body Progress }

func (a *API) get(ctx context.Context, r *One) (*Response, error) {
	job, err := a.drivers.Open(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	switch o := job.Object.(type) {
	case *batchv1.Job:
		total := ptr.Deref(o.Spec.Completions, ptr.Deref(o.Spec.Parallelism, 1))
		return &Response{Progress{Pods: &Count{int64(o.Status.Succeeded), int64(total), new(int64(o.Status.Failed))}}}, nil
	case *kubeflow.TFJob:
		return &Response{Progress{Pods: replicas(o, job.Wanted), Unknown: "a TFJob does not report its training steps; see its log"}}, nil
	}
	if !job.Kind.HasUI {
		return nil, problem.New(http.StatusConflict, "a schedule has no progress", "Request the progress of the jobs that it creates.")
	}
	return &Response{a.sparkProgress(ctx, job)}, nil
}

func replicas(tf *kubeflow.TFJob, wanted int) *Count {
	count := &Count{Total: int64(wanted), Failed: new(int64)}
	for _, status := range tf.Status.ReplicaStatuses {
		if status != nil {
			count.Done += int64(status.Succeeded)
			*count.Failed += int64(status.Failed)
		}
	}
	return count
}

// sparkProgress queries the driver. If the driver is unreachable or the caller lacks permission, it returns the last
// progress that the operator recorded.
func (a *API) sparkProgress(ctx context.Context, job *jobview.Job) Progress {
	current, executors, err := a.queryDriver(ctx, job)
	if err == nil {
		return Progress{Jobs: exact(current.Jobs), Stages: exact(current.Stages), Tasks: exact(current.Tasks), Executors: &executors}
	}
	explanation := reason(err)
	last, known := progress.Parse(job.Object.GetAnnotations()[v1alpha1.ProgressAnnotation])
	if !known {
		return Progress{Unknown: explanation}
	}
	return Progress{Jobs: rough(last.Jobs), Stages: rough(last.Stages), Tasks: rough(last.Tasks),
		Unknown: "this is the last known progress: " + explanation}
}

func (a *API) queryDriver(ctx context.Context, job *jobview.Job) (current progress.Progress, executors int, err error) {
	host, err := a.drivers.Find(ctx, job)
	if err != nil {
		return current, 0, err
	}
	id := job.Kind.LabelOf(job.Object)
	if app, ok := job.Object.(*sparkv1beta2.SparkApplication); ok {
		id = app.Status.SparkApplicationID
	}
	if current, err = a.reader.Read(ctx, host, id); err == nil {
		executors, err = a.reader.Executors(ctx, host, id)
	}
	return current, executors, err
}

// reason explains to the caller why the driver could not be queried.
func reason(err error) string {
	var known *problem.Problem
	if errors.As(problem.Of(err), &known) && known.Cause() == nil {
		return known.Title
	}
	return "the driver is not responding"
}

func exact(c progress.Count) *Count { return &Count{c.Done, c.Total, &c.Failed} }
func rough(c progress.Count) *Count { return &Count{c.Done, c.Total, nil} }
