package schedule

import (
	"fmt"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/internal/job/timetable"
	"muster.sh/muster/internal/spark/naming"
)

var specPath = field.NewPath("spec")

// timesOf parses the schedule of an application. An interval counts from the application's creation.
func timesOf(app *v1beta2.ScheduledSparkApplication) (timetable.Times, *field.Error) {
	return timetable.Parse(app.Spec.Schedule, app.Spec.TimeZone, app.CreationTimestamp.Time)
}

// runName returns the name of the run for a scheduled time.
func runName(app *v1beta2.ScheduledSparkApplication, at time.Time) string {
	return naming.Label(app.Name, fmt.Sprintf("-%d", at.Unix()))
}
