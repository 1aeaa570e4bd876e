package jobview

import (
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
)

// Options are the settings that the CLI and the HTTP API accept for a job of any kind. Each field is the value of an
// annotation, or empty.
type Options struct {
	After, TimeLimit, MaxWait, InfrastructureRetries, NotifyURL string
}

// Annotations returns the annotations for the options that are set.
func (o *Options) Annotations() map[string]string {
	annotations := map[string]string{
		v1alpha1.AfterAnnotation:                 o.After,
		v1alpha1.TimeLimitAnnotation:             o.TimeLimit,
		v1alpha1.MaxWaitAnnotation:               o.MaxWait,
		v1alpha1.InfrastructureRetriesAnnotation: o.InfrastructureRetries,
		v1alpha1.NotifyURLAnnotation:             o.NotifyURL,
	}
	maps.DeleteFunc(annotations, func(_, value string) bool { return value == "" })
	return annotations
}

// Annotate sets the options on a job. They replace the job's own annotations of the same names.
func (o *Options) Annotate(job metav1.Object) {
	for key, value := range o.Annotations() {
		annotations := job.GetAnnotations()
		if annotations == nil {
			annotations = map[string]string{}
		}
		annotations[key] = value
		job.SetAnnotations(annotations)
		if o, ok := job.(*unstructured.Unstructured); ok { // The value in a CronJob's template would take precedence.
			unstructured.RemoveNestedField(o.Object, runAnnotationPath(key)...)
		}
	}
}
