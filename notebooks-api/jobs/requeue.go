package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/problem"
)

// Requeue is a request to change the queue or priority of a waiting job.
type Requeue struct {
	Change
	Body struct {
		Queue             string `json:"queue,omitempty" maxLength:"253" doc:"The queue to charge the job to."`
		PriorityClassName string `json:"priorityClassName,omitempty" maxLength:"253" doc:"The PriorityClass of the job's pods. It cannot be changed for a batch/v1 Job."`
	} `nameHint:"ChangeJobRequest"`
}

// maxConflictRetries is the number of attempts to change a job that is modified concurrently.
const maxConflictRetries = 10

// changeJob changes the queue or priority of a job. It retries on conflicts unless the caller has specified a version.
func (a *API) changeJob(ctx context.Context, r *Requeue) (resp *JobResponse, err error) {
	for range maxConflictRetries {
		resp, err = a.requeue(ctx, r)
		var p *problem.Problem
		if !errors.As(err, &p) || p.Status != http.StatusPreconditionFailed || r.IfMatch != "" && r.IfMatch != "*" {
			break
		}
	}
	return resp, err
}

// requeue sets the queue and priority for a job's future pods. Existing pods keep their values, so the job must have no
// pods. A queued SparkApplication is the exception, because its operator resubmits it.
func (a *API) requeue(ctx context.Context, r *Requeue) (*JobResponse, error) {
	queue, priority := r.Body.Queue, r.Body.PriorityClassName
	if queue == "" && priority == "" {
		return nil, problem.New(http.StatusBadRequest, "the request contains no changes", "Send queue, priorityClassName or both.")
	}
	job, err := a.findActive(ctx, &r.Change)
	if err != nil {
		return nil, err
	}
	if conn := jobview.ConnectOf(job.Object); conn != nil {
		return nil, problem.New(http.StatusConflict, "the job is the server of SparkConnect "+conn.Name, "Change the SparkConnect.")
	}
	state := stateOf(job)
	held := state == Suspended || after.Holds(job.Object)
	queueFields, priorityFields := job.QueueFields()
	switch {
	case len(queueFields) == 0 && len(priorityFields) == 0:
		return nil, problem.New(http.StatusConflict, fmt.Sprintf("the queue of a %s cannot be changed through this API", job.Kind.API),
			"Change its manifest, or submit it again.")
	case len(queueFields) == 0 && queue != "" && queue != job.Queue:
		return nil, problem.New(http.StatusConflict, fmt.Sprintf("the queue of a %s cannot be changed after it has been set", job.Kind.API),
			"Cancel the job, and submit it again with another queue.")
	case len(priorityFields) == 0 && priority != "":
		return nil, problem.New(http.StatusConflict, "Kubernetes does not allow the priority of a "+job.Kind.API+" to be changed",
			"Cancel it, and submit it again with another priorityClassName.")
	case held, job.Kind == jobview.Spark && state == Queued:
	case state == Queued:
		return nil, problem.New(http.StatusConflict, "the job already has pods, which keep their queue and priority",
			"POST …:suspend first, and …:resume after the change.")
	default:
		return nil, problem.New(http.StatusConflict, fmt.Sprintf("the job is no longer waiting: it is %s", state),
			"Cancel it, and submit it again.")
	}
	patch := map[string]any{}
	set := func(value string, paths [][]string) {
		for _, path := range paths {
			if value != "" {
				_ = unstructured.SetNestedField(patch, value, path...) // The patch has only maps.
			}
		}
	}
	set(queue, queueFields)
	set(priority, priorityFields)
	return a.patchJob(ctx, &r.Change, job, patch)
}

// patchJob patches a job, provided that it has not changed since it was read.
func (a *API) patchJob(ctx context.Context, c *Change, job *jobview.Job, fields map[string]any) (*JobResponse, error) {
	o := &unstructured.Unstructured{}
	o.SetResourceVersion(job.Object.GetResourceVersion())
	if _, err := c.version(o); err != nil {
		return nil, err
	}
	// The job may have started since it was read, so the version is checked even without If-Match.
	guarded := unstructured.Unstructured{Object: fields}
	guarded.SetUID(job.Object.GetUID())
	guarded.SetResourceVersion(job.Object.GetResourceVersion())
	patch, err := json.Marshal(fields)
	if err != nil {
		return nil, err
	}
	patched, err := a.objects.Resource(job.Kind.Resource()).Namespace(job.Object.GetNamespace()).
		Patch(ctx, job.Object.GetName(), types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
	switch {
	case apierrors.IsConflict(err):
		return nil, preconditionFailed()
	case apierrors.IsInvalid(err) && job.Kind == jobview.BatchJob:
		return nil, problem.New(http.StatusConflict, "Kubernetes does not allow this change because the Job's pods have already run or are "+
			"still terminating", "Try again in a moment, or submit it again.")
	case err != nil:
		return nil, problem.Of(err)
	}
	a.index.put(job.Kind, patched)
	view, err := a.viewFromObject(ctx, job.Kind, patched)
	return &JobResponse{Status: http.StatusOK, ETag: etag(patched), Body: view}, err
}
