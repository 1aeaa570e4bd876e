package livy

import (
	"context"
	"encoding/json"
	"net/http"
	"path"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

const (
	pathBatches = "/batches"
	pathBatch   = pathBatches + "/{id}"
)

func (a *API) registerBatches(api huma.API) {
	create := operation("livy-create-batch", http.MethodPost, pathBatches, "Submit a batch")
	create.DefaultStatus = http.StatusCreated
	huma.Register(api, create, a.createBatch)
	describeBody(api, pathBatches, BatchRequest{})
	huma.Register(api, operation("livy-list-batches", http.MethodGet, pathBatches, "List batches, oldest first"), a.listBatches)
	huma.Register(api, operation("livy-get-batch", http.MethodGet, pathBatch, "Get a batch"), a.getBatch)
	huma.Register(api, operation("livy-get-batch-state", http.MethodGet, pathBatch+"/state", "Get the state of a batch"), a.batchState)
	huma.Register(api, operation("livy-read-batch-log", http.MethodGet, pathBatch+"/log", "Read the last lines of a batch's log"), a.batchLog)
	huma.Register(api, operation("livy-delete-batch", http.MethodDelete, pathBatch, "Stop and delete a batch"), a.deleteBatch)
}

// CreateRequest is a request to create a batch, a session or a statement.
type CreateRequest struct {
	Key     string `header:"Idempotency-Key" maxLength:"255" pattern:"^[!-~]*$" doc:"A unique value for each application. Repeating a request with the same key does not create another application."`
	RawBody []byte
}

// Batch is Livy's representation of a batch.
type Batch struct {
	ID        int32    `json:"id"`
	Name      *string  `json:"name"`
	AppID     *string  `json:"appId" doc:"The Spark application ID."`
	Owner     *string  `json:"owner" doc:"The user who submitted the batch."`
	ProxyUser *string  `json:"proxyUser" doc:"The same as owner."`
	State     string   `json:"state" enum:"starting,running,success,dead,killed"`
	AppInfo   AppInfo  `json:"appInfo"`
	Log       []string `json:"log" doc:"An explanation of the batch's state. For the program's output, use /log."`
}

// AppInfo holds the URLs of the driver's log and of the Spark UI. They are null until the driver starts.
type AppInfo struct {
	DriverLogURL *string `json:"driverLogUrl"`
	SparkUIURL   *string `json:"sparkUiUrl"`
}

// BatchResponse is a response that contains one batch.
type BatchResponse struct {
	Location string `header:"Location"`
	Body     Batch
}

func (a *API) createBatch(ctx context.Context, r *CreateRequest) (*BatchResponse, error) {
	request := &BatchRequest{}
	if err := decodeBody(r.RawBody, request); err != nil {
		return nil, err
	}
	if request.File == "" {
		return nil, problem.New(http.StatusBadRequest, "file is missing",
			"Set file to the program's URL, or to local:// followed by its path in the image.")
	}
	app, err := a.application(ctx, &request.Application)
	if err != nil {
		return nil, err
	}
	app.Spec.Type = applicationType(string(request.File))
	app.Spec.MainApplicationFile, app.Spec.MainClass = new(string(request.File)), optional(string(request.ClassName))
	app.Spec.Arguments = texts(request.Args)
	job, id, err := a.submit(ctx, app, v1alpha1.LivyBatchLabel, r.Key)
	if err != nil {
		return nil, err
	}
	batch := newBatch(ctx, id, job)
	batch.Name = optional(string(request.Name))
	return &BatchResponse{Location: prefix + pathBatches + "/" + formatID(id), Body: batch}, nil
}

// applicationType returns the language of a program, based on its file name.
func applicationType(file string) sparkv1beta2.SparkApplicationType {
	file, _, _ = strings.Cut(file, "?") // Signed URLs have a query.
	switch strings.ToLower(path.Ext(file)) {
	case ".py":
		return sparkv1beta2.SparkApplicationTypePython
	case ".r":
		return sparkv1beta2.SparkApplicationTypeR
	}
	return sparkv1beta2.SparkApplicationTypeScala
}

// batchStates maps job states to Livy's states. Livy clients fail on unknown states, so a suspended job is shown as
// starting.
var batchStates = map[jobs.State]string{
	jobs.Queued: "starting", jobs.Suspended: "starting", jobs.Running: "running",
	jobs.Succeeded: "success", jobs.Failed: "dead", jobs.Cancelled: "killed",
}

func newBatch(ctx context.Context, id int32, job *jobs.Job) Batch {
	// sparkmagic shows proxyUser as the user.
	b := Batch{ID: id, Owner: optional(job.User), ProxyUser: optional(job.User), State: batchStates[job.State], Log: statusLog(job)}
	if b.State != "starting" {
		at := serverURL(ctx) + "/v1/jobs/" + job.ID
		b.AppInfo = AppInfo{DriverLogURL: optional(at + "/logs"), SparkUIURL: optional(at + "/ui")}
	}
	return b
}

// describeBatch is like newBatch, but adds the fields that only the job's object has.
func describeBatch(ctx context.Context, target *found) Batch {
	b := newBatch(ctx, target.id, target.job)
	b.Name, b.AppID = appName(target.object), sparkAppID(target.object)
	return b
}

// statusLog returns the job's message as log lines, so that clients show why it is waiting or has failed.
func statusLog(job *jobs.Job) []string {
	if job.Message == "" {
		return []string{}
	}
	return []string{withLivyFieldNames(job.Message)}
}

// appName returns the name that the user gave an application.
func appName(o *unstructured.Unstructured) *string {
	name, _, _ := unstructured.NestedString(o.Object, "spec", "sparkConf", "spark.app.name")
	return optional(name)
}

func sparkAppID(o *unstructured.Unstructured) *string {
	id, _, _ := unstructured.NestedString(o.Object, "status", "sparkApplicationId")
	return optional(id)
}

// sessionKind returns the kind of a session.
func sessionKind(o *unstructured.Unstructured) string {
	var config settings
	if arguments, _, _ := unstructured.NestedStringSlice(o.Object, "spec", "arguments"); len(arguments) == 1 {
		_ = json.Unmarshal([]byte(arguments[0]), &config) // If a user has modified the arguments, the session has no kind.
	}
	return config.Kind
}

// One holds the batch or session ID of a request path.
type One struct {
	ID int32 `path:"id" minimum:"0" maximum:"2147483647"`
}

func (a *API) getBatch(ctx context.Context, r *One) (*BatchResponse, error) {
	match, err := a.find(ctx, v1alpha1.LivyBatchLabel, r.ID)
	if err != nil {
		return nil, err
	}
	return &BatchResponse{Body: describeBatch(ctx, match)}, nil
}

// State is a response that contains the state of a batch or a session.
type State struct {
	Body struct {
		ID    int32  `json:"id"`
		State string `json:"state"`
	} `nameHint:"LivyState"`
}

func newState(id int32, state string) *State {
	s := &State{}
	s.Body.ID, s.Body.State = id, state
	return s
}

func (a *API) batchState(ctx context.Context, r *One) (*State, error) {
	match, err := a.find(ctx, v1alpha1.LivyBatchLabel, r.ID)
	if err != nil {
		return nil, err
	}
	return newState(match.id, batchStates[match.job.State]), nil
}

func (a *API) batchLog(ctx context.Context, r *LogRequest) (*LogLines, error) {
	return a.log(ctx, v1alpha1.LivyBatchLabel, r)
}

// Done is the response to a delete or cancel request.
type Done struct{ Body Message }

func (a *API) deleteBatch(ctx context.Context, r *One) (*Done, error) {
	return a.remove(ctx, v1alpha1.LivyBatchLabel, r.ID)
}

func (a *API) remove(ctx context.Context, label string, id int32) (*Done, error) {
	match, err := a.find(ctx, label, id)
	if err != nil {
		return nil, err
	}
	server.Note(ctx, "livy", formatID(id))
	return &Done{Message{"deleted"}}, a.jobs.Remove(ctx, match.job.ID)
}
