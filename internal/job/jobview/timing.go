package jobview

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/timetable"
)

// Timing describes when a schedule runs.
type Timing struct {
	Expression string    `json:"expression" example:"0 2 * * *" doc:"The cron expression."`
	TimeZone   string    `json:"timeZone,omitempty" example:"Europe/Paris" doc:"The time zone, if the schedule specifies one."`
	NextRun    time.Time `json:"nextRun,omitzero" doc:"The time of the next run. Omitted if the schedule is suspended or invalid."`
}

// RunOf identifies the schedule that a job is a run of.
type RunOf struct {
	ID        string    `json:"id" doc:"The ID of the schedule."`
	Name      string    `json:"name" doc:"The name of the schedule."`
	Scheduled time.Time `json:"scheduled,omitzero" doc:"The time for which the run was scheduled or requested. A retry keeps this time."`
}

func runOf(o metav1.Object) *RunOf {
	owner := after.ScheduleOf(o)
	if owner == nil {
		return nil
	}
	return &RunOf{ID: string(owner.UID), Name: owner.Name, Scheduled: after.TimeOf(o).UTC()}
}

// calendar holds the times of a schedule, and the progress of its controller.
type calendar struct {
	expression, zone string
	// times is nil if the expression is invalid.
	times   timetable.Times
	created time.Time
	// due is the next time that the controller will handle, or zero.
	due time.Time
	// deadline is how long after its time a run can still be created, or nil if there is no limit.
	deadline *int64
	// last is the value of after.Schedule.Last.
	last after.Job
}

func sparkCalendar(s *sparkv1beta2.ScheduledSparkApplication) *calendar {
	c := &calendar{expression: s.Spec.Schedule, zone: s.Spec.TimeZone, created: s.CreationTimestamp.Time, due: s.Status.NextRun.Time}
	c.times, _ = timetable.Parse(c.expression, c.zone, c.created) // The operator reports the error.
	name := s.Status.LastRunName
	c.last = lastRun(Spark, name, after.TimeInName(name, s.Status.LastRun.Time), slices.Contains(s.Status.PastSuccessfulRunNames, name))
	return c
}

func cronCalendar(s *batchv1.CronJob) *calendar {
	c := &calendar{
		expression: s.Spec.Schedule, zone: ptr.Deref(s.Spec.TimeZone, ""), created: s.CreationTimestamp.Time,
		deadline: s.Spec.StartingDeadlineSeconds,
	}
	last := timeOf(s.Status.LastScheduleTime)
	// The API server rejects invalid expressions. Kubernetes' controller usually runs in UTC.
	c.times, _ = timetable.Parse(c.expression, cmp.Or(c.zone, "UTC"), cmp.Or(last, c.created))
	c.due = c.next(last)
	c.last = lastRun(BatchJob, fmt.Sprintf("%s-%d", s.Name, last.Unix()/60), last, !timeOf(s.Status.LastSuccessfulTime).Before(last))
	return c
}

func lastRun(k *Kind, name string, at time.Time, succeeded bool) after.Job {
	if at.IsZero() {
		return after.Job{}
	}
	run := after.Job{Reference: after.Reference{Kind: k.Name, Name: name}, Time: at, End: after.Deleted}
	if succeeded {
		run.End = after.Succeeded
	}
	return run
}

// next returns the first time after t and after the schedule's creation, or the zero time.
func (c *calendar) next(t time.Time) time.Time {
	if t.Before(c.created) {
		t = c.created
	}
	if c.times == nil || t.IsZero() {
		return time.Time{}
	}
	return c.times.Next(t)
}

// Timing returns when a schedule runs after the time now. It returns nil if the workload is not a schedule.
func (j *Job) Timing(now time.Time) *Timing {
	c := j.calendar
	if c == nil {
		return nil
	}
	t := &Timing{Expression: c.expression, TimeZone: c.zone}
	switch {
	case j.Paused || j.Failed:
	case (c.zone == "" || c.zone == "Local") && c.due.After(now): // Only the controller knows its own time zone.
		t.NextRun = c.due.UTC()
	default:
		t.NextRun = c.next(now).UTC()
	}
	return t
}

// Upstream returns the state of a schedule for the jobs that depend on it, without its runs.
func (j *Job) Upstream(now time.Time) *after.Schedule {
	c := j.calendar
	s := &after.Schedule{Next: c.next, Suspended: j.Paused || j.Failed, Last: c.last, Reruns: after.RerunsOf(j.Object, j.Kind.Runs.Name)}
	if s.Suspended {
		return s
	}
	if s.Due = c.due; c.deadline != nil && !c.due.IsZero() && now.Unix()-c.due.Unix() > *c.deadline {
		s.Due = c.next(time.Unix(now.Unix()-*c.deadline-1, 0))
	}
	return s
}
