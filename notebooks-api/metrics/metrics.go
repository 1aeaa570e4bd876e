// Package metrics serves the charts, the peak use and the sizing advice of workloads, and previews of alert rules.
//
// Callers never send queries. The server checks the caller's permissions, and then builds queries that are restricted to
// one namespace.
package metrics

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// API serves the metrics of workloads.
type API struct {
	store   *store
	jobs    *jobs.API
	objects dynamic.Interface
	access  *auth.Access
}

// New returns an API. The store is nil if none is configured. The client objects must act as the caller of each request.
func New(source *wm.Store, jobAPI *jobs.API, objects dynamic.Interface, access *auth.Access) *API {
	return &API{store: newStore(source), jobs: jobAPI, objects: objects, access: access}
}

// Register adds the routes.
func (a *API) Register(api huma.API) {
	operation := server.Tagged("metrics")
	// The nil kind stands for all jobs and schedules.
	for _, kind := range []*jobview.Kind{nil, jobview.Notebook, jobview.Microservice, jobview.LightVM, jobview.SparkConnect} {
		name, noun := "job", "job or schedule"
		if kind != nil {
			name, noun = kind.Name, kind.API
		}
		path := "/v1/" + name + "s/{id}"
		huma.Register(api, operation("get-"+name+"-metrics", http.MethodGet, path+"/metrics", "Get the time series of a "+noun, 403, 404, 409),
			func(ctx context.Context, r *ChartRequest) (*ChartResponse, error) {
				w, err := a.find(ctx, kind, r.ID)
				if err != nil {
					return nil, err
				}
				charts, err := a.charts(ctx, w, r)
				return &ChartResponse{charts}, err
			})
		huma.Register(api, operation("get-"+name+"-top", http.MethodGet, path+"/top", "Get the current and peak use of a "+noun, 403, 404, 409),
			func(ctx context.Context, r *One) (*TopResponse, error) {
				w, err := a.find(ctx, kind, r.ID)
				if err != nil {
					return nil, err
				}
				top, err := a.top(ctx, w)
				return &TopResponse{top}, err
			})
	}
	huma.Register(api, operation("preview-alert", http.MethodPost, metricsapi.PreviewPath,
		"Count how often an alert rule would have fired in the last day", 403, 409), a.previewAlert)
}

// One selects a workload.
type One struct {
	ID string `path:"id" maxLength:"317" doc:"The ID of a job, which can be deleted. For other workloads, the namespace and the name, separated by a dot."`
}

// workload is an existing workload or a deleted job.
type workload struct {
	kind                 *jobview.Kind
	namespace, name, uid string
	// started is zero if it is unknown, and ended is zero until the workload has finished or was deleted.
	created, started, ended time.Time
	// job is nil for servers.
	job *jobs.Job
	// hasHosts reports whether the gateway routes requests to the workload.
	hasHosts bool
}

func jobWorkload(job *jobs.Job) *workload {
	return &workload{
		kind: jobview.Named(job.Kind), namespace: job.Namespace, name: job.Name, uid: job.ID, job: job,
		created: job.Created, started: job.Started, ended: cmp.Or(job.Finished, job.Deleted),
	}
}

func (w *workload) isFinished() bool { return w.job != nil && w.job.IsFinished() }

// scope selects the workload by its UID, so that an earlier workload with the same name is excluded. For a schedule, it
// selects the runs.
func (w *workload) scope() wm.Scope {
	if w.kind.IsSchedule() {
		return wm.Scope{Namespace: w.namespace, Kind: w.kind.Runs.Name, Schedule: w.name}
	}
	return wm.Scope{Namespace: w.namespace, Kind: w.kind.Name, UIDs: []string{w.uid}}
}

// end returns the time after which the workload has no samples.
func (w *workload) end() time.Time {
	if now := time.Now(); w.ended.IsZero() || w.ended.After(now) {
		return now
	}
	return w.ended
}

// find returns a workload, if the caller may read its metrics. The kind is nil for jobs.
func (a *API) find(ctx context.Context, kind *jobview.Kind, id string) (*workload, error) {
	if kind == nil {
		job, err := a.jobs.Find(ctx, id)
		if err != nil {
			return nil, err
		}
		return jobWorkload(job), a.authorize(ctx, job.Namespace)
	}
	namespace, name, isValid := server.SplitID(id)
	if !isValid {
		return nil, problem.New(http.StatusNotFound, fmt.Sprintf("invalid ID %q", id), "Use the form NAMESPACE.NAME.")
	}
	o, err := a.objects.Resource(kind.Resource()).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, problem.Of(err)
	}
	hosts, _, _ := unstructured.NestedSlice(o.Object, "spec", "hosts") // Only services have hosts.
	return &workload{
		kind: kind, namespace: namespace, name: name, uid: string(o.GetUID()), created: o.GetCreationTimestamp().Time, hasHosts: len(hosts) > 0,
	}, a.authorize(ctx, namespace)
}

// authorize returns an error unless the caller may list pods, because metrics describe pods.
func (a *API) authorize(ctx context.Context, namespace string) error {
	allowed, err := a.access.May(ctx, "list", schema.GroupResource{Resource: "pods"}, namespace)
	if err != nil || allowed {
		return err
	}
	return problem.New(http.StatusForbidden, "reading metrics requires permission to list pods in namespace "+namespace,
		"Ask an administrator of the namespace for permission, for example through the Kubernetes role view.")
}
