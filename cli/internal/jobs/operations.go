package jobs

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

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
	return d.apply(ctx, j, j.Suspension(suspended, ""))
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
	return d.apply(ctx, j, j.Suspension(true, user))
}

func (d directJobs) apply(ctx context.Context, j *workload.Job, s jobview.Suspension) error {
	patch := func(o client.Object, fields map[string]any) error {
		text, err := json.Marshal(fields)
		if err != nil {
			return err
		}
		return d.Patch(ctx, o, client.RawPatch(types.MergePatchType, text))
	}
	if s.Owner != nil {
		if err := patch(s.Owner, s.OwnerPatch); err != nil {
			return err
		}
	}
	return patch(j.Object, s.Patch)
}

func (d directJobs) kill(ctx context.Context, j *workload.Job) error {
	target, options := j.Kind.Deletion(j.Object)
	return d.Delete(ctx, target, &client.DeleteOptions{PropagationPolicy: options.PropagationPolicy, Preconditions: options.Preconditions})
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
