// Package notebooks implements the HTTP endpoints that create, start and stop Notebooks, and proxies their web UIs.
//
// A Notebook's pages and scripts come from a tenant's program. Each Notebook therefore has its own origin, which does
// not receive this server's cookie. A page cannot act on this server as its viewer, or access another Notebook.
package notebooks

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/dynamic"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/notebook/notebookspec"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/tunnel"
	"muster.sh/muster/notebooks-api/workloads"
)

// Options configure an API.
type Options struct {
	// Origins is the URL pattern of Notebook UIs, with * for the Notebook, such as https://*.notebooks.example.com. If
	// it is empty, UIs are served only when the browser reaches this server on localhost, through *.localhost.
	Origins string
	// Profiles is the path of the profiles file, or empty.
	Profiles string
	// PublicURL is the server's URL as browsers see it. Defaults to the URL of the request.
	PublicURL string
	// SchedulerName is the scheduler of Notebook pods. Image contains the muster-notebook binary for these pods.
	SchedulerName, Image string
	// Statuses computes a Notebook's status in the same way as for other workloads, and has the client that deletes
	// Notebooks. If it is nil, responses contain only the status from the Notebook object.
	Statuses *workloads.API
}

// Scheduler predicts whether pods would start, with the permissions of the caller in the context.
type Scheduler interface {
	WhatIf(ctx context.Context, namespace string, question explainv1.WhatIf) *jobs.Forecast
}

// API serves the Notebook endpoints.
type API struct {
	objects   dynamic.Interface
	scheduler Scheduler
	sessions  *auth.Sessions
	pods      http.RoundTripper
	options   Options
	origins   origins
	// seen caches the Notebooks whose pages were recently requested.
	seen *cache.LRUExpireCache
}

// New returns an API. objects must act as the caller of each request.
func New(objects dynamic.Interface, scheduler Scheduler, dialer *tunnel.Dialer, sessions *auth.Sessions, o Options) (*API, error) {
	const (
		maxIdleConns = 16 // Enough for a browser's concurrent requests and a few WebSockets.
		maxCached    = 10_000
	)
	hosts, err := newOrigins(o.Origins)
	if err != nil {
		return nil, err
	}
	pods := dialer.Transport()
	pods.MaxIdleConnsPerHost = maxIdleConns
	o.PublicURL = strings.TrimRight(o.PublicURL, "/")
	return &API{
		objects: objects, scheduler: scheduler, sessions: sessions, pods: pods, options: o, origins: hosts,
		seen: cache.NewLRUExpireCache(maxCached),
	}, nil
}

var _ server.Gatekeeper = &API{}

const (
	path    = "/v1/notebooks"
	pathOne = path + "/{id}"
)

var operation = server.Tagged("notebooks")

// Register adds the Notebook routes and the UI proxy to api.
func (a *API) Register(api huma.API) {
	create := operation("create-notebook", http.MethodPost, path, "Create a notebook", 400, 403, 404, 409)
	create.DefaultStatus = http.StatusCreated
	create.Description = "The notebook starts as soon as there is capacity for it. Fields that the request omits come from the profile. If " +
		"an earlier notebook with the same name left a home volume, the new notebook reuses it."
	huma.Register(api, create, a.create)
	responses := api.OpenAPI().Paths[path].Post.Responses
	responses["200"] = &huma.Response{Description: "The result of a dry run. Nothing was created.", Content: responses["201"].Content}
	huma.Register(api, operation("list-notebooks", http.MethodGet, path, "List notebooks", 403), a.list)
	huma.Register(api, operation("get-notebook", http.MethodGet, pathOne, "Get a notebook", 404), a.get)
	huma.Register(api, operation("change-notebook", http.MethodPatch, pathOne, "Change a notebook. The change takes effect at its next start",
		400, 403, 404, 409), a.change)
	remove := operation("delete-notebook", http.MethodDelete, pathOne, "Delete a notebook. Its home volume is kept by default", 403, 404, 409)
	remove.DefaultStatus = http.StatusNoContent
	huma.Register(api, remove, a.delete)
	responses = api.OpenAPI().Paths[pathOne].Delete.Responses
	responses["200"] = &huma.Response{Description: "The notebook was deleted, but its home was kept despite home=true",
		Content: responses["204"].Content}
	responses["204"].Content = nil
	huma.Register(api, operation("start-notebook", http.MethodPost, pathOne+":start", "Start a stopped notebook", 403, 404),
		func(ctx context.Context, r *One) (*NotebookResponse, error) { return a.stop(ctx, r, false) })
	huma.Register(api, operation("stop-notebook", http.MethodPost, pathOne+":stop", "Stop a notebook to release its resources", 403, 404),
		func(ctx context.Context, r *One) (*NotebookResponse, error) { return a.stop(ctx, r, true) })
	huma.Register(api, operation("list-notebook-profiles", http.MethodGet, "/v1/notebook-profiles",
		"List the notebook profiles that an administrator has defined"), a.listProfiles)
	a.registerPages(api)
}

// notebookID returns the ID of a Notebook. It is unambiguous because namespaces contain no dots.
func notebookID(namespace, name string) string { return namespace + "." + name }

func notFound(id string) error {
	return problem.New(http.StatusNotFound, fmt.Sprintf("notebook %.100s does not exist, or you do not have permission to see it", id),
		"GET "+path+" lists the notebooks.")
}

func (a *API) in(namespace string) dynamic.ResourceInterface {
	return a.objects.Resource(v1alpha1.NotebookResource).Namespace(namespace)
}

// find returns the Notebook with the given ID.
func (a *API) find(ctx context.Context, id string) (*v1alpha1.Notebook, error) {
	namespace, name, isValid := server.SplitID(id)
	if !isValid {
		return nil, notFound(id)
	}
	o, err := a.in(namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		return nil, notFound(id)
	}
	if err != nil {
		return nil, problem.Of(err)
	}
	return typed(o), nil
}

// typed decodes a Notebook, and omits the fields whose values have the wrong type; see [lenient.Problem].
func typed(o *unstructured.Unstructured) *v1alpha1.Notebook {
	nb := &v1alpha1.Notebook{}
	lenient.Decode(o, nb)
	return nb
}

func untyped(nb *v1alpha1.Notebook) (*unstructured.Unstructured, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(nb)
	return &unstructured.Unstructured{Object: fields}, err
}

// CreateRequest is a request to create a Notebook.
type CreateRequest struct {
	Address
	DryRun string `query:"dryRun" enum:"All" doc:"Validate the request and forecast the notebook's start without creating it."`
	Body   struct {
		Namespace string `json:"namespace,omitempty" doc:"The notebook's namespace. Defaults to your default namespace."`
		Name      string `json:"name" minLength:"1" maxLength:"52" doc:"The notebook's name. Use lowercase letters, digits and dashes."`
		notebookspec.Options
	} `nameHint:"CreateNotebookRequest"`
}

const fieldManager = "muster-api"

func (a *API) create(ctx context.Context, r *CreateRequest) (*Created, error) {
	if r.DryRun != "" {
		server.DryRun(ctx)
	}
	caller := auth.From(ctx)
	nb, notes, err := r.Body.Notebook(cmp.Or(r.Body.Namespace, caller.Home()), r.Body.Name)
	if err != nil {
		return nil, problem.New(http.StatusBadRequest, err.Error(), "Correct the request.")
	}
	nb.Annotations = map[string]string{v1alpha1.SubmittedByAnnotation: caller.Name}
	o, err := untyped(nb)
	if err != nil {
		return nil, err
	}
	options := metav1.CreateOptions{FieldManager: fieldManager}
	if r.DryRun != "" {
		options.DryRun = []string{metav1.DryRunAll}
	} else {
		server.Note(ctx, "notebook", notebookID(nb.Namespace, nb.Name))
	}
	o, err = a.in(nb.Namespace).Create(ctx, o, options)
	switch {
	case apierrors.IsNotFound(err):
		return nil, problem.New(http.StatusNotFound, "the cluster has no namespace "+nb.Namespace+", or has no CRD for notebooks",
			"Specify another namespace, or ask an administrator to install Muster's chart with operators.enabled.")
	case apierrors.IsAlreadyExists(err):
		return nil, problem.New(http.StatusConflict, fmt.Sprintf("notebook %s already exists in namespace %s", nb.Name, nb.Namespace),
			"Choose another name.")
	case err != nil:
		return nil, problem.Of(err)
	}
	response := a.newResponse(&r.Address, o)
	response.Body.Warnings = notes
	if r.DryRun != "" {
		response.Body.Forecast = a.forecast(ctx, nb)
		return &Created{Status: http.StatusOK, Body: response.Body}, nil
	}
	return &Created{Status: http.StatusCreated, Location: path + "/" + response.Body.ID, Body: response.Body}, nil
}

func (a *API) get(ctx context.Context, r *One) (*NotebookResponse, error) {
	nb, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	view := a.newView(&r.Address, nb, a.profiles())
	a.statusWriter(ctx, nb.Namespace, nb.Name)(&view, nb)
	return &NotebookResponse{Body: view}, nil
}

// ListRequest selects the namespace to list.
type ListRequest struct {
	Address
	Namespace string `query:"namespace" doc:"The namespace to list. Defaults to your default namespace."`
}

func (a *API) list(ctx context.Context, r *ListRequest) (*List, error) {
	namespace := cmp.Or(r.Namespace, auth.From(ctx).Home())
	found, err := a.in(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, problem.Of(err)
	}
	list, profiles, addStatus := &List{}, a.profiles(), a.statusWriter(ctx, namespace, "")
	list.Body.Items = []Notebook{}
	for i := range found.Items {
		nb := typed(&found.Items[i])
		view := a.newView(&r.Address, nb, profiles)
		addStatus(&view, nb)
		list.Body.Items = append(list.Body.Items, view)
	}
	return list, nil
}

// ChangeRequest is a request to change a Notebook.
type ChangeRequest struct {
	One
	Body notebookspec.Options
}

func (a *API) change(ctx context.Context, r *ChangeRequest) (*NotebookResponse, error) {
	nb, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	if invalid := lenient.Problem(nb); invalid != "" { // An update would drop the invalid fields.
		return nil, problem.New(http.StatusConflict, invalid,
			fmt.Sprintf("Fix it first: kubectl -n %s edit notebook.muster.sh %s", nb.Namespace, nb.Name))
	}
	notes, err := r.Body.Set(&nb.Spec)
	if err != nil {
		return nil, problem.New(http.StatusBadRequest, err.Error(), "Correct the request.")
	}
	server.Note(ctx, "notebook", r.ID)
	o, err := untyped(nb)
	if err != nil {
		return nil, err
	}
	if o, err = a.in(nb.Namespace).Update(ctx, o, metav1.UpdateOptions{FieldManager: fieldManager}); err != nil {
		return nil, problem.Of(err)
	}
	response := a.newResponse(&r.Address, o)
	response.Body.Warnings = notes
	return response, nil
}

func (a *API) stop(ctx context.Context, r *One, stopped bool) (*NotebookResponse, error) {
	nb, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	server.Note(ctx, "notebook", r.ID)
	o, err := a.setStopped(ctx, nb, stopped)
	if err != nil {
		return nil, err
	}
	return a.newResponse(&r.Address, o), nil
}

func (a *API) setStopped(ctx context.Context, nb *v1alpha1.Notebook, stopped bool) (*unstructured.Unstructured, error) {
	patch := fmt.Appendf(nil, `{"spec":{"stopped":%t}}`, stopped)
	o, err := a.in(nb.Namespace).Patch(ctx, nb.Name, "application/merge-patch+json", patch, metav1.PatchOptions{FieldManager: fieldManager})
	return o, problem.Of(err)
}

// utcTime converts an optional Kubernetes time to UTC. Nil becomes the zero time.
func utcTime(t *metav1.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.UTC()
}
