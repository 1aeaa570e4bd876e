package lifecycle

import (
	"slices"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/jobview"
)

// slim removes the pod templates from a cached job. The templates would take most of the cache's memory, and this
// package does not read them.
func slim(object any) (any, error) {
	switch o := object.(type) {
	case *sparkv1beta2.SparkApplication:
		o.ManagedFields = nil
		o.Spec = sparkv1beta2.SparkApplicationSpec{Suspend: o.Spec.Suspend}
		o.Status.ExecutorState = nil
	case *kubeflow.TFJob:
		o.ManagedFields = nil
		for _, r := range o.Spec.TFReplicaSpecs {
			if r != nil {
				r.Template.Spec = corev1.PodSpec{} // Keep the template's metadata, which can name the queue.
			}
		}
	case *sparkv1beta2.ScheduledSparkApplication:
		o.ManagedFields, o.Spec.Template = nil, sparkv1beta2.SparkApplicationSpec{}
	case *batchv1.CronJob:
		o.ManagedFields, o.Spec.JobTemplate = nil, batchv1.JobTemplateSpec{}
	case *batchv1.Job:
		o.ManagedFields, o.Spec.Template.Spec = nil, corev1.PodSpec{RestartPolicy: o.Spec.Template.Spec.RestartPolicy}
	}
	return object, nil
}

// observed holds a job and the state of its current run. Decoding a job of another operator is slow, so each
// reconciliation decodes the job once and keeps the result in this type.
type observed struct {
	jobview.Job
	run jobview.Run
}

func observe(k *jobview.Kind, o client.Object) *observed { return &observed{k.Of(o), k.RunOf(o)} }

// endOf returns the outcome of a job, which decides whether the jobs that depend on it can start.
func endOf(k *jobview.Kind, o client.Object) after.End {
	j := k.Of(o)
	return outcome(&j)
}

func outcome(j *jobview.Job) after.End {
	switch j.Phase() {
	case jobview.Succeeded:
		return after.Succeeded
	case jobview.Failed:
		return after.Failed
	case jobview.Cancelled:
		return after.Cancelled
	}
	return after.Open
}

// handledAnnotations lists the annotations that this controller acts on, except the annotation for dependencies on
// other jobs.
var handledAnnotations = []string{
	v1alpha1.TimeLimitAnnotation, v1alpha1.TimeLimitStateAnnotation, v1alpha1.MaxWaitAnnotation,
	v1alpha1.InfrastructureRetriesAnnotation, v1alpha1.SucceededIndexesAnnotation,
}

// needsReconcile reports whether a job needs to be reconciled.
func needsReconcile(k *jobview.Kind, o client.Object) bool {
	annotations := o.GetAnnotations()
	return after.Holds(o) || jobview.IsCancelledRun(o) || mayTimeOut(o, k.RunOf(o)) || storesFailures(o) ||
		slices.ContainsFunc(handledAnnotations, func(key string) bool { return annotations[key] != "" })
}
