// Package details serves the facts that workloads of all kinds have: their containers, pods and manifest, their ports,
// and a timeline of their events. Every request to the cluster has the caller's permissions.
package details

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// API serves the details, ports and timeline of workloads.
type API struct {
	jobs    *jobs.API
	cluster kubernetes.Interface
	objects dynamic.Interface
	// BindNamespaces is the scheduler's setting queues.bindNamespaces.
	BindNamespaces bool
}

// New returns an API. The clients must act as the caller.
func New(jobAPI *jobs.API, clients jobs.Clients) *API {
	return &API{jobs: jobAPI, cluster: clients.Cluster, objects: clients.Objects}
}

// collection is a group of routes. Its kind is nil for jobs, which have several kinds.
type collection struct {
	noun string
	kind *jobview.Kind
}

// Register adds the routes.
func (a *API) Register(api huma.API) {
	for _, c := range []collection{{"job", nil}, {"notebook", jobview.Notebook}, {"service", jobview.Microservice}, {"vm", jobview.LightVM}} {
		register(api, a, c, "details", "Get the containers, pods and manifest of a ", a.details)
		register(api, a, c, "ports", "Get the ports, Services and URLs of a ", a.ports)
		register(api, a, c, "timeline", "Get the Kubernetes events and the history of a ", a.timeline)
	}
}

type workloadRequest struct {
	ID string `path:"id" maxLength:"320" doc:"The ID of a job, or NAMESPACE.NAME for other workloads."`
}

type response[T any] struct{ Body *T }

func register[T any](api huma.API, a *API, c collection, part, summary string, read func(context.Context, *workload) (*T, error)) {
	op := server.Tagged(c.noun+"s")("get-"+c.noun+"-"+part, http.MethodGet, "/v1/"+c.noun+"s/{id}/"+part, summary+c.noun, 403, 404)
	huma.Register(api, op, func(ctx context.Context, r *workloadRequest) (*response[T], error) {
		w, err := a.find(ctx, c, r.ID)
		if err != nil {
			return nil, err
		}
		body, err := read(ctx, w)
		return &response[T]{body}, problem.Of(err)
	})
}

// workload is an existing workload of any kind, or a deleted job.
type workload struct {
	jobview.Job
	// stored is the object as the API server returned it. It is nil for a deleted job.
	stored *unstructured.Unstructured
	// view is the API representation of a job, with its history. It is nil for other workloads.
	view *jobs.Job
}

// find returns a workload. A workload that the caller may not see gets the same response as a missing one.
func (a *API) find(ctx context.Context, c collection, id string) (*workload, error) {
	if c.kind == nil {
		return a.findJob(ctx, id)
	}
	o, err := jobs.FindServer(ctx, a.objects, c.kind, c.noun, id)
	if err != nil {
		return nil, err
	}
	return &workload{Job: c.kind.Stored(o), stored: o}, nil
}

func (a *API) findJob(ctx context.Context, id string) (*workload, error) {
	view, stored, err := a.jobs.Lookup(ctx, id)
	if err != nil {
		return nil, err
	}
	kind, o := jobview.Named(view.Kind), stored
	if stored == nil {
		o = kind.Object()
		o.SetNamespace(view.Namespace)
		o.SetName(view.Name)
		o.SetUID(types.UID(view.ID))
		o.SetCreationTimestamp(metav1.NewTime(view.Created))
	}
	return &workload{Job: kind.Stored(o), stored: stored, view: view}, nil
}

const (
	pageSize = 250
	// maxPods is the number of pods after which a list is cut off. An array job can have 100,000 pods.
	maxPods = 5000
)

// eachPage calls read for each page of a list, until read returns no token for the next page. The memory of a page is
// charged to the caller only while read runs.
func eachPage(ctx context.Context, selector string, read func(context.Context, metav1.ListOptions) (next string, err error)) error {
	options := metav1.ListOptions{LabelSelector: selector, Limit: pageSize}
	for {
		err := budget.Scoped(ctx, func(ctx context.Context) (err error) {
			options.Continue, err = read(ctx, options)
			return err
		})
		if err != nil || options.Continue == "" {
			return err
		}
	}
}

// eachPod calls visit for about the first maxPods pods of a workload, and reports whether the workload has more.
func (a *API) eachPod(ctx context.Context, w *workload, visit func(*corev1.Pod)) (more bool, err error) {
	if w.stored == nil { // Pods with the labels of a deleted job belong to a later job with the same name.
		return false, nil
	}
	listed := 0
	for _, group := range w.PodGroups() {
		err := eachPage(ctx, group.Selector(), func(ctx context.Context, options metav1.ListOptions) (string, error) {
			page, err := a.cluster.CoreV1().Pods(group.Namespace).List(ctx, options)
			if err != nil {
				return "", err
			}
			for i := range page.Items {
				if w.Kind.Claims(&page.Items[i]) {
					visit(&page.Items[i])
				}
			}
			if listed += len(page.Items); listed >= maxPods && page.Continue != "" {
				more = true
				return "", nil
			}
			return page.Continue, nil
		})
		if err != nil {
			return false, err
		}
	}
	return more, nil
}

// Omissions names the parts of a response that are missing because the caller may not list them.
type Omissions struct {
	Forbidden []string `json:"forbidden,omitempty" example:"[\"pods\"]" doc:"The resources that are left out because you may not list them."`
}

// tolerate records and drops an error that means that the caller may not list a resource. It returns other errors.
func (o *Omissions) tolerate(resource string, err error) error {
	if !apierrors.IsForbidden(err) {
		return err
	}
	o.Forbidden = append(o.Forbidden, resource)
	return nil
}
