package livy

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
)

// found is a job that was looked up by its Livy ID.
type found struct {
	job    *jobs.Job
	object *unstructured.Unstructured
	id     int32
	// key is the idempotency key of the request.
	key string
}

// formatID formats a Livy ID as a label value.
func formatID(id int32) string { return strconv.Itoa(int(id)) }

func parseID(text string) int32 {
	id, _ := strconv.ParseInt(text, 10, 32) // A label that a user has made invalid yields 0.
	return int32(id)
}

// lookupKey identifies a caller's lookup of a Livy ID.
type lookupKey struct {
	user, label string
	id          int32
}

// find returns the job with a Livy ID. label selects batches or sessions.
func (a *API) find(ctx context.Context, label string, id int32) (*found, error) {
	key := lookupKey{auth.From(ctx).Name, label, id}
	if uid, known := a.known.Get(key); known {
		job, o, err := a.jobs.Get(ctx, uid.(string))
		return &found{job: job, object: o, id: id}, livyNotFound(err, id)
	}
	all, err := a.jobs.Select(ctx, &jobs.Filter{Labels: label + "=" + formatID(id)})
	if err == nil && len(all) == 0 {
		err = problem.New(http.StatusNotFound, "", "")
	}
	if err != nil {
		return nil, livyNotFound(err, id)
	}
	a.known.Add(key, all[0].ID, idCacheTTL)
	job, o, err := a.jobs.Get(ctx, all[0].ID)
	return &found{job: job, object: o, id: id}, livyNotFound(err, id)
}

// livyNotFound rewords a not-found problem to name the Livy ID. It returns other errors unchanged.
func livyNotFound(err error, id int32) error {
	if isNotFound(err) {
		return problem.New(http.StatusNotFound, fmt.Sprintf("ID %d does not exist, or you do not have permission to see it", id),
			"It may have been deleted, or ended more than a day ago.")
	}
	return err
}

func statusOf(err error) int {
	if p, ok := errors.AsType[*problem.Problem](err); ok {
		return p.Status
	}
	return 0
}

func isNotFound(err error) bool { return statusOf(err) == http.StatusNotFound }

const (
	// attempts is the maximum number of tries after server errors, and pause is the delay between them.
	attempts = 4
	pause    = time.Second
)

// retry calls do, and repeats the call after each server error. do must be idempotent.
func retry(ctx context.Context, do func() error) error {
	var err error
	for range attempts {
		if err = do(); err == nil || statusOf(err) < http.StatusInternalServerError {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pause):
		}
	}
	return err
}
