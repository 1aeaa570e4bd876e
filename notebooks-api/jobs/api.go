package jobs

import (
	"context"
	"net/http"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"

	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/manifest"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/limit"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// Clients holds Kubernetes clients that act as the caller of each request. See package auth.
type Clients struct {
	Objects   dynamic.Interface
	Cluster   kubernetes.Interface
	Scheduler *schedulerclient.Client
}

// API serves the job endpoints.
type API struct {
	index          *Index
	objects        dynamic.Interface
	cluster        kubernetes.Interface
	scheduler      *schedulerclient.Client
	access         *auth.Access
	logs           joblog.Node
	logStore       joblog.Store
	checker        *manifest.Checker
	schedulerName  string
	musterImage    string
	forecastLimits *limit.Limits
	history        *History
	templates      Templates
}

// Options configure an API.
type Options struct {
	// SchedulerName is the scheduler for pods that do not specify one.
	SchedulerName string
	// MusterImage has the binary that runs the command of a script.
	MusterImage string
	Templates   Templates
}

// New returns an API.
func New(index *Index, clients Clients, access *auth.Access, source joblog.Node, o Options) (*API, error) {
	checker, err := manifest.NewChecker()
	if err != nil {
		return nil, err
	}
	return &API{
		index: index, objects: clients.Objects, cluster: clients.Cluster, scheduler: clients.Scheduler,
		access: access, logs: source, checker: checker, schedulerName: o.SchedulerName, templates: o.Templates,
		forecastLimits: limit.New(2, 4), musterImage: o.MusterImage,
	}, nil
}

var podResource = schema.GroupResource{Resource: "pods"}

// getObject fetches the current object of a job with the caller's permissions.
func (a *API) getObject(ctx context.Context, r *record) (*unstructured.Unstructured, error) {
	resource := r.kind.Resource()
	o, err := a.objects.Resource(resource).Namespace(r.job.Namespace).Get(ctx, r.job.Name, metav1.GetOptions{})
	if err == nil && string(o.GetUID()) != r.job.ID {
		return nil, apierrors.NewNotFound(resource.GroupResource(), r.job.Name) // A newer object has the same name.
	}
	return o, err
}

// indexLag is how long the index may lag behind a change that another replica has made.
const indexLag = time.Second

// find returns the job with the given ID, and its object. It returns the same 404 for a job that the caller may not see
// as for a job that does not exist.
func (a *API) find(ctx context.Context, id string) (*record, *unstructured.Unstructured, error) {
	r := a.index.get(id)
	if r == nil {
		r = a.await(ctx, id)
	}
	notFound := problem.New(http.StatusNotFound, "the job does not exist, or you do not have permission to see it",
		"GET /v1/jobs lists the jobs. Add ?gone=true to include deleted jobs.")
	if r == nil {
		return nil, nil, notFound
	}
	server.Note(ctx, "job", logName(r.kind, r.job.Namespace, r.job.Name))
	o, err := a.getObject(ctx, r)
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		return nil, nil, notFound
	}
	return r, o, problem.Of(err)
}

// logName returns the name of a job in the request log.
func logName(kind *jobview.Kind, namespace, name string) string {
	return kind.API + "/" + namespace + "/" + name
}

func (a *API) await(ctx context.Context, id string) *record {
	changed, stop := a.index.follow(id)
	defer stop()
	if r := a.index.get(id); r != nil {
		return r
	}
	select {
	case <-changed:
	case <-ctx.Done():
	case <-time.After(indexLag):
	}
	return a.index.get(id)
}
