package schedule

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/internal/job/timetable"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/operators/spark/life"
)

// Seen holds a schedule and its observed runs.
type Seen struct {
	App *v1beta2.ScheduledSparkApplication
	// Runs holds the existing runs of the schedule.
	Runs []*v1beta2.SparkApplication
	Now  time.Time
}

// Step describes the next actions, which must be performed in the order of the fields.
type Step struct {
	Status v1beta2.ScheduledSparkApplicationStatus
	// Delete lists the runs that are replaced or exceed the history limits.
	Delete []*v1beta2.SparkApplication
	// Start is the run to create, or nil. Its creation triggers the next step.
	Start  *v1beta2.SparkApplication
	Events []life.Event
	// After is the delay until the next reconciliation. Zero means to wait for a change.
	After time.Duration
}

// Due reports whether a run is due. If so, the input to Next must come from the API server and not from a cache.
func Due(app *v1beta2.ScheduledSparkApplication, now time.Time) bool {
	next := app.Status.NextRun
	return !next.IsZero() && !next.After(now)
}

func suspended(app *v1beta2.ScheduledSparkApplication) bool {
	return ptr.Deref(app.Spec.Suspend, false)
}

// Next returns the next step for a schedule. It does not modify its argument.
func Next(seen Seen) Step {
	d := &decision{Seen: seen, step: Step{Status: *seen.App.Status.DeepCopy()}}
	if seen.App.DeletionTimestamp != nil {
		return d.step // The garbage collector deletes the schedule's runs.
	}
	when, err := d.validate()
	if err != nil {
		d.refuse(err)
		return d.step
	}
	d.step.Status.ScheduleState, d.step.Status.Reason = v1beta2.ScheduleStateScheduled, ""
	d.keepHistory()
	due := Due(seen.App, seen.Now) && !d.hasBegun()
	switch {
	case suspended(seen.App):
		d.step.Status.NextRun = metav1.Time{}
	case due:
		d.run(when)
	default:
		d.await(when)
	}
	return d.step
}

// decision holds the state of one call to Next.
type decision struct {
	Seen
	step Step
}

var policies = []v1beta2.ConcurrencyPolicy{v1beta2.ConcurrencyAllow, v1beta2.ConcurrencyForbid, v1beta2.ConcurrencyReplace}

// validate returns the times of a schedule, or an error if its spec is invalid.
func (d *decision) validate() (timetable.Times, *field.Error) {
	spec := &d.App.Spec
	if why := lenient.Problem(d.App); why != "" {
		path, problem, _ := strings.Cut(why, ": ")
		return nil, &field.Error{Type: field.ErrorTypeTypeInvalid, Field: path, Detail: problem}
	}
	if problems := validation.IsDNS1035Label(d.App.Name); len(problems) > 0 {
		return nil, field.Invalid(field.NewPath("metadata", "name"), d.App.Name, "can't begin the name of a run: "+strings.Join(problems, ", "))
	}
	if policy := spec.ConcurrencyPolicy; policy != "" && !slices.Contains(policies, policy) {
		return nil, field.NotSupported(specPath.Child("concurrencyPolicy"), policy, policies)
	}
	if limit := ptr.Deref(spec.SuccessfulRunHistoryLimit, defaultHistory); limit < 0 {
		return nil, field.Invalid(specPath.Child("successfulRunHistoryLimit"), limit, "is negative; write 0 or more")
	}
	if limit := ptr.Deref(spec.FailedRunHistoryLimit, defaultHistory); limit < 0 {
		return nil, field.Invalid(specPath.Child("failedRunHistoryLimit"), limit, "is negative; write 0 or more")
	}
	when, err := timesOf(d.App)
	if err == nil && when.Next(d.Now).IsZero() {
		err = field.Invalid(specPath.Child("schedule"), spec.Schedule, "has no time in the next five years")
	}
	return when, err
}

func (d *decision) refuse(why *field.Error) {
	status, reason := &d.step.Status, plan.Refuse(why).Error()
	if status.ScheduleState != v1beta2.ScheduleStateFailedValidation || status.Reason != reason {
		d.addEvent(corev1.EventTypeWarning, "FailedValidation", reason)
	}
	status.ScheduleState, status.Reason, status.NextRun = v1beta2.ScheduleStateFailedValidation, reason, metav1.Time{}
}

// await sets the time of the next run in the status. It recomputes the time on every call, because the schedule may
// have been edited.
func (d *decision) await(when timetable.Times) {
	next := when.Next(d.Now)
	if runName(d.App, next) == d.step.Status.LastRunName { // The run for this time has already started, because the clock was ahead.
		next = when.Next(next)
	}
	d.step.Status.NextRun = metav1.NewTime(next)
	d.step.After = next.Sub(d.Now)
}

// hasBegun reports whether the next run already exists. If so, it records that run as the last run.
func (d *decision) hasBegun() bool {
	name := runName(d.App, d.App.Status.NextRun.Time)
	i := slices.IndexFunc(d.Runs, func(run *v1beta2.SparkApplication) bool { return run.Name == name })
	if i < 0 {
		return false
	}
	d.step.Status.LastRun, d.step.Status.LastRunName = d.Runs[i].CreationTimestamp, name
	return true
}

// run starts the run that is due, subject to the concurrency policy.
func (d *decision) run(when timetable.Times) {
	name := runName(d.App, d.App.Status.NextRun.Time)
	active := slices.DeleteFunc(slices.Clone(d.Runs), finished)
	switch {
	case len(active) > 0 && d.App.Spec.ConcurrencyPolicy == v1beta2.ConcurrencyForbid:
		d.addEvent(corev1.EventTypeNormal, "RunSkipped", fmt.Sprintf("skipped %s: %s still runs", name, active[0].Name))
		d.await(when)
		return
	case d.App.Spec.ConcurrencyPolicy == v1beta2.ConcurrencyReplace:
		for _, run := range active {
			d.addEvent(corev1.EventTypeNormal, "RunReplaced", fmt.Sprintf("%s is replaced by %s", run.Name, name))
			d.delete(run)
		}
	}
	d.step.Start = request.SparkRun(d.App, name)
}

func (d *decision) delete(run *v1beta2.SparkApplication) {
	if run.DeletionTimestamp == nil {
		d.step.Delete = append(d.step.Delete, run)
	}
}

func (d *decision) addEvent(kind, reason, message string) {
	d.step.Events = append(d.step.Events, life.Event{Type: kind, Reason: reason, Message: message})
}
