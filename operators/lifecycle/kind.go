package lifecycle

import (
	"slices"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/after"
	"muster.sh/muster/internal/jobview"
)

// kind is one of jobs that are looked after here.
type kind struct {
	*jobview.Kind
	object func() client.Object
	list   func() client.ObjectList
	// runs is the controller without which there are no such jobs; empty for Kubernetes' own.
	runs config.Controller
}

var kinds = []kind{
	{
		Kind: jobview.Spark, runs: config.SparkController,
		object: func() client.Object { return &sparkv1beta2.SparkApplication{} }, list: func() client.ObjectList { return &sparkv1beta2.SparkApplicationList{} },
	},
	{
		Kind: jobview.TensorFlow, runs: config.TensorFlowController,
		object: func() client.Object { return &kubeflow.TFJob{} }, list: func() client.ObjectList { return &kubeflow.TFJobList{} },
	},
	{
		Kind:   jobview.Gang,
		object: func() client.Object { return &batchv1.Job{} }, list: func() client.ObjectList { return &batchv1.JobList{} },
	},
}

// facts are what an object says that matters here, whatever its kind.
type facts struct {
	suspended bool
	// taken says that it was started before: it can't wait for others any more.
	taken bool
	// begun says that some of its pods have run.
	begun bool
	// starting reports whether a pod may not have started yet. It is false for Spark, whose operator has its own timeout.
	starting bool
	// inQueue reports whether the defaults of a queue apply.
	inQueue bool
	// since is from when its deadline counts.
	since time.Time
	// deadline in seconds; nil for none.
	deadline *int64
}

func factsOf(job client.Object) facts {
	switch o := job.(type) {
	case *sparkv1beta2.SparkApplication:
		return facts{
			suspended: ptr.Deref(o.Spec.Suspend, false), taken: o.Status.SubmissionAttempts+o.Status.ExecutionAttempts > 0,
			since: o.Status.LastSubmissionAttemptTime.Time,
			begun: o.Status.ExecutionAttempts > 1 || o.Status.ExecutionAttempts == 1 && o.Status.AppState.State != sparkv1beta2.ApplicationStateSubmitted,
		}
	case *kubeflow.TFJob:
		f := facts{suspended: ptr.Deref(o.Spec.RunPolicy.Suspend, false), since: timeOf(o.Status.StartTime), deadline: o.Spec.RunPolicy.ActiveDeadlineSeconds}
		f.taken = !f.since.IsZero()
		var wanted, started int32
		for _, r := range o.Spec.TFReplicaSpecs {
			if r != nil {
				wanted += ptr.Deref(r.Replicas, 1)
			}
		}
		for _, r := range o.Status.ReplicaStatuses {
			if r != nil {
				started += r.Active + r.Succeeded + r.Failed
			}
		}
		f.begun, f.starting, f.inQueue = started > 0, f.taken && started < wanted, true
		return f
	case *batchv1.Job:
		f := facts{suspended: ptr.Deref(o.Spec.Suspend, false), since: timeOf(o.Status.StartTime), deadline: o.Spec.ActiveDeadlineSeconds}
		f.begun = ptr.Deref(o.Status.Ready, 0)+o.Status.Succeeded+o.Status.Failed > 0
		f.taken = f.begun // Kubernetes has a start for it at once.
		f.starting, f.inQueue = o.Status.Active > ptr.Deref(o.Status.Ready, 0), isInQueue(o)
		return f
	}
	return facts{}
}

// isInQueue reports whether a Job is a gang or names a queue. It excludes the Jobs of other controllers, such as
// JobSet, which would undo a cancellation.
func isInQueue(job *batchv1.Job) bool {
	if owner := metav1.GetControllerOf(job); owner != nil && owner.Kind != jobview.Schedule.API {
		return false
	}
	return job.Spec.Template.Annotations[v1alpha1.GangMembersAnnotation] != "" || jobview.QueueOf(&job.Spec.Template) != ""
}

func timeOf(t *metav1.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.Time
}

// slim leaves of a job in the view what is read here: of thousands of jobs, most of the memory would
// be for what their pods are like.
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
				r.Template = corev1.PodTemplateSpec{}
			}
		}
	case *batchv1.Job:
		o.ManagedFields, o.Spec.Template.Spec = nil, corev1.PodSpec{}
	}
	return object, nil
}

// endOf is what has become of a job, to those that wait for it.
func endOf(k kind, o client.Object) after.End {
	j := k.Of(o)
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

// heeded are annotations by which there is something to do here, besides waiting for others.
var heeded = []string{
	v1alpha1.TimeLimitAnnotation, v1alpha1.TimeLimitStateAnnotation, v1alpha1.MaxWaitAnnotation,
	v1alpha1.InfrastructureRetriesAnnotation, v1alpha1.SucceededIndexesAnnotation,
}

// concerned says whether there is anything to do here for a job.
func concerned(o client.Object) bool {
	its := o.GetAnnotations()
	return after.Holds(o) || mayTimeOut(o) || failsByEviction(o) || slices.ContainsFunc(heeded, func(key string) bool { return its[key] != "" })
}
