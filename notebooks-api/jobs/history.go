package jobs

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/problem"
)

// Phase is an entry in the state history of a job.
type Phase struct {
	Since   time.Time `json:"since"`
	State   State     `json:"state"`
	Reason  Reason    `json:"reason,omitempty"`
	Message string    `json:"message,omitempty"`
}

// JobWait is a reason for which the pods of a job waited.
type JobWait struct {
	Since   time.Time `json:"since"`
	Message string    `json:"message"`
}

// JobChange is a request that changed a job.
type JobChange struct {
	At     time.Time `json:"at"`
	User   string    `json:"user"`
	Change string    `json:"change" example:"cancel-job" doc:"The operation ID of the request."`
}

// History gives access to the job history. It is nil if the server has no database.
type History struct {
	Store    *history.Store
	Recorder *history.Recorder
}

// SetHistory enables the job history.
func (a *API) SetHistory(past *History) { a.history = past }

// isTerminal reports whether a job in this state has ended.
func (s State) isTerminal() bool { return s == Succeeded || s == Failed || s == Cancelled }

// requireHistory returns a problem if the server has no database.
func (a *API) requireHistory() error {
	if a.history == nil {
		return problem.New(http.StatusBadRequest, "deleted jobs are unavailable because this server has no database",
			"Omit gone, or ask an administrator to set --database for muster-api.").WithCode("HistoryDisabled")
	}
	return nil
}

func databaseUnavailable(err error) error {
	if err == nil {
		return nil
	}
	return problem.Later(http.StatusServiceUnavailable, time.Second, "cannot read the job history: the database is unavailable",
		"Try again, or omit gone to read only existing jobs.").Because(err)
}

// historyTimeout limits how long a request for a job waits for its history.
const historyTimeout = time.Second

// addHistory adds past states, waits and changes to a job. If the database is unavailable, it adds a warning instead.
func (a *API) addHistory(ctx context.Context, job *Job) {
	if a.history == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	a.history.Recorder.Flush(ctx, historyTimeout/10)
	states, err := a.history.Store.States(ctx, job.ID)
	var changes []history.Change
	if err == nil {
		changes, err = a.history.Store.Changes(ctx, job.ID)
	}
	if err != nil {
		job.Warnings = append(job.Warnings, "cannot read the job's history: the database is unavailable")
		return
	}
	job.History = phases(job, states)
	a.addWaits(ctx, job)
	for _, c := range changes {
		job.Changes = append(job.Changes, JobChange{At: c.At, User: c.Caller, Change: c.Operation})
	}
}

// addWaits adds the reasons for which the job's pods waited, if the caller may list pods.
func (a *API) addWaits(ctx context.Context, job *Job) {
	if allowed, err := a.access.May(ctx, "list", podResource, job.Namespace); err != nil || !allowed {
		return
	}
	waits, err := a.history.Store.Waits(ctx, job.ID)
	if err != nil {
		return // addHistory has already added a warning if the database is unavailable.
	}
	for _, w := range waits {
		job.Waits = append(job.Waits, JobWait{Since: w.Since, Message: w.Message})
	}
}

// phases merges the states that all servers have recorded into one history.
func phases(job *Job, seen []history.State) []Phase {
	var all []Phase
	add := func(p Phase) {
		if last := len(all) - 1; last >= 0 {
			if all[last].State == p.State && all[last].Reason == p.Reason {
				return
			}
			if p.Since.Before(all[last].Since) { // Clocks differ, and some timestamps have only whole seconds.
				p.Since = all[last].Since
			}
		}
		all = append(all, p)
	}
	for i := range seen {
		s := &seen[i]
		p := Phase{Since: s.Since, State: State(s.State), Reason: Reason(s.Reason), Message: s.Message}
		if i == 0 {
			switch p.State {
			case Queued, Scheduled:
				p.Since = job.Created
			case Running, Succeeded, Failed: // No server observed the job while it was queued.
				add(Phase{Since: job.Created, State: Queued, Reason: Starting})
			}
		}
		add(p)
	}
	if job.State == Cancelled && !job.Deleted.IsZero() {
		add(Phase{Since: job.Deleted, State: Cancelled, Message: job.Message})
	}
	return all
}

// getDeletedJob returns a deleted job. It returns nil if there is no such job, or if the caller may not get its kind in
// its namespace.
func (a *API) getDeletedJob(ctx context.Context, id string) (*JobResponse, error) {
	if err := a.requireHistory(); err != nil {
		return nil, err
	}
	if r := a.index.get(id); r != nil && !a.awaitDeletion(ctx, r) {
		return nil, nil
	}
	a.history.Recorder.Flush(ctx, indexLag)
	deleted, err := a.history.Store.DeletedJob(ctx, id)
	if err != nil || deleted == nil {
		return nil, databaseUnavailable(err)
	}
	job, err := decodeDeletedJob(deleted)
	if err != nil {
		return nil, err
	}
	kind := kindNamed(job.Kind)
	if kind == nil {
		return nil, nil
	}
	if allowed, err := a.access.May(ctx, "get", kind.Resource().GroupResource(), job.Namespace); err != nil || !allowed {
		return nil, err
	}
	a.addHistory(ctx, &job)
	return &JobResponse{Status: http.StatusOK, Body: job}, nil
}

// awaitDeletion reports whether the job's object has been deleted. Before it returns true, it waits briefly for the
// index to observe the deletion.
func (a *API) awaitDeletion(ctx context.Context, r *record) bool {
	changed, stop := a.index.follow(r.job.ID)
	defer stop()
	if _, err := a.getObject(ctx, r); !apierrors.IsNotFound(err) {
		return false
	}
	for timeout := time.After(indexLag); a.index.get(r.job.ID) != nil; {
		select {
		case <-changed:
		case <-ctx.Done():
			return true
		case <-timeout:
			return true
		}
	}
	return true
}

func kindNamed(api string) *jobview.Kind {
	for _, kind := range kinds {
		if kind.API == api {
			return kind
		}
	}
	return nil
}

// decodeDeletedJob returns a job as it was when its object was deleted. A job that had not ended is shown as Cancelled.
func decodeDeletedJob(deleted *history.DeletedJob) (Job, error) {
	var job Job
	if err := json.Unmarshal(deleted.Shown, &job); err != nil {
		return job, err
	}
	job.Deleted, job.Actions = deleted.Deleted, nil
	if !job.State.isTerminal() {
		job.Message = "deleted while it was " + strings.ToLower(string(job.State))
		job.State, job.Reason, job.Cause, job.NeedsAction = Cancelled, "", "", false
	}
	return job, nil
}

// activeStates are the states that are shown as Cancelled after the job is deleted.
var activeStates = []State{Queued, Running, Suspended, Scheduled}

// storedStates converts states as the API shows them to the matching states that the database stores for deleted jobs.
func storedStates(shown []State) []string {
	var states []string
	for _, s := range shown {
		if s.isTerminal() {
			states = append(states, string(s))
		}
	}
	if slices.Contains(shown, Cancelled) {
		for _, s := range activeStates {
			states = append(states, string(s))
		}
	}
	return states
}

// minBatch is the minimum number of deleted jobs that one query reads. Extra jobs are needed because the label selector
// and the schedule filter the result after the query.
const minBatch = 200

// maxBatch is the maximum number of deleted jobs that one query reads.
const maxBatch = 1000

// deletedQuery returns the query for the deleted jobs that match a filter and that the caller may see. It returns nil
// if no deleted job can match.
func (a *API) deletedQuery(ctx context.Context, f *Filter) (*history.Query, error) {
	if err := a.requireHistory(); err != nil {
		return nil, err
	}
	q := &history.Query{
		Namespace: f.Namespace, Name: f.Name, Search: strings.ToLower(f.Search), Queue: f.Queue, Submitter: f.User, Kind: f.Kind,
		Since: f.Since.Time, Before: f.Before.Time, States: storedStates(f.State),
	}
	if len(f.State) > 0 && len(q.States) == 0 {
		return nil, nil
	}
	if len(f.Reason) > 0 { // A job that was deleted before it ended is shown without its reason.
		q.States = nil
		for _, s := range []State{Succeeded, Failed, Cancelled} {
			if len(f.State) == 0 || slices.Contains(f.State, s) {
				q.States = append(q.States, string(s))
			}
		}
		for _, reason := range f.Reason {
			q.Reasons = append(q.Reasons, string(reason))
		}
	}
	a.history.Recorder.Flush(ctx, indexLag)
	var err error
	q.In, err = a.historyScopes(ctx, f.Namespace)
	return q, err
}

// listDeleted returns up to limit deleted jobs that the caller may see, newest first, starting after from.
func (a *API) listDeleted(ctx context.Context, f *Filter, from *position, limit int) ([]Job, error) {
	selector, err := f.selector()
	if err != nil {
		return nil, err
	}
	q, err := a.deletedQuery(ctx, f)
	if err != nil || q == nil {
		return nil, err
	}
	q.Limit = min(max(limit, minBatch), maxBatch)
	if from != nil {
		if uuid.Validate(from.id) != nil {
			return nil, invalidCursor()
		}
		q.After = &history.DeletedJob{ID: from.id, Created: from.created}
	}
	var jobs []Job
	for {
		batch, err := a.history.Store.DeletedJobs(ctx, q)
		if err != nil {
			return nil, databaseUnavailable(err)
		}
		for i := range batch {
			if !selector.Matches(labels.Set(batch[i].Labels)) || a.index.get(batch[i].ID) != nil {
				continue
			}
			job, err := decodeDeletedJob(&batch[i])
			if err != nil {
				continue // A damaged row must not fail the list. Reading the job by its id reports the error.
			}
			if !f.matchesSchedule(&job) {
				continue
			}
			if jobs = append(jobs, job); len(jobs) == limit {
				return jobs, nil
			}
		}
		if len(batch) < q.Limit {
			return jobs, nil
		}
		q.After = &batch[len(batch)-1]
	}
}

// historyScopes returns the pairs of job kind and namespace in which the caller may see deleted jobs. Nil means no
// restriction.
func (a *API) historyScopes(ctx context.Context, namespace string) ([]history.Scope, error) {
	namespaces := []string{namespace}
	if namespace == "" {
		var err error
		if namespaces, err = a.history.Store.Namespaces(ctx); err != nil {
			return nil, databaseUnavailable(err)
		}
	}
	var all []*record
	for _, name := range namespaces {
		for _, kind := range kinds {
			all = append(all, &record{kind: kind, job: Job{Namespace: name}})
		}
	}
	canSee, err := a.visible(ctx, namespace, all)
	if err != nil {
		return nil, err
	}
	scopes := []history.Scope{}
	for _, r := range all {
		if canSee(r) {
			scopes = append(scopes, history.Scope{Kind: r.kind.API, Namespace: r.job.Namespace})
		}
	}
	if len(scopes) == len(all) {
		return nil, nil
	}
	return scopes, nil
}
