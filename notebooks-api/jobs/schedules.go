package jobs

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/notebooks-api/problem"
)

// RunRequest names a schedule to run now.
type RunRequest struct {
	One
	Key string `header:"Idempotency-Key" maxLength:"255" pattern:"^[!-~]*$" doc:"A unique value for each run, such as a UUID. Repeating a request with the same key does not create another run."`
}

func (a *API) runSchedule(ctx context.Context, r *RunRequest) (*JobResponse, error) {
	rec, o, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	if !rec.kind.IsSchedule() {
		return nil, problem.New(http.StatusConflict, "the job is not a schedule", "POST …:retry runs a job again.")
	}
	var unfinished []unstructured.Unstructured
	for _, other := range a.index.all() {
		// The run of a repeated request is not concurrent with itself.
		if !other.isRunOf(rec) || other.job.State.isTerminal() || r.Key != "" && other.key.key == r.Key {
			continue
		}
		switch run, err := a.getObject(ctx, other); {
		case err == nil:
			unfinished = append(unfinished, *run)
		case !apierrors.IsNotFound(err):
			return nil, problem.Of(err)
		}
	}
	s := &submission{kind: rec.kind.Runs, key: r.Key}
	schedule := rec.kind.Stored(o)
	if s.object, err = request.Run(&schedule, unfinished); err != nil {
		return nil, problem.New(http.StatusConflict, err.Error(), "")
	}
	if s.key != "" {
		s.digest = requestDigest(map[string]any{"run": rec.job.ID}, "", SubmitOptions{})
	}
	return a.create(ctx, s)
}

// isRunOf reports whether a job is a run of a schedule. An owner reference can name an object in any namespace, so the
// namespaces are also compared.
func (r *record) isRunOf(schedule *record) bool {
	return r.job.RunOf != nil && r.job.RunOf.ID == schedule.job.ID && r.kind == schedule.kind.Runs && r.job.Namespace == schedule.job.Namespace
}

// inheritUser attributes a run to the submitter of its schedule. The run has no annotation for this user, because the
// admission policy does not let a controller name a user.
func (x *Index) inheritUser(r *record) {
	if r.job.RunOf == nil {
		return
	}
	if schedule := x.byID[r.job.RunOf.ID]; r.scheduleUser == "" && schedule != nil && r.isRunOf(schedule) {
		r.scheduleUser = schedule.job.User
	}
	r.job.User = cmp.Or(r.scheduleUser, r.job.User)
}

// adoptRuns updates the runs that were seen before their schedule.
func (x *Index) adoptRuns(schedule *record) {
	if schedule.job.User == "" {
		return
	}
	first, _ := slices.BinarySearchFunc(x.ordered, &record{job: Job{Created: schedule.job.Created}}, byAge)
	for _, r := range x.ordered[first:] {
		if r.isRunOf(schedule) {
			x.recompute(r)
		}
	}
}

// LastRun summarizes the newest run of a schedule.
type LastRun struct {
	ID      string    `json:"id"`
	State   State     `json:"state"`
	Created time.Time `json:"created"`
}

// addLastRuns sets LastRun for the schedules in a list, if the caller may list their runs.
func (a *API) addLastRuns(ctx context.Context, jobs []Job) error {
	schedules := map[string]*Job{}
	for i := range jobs {
		if jobs[i].Schedule != nil {
			schedules[jobs[i].ID] = &jobs[i]
		}
	}
	if len(schedules) == 0 {
		return nil
	}
	for _, run := range slices.Backward(a.index.all()) {
		if run.job.RunOf == nil {
			continue
		}
		job, schedule := schedules[run.job.RunOf.ID], a.index.get(run.job.RunOf.ID)
		if job == nil || schedule == nil || !run.isRunOf(schedule) {
			continue
		}
		delete(schedules, job.ID)
		allowed, err := a.access.May(ctx, "list", run.kind.Resource().GroupResource(), job.Namespace)
		if err != nil {
			return err
		}
		if allowed {
			job.LastRun = &LastRun{run.job.ID, run.job.State, run.job.Created}
		}
	}
	return nil
}
