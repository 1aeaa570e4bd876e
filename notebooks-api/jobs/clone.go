package jobs

import (
	"context"
	"net/http"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/notebooks-api/problem"
)

// JobClone is a copy of a job that can be edited and submitted.
type JobClone struct {
	Manifest     map[string]any `json:"manifest" doc:"The job's manifest with generateName instead of name, and without the values that the cluster has added."`
	FromSchedule bool           `json:"fromSchedule,omitempty" doc:"True if the job is a deleted run. The manifest then comes from the current template of its schedule."`
}

// CloneResponse is a response that contains a copy of a job.
type CloneResponse struct{ Body JobClone }

func (a *API) cloneJob(ctx context.Context, r *One) (*CloneResponse, error) {
	if a.history != nil && a.index.get(r.ID) == nil {
		deleted, err := a.getDeletedJob(ctx, r.ID)
		if err != nil {
			return nil, err
		}
		if deleted != nil {
			return a.cloneDeleted(ctx, &deleted.Body)
		}
	}
	rec, o, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	if !rec.kind.CanSubmit() {
		return nil, problem.New(http.StatusConflict, "the job has no manifest because it was started by spark-submit",
			"Run spark-submit again, or submit the job as a SparkApplication.")
	}
	return cloneResponse(rec.kind, o, false), nil
}

// cloneDeleted copies a deleted run from its schedule. The history does not store manifests, which can contain secrets.
func (a *API) cloneDeleted(ctx context.Context, job *Job) (*CloneResponse, error) {
	if job.RunOf == nil || a.index.get(job.RunOf.ID) == nil {
		return nil, problem.New(http.StatusConflict, "the job's manifest was deleted with the job",
			"Submit the job again from its original file.")
	}
	rec, o, err := a.find(ctx, job.RunOf.ID)
	if err != nil {
		return nil, err
	}
	schedule := rec.kind.Stored(o)
	run, err := request.Run(&schedule, nil)
	if err != nil {
		return nil, problem.New(http.StatusConflict, err.Error(), "")
	}
	return cloneResponse(rec.kind.Runs, run, true), nil
}

func cloneResponse(kind *jobview.Kind, o *unstructured.Unstructured, fromSchedule bool) *CloneResponse {
	return &CloneResponse{JobClone{Manifest: request.Clone(kind, o).Object, FromSchedule: fromSchedule}}
}
