package jobview

import (
	"time"

	sparkv1alpha1 "github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/cause"
)

// CanSuspend reports whether jobs of the kind can be suspended and resumed.
func (k *Kind) CanSuspend() bool { return k.suspend != nil }

// CanSuspend reports whether the job can be suspended and resumed. Cancelling a job that cannot be suspended deletes
// it.
func (j *Job) CanSuspend() bool {
	return j.Kind.CanSuspend() && (j.Kind.suspendable == nil || j.Kind.suspendable(j.Object))
}

// waiting is the state of a job that is suspended until its dependencies have succeeded.
const waiting = "Waiting"

// waitForOthers sets the state of a job that waits for its dependencies. The job's own object shows only that the job
// is suspended.
func (j *Job) waitForOthers() {
	if j.Ended || j.IsRunning() || j.Kind.Class != JobClass || !after.Holds(j.Object) ||
		j.Kind.External && !j.CanSuspend() || j.Object.GetAnnotations()[v1alpha1.CancelledByAnnotation] != "" {
		return
	}
	j.State, j.Cause, j.Message, j.Paused = waiting, cause.WaitingForDependencies, after.Why(j.Object), false
	state := after.StateOf(j.Object)
	if state.Invalid {
		j.Cause = cause.InvalidSetting
	}
	if state.Paused {
		j.State, j.Paused = suspended, true
	}
}

// Suspension holds the merge patches that suspend, resume or cancel a job.
type Suspension struct {
	// Owner, if not nil, is the SparkConnect that controls the job. It must be patched first, with OwnerPatch.
	Owner      *metav1.PartialObjectMetadata
	OwnerPatch map[string]any
	// Patch is for the job. It fails if another job has taken the name.
	Patch map[string]any
}

// Suspension returns the patches that suspend or resume the job. If cancelledBy is not empty, they record that this user has
// cancelled the job.
func (j *Job) Suspension(suspend bool, cancelledBy string) Suspension {
	s, now := Suspension{Owner: ConnectOf(j.Object), Patch: map[string]any{}}, time.Now()
	annotations := map[string]any{v1alpha1.CancelledByAnnotation: nil} // nil removes an annotation.
	if cancelledBy != "" {
		annotations[v1alpha1.CancelledByAnnotation] = cancelledBy + " at " + now.UTC().Format(time.RFC3339)
	}
	switch {
	case s.Owner != nil:
		var value any
		if suspend {
			value = "true"
		}
		s.OwnerPatch = map[string]any{"metadata": map[string]any{"annotations": map[string]any{v1alpha1.SuspendAnnotation: value}}}
	case j.Kind.Class == JobClass && after.Holds(j.Object): // The dependencies of a schedule apply to its runs.
		state := after.Suspended(j.Object, suspend, now)
		s.Patch, annotations[v1alpha1.AfterStateAnnotation] = j.Kind.SuspendPatch(suspend || !state.Started), state.Annotation()
	default:
		s.Patch = j.Kind.SuspendPatch(suspend)
	}
	s.Patch["metadata"] = map[string]any{"uid": string(j.Object.GetUID()), "annotations": annotations}
	return s
}

// Deletion returns the object whose deletion ends a job, and the options of the request. That object is the SparkConnect that would
// re-create the job, if there is one. Otherwise the request fails if another job has taken the name.
func (k *Kind) Deletion(job client.Object) (*metav1.PartialObjectMetadata, metav1.DeleteOptions) {
	options := metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}
	if conn := ConnectOf(job); conn != nil {
		return conn, options
	}
	target := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: job.GetNamespace(), Name: job.GetName()}}
	target.SetGroupVersionKind(k.Version.WithKind(k.API))
	options.Preconditions = metav1.NewUIDPreconditions(string(job.GetUID()))
	return target, options
}

// SuspendPatch returns the merge patch that suspends or resumes a job of the kind.
func (k *Kind) SuspendPatch(suspend bool) map[string]any {
	patch := map[string]any{}
	_ = k.setSuspended(patch, suspend) // The call cannot fail, because the patch contains only maps.
	return patch
}

func (k *Kind) setSuspended(fields map[string]any, suspend bool) error {
	if suspend && k.suspendAlso != nil {
		if err := unstructured.SetNestedField(fields, true, k.suspendAlso...); err != nil {
			return err
		}
	}
	return unstructured.SetNestedField(fields, suspend, k.suspend...)
}

// Hold suspends the manifest of a job that waits for other jobs, if the job's controller does not wait by itself.
func (k *Kind) Hold(o *unstructured.Unstructured) error {
	if !k.CanSuspend() || !k.IsBuiltIn() && !k.External {
		return nil
	}
	return k.setSuspended(o.Object, true)
}

// Unsuspend removes the suspension from a manifest.
func (k *Kind) Unsuspend(o *unstructured.Unstructured) {
	if k.CanSuspend() {
		unstructured.RemoveNestedField(o.Object, k.suspend...)
	}
}

// QueueFields returns the paths of the fields that name the queue and the PriorityClass of a job. A list is empty if
// the setting cannot change.
func (j *Job) QueueFields() (queue, priority [][]string) {
	if j.Kind.queueFields == nil {
		return nil, nil
	}
	queue, priority = j.Kind.queueFields(j.Object)
	if len(queue) > 0 && j.Object.GetLabels()[v1alpha1.QueueLabel] != "" {
		queue = append(queue, []string{"metadata", "labels", v1alpha1.QueueLabel})
	}
	return queue, priority
}

// ConnectOf returns the SparkConnect that owns an application, or nil. The operator derives the application from the
// SparkConnect, and reverts changes that are made only to the application.
func ConnectOf(app client.Object) *metav1.PartialObjectMetadata {
	const kind = "SparkConnect"
	owner := metav1.GetControllerOf(app)
	if owner == nil || owner.Kind != kind || owner.APIVersion != sparkv1alpha1.SchemeGroupVersion.String() {
		return nil
	}
	conn := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: app.GetNamespace(), Name: owner.Name}}
	conn.SetGroupVersionKind(sparkv1alpha1.SchemeGroupVersion.WithKind(kind))
	return conn
}
