package apiclient

import (
	"context"
	"io"
	"net/url"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/metricsapi"
)

// Workload is the path of a job, a notebook, a service or a VM in the HTTP API.
type Workload string

// JobByID returns the path of an existing or deleted job.
func JobByID(id string) Workload { return Workload(jobsPath + "/" + url.PathEscape(id)) }

// WorkloadOf returns the path of a workload.
func WorkloadOf(j *jobview.Job) Workload {
	if j.Kind.Class == jobview.ServerClass {
		return Workload(objectPath("/v1/"+j.Kind.Name+"s", j.Object))
	}
	return JobByID(string(j.Object.GetUID()))
}

// UI returns the path under which the server forwards requests to a job's web UI.
func (w Workload) UI() string { return string(w) + "/ui" }

func objectPath(collection string, object metav1.Object) string {
	return collection + "/" + url.PathEscape(object.GetNamespace()+"."+object.GetName())
}

// objectName is the part of a request's body that names a new object.
type objectName struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

func nameOf(o metav1.Object) objectName { return objectName{o.GetNamespace(), o.GetName()} }

// Logs returns a workload's log as a stream of batches. The caller must close it.
func (s *Server) Logs(ctx context.Context, w Workload, query url.Values) (io.ReadCloser, error) {
	return s.open(ctx, call{Path: string(w) + "/logs", Query: query})
}

// Top returns the resource use of a workload's pods.
func (s *Server) Top(ctx context.Context, w Workload) (*metricsapi.WorkloadTop, error) {
	top := &metricsapi.WorkloadTop{}
	return top, s.Get(ctx, string(w)+"/top", top)
}

// startOrStop returns the action that stops or starts a notebook or a VM.
func startOrStop(stopped bool) string {
	if stopped {
		return "stop"
	}
	return "start"
}
