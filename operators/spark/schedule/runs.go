package schedule

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/kubeflow/spark-operator/v2/pkg/common"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
)

// Label is the key of the label that holds the name of the ScheduledSparkApplication on each SparkApplication that it
// creates.
const Label = common.LabelScheduledSparkAppName

var ownPath = regexp.MustCompile(`(^|[^.\w])spec\.`)

// InWordsOf rewrites the field paths in a message about a SparkApplication to the corresponding paths in the
// ScheduledSparkApplication, under spec.template.
func InWordsOf(text string) string { return ownPath.ReplaceAllString(text, "${1}spec.template.") }

// IsRunOf reports whether an application is a run of a schedule. Runs that Kubeflow's operator created have the
// schedule as an owner, but not as their controller.
func IsRunOf(run *v1beta2.SparkApplication, app *v1beta2.ScheduledSparkApplication) bool {
	return slices.ContainsFunc(run.OwnerReferences, func(owner metav1.OwnerReference) bool { return owner.UID == app.UID })
}

func finished(run *v1beta2.SparkApplication) bool { return succeeded(run) || failed(run) }

func succeeded(run *v1beta2.SparkApplication) bool {
	return run.Status.AppState.State == v1beta2.ApplicationStateCompleted
}

// failed reports whether a run has failed or was cancelled. A cancelled run must not block later runs or stay forever.
func failed(run *v1beta2.SparkApplication) bool {
	isCancelled := ptr.Deref(run.Spec.Suspend, false) && run.Annotations[v1alpha1.CancelledByAnnotation] != ""
	return run.Status.AppState.State == v1beta2.ApplicationStateFailed || isCancelled && !succeeded(run)
}

// defaultHistory is the default number of successful runs, and of failed runs, to keep.
const defaultHistory = 1

// keepHistory keeps the most recent finished runs up to the history limits, and deletes the rest.
func (d *decision) keepHistory() {
	spec, status := &d.App.Spec, &d.step.Status
	limit, last := ptr.Deref(spec.SuccessfulRunHistoryLimit, defaultHistory), status.LastRunName
	names := d.keep(succeeded, limit)
	// The jobs that depend on this schedule need the outcome of the last run, also after its time to live has expired.
	if len(names) < int(limit) && slices.Contains(status.PastSuccessfulRunNames, last) &&
		!slices.ContainsFunc(d.Runs, func(run *v1beta2.SparkApplication) bool { return run.Name == last }) {
		names = slices.Insert(names, 0, last)
	}
	status.PastSuccessfulRunNames = names
	status.PastFailedRunNames = d.keep(failed, ptr.Deref(spec.FailedRunHistoryLimit, defaultHistory))
}

func (d *decision) keep(matches func(*v1beta2.SparkApplication) bool, limit int32) (names []string) {
	var runs []*v1beta2.SparkApplication
	for _, run := range d.Runs {
		if matches(run) {
			runs = append(runs, run)
		}
	}
	slices.SortFunc(runs, func(a, b *v1beta2.SparkApplication) int {
		return cmp.Or(b.CreationTimestamp.Compare(a.CreationTimestamp.Time), cmp.Compare(b.Name, a.Name))
	})
	for i, run := range runs {
		if i < int(limit) {
			names = append(names, run.Name)
		} else {
			d.delete(run)
		}
	}
	return names
}
