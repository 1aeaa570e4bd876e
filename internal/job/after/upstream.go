package after

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
)

// Job is a job or a schedule that other jobs depend on.
type Job struct {
	Reference
	ID  types.UID
	End End
	// After lists the dependencies that the job is waiting for.
	After []Reference
	// Time is the result of TimeOf. Runs of a schedule that have the same Time are attempts of the same run.
	Created, Time time.Time
	// Retry reports whether the job is a retry, and Run whether it is a run of a schedule.
	Retry, Run bool
	// Schedule is nil unless this value describes a schedule.
	Schedule *Schedule
	// fromRecord reports whether the job is known only from a Rerun.
	fromRecord bool
}

// Describe returns the description of a job that has the given outcome.
func (kinds Kinds) Describe(o metav1.Object, kind string, end End) Job {
	j := Job{
		Reference: Reference{kind, o.GetName()}, ID: o.GetUID(), End: end, Created: o.GetCreationTimestamp().Time, Time: TimeOf(o),
		Retry: len(lineageOf(o).Earlier) > 0, Run: ScheduleOf(o) != nil,
	}
	if Holds(o) {
		j.After, _ = kinds.Parse(o.GetAnnotations()[v1alpha1.AfterAnnotation]) // The decision for that job reports the error.
	}
	return j
}

// Schedule is the state of a schedule that other jobs depend on.
type Schedule struct {
	// Next returns the first scheduled time after t and after the schedule's creation, or the zero time.
	Next      func(t time.Time) time.Time
	Suspended bool
	// Due is the earliest time for which the schedule's controller will still create or skip a run, or zero.
	Due time.Time
	// Last is the latest run that the controller has created, as far as the schedule's status describes that run. Its
	// outcome is Succeeded or Deleted, and is used only if the run no longer exists.
	Last Job
	// Runs holds the known runs, including manual runs and retries.
	Runs []Job
	// Reruns holds the runs that have a Rerun. As for Last, each is used only if the run no longer exists.
	Reruns []Job
}

// upstream is the job that one dependency of a waiting job resolves to.
type upstream struct {
	Job
	// absent describes the dependency if there is no job to wait for yet, and problem if the dependency is invalid.
	absent, problem string
	// due reports whether the controller of a schedule has yet to create or skip the run.
	due bool
	// notBefore is the new value for State.NotBefore.
	notBefore time.Time
}

func (u *upstream) isOpen() bool { return u.End == Open && u.absent == "" && u.problem == "" }

// resolve chooses among the jobs and schedules that match a dependency of this job.
func (j *Job) resolve(r Reference, found []Job, notBefore time.Time) upstream {
	var jobs, schedules []Job
	isSelf := false
	for _, other := range found {
		switch {
		case other.Schedule != nil:
			schedules = append(schedules, other)
		case other.Reference == j.Reference:
			isSelf = true
		default:
			jobs = append(jobs, other)
		}
	}
	// A finished retry of a job that was deleted must not satisfy a new job that waits for the name to be submitted again.
	if !j.Retry && !slices.ContainsFunc(jobs, func(other Job) bool { return other.Name == r.Name || string(other.ID) == r.Name }) {
		jobs = slices.DeleteFunc(jobs, func(other Job) bool { return other.End != Open && other.Created.Before(j.Created) })
	}
	if len(schedules) > 0 && (j.Run || len(jobs) == 0) {
		jobs = schedules
	}
	switch second := slices.IndexFunc(jobs, func(other Job) bool { return other.Kind != jobs[0].Kind }); {
	case r == j.Reference || len(jobs) == 0 && (isSelf || r == Reference{Name: j.Name}):
		return upstream{problem: waitsForItself}
	case len(jobs) == 0:
		return upstream{absent: r.String() + ", which doesn't exist"}
	case second >= 0:
		return upstream{problem: fmt.Sprintf("the name matches both %s and %s; use one of them in %s",
			jobs[0], jobs[second], v1alpha1.AfterAnnotation)}
	case jobs[0].Schedule == nil:
		return upstream{Job: latestAttempt(jobs)}
	case slices.ContainsFunc(jobs[0].Schedule.Runs, func(run Job) bool { return run.Reference == j.Reference }):
		return upstream{problem: waitsForItself + ": it is a run of " + jobs[0].String()}
	}
	return jobs[0].Schedule.runFor(jobs[0].Reference, j.Time, notBefore)
}

const waitsForItself = "it waits for itself"

// latestAttempt returns the attempt that decides the outcome of a job: an unfinished attempt, or else the newest.
func latestAttempt(attempts []Job) Job {
	rank := map[bool]int{true: 1}
	return slices.MaxFunc(attempts, func(a, b Job) int {
		// Creation times have only whole seconds.
		return cmp.Or(rank[a.End == Open]-rank[b.End == Open], a.Created.Compare(b.Created), rank[a.Retry]-rank[b.Retry],
			cmp.Compare(a.Name, b.Name))
	})
}

// runs returns the latest attempt of each run, oldest first.
func (s *Schedule) runs() []Job {
	attempts := map[int64][]Job{}
	for _, run := range s.Runs {
		attempts[run.Time.Unix()] = append(attempts[run.Time.Unix()], run)
	}
	for _, run := range s.Reruns {
		if at := run.Time.Unix(); !slices.ContainsFunc(attempts[at], func(known Job) bool { return known.ID == run.ID }) {
			attempts[at] = append(attempts[at], run)
		}
	}
	if last := s.Last.Time; !last.IsZero() && attempts[last.Unix()] == nil {
		attempts[last.Unix()] = []Job{s.Last}
	}
	runs := make([]Job, 0, len(attempts))
	for _, all := range attempts {
		runs = append(runs, latestAttempt(all))
	}
	slices.SortFunc(runs, func(a, b Job) int { return a.Time.Compare(b.Time) })
	return runs
}

// runFor returns the latest run that was scheduled at or before a time. If that run has failed or is missing, a later
// run that has succeeded takes its place.
func (s *Schedule) runFor(name Reference, at, notBefore time.Time) upstream {
	u, later := upstream{notBefore: notBefore}, s.runs()
	for ; len(later) > 0 && !later[0].Time.After(at); later = later[1:] {
		u.Job = later[0]
	}
	missed := s.Next(u.Time)
	hasGap := !missed.IsZero() && !missed.After(at)
	absent := func(format string, t time.Time) {
		u.Job, u.absent = Job{}, name.String()+", "+fmt.Sprintf(format, t.UTC().Format(time.RFC3339))
	}
	switch {
	case hasGap && !s.Due.IsZero() && !s.Due.After(at):
		absent("whose run for %s has not been created yet", s.Due)
		u.due = true
	case hasGap && s.Suspended:
		absent("which is suspended and has missed its run for %s; run it manually", missed)
		u.notBefore = missed
	case hasGap && s.Last.Time.After(at), u.Time.Before(notBefore):
		absent("whose run for %s was skipped or deleted; its next successful run counts instead", at)
	case u.Time.IsZero():
		absent("which had no run before %s; its next successful run counts instead", at)
	default:
		u.notBefore = u.Time
	}
	if i := slices.IndexFunc(later, func(run Job) bool { return run.End == Succeeded }); i >= 0 && !u.isOpen() && u.End != Succeeded {
		return upstream{Job: later[i]}
	}
	return u
}
