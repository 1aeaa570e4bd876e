package jobs

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

// operations suspends, cancels and deletes jobs. One implementation uses the Kubernetes API directly. The other
// implementation uses Muster's server, which records the user who made each change.
type operations interface {
	suspend(ctx context.Context, j *workload.Job, suspended bool) error
	// cancel suspends a job and records the user who cancelled the job. If the job cannot be suspended, cancel deletes
	// the job.
	cancel(ctx context.Context, j *workload.Job) error
	// kill deletes a job, and any owner that would re-create it.
	kill(ctx context.Context, j *workload.Job) error
}

// operationsFor returns the implementation for a connection.
func operationsFor(conn *apiclient.Cluster) operations {
	if conn.Server != nil {
		return remoteJobs{conn.Server}
	}
	return directJobs{conn}
}

// directJobs implements operations with the Kubernetes API.
type directJobs struct{ *apiclient.Cluster }

func (d directJobs) suspend(ctx context.Context, j *workload.Job, suspended bool) error {
	return d.setSuspended(ctx, j, suspended, nil)
}

func (d directJobs) cancel(ctx context.Context, j *workload.Job) error {
	if !j.CanSuspend() {
		return d.kill(ctx, j)
	}
	user := "a user"
	if review, err := d.Kube.AuthenticationV1().SelfSubjectReviews().Create(ctx,
		&authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{}); err == nil {
		user = review.Status.UserInfo.Username
	}
	return d.setSuspended(ctx, j, true, user+" at "+time.Now().UTC().Format(time.RFC3339))
}

// setSuspended suspends or resumes a job. The value cancelledBy is nil unless the job is cancelled.
func (d directJobs) setSuspended(ctx context.Context, j *workload.Job, suspended bool, cancelledBy any) error {
	patch := func(o client.Object, fields map[string]any) error {
		text, err := json.Marshal(fields)
		if err != nil {
			return err
		}
		return d.Patch(ctx, o, client.RawPatch(types.MergePatchType, text))
	}
	object, fields := j.SuspendPatch(suspended)
	if object != j.Object {
		if err := patch(object, fields); err != nil {
			return err
		}
		fields = map[string]any{}
	}
	if err := unstructured.SetNestedField(fields, cancelledBy, "metadata", "annotations", v1alpha1.CancelledByAnnotation); err != nil {
		return err
	}
	return patch(j.Object, fields)
}

func (d directJobs) kill(ctx context.Context, j *workload.Job) error {
	target := j.Object
	if conn := jobview.ConnectOf(j.Object); conn != nil {
		target = conn
	}
	return d.Delete(ctx, target, client.PropagationPolicy(metav1.DeletePropagationBackground))
}

// remoteJobs implements operations with Muster's server.
type remoteJobs struct{ *apiclient.Server }

// jobPath returns the path of a job in the HTTP API.
func jobPath(j *workload.Job) string {
	return apiclient.JobsPath + "/" + url.PathEscape(string(j.Object.GetUID()))
}

func (s remoteJobs) suspend(ctx context.Context, j *workload.Job, suspended bool) error {
	verb := map[bool]string{true: ":suspend", false: ":resume"}[suspended]
	return s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: jobPath(j) + verb}, nil)
}

func (s remoteJobs) cancel(ctx context.Context, j *workload.Job) error {
	return s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: jobPath(j) + ":cancel"}, nil)
}

func (s remoteJobs) kill(ctx context.Context, j *workload.Job) error {
	return s.Do(ctx, apiclient.Request{Method: http.MethodDelete, Path: jobPath(j)}, nil)
}
