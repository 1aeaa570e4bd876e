package workload

import (
	"context"
	"errors"
	"path"
	"strings"

	"github.com/google/uuid"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/jobview"
)

// FindDeleted returns the ID of the most recent deleted job with a name, or the argument if it is an ID. It returns
// an empty string if there is no such job, or if the error missing does not show that no job with that name exists.
func FindDeleted(ctx context.Context, conn *apiclient.Cluster, named string, missing error) string {
	if conn.Server == nil || !errors.As(missing, &NoJobError{}) && !apierrors.IsForbidden(missing) {
		return ""
	}
	if _, err := uuid.Parse(named); err == nil {
		return named
	}
	var kind *jobview.Kind
	if prefix, _, split := strings.Cut(named, "/"); split {
		kind = jobview.Named(prefix)
	}
	id, _ := conn.Server.LatestDeleted(ctx, conn.Namespace, path.Base(named), kind) // The caller reports the error missing.
	return id
}

// GetDeleted returns the deleted job with an ID, or nil if no history has it.
func GetDeleted(ctx context.Context, conn *apiclient.Cluster, id string) *apiclient.DeletedJob {
	if conn.Server == nil || id == "" {
		return nil
	}
	if job, err := conn.Server.DeletedJob(ctx, id); err == nil && !job.Deleted.IsZero() {
		return job
	}
	return nil
}
