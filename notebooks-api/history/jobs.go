package history

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// Job is the last observed state of a job.
type Job struct {
	ID, Kind, Namespace, Name, Queue, Submitter, State string
	// Version is the object's resource version. If a job is written several times, the record with the highest version
	// is kept.
	Version int64
	Created time.Time
	// Deleted is zero while the object exists.
	Deleted time.Time
	Labels  map[string]string
	// Shown is the job's API representation.
	Shown any
}

const putJob = `INSERT INTO jobs (id, kind, namespace, name, queue, submitter, state, version, created, deleted, labels, shown)
VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12)
ON CONFLICT (id) DO UPDATE SET queue = excluded.queue, submitter = excluded.submitter, state = excluded.state,
  version = excluded.version, labels = excluded.labels, shown = excluded.shown
WHERE excluded.version > jobs.version`

func (j *Job) row() string { return "job " + j.ID }

func (j *Job) write(ctx context.Context, tx *sql.Tx) error {
	id, err := canonicalID(j.ID)
	if err != nil {
		return err
	}
	labels, err := encodeLabels(j.Labels)
	if err != nil {
		return err
	}
	shown, err := encodeDocument(j.Shown)
	if err != nil {
		return err
	}
	deleted := toMillis(j.Deleted)
	if _, err = tx.ExecContext(ctx, putJob, id, name(j.Kind), name(j.Namespace), name(j.Name), name(j.Queue), name(j.Submitter), name(j.State),
		j.Version, toMillis(j.Created), deleted, labels, shown); err != nil || deleted == never {
		return err
	}
	_, err = tx.ExecContext(ctx, `UPDATE jobs SET deleted = $2 WHERE id = $1 AND deleted > $2`, id, deleted)
	return err
}

// DeletedJob is a job whose object was deleted.
type DeletedJob struct {
	ID      string
	Created time.Time
	Deleted time.Time
	Labels  map[string]string
	// Shown is the job's last API representation, as JSON.
	Shown json.RawMessage
}

const selectDeletedJobs = `SELECT id, created, deleted, labels, shown FROM jobs`

func scanDeletedJob(row *sql.Rows, j *DeletedJob) error {
	var created, deleted int64
	var labels, shown string
	if err := row.Scan(&j.ID, &created, &deleted, &labels, &shown); err != nil {
		return err
	}
	j.Created, j.Deleted, j.Shown = fromMillis(created), fromMillis(deleted), json.RawMessage(shown)
	_ = json.Unmarshal([]byte(labels), &j.Labels) // A row with damaged labels must not fail a whole list.
	return nil
}

// DeletedJob returns the deleted job with the given ID, or nil.
func (s *Store) DeletedJob(ctx context.Context, id string) (*DeletedJob, error) {
	id, err := canonicalID(id)
	if err != nil {
		return nil, nil //nolint:nilerr // No job has this id.
	}
	found, err := rows(ctx, s, selectDeletedJobs+` WHERE id = $1 AND deleted < $2`, []any{id, int64(never)}, scanDeletedJob)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return &found[0], nil
}

// JobStarts maps the IDs of the existing jobs in the given states to the field "started" of Job.Shown. It omits jobs
// without that field.
func (s *Store) JobStarts(ctx context.Context, states []string) (map[string]time.Time, error) {
	w := &where{}
	w.and("deleted =", int64(never))
	w.in("state", states)
	found, err := rows(ctx, s, selectDeletedJobs+w.String(), w.args, scanDeletedJob)
	starts := map[string]time.Time{}
	for i := range found {
		var shown struct {
			Started time.Time `json:"started"`
		}
		if json.Unmarshal(found[i].Shown, &shown) == nil && !shown.Started.IsZero() {
			starts[found[i].ID] = shown.Started
		}
	}
	return starts, err
}

// Scope is a job kind in a namespace, the unit in which access to jobs is granted.
type Scope struct{ Kind, Namespace string }

// Query selects deleted jobs. An empty field matches all jobs.
type Query struct {
	Namespace, Name, Queue, Submitter, Kind string
	States                                  []string
	Since, Before                           time.Time
	// Search is a lowercase part of NAMESPACE/NAME.
	Search string
	// Reasons are values of the field "reason" in Job.Shown.
	Reasons []string
	// In restricts the query to these scopes. Nil means no restriction.
	In []Scope
	// After is the last job of the previous page.
	After *DeletedJob
	Limit int
}

// where returns the conditions of the query, except for After.
func (q *Query) where() *where {
	w := &where{}
	w.and("deleted <", int64(never))
	w.is("namespace", q.Namespace)
	w.is("name", q.Name)
	w.is("queue", q.Queue)
	w.is("submitter", q.Submitter)
	w.is("kind", q.Kind)
	if len(q.States) > 0 {
		w.in("state", q.States)
	}
	if !q.Since.IsZero() {
		w.and("created >=", q.Since.UnixMilli())
	}
	if !q.Before.IsZero() {
		w.and("created <", q.Before.UnixMilli())
	}
	if q.Search != "" {
		w.contains("namespace || '/' || name", q.Search)
	}
	if len(q.Reasons) > 0 { // Quotes inside JSON strings are escaped, so only the field can match.
		fields := make([]string, len(q.Reasons))
		for i, reason := range q.Reasons {
			fields[i] = `"reason":"` + reason + `"`
		}
		w.contains("shown", fields...)
	}
	w.scopes(q.In)
	return w
}

// StateCount is the number of jobs in a state.
type StateCount struct {
	State string
	Count int
}

// CountDeletedJobs counts up to q.Limit deleted jobs that match q, by their last state. It ignores q.After.
func (s *Store) CountDeletedJobs(ctx context.Context, q *Query) ([]StateCount, error) {
	if q.In != nil && len(q.In) == 0 {
		return nil, nil
	}
	w := q.where()
	query := `SELECT state, COUNT(*) FROM (SELECT state FROM jobs` + w.String() + ` LIMIT ` + w.arg(q.Limit) + `) AS found GROUP BY state`
	return rows(ctx, s, query, w.args, func(row *sql.Rows, c *StateCount) error { return row.Scan(&c.State, &c.Count) })
}

// DeletedJobs returns the deleted jobs that match q, newest first.
func (s *Store) DeletedJobs(ctx context.Context, q *Query) ([]DeletedJob, error) {
	if q.In != nil && len(q.In) == 0 {
		return nil, nil
	}
	w := q.where()
	if q.After != nil {
		id, err := canonicalID(q.After.ID)
		if err != nil {
			return nil, fmt.Errorf("cursor: %w", err)
		}
		w.and("(created, id) <", q.After.Created.UnixMilli(), id)
	}
	return rows(ctx, s, selectDeletedJobs+w.String()+` ORDER BY created DESC, id DESC LIMIT `+w.arg(q.Limit), w.args, scanDeletedJob)
}

// Namespaces returns all namespaces that have had jobs. It needs one index lookup per namespace, regardless of the
// number of jobs.
func (s *Store) Namespaces(ctx context.Context) ([]string, error) {
	return s.names(ctx, `WITH RECURSIVE found (namespace) AS (
  SELECT MIN(namespace) FROM jobs
  UNION ALL
  SELECT (SELECT MIN(jobs.namespace) FROM jobs WHERE jobs.namespace > found.namespace) FROM found WHERE found.namespace IS NOT NULL
) SELECT namespace FROM found WHERE namespace IS NOT NULL`)
}

func (s *Store) names(ctx context.Context, query string) ([]string, error) {
	return rows(ctx, s, query, nil, func(row *sql.Rows, value *string) error { return row.Scan(value) })
}

// State is an entry in the state history of a job.
type State struct {
	Job string
	// Version is the resource version in which the state was first observed.
	Version                int64
	Since                  time.Time
	State, Reason, Message string
}

// Several servers observe the same version at different times. The earliest time is the most accurate.
const putState = `INSERT INTO states (job, version, since, state, reason, message) VALUES ($1, $2, $3, $4, $5, $6)
ON CONFLICT (job, version) DO UPDATE SET since = excluded.since WHERE excluded.since < states.since`

func (s *State) row() string { return fmt.Sprintf("state %s %d", s.Job, s.Version) }

func (s *State) write(ctx context.Context, tx *sql.Tx) error {
	id, err := canonicalID(s.Job)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, putState, id, s.Version, toMillis(s.Since), name(s.State), name(s.Reason), message(s.Message))
	return err
}

// maxStates is the maximum number of states that are returned for a job. The most recent states are kept.
const maxStates = 500

// States returns the state history of a job, oldest first. A state can appear twice if another server started while the
// job was in that state.
func (s *Store) States(ctx context.Context, job string) ([]State, error) {
	job, err := canonicalID(job)
	if err != nil {
		return nil, nil //nolint:nilerr // No job has this id.
	}
	all, err := rows(ctx, s, `SELECT version, since, state, reason, message FROM states WHERE job = $1 ORDER BY version DESC LIMIT $2`,
		[]any{job, maxStates},
		func(row *sql.Rows, state *State) error {
			var since int64
			err := row.Scan(&state.Version, &since, &state.State, &state.Reason, &state.Message)
			state.Job, state.Since = job, fromMillis(since)
			return err
		})
	slices.Reverse(all)
	return all, err
}
