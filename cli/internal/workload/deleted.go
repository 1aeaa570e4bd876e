package workload

import (
	"context"
	"errors"
	"net/url"
	"path"
	"strings"
	"time"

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
	var list struct{ Items []struct{ ID string } }
	query := url.Values{"gone": {"true"}, "namespace": {conn.Namespace}, "name": {path.Base(named)}, "limit": {"1"}}
	if prefix, _, split := strings.Cut(named, "/"); split && jobview.Named(prefix) != nil {
		query.Set("kind", jobview.Named(prefix).API)
	}
	if err := conn.Server.Do(ctx, apiclient.Request{Path: apiclient.JobsPath, Query: query}, &list); err != nil || len(list.Items) == 0 {
		return ""
	}
	return list.Items[0].ID
}

// Deleted is the last status of a job that only the server's history has.
type Deleted struct {
	jobview.Status
	Pods     int `json:"pods"` // The API has a number under this name.
	ID, Kind string
	Deleted  time.Time
}

// GetDeleted returns the deleted job with an ID, or nil if no history has it.
func GetDeleted(ctx context.Context, conn *apiclient.Cluster, id string) *Deleted {
	var job Deleted
	request := apiclient.Request{Path: apiclient.JobsPath + "/" + url.PathEscape(id), Query: url.Values{"gone": {"true"}}}
	if conn.Server == nil || id == "" || conn.Server.Do(ctx, request, &job) != nil || job.Deleted.IsZero() {
		return nil
	}
	return &job
}
