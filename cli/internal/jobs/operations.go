package jobs

import (
	"context"
	"encoding/json"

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
	SuspendJob(ctx context.Context, j *jobview.Job, suspended bool) error
	CancelJob(ctx context.Context, j *jobview.Job) error
	KillJob(ctx context.Context, j *jobview.Job) error
}

// operationsFor returns the implementation for a connection.
func operationsFor(conn *apiclient.Cluster) operations {
	if conn.Server != nil {
		return conn.Server
	}
	return directJobs{conn}
}

// CancelUnfinished cancels a job unless it has finished.
func CancelUnfinished(ctx context.Context, conn *apiclient.Cluster, named string) error {
	j, err := workload.FindJob(ctx, conn, named)
	if err != nil || j.IsFinished() {
		return err
	}
	return operationsFor(conn).CancelJob(ctx, &j.Job)
}

// directJobs implements operations with the Kubernetes API.
type directJobs struct{ *apiclient.Cluster }

// SuspendJob implements operations.
func (d directJobs) SuspendJob(ctx context.Context, j *jobview.Job, suspended bool) error {
	return d.apply(ctx, j, j.Suspension(suspended, ""))
}

// CancelJob implements operations.
func (d directJobs) CancelJob(ctx context.Context, j *jobview.Job) error {
	if !j.CanSuspend() {
		return d.KillJob(ctx, j)
	}
	user := "a user"
	if review, err := d.Kube.AuthenticationV1().SelfSubjectReviews().Create(ctx,
		&authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{}); err == nil {
		user = review.Status.UserInfo.Username
	}
	return d.apply(ctx, j, j.Suspension(true, user))
}

func (d directJobs) apply(ctx context.Context, j *jobview.Job, s jobview.Suspension) error {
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

// KillJob implements operations.
func (d directJobs) KillJob(ctx context.Context, j *jobview.Job) error {
	target, options := j.Kind.Deletion(j.Object)
	return d.Delete(ctx, target, &client.DeleteOptions{PropagationPolicy: options.PropagationPolicy, Preconditions: options.Preconditions})
}
