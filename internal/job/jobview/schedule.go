package jobview

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/robfig/cron/v3"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/refusal"
	"muster.sh/muster/internal/kube/lenient"
)

// The states of a schedule.
const (
	scheduled = "Scheduled"
	suspended = "Suspended"
)

// SparkSchedule is the kind of ScheduledSparkApplications.
var SparkSchedule = &Kind{
	Name: "sparkschedule", API: "ScheduledSparkApplication", Class: ScheduleClass, Runs: Spark,
	Title: "Spark schedule", Caption: "Spark, scheduled",
	Aliases:   []string{"scheduledsparkapp"},
	Version:   sparkv1beta2.SchemeGroupVersion,
	Templates: []string{"spec.template.driver.template", "spec.template.executor.template"},
	typed:     lenient.Reader[sparkv1beta2.ScheduledSparkApplication](),
	read:      func(o client.Object) Job { return readSparkSchedule(o.(*sparkv1beta2.ScheduledSparkApplication)) },
	suspend:   []string{"spec", "suspend"},
}

func readSparkSchedule(s *sparkv1beta2.ScheduledSparkApplication) Job {
	j := Job{State: scheduled, Queue: sparkQueue(&sparkv1beta2.SparkApplication{ObjectMeta: s.ObjectMeta, Spec: s.Spec.Template})}
	j.calendar = sparkCalendar(s)
	if j.Paused = ptr.Deref(s.Spec.Suspend, false); j.Paused {
		j.State = suspended
	}
	if s.Status.ScheduleState == sparkv1beta2.ScheduleStateFailedValidation {
		j.State, j.Cause, j.Message, j.Failed = string(s.Status.ScheduleState), cause.InvalidSetting, s.Status.Reason, true
	}
	if last := s.Status.LastRunName; last != "" {
		j.Progress = "last run " + last
	}
	return j
}

// Schedule is the workload kind for CronJobs whose pod template defines a gang.
var Schedule = &Kind{
	Name: "cronjob", API: "CronJob", Class: ScheduleClass, Runs: BatchJob,
	flavorsInPods: true,
	Title:         "CronJob", Caption: "Job, scheduled",
	Aliases: []string{"cj"},
	Version: batchv1.SchemeGroupVersion,
	chosen: func(o client.Object) bool {
		return declaresGang(o, "spec", "jobTemplate", "spec", "template", "metadata", "annotations")
	},
	typed:   lenient.Reader[batchv1.CronJob](),
	read:    func(o client.Object) Job { return readSchedule(o.(*batchv1.CronJob)) },
	suspend: []string{"spec", "suspend"},
	complete: func(o *unstructured.Unstructured, schedulerName string) error {
		if err := passOnAnnotations(o); err != nil {
			return err
		}
		return completeJob(o, schedulerName, "spec", "jobTemplate", "spec")
	},
}

// Schedule returns the kind of the schedules that create jobs of this kind, or nil.
func (k *Kind) Schedule() *Kind {
	if i := slices.IndexFunc(All, func(other *Kind) bool { return other.Runs == k }); i >= 0 {
		return All[i]
	}
	return nil
}

// passOnAnnotations copies the annotations that apply to each run from a CronJob to its Job template.
func passOnAnnotations(o *unstructured.Unstructured) error {
	for _, key := range v1alpha1.OfRuns {
		path := runAnnotationPath(key)
		value, set := o.GetAnnotations()[key]
		if _, overridden, _ := unstructured.NestedString(o.Object, path...); !set || overridden {
			continue
		}
		if err := unstructured.SetNestedField(o.Object, value, path...); err != nil {
			return err
		}
	}
	return nil
}

// LiftRunAnnotations moves the annotations that apply to each run from the Job template of a CronJob to the CronJob. A
// submission copies them to the template again, so each setting has only one place to edit.
func (k *Kind) LiftRunAnnotations(o *unstructured.Unstructured) {
	if k != Schedule {
		return
	}
	for _, key := range v1alpha1.OfRuns {
		if value, set, _ := unstructured.NestedString(o.Object, runAnnotationPath(key)...); set {
			unstructured.RemoveNestedField(o.Object, runAnnotationPath(key)...)
			_ = unstructured.SetNestedField(o.Object, value, "metadata", "annotations", key) // A stored object has valid metadata.
		}
	}
}

// runAnnotationPath returns the field path of an annotation in the Job template of a CronJob.
func runAnnotationPath(key string) []string {
	return []string{"spec", "jobTemplate", "metadata", "annotations", key}
}

func readSchedule(s *batchv1.CronJob) Job {
	j := Job{State: scheduled, Queue: QueueOf(&s.Spec.JobTemplate.Spec.Template)}
	j.noteIgnoredQueue(s)
	j.noteIgnoredQueue(&s.Spec.JobTemplate)
	j.template, j.calendar = s.Spec.JobTemplate.Annotations, cronCalendar(s)
	if j.Paused = ptr.Deref(s.Spec.Suspend, false); j.Paused {
		j.State = suspended
	}
	if neverMatches(s.Spec.Schedule) {
		j.Cause, j.Message = cause.InvalidSetting, fmt.Sprintf("it never runs: no date matches spec.schedule %q", s.Spec.Schedule)
	}
	if active := len(s.Status.Active); active > 0 {
		var names []string
		for _, run := range s.Status.Active[:min(active, 3)] {
			names = append(names, run.Name)
		}
		j.Progress = fmt.Sprintf("%d active: %s", active, strings.Join(names, ", "))
	}
	if j.ranAt = timeOf(s.Status.LastScheduleTime); timeOf(s.Status.LastSuccessfulTime).After(j.ranAt) {
		j.ranAt = timeOf(s.Status.LastSuccessfulTime)
	}
	return j
}

// neverMatches reports whether a schedule names a date that does not exist, which the API server accepts.
func neverMatches(schedule string) bool {
	times, err := cron.ParseStandard(schedule + " ") // The parser panics if no space follows a time zone.
	return err == nil && times.Next(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)).IsZero()
}

// refusedRun returns why the API server refused the latest run of a CronJob, or the zero Finding.
func (j *Job) refusedRun(seen *Observed) Finding {
	w := seen.Warnings[j.Object.GetUID()]
	if j.Kind != Schedule || j.Progress != "" || w.Cause != cause.PodRefused || !w.at.After(j.ranAt) {
		return Finding{}
	}
	code := cause.PodRefused
	if refusal.Of(errors.New(w.response)).Cause == cause.ResourceQuotaExceeded {
		code = cause.ResourceQuotaExceeded
	}
	return Finding{code, "can't create its next run: " + Excerpt(w.response)}
}

// LatestRun returns the newest active job that a schedule created. If no job is active, it returns the newest job, or
// nil if there are no jobs. The objects must have the kind in Kind.Runs.
func (j *Job) LatestRun(objects []unstructured.Unstructured) (latest *Job) {
	for i := range objects {
		o := &objects[i]
		if !j.Owns(o) {
			continue
		}
		run := j.Kind.Runs.Stored(o)
		if latest == nil || run.isActive() && !latest.isActive() ||
			run.isActive() == latest.isActive() && o.GetCreationTimestamp().After(latest.Object.GetCreationTimestamp().Time) {
			latest = &run
		}
	}
	return latest
}

// Owns reports whether an object has this schedule as an owner.
func (j *Job) Owns(o metav1.Object) bool {
	return slices.ContainsFunc(o.GetOwnerReferences(), func(owner metav1.OwnerReference) bool { return owner.UID == j.Object.GetUID() })
}

func (j *Job) isActive() bool { return j.Phase() == Queued || j.Phase() == PhaseRunning }
