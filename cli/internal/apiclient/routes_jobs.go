package apiclient

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/google/uuid"
	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/types"
	kubejson "sigs.k8s.io/json"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/internal/job/script"
)

const jobsPath = "/v1/jobs"

// Created describes a workload that the server has created.
type Created struct {
	ID, Replaced          types.UID
	Kind, Namespace, Name string
	Warnings              []string
	Forecast              Forecast
}

// once returns the header that prevents the retry of a request from creating a second job.
func once() map[string]string { return map[string]string{"Idempotency-Key": uuid.NewString()} }

// Submit creates a workload from a manifest.
func (s *Server) Submit(ctx context.Context, r *request.Submission) (created Created, err error) {
	q := call{Method: http.MethodPost, Path: r.Kind.SubmitPath(), Query: url.Values{}, Body: r.Object.Object}
	if r.Replace {
		q.Query.Set("replace", "true")
	}
	if r.Update {
		q.Query.Set("update", "true")
	}
	if r.DryRun {
		q.Query.Set("dryRun", "All")
	} else if q.Path == jobsPath {
		q.Header = once()
	}
	err = s.do(ctx, q, &created)
	return created, err
}

// Rerun creates a job from a schedule with the action run, or from a finished job with the action retry.
func (s *Server) Rerun(ctx context.Context, source *jobview.Job, action string, failedOnly bool) (created Created, err error) {
	q := call{Method: http.MethodPost, Path: string(WorkloadOf(source)) + ":" + action, Header: once()}
	if failedOnly {
		q.Query = url.Values{"failedOnly": {"true"}}
	}
	err = s.do(ctx, q, &created)
	return created, err
}

// Upload stores a file, and returns the URL at which the jobs of a namespace can read it.
func (s *Server) Upload(ctx context.Context, namespace, name string, content io.Reader, size int64) (string, error) {
	to := s.Server + "/v1/artifacts/" + url.PathEscape(name) + "?" + url.Values{"namespace": {namespace}}.Encode()
	put, err := http.NewRequestWithContext(ctx, http.MethodPut, to, io.NopCloser(content))
	if err != nil {
		return "", err
	}
	put.ContentLength = size
	resp, err := s.HTTP.Do(put)
	if err != nil {
		return "", err
	}
	if resp.StatusCode >= http.StatusMultipleChoices {
		return "", ReadError(resp)
	}
	defer resp.Body.Close()
	var uploaded struct{ URL string }
	err = json.NewDecoder(io.LimitReader(resp.Body, maxResponseBytes)).Decode(&uploaded)
	return uploaded.URL, err
}

// Uploads lists the uploaded files of a namespace, and the size limit of a file.
type Uploads struct {
	Items []struct {
		SHA256, URL string
		Expires     time.Time
	}
	MaxSize int64
}

// Uploads returns the uploaded files of a namespace.
func (s *Server) Uploads(ctx context.Context, namespace string) (*Uploads, error) {
	list := &Uploads{}
	return list, s.do(ctx, call{Path: "/v1/artifacts", Query: url.Values{"namespace": {namespace}, "omitUses": {"true"}}}, list)
}

// BuildScript returns the manifest of a script. An invalid field is a *fault.Error.
func (s *Server) BuildScript(ctx context.Context, o *script.Script) (*script.Built, error) {
	var text json.RawMessage
	if err := s.act(ctx, "/v1/scripts", "build", o, &text); err != nil {
		return nil, withField(err)
	}
	built := &script.Built{}
	return built, kubejson.UnmarshalCaseSensitivePreserveInts(text, built)
}

// Forecast is the server's estimate for a job that does not exist yet.
type Forecast struct {
	explainv1.Prediction
	Nodes, Place    int
	Flavor, Unknown string
}

// Forecast submits a Job as a dry run. gpuMemory and inPlaceOf, the ID of a job that the Job would replace, can be empty.
func (s *Server) Forecast(ctx context.Context, job *batchv1.Job, gpuMemory, inPlaceOf string) (*Forecast, error) {
	query := url.Values{"dryRun": {"All"}}
	if gpuMemory != "" {
		query.Set("gpuMemory", gpuMemory)
	}
	if inPlaceOf != "" {
		query.Set("inPlaceOf", inPlaceOf)
	}
	var response struct{ Forecast Forecast }
	return &response.Forecast, s.do(ctx, call{Method: http.MethodPost, Path: jobsPath, Query: query, Body: job}, &response)
}

// Run is a run of a schedule.
type Run struct {
	ID       string        `json:"id"`
	Kind     string        `json:"kind"`
	Name     string        `json:"name"`
	State    jobview.Phase `json:"state"`
	Message  string        `json:"message,omitempty"`
	RunOf    jobview.RunOf `json:"runOf"`
	Created  time.Time     `json:"created"`
	Finished time.Time     `json:"finished,omitzero"`
	Deleted  time.Time     `json:"deleted,omitzero"`
}

// MaxRuns is the largest page of jobs that the server returns.
const MaxRuns = 500

// Runs returns the latest runs of a schedule, including deleted runs, and whether earlier runs exist. kind can be nil.
func (s *Server) Runs(ctx context.Context, namespace, schedule string, kind *jobview.Kind) (runs []Run, more bool, err error) {
	query := jobsQuery(namespace, kind, MaxRuns)
	query.Set("schedule", schedule)
	var page struct {
		Items []Run
		Next  string
	}
	err = s.do(ctx, call{Path: jobsPath, Query: query}, &page)
	return page.Items, page.Next != "", err
}

// LatestDeleted returns the ID of the most recent deleted job with a name, or "". kind can be nil.
func (s *Server) LatestDeleted(ctx context.Context, namespace, name string, kind *jobview.Kind) (string, error) {
	query := jobsQuery(namespace, kind, 1)
	query.Set("gone", "true")
	query.Set("name", name)
	var page struct{ Items []struct{ ID string } }
	if err := s.do(ctx, call{Path: jobsPath, Query: query}, &page); err != nil || len(page.Items) == 0 {
		return "", err
	}
	return page.Items[0].ID, nil
}

func jobsQuery(namespace string, kind *jobview.Kind, limit int) url.Values {
	query := url.Values{"namespace": {namespace}, "limit": {strconv.Itoa(limit)}}
	if kind != nil {
		query.Set("kind", kind.API)
	}
	return query
}

// DeletedJob is the last status of a job that only the server's history has.
type DeletedJob struct {
	jobview.Status
	Pods     int `json:"pods"` // The API has a number under this name.
	ID, Kind string
	Deleted  time.Time
}

// DeletedJob returns a job from the server's history. Its field Deleted is zero if the job still exists.
func (s *Server) DeletedJob(ctx context.Context, id string) (*DeletedJob, error) {
	job := &DeletedJob{}
	return job, s.do(ctx, call{Path: string(JobByID(id)), Query: url.Values{"gone": {"true"}}}, job)
}

// SuspendJob suspends or resumes a job.
func (s *Server) SuspendJob(ctx context.Context, j *jobview.Job, suspended bool) error {
	action := "resume"
	if suspended {
		action = "suspend"
	}
	return s.act(ctx, string(WorkloadOf(j)), action, nil, nil)
}

// CancelJob suspends a job and records the user. It deletes a job that cannot be suspended.
func (s *Server) CancelJob(ctx context.Context, j *jobview.Job) error {
	return s.act(ctx, string(WorkloadOf(j)), "cancel", nil, nil)
}

// KillJob deletes a job, and any owner that would re-create it.
func (s *Server) KillJob(ctx context.Context, j *jobview.Job) error {
	return s.do(ctx, call{Method: http.MethodDelete, Path: string(WorkloadOf(j))}, nil)
}
