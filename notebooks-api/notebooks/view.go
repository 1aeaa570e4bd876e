package notebooks

import (
	"cmp"
	"context"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/internal/notebook/notebookspec"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/operators/notebook/plan"
)

// Notebook is the API representation of a Notebook.
type Notebook struct {
	ID        string `json:"id" doc:"The notebook's ID, in the form NAMESPACE.NAME."`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	User      string `json:"user,omitempty" doc:"The user who created the notebook."`
	Profile   string `json:"profile,omitempty"`
	Queue     string `json:"queue,omitempty"`
	Server    string `json:"server,omitempty" enum:"jupyterlab,code-server,rstudio" doc:"The application that the notebook runs."`
	State     string `json:"state" enum:"Waiting,Starting,Running,Stopping,Stopped,Failed" doc:"The notebook's state. A Stopped or Failed notebook has released its resources."`
	Reason    string `json:"reason,omitempty" doc:"A machine-readable reason why the notebook is waiting or was stopped. Idle means that it was stopped because it was not used. A running notebook can have the reason HomeFull or OutOfMemory."`
	Message   string `json:"message,omitempty" doc:"A human-readable explanation of the state, with advice if there is a problem."`
	URL       string `json:"url" doc:"The URL at which users open the notebook, or start it if it is stopped."`
	Home      string `json:"home,omitempty" doc:"The PersistentVolumeClaim of the home directory. It outlives the notebook."`

	Cause          string `json:"cause,omitempty" example:"ImagePullFailed" doc:"A more specific code than reason, as for a job. Set only in responses to GET."`
	NeedsAction    bool   `json:"needsAction,omitempty" doc:"True if the notebook has a problem that persists until a person fixes it. Set only in responses to GET."`
	EffectiveQueue string `json:"effectiveQueue,omitempty" doc:"The queue that the notebook is charged to. Set only in responses to GET."`

	Resources map[string]string `json:"resources,omitempty" doc:"The notebook's resource requests, including the values from its profile."`

	Volumes          []notebookspec.NotebookVolume `json:"volumes,omitempty" doc:"The notebook's volumes other than its home, including the volumes from its profile."`
	SharedMemorySize string                        `json:"sharedMemorySize,omitempty" doc:"The size of /dev/shm, if the notebook or its profile sets one."`

	Created        time.Time `json:"created,omitzero"`
	EstimatedStart time.Time `json:"estimatedStart,omitzero" doc:"The latest time at which the notebook is expected to start, if the scheduler can estimate it."`
	Started        time.Time `json:"started,omitzero" doc:"The time at which the notebook became ready."`
	IdleSince      time.Time `json:"idleSince,omitzero" doc:"The time since which the notebook has been idle."`
	StopsAt        time.Time `json:"stopsAt,omitzero" doc:"The time at which the notebook will be stopped if it stays idle."`

	Warnings []string       `json:"warnings,omitempty" doc:"In the response to a create or change request: the values that were rewritten, such as 512m to 512Mi."`
	Forecast *jobs.Forecast `json:"forecast,omitempty" doc:"The scheduler's start forecast. Set only in the response to a dry run."`
}

// NotebookResponse is a response that contains one Notebook.
type NotebookResponse struct{ Body Notebook }

// Created is the response to a create request or a dry run.
type Created struct {
	Status   int
	Location string `header:"Location" doc:"The path of the created notebook."`
	Body     Notebook
}

// List is a response that contains a list of Notebooks.
type List struct {
	Body struct {
		Items []Notebook `json:"items"`
	} `nameHint:"NotebookList"`
}

// One holds the Notebook ID of a request path.
type One struct {
	Address
	ID string `path:"id" maxLength:"320" doc:"The notebook's ID, in the form NAMESPACE.NAME, such as team.lab."`
}

// Address holds the base URL of a request, from which the URLs of Notebooks are built.
type Address struct{ baseURL string }

// Resolve reads the base URL from the request.
func (a *Address) Resolve(ctx huma.Context) []error {
	a.baseURL = "http://" + ctx.Host()
	if ctx.TLS() != nil || ctx.Header("X-Forwarded-Proto") == "https" {
		a.baseURL = "https://" + ctx.Host()
	}
	return nil
}

var _ huma.Resolver = &Address{}

func (a *API) newView(at *Address, nb *v1alpha1.Notebook, profiles map[string]config.NotebookProfile) Notebook {
	s := &nb.Status
	view := Notebook{
		ID: notebookID(nb.Namespace, nb.Name), Namespace: nb.Namespace, Name: nb.Name, User: nb.Annotations[v1alpha1.SubmittedByAnnotation],
		Profile: nb.Spec.Profile, Queue: cmp.Or(nb.Spec.Queue, nb.Labels[v1alpha1.QueueLabel]),
		State: string(cmp.Or(s.Phase, v1alpha1.NotebookWaiting)), Reason: s.Reason,
		Message: cmp.Or(lenient.Problem(nb), s.Message),
		URL:     cmp.Or(a.options.PublicURL, at.baseURL) + notebookpod.Path(nb.Namespace, nb.Name), Home: s.ClaimName,
		Created: nb.CreationTimestamp.UTC(), EstimatedStart: utcTime(s.EstimatedStart), Started: utcTime(s.StartedAt),
		IdleSince: utcTime(s.IdleSince), StopsAt: utcTime(s.StopsAt),
	}
	if settings, err := plan.SettingsOf(nb, profiles); err == nil { // On an error, the Notebook's message already describes it.
		view.Server, view.Resources = string(settings.Server), requested(settings)
		view.SharedMemorySize = settings.SharedMemorySize
		for _, v := range settings.Volumes {
			view.Volumes = append(view.Volumes, notebookspec.NotebookVolume(v))
		}
	}
	return view
}

// statusWriter returns a function that adds the common workload status fields to the API representation of a Notebook.
// Pass an empty name when listing Notebooks.
func (a *API) statusWriter(ctx context.Context, namespace, name string) func(*Notebook, *v1alpha1.Notebook) {
	if a.options.Statuses == nil {
		return func(*Notebook, *v1alpha1.Notebook) {}
	}
	describe := a.options.Statuses.Describer(ctx, jobview.Notebook, namespace, name)
	return func(view *Notebook, nb *v1alpha1.Notebook) {
		s := describe(nb)
		view.Cause, view.NeedsAction, view.EffectiveQueue = s.Cause, s.NeedsAction, s.EffectiveQueue
		view.Reason, view.Message = cmp.Or(string(s.Reason), view.Reason), cmp.Or(s.Message, view.Message)
	}
}

func (a *API) newResponse(at *Address, o *unstructured.Unstructured) *NotebookResponse {
	return &NotebookResponse{Body: a.newView(at, typed(o), a.profiles())}
}
