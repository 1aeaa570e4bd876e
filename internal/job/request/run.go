package request

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/kubeflow/spark-operator/v2/pkg/common"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/pod/gangmeta"
)

// Run returns a manual run of a schedule, with a generated name. The parameter jobs holds at least the schedule's runs.
// Run returns an error if the schedule is invalid, or if it forbids concurrent runs and has an unfinished run.
func Run(schedule *jobview.Job, jobs []unstructured.Unstructured) (*unstructured.Unstructured, error) {
	run, forbids, err := fromTemplate(schedule)
	if err != nil {
		return nil, err
	}
	if latest := schedule.LatestRun(jobs); forbids && latest != nil && !latest.IsFinished() {
		return nil, fmt.Errorf("%s forbids concurrent runs, and its run %s is %s: wait until that run ends, or cancel it",
			schedule.Name(), latest.Object.GetName(), latest.Phase())
	}
	return run, markRerun(schedule.Kind.Runs, run, schedule.Object.GetName(), "-run-")
}

// fromTemplate returns a run of a schedule without a name, and reports whether the schedule forbids concurrent runs.
func fromTemplate(schedule *jobview.Job) (run *unstructured.Unstructured, forbids bool, err error) {
	if problem := lenient.Problem(schedule.Object); problem != "" {
		return nil, false, fmt.Errorf("%s is invalid: %s", schedule.Name(), problem)
	}
	var typed client.Object
	switch s := schedule.Object.(type) {
	case *v1beta2.ScheduledSparkApplication:
		typed, forbids = SparkRun(s, ""), s.Spec.ConcurrencyPolicy == v1beta2.ConcurrencyForbid
	case *batchv1.CronJob:
		template := s.Spec.JobTemplate.DeepCopy()
		typed = &batchv1.Job{
			ObjectMeta: metav1.ObjectMeta{Namespace: s.Namespace, Labels: template.Labels, Annotations: template.Annotations},
			Spec:       template.Spec,
		}
		forbids = s.Spec.ConcurrencyPolicy == batchv1.ForbidConcurrent
	default:
		return nil, false, errors.New(schedule.Name() + " is not a schedule")
	}
	k := schedule.Kind
	// The reference does not block the schedule's deletion, because that would need a permission that users lack.
	typed.SetOwnerReferences([]metav1.OwnerReference{{
		APIVersion: k.Version.String(), Kind: k.API, Name: schedule.Object.GetName(), UID: schedule.Object.GetUID(), Controller: new(true),
	}})
	run = &unstructured.Unstructured{}
	if run.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(typed); err != nil {
		return nil, false, err
	}
	delete(run.Object, "status")
	run.SetGroupVersionKind(k.Runs.Version.WithKind(k.Runs.API))
	return run, forbids, nil
}

// markRerun prepares a manual run or a retry for its creation. The name is generated from a stem and an infix.
func markRerun(k *jobview.Kind, o *unstructured.Unstructured, stem, infix string) error {
	const maxStem = 40
	o.SetName("")
	o.SetGenerateName(strings.TrimRight(stem[:min(maxStem, len(stem))], "-.") + infix)
	labels := o.GetLabels()
	if labels == nil {
		labels = map[string]string{}
	}
	labels[bookkeeping.RerunLabel] = "true"
	o.SetLabels(labels)
	if k.Unsuspend(o); after.Holds(o) {
		return k.Hold(o)
	}
	return nil
}

// SparkRun returns the SparkApplication for one run of a schedule, with the schedule's labels.
func SparkRun(app *v1beta2.ScheduledSparkApplication, name string) *v1beta2.SparkApplication {
	labels := maps.Clone(app.Labels)
	if labels == nil {
		labels = map[string]string{}
	}
	labels[common.LabelScheduledSparkAppName] = app.Name
	spec := *app.Spec.Template.DeepCopy()
	if spec.Driver.Annotations == nil {
		spec.Driver.Annotations = map[string]string{}
	}
	// The scheduler estimates the run time from earlier runs with the same application name.
	if _, named := spec.Driver.Annotations[v1alpha1.ApplicationAnnotation]; !named {
		spec.Driver.Annotations[v1alpha1.ApplicationAnnotation] = app.Name
	}
	return &v1beta2.SparkApplication{
		ObjectMeta: metav1.ObjectMeta{
			Name: name, Namespace: app.Namespace, Labels: labels, Annotations: runAnnotations(app),
			OwnerReferences: []metav1.OwnerReference{
				*metav1.NewControllerRef(app, v1beta2.SchemeGroupVersion.WithKind("ScheduledSparkApplication")),
			},
		},
		Spec: spec,
	}
}

// runAnnotations returns the annotations that a run inherits from its schedule. One annotation lists the unknown fields
// in the schedule's spec, because those fields are dropped before the run is created.
func runAnnotations(app *v1beta2.ScheduledSparkApplication) map[string]string {
	annotations := map[string]string{}
	for _, key := range v1alpha1.OfRuns {
		if value, set := app.Annotations[key]; set {
			annotations[key] = value
		}
	}
	if unknown := app.Annotations[bookkeeping.IgnoredFields]; unknown != "" {
		annotations[bookkeeping.IgnoredFields] = strings.ReplaceAll(unknown, "spec.template.", "spec.")
	}
	return gangmeta.WithFlavors(annotations, app.Annotations)
}
