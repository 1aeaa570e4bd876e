package jobview

import (
	"cmp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/kube/lenient"
)

// Job is a workload of any kind, with the state that its own object reports. [Job.Status] combines this state with pods
// and events.
type Job struct {
	Kind   *Kind
	Object client.Object
	// Queue is the queue name that is set in the workload's object.
	Queue string
	// State is the kind-specific name of the state. Cause and Message explain the state, if the object provides an
	// explanation.
	State   string
	Cause   cause.Code
	Message string
	// Progress describes the workload's progress, if it is known.
	Progress string
	// Ended reports whether the state is final, and Failed whether the workload has failed.
	Ended, Failed bool
	// Started is the start time that the object reports. For most kinds it precedes the wait in the queue. See
	// PodStatus.Started.
	Started, Finished time.Time
	// Paused reports whether the spec suspends the workload. The controller may not have acted on the spec yet.
	Paused bool
	// Wanted is the number of pods that the workload runs at full size, as far as that number is known.
	Wanted int
	// Indexes is nil unless the job is an indexed Job.
	Indexes *Indexes
	// RunOf is nil unless the job is a run of a schedule.
	RunOf *RunOf

	// calendar is nil unless the workload is a schedule.
	calendar *calendar
	requests corev1.ResourceList
	// cancelled reports whether a cancellation has ended the job permanently. Other cancelled jobs can be resumed.
	cancelled bool
	// ranAt is the latest time at which a CronJob is known to have had a run. The field applies to a CronJob that has
	// no active runs.
	ranAt time.Time
	// idleRole is a pod role, such as worker, for which the operator should have created pods but reports no pods.
	// idleSince is the earliest time at which the operator should have created those pods.
	idleRole  string
	idleSince time.Time
	// gangSize is the number of pods that must start together, or 0 if it is unknown.
	gangSize int
	// keepsPods reports whether the pods keep running after the job has ended.
	keepsPods bool
	// restarts records how often the operator has replaced failed pods.
	restarts Restarts
	// evicted is the time of the eviction that made the job fail or left the job without pods, or zero.
	evicted time.Time
	// eviction is the latest eviction of a Job's pods since the Job was created or resumed, or the zero value.
	eviction LastFailure
	// reported is the part of Message that quotes the controller's reason for a failure, or "".
	reported string
	// survivedLosses reports whether the job failed because of a failure rule that does not match pods that the cluster
	// terminated.
	survivedLosses bool
	// countsActivePods reports whether the object's status counts pods as active. The status lags behind the pods.
	countsActivePods bool
	// awaitsRetry reports whether the object's status counts failed pods, and no active ones.
	awaitsRetry bool
	// lastFailure explains a failure of pods that no longer exist. See LastFailure.
	lastFailure Finding
	// stored is the pod failure in the object's annotations, which Compact drops.
	stored   LastFailure
	idleGPUs IdleGPUs
	// groupQueue is the queue that the operator passes on to a coscheduling PodGroup.
	groupQueue string
	// creators holds the keys in Warnings for the objects that create the workload's pods. See nameKey.
	creators []types.UID
	// hasRuntime reports whether the pod templates are in another object, which an administrator manages.
	hasRuntime bool
	// note describes a setting that has no effect.
	note string
	// template holds the annotations that a schedule sets on each job that it creates.
	template map[string]string
	// invalid describes the annotations that have invalid values.
	invalid string
}

// Stored converts an object from the API server to a Job. Fields that cannot be decoded are reported as the Job's
// cause, unless the job has ended and has its own message.
func (k *Kind) Stored(stored *unstructured.Unstructured) Job {
	if k.typed == nil {
		return k.Of(stored)
	}
	o := k.typed(stored)
	j := k.Of(o)
	if problem := lenient.Problem(o); problem != "" && (!j.Ended || j.Message == "") {
		j.Cause, j.Message = cause.InvalidSetting, problem
	}
	if phase := j.Phase(); k.planned != nil && (phase == Queued || phase == Suspended) {
		j.requests = k.planned(o)
	}
	return j
}

// Of converts an object of the kind's Go type to a Job.
func (k *Kind) Of(o client.Object) Job {
	j := k.read(o)
	j.Kind, j.Object, j.RunOf, j.idleGPUs, j.stored = k, o, runOf(o), IdleGPUsOf(o), StoredFailure(o)
	j.requests = requestsOf(j.LabeledPodSets())
	j.invalid = cmp.Or(invalidAnnotations(o.GetAnnotations()), invalidAnnotations(j.template))
	j.noteIgnoredFlavors()
	j.noteUnconvertedShare()
	j.waitForOthers()
	if j.Cause == cause.PodsFailed && j.eviction.Cause == "" { // Job.evicted shows whether a Job's eviction was fatal.
		j.lastFailure = j.stored.ifFatalAt(j.Finished)
	}
	j.failIfIncomplete()
	text := j.Message
	if j.Phase() == Cancelled {
		j.Cause, text = "", o.GetAnnotations()[v1alpha1.CancelledByAnnotation]
	}
	if text != "" {
		j.Cause = cmp.Or(recordedCause(o, text), j.Cause, legacyCause(j.Phase(), text))
	}
	return j
}

// Compact returns a copy of the job without the spec and status of the job's object, to save memory in a server that
// caches all jobs. The methods Status and Phase still work on the copy.
func (j *Job) Compact() Job {
	compact, o := *j, &metav1.PartialObjectMetadata{}
	o.Namespace, o.Name, o.UID = j.Object.GetNamespace(), j.Object.GetName(), j.Object.GetUID()
	o.CreationTimestamp = j.Object.GetCreationTimestamp()
	if by := j.Object.GetAnnotations()[v1alpha1.CancelledByAnnotation]; by != "" {
		o.Annotations = map[string]string{v1alpha1.CancelledByAnnotation: by}
	}
	compact.Object = o
	return compact
}

// Name returns the job's name with its kind prefix, such as spark/pi.
func (j *Job) Name() string { return j.Kind.Name + "/" + j.Object.GetName() }

// Age returns the time since the job was created.
func (j *Job) Age() time.Duration { return time.Since(j.Object.GetCreationTimestamp().Time) }

// IsRunning reports whether the job's own object reports the state Running.
func (j *Job) IsRunning() bool { return strings.EqualFold(j.State, "running") }

// IsFinished reports whether the job has succeeded, has failed or was cancelled.
func (j *Job) IsFinished() bool { return j.Ended || j.Phase() == Cancelled }

func timeOf(t *metav1.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.Time
}
