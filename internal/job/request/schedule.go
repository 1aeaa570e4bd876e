// Package request builds and creates the objects for requests that the CLI and the HTTP API share: scheduling a job,
// running a schedule now, retrying a job, and submitting a name again.
package request

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/timetable"
)

// keptRuns is the number of successful runs, and of failed runs, that a schedule from Schedule keeps.
const keptRuns = int64(3)

// Schedule returns the manifest of a schedule that runs a SparkApplication or a Job, and the schedule's kind. If the
// manifest already is a schedule, Schedule only changes its times. Without an expression and a time zone, Schedule
// returns its arguments.
func Schedule(k *jobview.Kind, o *unstructured.Unstructured, expression, zone string) (*jobview.Kind, *unstructured.Unstructured, error) {
	switch {
	case expression == "" && zone == "":
		return k, o, nil
	case k.IsSchedule():
	case expression == "":
		return nil, nil, errors.New(`a time zone requires a schedule: add a cron expression, such as "0 2 * * *"`)
	case k.Schedule() == nil:
		return nil, nil, fmt.Errorf("a %s cannot run on a schedule: only a SparkApplication or a Job can", k.API)
	default:
		k, o, zone = k.Schedule(), wrap(k.Schedule(), o), cmp.Or(zone, "UTC")
	}
	if err := checkTimes(cmp.Or(expression, "@daily"), zone); err != nil {
		return nil, nil, err
	}
	for field, value := range map[string]string{"schedule": expression, "timeZone": zone} {
		if value == "" {
			continue
		}
		if err := unstructured.SetNestedField(o.Object, value, "spec", field); err != nil {
			return nil, nil, err
		}
	}
	return k, o, nil
}

func checkTimes(expression, zone string) error {
	if _, err := time.LoadLocation(zone); err != nil || zone == "Local" {
		return fmt.Errorf("unknown time zone %.64q: use UTC or a name such as Europe/Paris", zone)
	}
	if timetable.HasZone(expression) {
		return fmt.Errorf("invalid schedule %.64q: remove the time zone, and set it with the time zone option", expression)
	}
	now := time.Now()
	times, invalid := timetable.Parse(expression, zone, now)
	switch {
	case invalid != nil:
		return fmt.Errorf("%.64q %.400s", expression, invalid.Detail)
	case times.Next(now).IsZero():
		return fmt.Errorf("invalid schedule %.64q: no date matches it; check the day and the month", expression)
	}
	return nil
}

// wrap returns a schedule without times that has a job as its template.
func wrap(k *jobview.Kind, job *unstructured.Unstructured) *unstructured.Unstructured {
	o := job.DeepCopy()
	o.SetGroupVersionKind(k.Version.WithKind(k.API))
	spec := map[string]any{"concurrencyPolicy": "Forbid"}
	if k == jobview.SparkSchedule {
		spec["template"], spec["successfulRunHistoryLimit"], spec["failedRunHistoryLimit"] = o.Object["spec"], keptRuns, keptRuns
	} else {
		template := &unstructured.Unstructured{Object: map[string]any{"spec": o.Object["spec"]}}
		annotations := job.GetAnnotations()
		// Kind.Complete copies the options of runs to the template. The submitter of a run is the submitter of its schedule.
		maps.DeleteFunc(annotations, func(key, _ string) bool {
			return slices.Contains(v1alpha1.OfRuns, key) || slices.Contains(ofOneAttempt, key)
		})
		if len(annotations) > 0 {
			template.SetAnnotations(annotations)
		}
		template.SetLabels(job.GetLabels())
		spec["jobTemplate"], spec["successfulJobsHistoryLimit"], spec["failedJobsHistoryLimit"] = template.Object, keptRuns, keptRuns
	}
	o.Object["spec"] = spec
	return o
}
