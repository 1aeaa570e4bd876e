package jobs

import (
	"cmp"
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"muster.sh/muster/notebooks-api/history"
)

// Find is like Lookup, but returns a deleted job without first waiting for its object to appear.
func (a *API) Find(ctx context.Context, id string) (*Job, error) {
	if deleted := a.knownDeleted(ctx, id); deleted != nil {
		return deleted, nil
	}
	job, _, err := a.Lookup(ctx, id)
	return job, err
}

// knownDeleted returns a job that only the history has, or nil.
func (a *API) knownDeleted(ctx context.Context, id string) *Job {
	if a.history != nil && a.index.get(id) == nil {
		if deleted, err := a.getDeletedJob(ctx, id); deleted != nil && err == nil {
			return &deleted.Body
		}
	}
	return nil
}

// IsFinished reports whether the job has succeeded, has failed, or was cancelled or deleted.
func (j *Job) IsFinished() bool { return j.State.isTerminal() }

// recurrence returns the key that the runs of a recurring job share within a namespace and a kind.
func (j *Job) recurrence() string {
	if j.RunOf != nil {
		return j.RunOf.ID
	}
	return cmp.Or(j.Application, j.Name)
}

// maxDeletedRuns limits the deleted jobs that Runs reads.
const maxDeletedRuns = 2000

// Runs returns the runs of a schedule, or all runs of the recurring job that a job is a run of, newest first. It omits
// deleted runs that were created before since. If the caller may not list the runs, it returns none.
func (a *API) Runs(ctx context.Context, of *Job, since time.Time) ([]Job, error) {
	kind, key := kindNamed(of.Kind), of.recurrence()
	if kind.IsSchedule() {
		kind, key = kind.Runs, of.ID
	}
	if allowed, err := a.access.May(ctx, "list", kind.Resource().GroupResource(), of.Namespace); err != nil || !allowed {
		return nil, err
	}
	var runs []Job
	for _, r := range a.index.all() {
		if r.kind == kind && r.job.Namespace == of.Namespace && r.job.recurrence() == key {
			runs = append(runs, r.job)
		}
	}
	if a.history != nil {
		a.history.Recorder.Flush(ctx, indexLag)
		deleted, err := a.history.Store.DeletedJobs(ctx,
			&history.Query{Namespace: of.Namespace, Kind: kind.API, Since: since, Limit: maxDeletedRuns})
		if err != nil {
			return nil, databaseUnavailable(err)
		}
		for i := range deleted {
			if job, err := decodeDeletedJob(&deleted[i]); err == nil && job.recurrence() == key {
				runs = append(runs, job)
			}
		}
	}
	slices.SortFunc(runs, func(a, b Job) int { return byAge(&record{job: b}, &record{job: a}) })
	return slices.CompactFunc(runs, func(a, b Job) bool { return a.ID == b.ID }), nil
}

// Matches reports whether the labels of an existing or deleted job match a selector. The caller must authorize the request.
func (a *API) Matches(ctx context.Context, id string, selector labels.Selector) (bool, error) {
	if r := a.index.get(id); r != nil || a.history == nil {
		return r != nil && selector.Matches(r.labels), nil
	}
	deleted, err := a.history.Store.DeletedJob(ctx, id)
	return deleted != nil && selector.Matches(labels.Set(deleted.Labels)), databaseUnavailable(err)
}
