package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/danielgtaylor/huma/v2"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/job/forecast"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

const (
	path    = "/v1/jobs"
	tag     = "jobs"
	pathJob = path + "/{id}"
)

// One holds the job ID of a request path.
type One struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of the job."`
}

// JobResponse is a response that contains one job.
type JobResponse struct {
	Status   int
	ETag     string `header:"ETag" doc:"The version of the job's object, for If-Match."`
	Location string `header:"Location" doc:"The path of the created job."`
	Body     Job
}

// Register adds the job routes to api.
func (a *API) Register(api huma.API) {
	submit := huma.Operation{
		OperationID: "submit-job", Method: http.MethodPost, Path: path, Tags: []string{tag}, DefaultStatus: http.StatusCreated,
		Summary: "Submit a job",
		Description: "The body is the manifest of one job, as JSON or YAML: a " + jobview.Manifests(jobview.Jobs, "or") + ". " +
			"The pods of a Job start together. A kind of another project needs that project's operator. " +
			"If the manifest has no name, a name is generated. With an Idempotency-Key header, repeating a request " +
			"creates only one job, and a different request with the same key is rejected.",
		MaxBodyBytes: maxManifest, BodyReadTimeout: server.BodyTimeout,
		Errors: problem.Statuses(403, 404, 409, 413),
	}
	huma.Register(api, submit, a.submitJob)
	describeBody(api, submit.Path)
	a.registerServers(api)
	a.registerScripts(api)
	huma.Register(api, operation("list-jobs", http.MethodGet, path, "List, search and sort jobs", 400, 403), a.listJobs)
	huma.Register(api, operation("count-jobs", http.MethodGet, "/v1/job-counts", "Count jobs by state and reason", 400, 403), a.countJobs)
	huma.Register(api, operation("clone-job", http.MethodGet, pathJob+"/clone", "Get a copy of a job's manifest to edit and submit", 404, 409),
		a.cloneJob)
	huma.Register(api, operation("get-job", http.MethodGet, pathJob, "Get a job", 400, 404), a.getJob)
	remove := operation("delete-job", http.MethodDelete, pathJob, "Delete a job and everything that belongs to it", 403, 404, 412)
	remove.DefaultStatus = http.StatusNoContent
	huma.Register(api, remove, a.deleteJob)
	for verb, action := range map[string]struct {
		summary string
		handler func(context.Context, *Change) (*JobResponse, error)
	}{
		"cancel":  {"Cancel a job. Its object is kept, so you can still inspect it", a.cancelJob},
		"suspend": {"Suspend a job. Its pods are stopped until you resume it", a.suspendJob},
		"resume":  {"Resume a suspended job", a.resumeJob},
	} {
		huma.Register(api, operation(verb+"-job", http.MethodPost, pathJob+":"+verb, action.summary, 403, 404, 409, 412), action.handler)
	}
	huma.Register(api, operation("change-job", http.MethodPatch, pathJob, "Change the queue or priority of a waiting job", 400, 403, 404, 409,
		412), a.changeJob)
	retry := operation("retry-job", http.MethodPost, pathJob+":retry", "Run a job that has ended again, as a new job", 403, 404, 409)
	retry.DefaultStatus = http.StatusCreated
	huma.Register(api, retry, a.retryJob)
	run := operation("run-schedule", http.MethodPost, pathJob+":run", "Start a run of a schedule now", 403, 404, 409)
	run.DefaultStatus = http.StatusCreated
	huma.Register(api, run, a.runSchedule)
	reshape := operation("reshape-job", http.MethodPost, pathJob+":reshape",
		"Cancel a waiting job and resubmit it with a different number or size of pods", 400, 403, 404, 409, 412)
	reshape.DefaultStatus = http.StatusCreated
	huma.Register(api, reshape, a.reshapeJob)
	huma.Register(api, operation("explain-job", http.MethodGet, pathJob+"/explain",
		"Explain why a job is waiting and when it is expected to start", 403, 404, 409), a.explainJob)
	huma.Register(api, operation("list-queues", http.MethodGet, "/v1/queues", "List queues with their quota, usage and pending requests", 403),
		a.listQueues)
	huma.Register(api, operation("list-templates", http.MethodGet, "/v1/templates",
		"List the job templates that an administrator has defined"), a.listTemplates)
	a.registerStreams(api)
}

var operation = server.Tagged(tag)

// describeBody adds the manifest schema and the dry-run response to the OpenAPI description. huma would describe the
// body as plain bytes.
func describeBody(api huma.API, path string) {
	responses := api.OpenAPI().Paths[path].Post.Responses
	responses["200"] = &huma.Response{Description: "The result of a dry run, or a schedule that was updated.",
		Content: responses["201"].Content}
	text := &huma.Schema{Type: huma.TypeString}
	var names []any
	for _, kind := range submittable {
		names = append(names, kind.API)
	}
	schema := &huma.Schema{
		Type: huma.TypeObject, Required: []string{"apiVersion", "kind", "spec"},
		Properties: map[string]*huma.Schema{
			"apiVersion": text, "kind": {Type: huma.TypeString, Enum: names},
			"metadata": {Type: huma.TypeObject, Properties: map[string]*huma.Schema{"name": text, "namespace": text}, AdditionalProperties: true},
			"spec": {Type: huma.TypeObject, AdditionalProperties: true,
				Description: "The specification of the job. See the documentation of its kind."},
		},
	}
	body := api.OpenAPI().Paths[path].Post.RequestBody
	body.Required = false // A template can provide the whole manifest.
	body.Content = map[string]*huma.MediaType{
		"application/json": {Schema: schema, Example: example()}, "application/yaml": {Schema: schema},
	}
}

// SubmitParameters are the parameters of a request that submits a job.
type SubmitParameters struct {
	Key       string `header:"Idempotency-Key" maxLength:"255" pattern:"^[!-~]*$" doc:"A unique value for each job, such as a UUID. Repeating a request with the same key does not create another job."`
	Namespace string `query:"namespace" doc:"The job's namespace, if the manifest does not specify one. Defaults to your default namespace."`
	DryRun    string `query:"dryRun" enum:"All" doc:"Validate the job and forecast its start without creating it."`
	InPlaceOf string `query:"inPlaceOf" maxLength:"64" doc:"The ID of a waiting job. The forecast assumes that the submitted job replaces that job. Requires dryRun."`
	SubmitOptions
}

// SubmitRequest is a request to submit a manifest.
type SubmitRequest struct {
	SubmitParameters
	RawBody []byte
}

func (a *API) submitJob(ctx context.Context, r *SubmitRequest) (*JobResponse, error) {
	if r.DryRun != "" {
		server.DryRun(ctx)
	}
	if err := a.screen(ctx, r); err != nil {
		return nil, err
	}
	s, err := a.prepare(ctx, r)
	if err != nil {
		return nil, err
	}
	s.dryRun = r.DryRun != ""
	if r.InPlaceOf != "" {
		if !s.dryRun {
			return nil, problem.New(http.StatusBadRequest, "inPlaceOf requires a dry run", "Add dryRun=All, or omit inPlaceOf.")
		}
		if s.inPlaceOf, err = a.gangNames(ctx, r.InPlaceOf); err != nil {
			return nil, err
		}
		s.object.SetName("") // The name may be taken by the waiting job.
	}
	return a.create(ctx, s)
}

func (a *API) create(ctx context.Context, s *submission) (*JobResponse, error) {
	user := auth.From(ctx).Name
	s.annotate(user)
	s.name(user)
	var expected *Forecast
	if !s.dryRun {
		expected = a.quickForecast(ctx, s)
	}
	server.Note(ctx, "submitted", logName(s.kind, s.object.GetNamespace(), s.object.GetName()))
	o, existed, err := a.submit(ctx, s, user)
	if err != nil {
		return nil, err
	}
	if existed {
		server.SkipAudit(ctx)
	}
	job, err := a.viewFromObject(ctx, s.kind, o)
	if err != nil {
		return nil, err
	}
	job.Warnings, job.Template, job.Replaced = s.warnings, s.fromTemplate, string(s.replaced)
	if s.dryRun {
		job.ID = ""
		job.Forecast = a.forecast(ctx, s.kind, o, s.inPlaceOf)
		return &JobResponse{Status: http.StatusOK, Body: job}, nil
	}
	if !existed {
		job.Forecast = expected
	}
	status := http.StatusCreated
	if job.Replaced == job.ID {
		status = http.StatusOK
	}
	return &JobResponse{Status: status, ETag: etag(o), Location: path + "/" + job.ID, Body: job}, nil
}

// ListRequest selects a page of jobs.
type ListRequest struct {
	Filter
	Sort   string `query:"sort" enum:"created,-created,name,-name,user,-user,state,-state,cpu,-cpu,gpu,-gpu,started,-started,duration,-duration" doc:"The field to sort by, with a leading - for descending order. Defaults to -created. The order of states is: jobs that need action, queued, running, suspended, scheduled, finished."`
	Limit  int    `query:"limit" minimum:"1" maximum:"500" default:"100" doc:"The maximum number of jobs on a page."`
	Cursor string `query:"cursor" maxLength:"512" doc:"The value of next from the previous page."`
	Starts bool   `query:"starts" doc:"Also ask the scheduler for the likely start of each queued job."`
}

// List is a page of jobs.
type List struct {
	Body struct {
		Items []Job  `json:"items"`
		Next  string `json:"next,omitempty" doc:"The cursor of the next page. Omitted on the last page."`

		Incomplete bool `json:"incomplete,omitempty" doc:"True if the list omits old deleted jobs. Orders other than -created and state include only the newest 10,000 deleted jobs that match."`
	} `nameHint:"JobList"`
}

// GetRequest is a request for one job.
type GetRequest struct {
	One
	Gone bool `query:"gone" doc:"Return the job even if its object was deleted. Its field deleted then holds the time of deletion."`
}

func (a *API) getJob(ctx context.Context, r *GetRequest) (*JobResponse, error) {
	if r.Gone {
		if job, err := a.getDeletedJob(ctx, r.ID); job != nil || err != nil {
			return job, err
		}
	}
	rec, o, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	job, err := a.viewFromObject(ctx, rec.kind, o)
	if err == nil {
		a.addHistory(ctx, &job)
	}
	return &JobResponse{Status: http.StatusOK, ETag: etag(o), Body: job}, err
}

// gangNames returns the names under which the scheduler may know the gang of the job that inPlaceOf refers to.
func (a *API) gangNames(ctx context.Context, inPlaceOf string) ([]schedulerclient.Candidate, error) {
	rec, o, err := a.find(ctx, inPlaceOf)
	var p *problem.Problem
	if errors.As(err, &p) && p.Status == http.StatusNotFound {
		return nil, problem.New(p.Status, "invalid inPlaceOf: "+p.Title,
			"Set inPlaceOf to the ID of a waiting job, not its name. GET /v1/jobs lists the IDs.")
	}
	if err != nil {
		return nil, err
	}
	return schedulerclient.Candidates(rec.kind.API + "/" + o.GetName()), nil
}

// ExplainRequest is a request to explain why a job is waiting.
type ExplainRequest struct {
	One
	Alternatives bool `query:"alternatives" doc:"For a waiting job, also forecast its start if it were divided into more or fewer pods."`
}

// Explanation is the scheduler's record of a job's gang.
type Explanation struct{ Body explainv1.Gang }

func (a *API) explainJob(ctx context.Context, r *ExplainRequest) (*Explanation, error) {
	rec, o, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	if rec.kind.IsSchedule() {
		return nil, problem.New(http.StatusConflict, forecast.ErrNoPods.Error(), "Request an explanation for the jobs that it creates.")
	}
	job, err := a.viewFromObject(ctx, rec.kind, o)
	if err != nil {
		return nil, err
	}
	meanings := schedulerclient.Candidates(rec.kind.API + "/" + o.GetName())
	if stored := rec.kind.Stored(o); rec.kind.External && (stored.Paused || stored.Ended) {
		meanings = nil // The scheduler keeps the gang of a RayJob after the job's pods are gone.
	}
	for _, meaning := range meanings {
		gang, err := a.scheduler.Gang(ctx, o.GetNamespace(), meaning.Kind, meaning.Name)
		var refusal *explainv1.Problem
		switch {
		case err == nil:
			if r.Alternatives && gang.Phase == "Waiting" {
				err = a.scheduler.AddAlternatives(ctx, gang)
			}
			gang.Workload = &explainv1.WorkloadStatus{
				State: string(job.State), Reason: string(job.Reason), Cause: job.Cause, Message: job.Message, NeedsAction: job.NeedsAction,
			}
			return &Explanation{*gang}, problem.Of(err)
		case !errors.As(err, &refusal) || refusal.Status != http.StatusNotFound:
			return nil, problem.Of(err)
		}
	}
	return nil, problem.New(http.StatusConflict, fmt.Sprintf("the scheduler has no gang for the job, which is %s", job.State),
		cmp.Or(job.Message, "A job has a gang only while it has unfinished pods that use Muster's scheduler."))
}

// Queues is a response that contains all queues.
type Queues struct {
	Body struct {
		Items []explainv1.Queue `json:"items"`
		Total explainv1.Amounts `json:"total,omitempty" doc:"The capacity that is available to all queues together."`

		Unavailable explainv1.Amounts `json:"unavailable,omitempty" doc:"The part of total that is unused on nodes that are cordoned or not ready."`
	} `nameHint:"QueueList"`
}

func (a *API) listQueues(ctx context.Context, _ *struct{}) (*Queues, error) {
	queues := &Queues{}
	var err error
	queues.Body.Items, err = schedulerclient.AllQueues(func(query url.Values) (*explainv1.QueueList, error) {
		page, err := a.scheduler.Queues(ctx, query)
		if err == nil {
			queues.Body.Total, queues.Body.Unavailable = page.Total, page.Unavailable
		}
		return page, err
	})
	return queues, problem.Of(err)
}
