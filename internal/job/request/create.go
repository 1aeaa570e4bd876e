package request

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

// Objects reads and writes workloads with the permissions of the user. Create and Update store the response in o.
type Objects interface {
	Get(ctx context.Context, k *jobview.Kind, namespace, name string) (*unstructured.Unstructured, error)
	Create(ctx context.Context, k *jobview.Kind, o *unstructured.Unstructured, dryRun bool) error
	Update(ctx context.Context, k *jobview.Kind, o *unstructured.Unstructured, dryRun bool) error
	Delete(ctx context.Context, k *jobview.Kind, o *unstructured.Unstructured, options *metav1.DeleteOptions) error
}

// Submission is a request to create a workload.
type Submission struct {
	Kind *jobview.Kind
	// Object is the manifest. Create replaces its content with the stored object.
	Object *unstructured.Unstructured
	// SchedulerName is the name of Muster's scheduler, if it is known.
	SchedulerName string
	// Replace allows the name to be taken: a schedule is updated, and a finished job is deleted first.
	Replace, DryRun bool
	// Update, together with Replace, edits an unfinished SparkApplication that has the name.
	Update bool
	// IsRepeated optionally reports whether the existing object with the name was created by this same request. Such an
	// object is never replaced.
	IsRepeated func(existing *unstructured.Unstructured) bool
}

// Result describes the effects of Create.
type Result struct {
	// Replaced is the ID of the job that was deleted, or of the schedule or application that was updated.
	Replaced types.UID
	// Repeated is the result of Submission.IsRepeated.
	Repeated bool
	Warnings []string
}

// NameTaken is the code of the error for a workload whose name is in use.
const NameTaken cause.Code = "NameTaken"

func nameTaken(problem, fix string) *fault.Error {
	return &fault.Error{Code: NameTaken, Problem: problem, Fix: fix}
}

// Create creates a workload. It deletes a job only after the API server has validated the replacement.
func Create(ctx context.Context, objects Objects, r *Submission) (Result, error) {
	var result Result
	var fromServer []string
	ctx, o := context.WithValue(ctx, serverWarnings{}, &fromServer), r.Object
	if err := checkUploads(r.Kind, o); err != nil {
		return result, err
	}
	namesake, err := r.namesake(ctx, objects)
	if err != nil {
		return result, err
	}
	if err := ProvideGPUShares(ctx, objects, o, r.DryRun); err != nil {
		return result, err
	}
	if err := r.provideWorkersService(ctx, objects); err != nil {
		return result, err
	}
	if err = objects.Create(ctx, r.Kind, o, r.DryRun); apierrors.IsAlreadyExists(err) && o.GetName() != "" {
		result, err = r.replace(ctx, objects)
	}
	if err == nil {
		result.Warnings = slices.Concat(fromServer, result.Warnings, r.warnings(ctx, objects))
	}
	switch {
	case err != nil || namesake == nil || result.Repeated:
	case !r.Replace:
		result.Warnings = append(result.Warnings, fmt.Sprintf("%s has the same name; write %s/%s to refer to the schedule",
			namesake.Name(), r.Kind.Name, o.GetName()))
	case !r.DryRun:
		if err := r.removeNamesake(ctx, objects, namesake.Object.GetUID()); err != nil {
			result.Warnings = append(result.Warnings, fmt.Sprintf("cannot delete %s, which has the same name: %v", namesake.Name(), err))
		}
	}
	return result, err
}

// namesake returns the job that has the name of a submitted schedule, or nil. It returns an error if the request must
// replace an unfinished job with a schedule, or a schedule with a job.
func (r *Submission) namesake(ctx context.Context, objects Objects) (*jobview.Job, error) {
	k := r.Kind.Runs
	if k == nil && r.Replace {
		k = r.Kind.Schedule()
	}
	if k == nil || r.Object.GetName() == "" {
		return nil, nil
	}
	stored, err := objects.Get(ctx, k, r.Object.GetNamespace(), r.Object.GetName())
	if err != nil || !k.IsChosen(stored) {
		return nil, nil //nolint:nilerr // The user may have permissions for only one of the two kinds.
	}
	other := k.Stored(stored)
	switch {
	case k.IsSchedule():
		return nil, nameTaken(describe(&other), fmt.Sprintf(
			"To update the schedule, also specify its times, such as --schedule %q (?schedule= in the HTTP API). "+
				"To run a single job, choose another name.", other.Timing(time.Time{}).Expression))
	case r.Replace && !other.IsFinished():
		return nil, cannotReplace(&other)
	}
	return &other, nil
}

// removeNamesake deletes the finished job that the submitted schedule replaces. Its controller may still be updating it.
func (r *Submission) removeNamesake(ctx context.Context, objects Objects, id types.UID) error {
	k := r.Kind.Runs
	return client.IgnoreNotFound(retry.RetryOnConflict(retry.DefaultRetry, func() error {
		stored, err := objects.Get(ctx, k, r.Object.GetNamespace(), r.Object.GetName())
		if err != nil || stored.GetUID() != id {
			return err
		}
		if job := k.Stored(stored); !job.IsFinished() {
			return cannotReplace(&job)
		}
		return objects.Delete(ctx, k, stored, deleteOptions(stored))
	}))
}

// replace handles a name that is taken.
func (r *Submission) replace(ctx context.Context, objects Objects) (result Result, err error) {
	o := r.Object
	err = retry.RetryOnConflict(retry.DefaultRetry, func() error {
		stored, err := objects.Get(ctx, r.Kind, o.GetNamespace(), o.GetName())
		switch {
		case apierrors.IsNotFound(err): // The object was deleted after the first attempt to create it.
			return objects.Create(ctx, r.Kind, o, r.DryRun)
		case apierrors.IsForbidden(err) && !r.Replace:
			return nameTaken(exists(r.Kind, o), chooseAnother)
		case err != nil:
			return err
		case r.IsRepeated != nil && r.IsRepeated(stored):
			o.Object, result.Repeated = stored.Object, true
			return nil
		}
		existing := r.Kind.Stored(stored)
		switch result.Replaced = stored.GetUID(); {
		case !r.Replace:
			return Taken(&existing)
		case r.Update && r.Kind == jobview.Spark && !existing.IsFinished():
			result.Warnings, err = r.updateApplication(ctx, objects, stored)
			return err
		case r.Kind.IsSchedule():
			if existing.Paused {
				result.Warnings = []string{existing.Name() + " is suspended: resume it to start scheduled runs"}
			}
			return r.update(ctx, objects, stored)
		case r.Kind.Class != jobview.JobClass || !existing.IsFinished():
			return cannotReplace(&existing)
		case r.DryRun:
			return nil
		}
		if err := remove(ctx, objects, r.Kind, stored); err != nil {
			return err
		}
		return objects.Create(ctx, r.Kind, o, false)
	})
	return result, err
}

// update replaces the spec, the labels and the annotations of a schedule. A suspended schedule stays suspended, unless
// the manifest sets spec.suspend. An application also keeps its other labels and annotations, which hold its state.
func (r *Submission) update(ctx context.Context, objects Objects, stored *unstructured.Unstructured) error {
	o := r.Object.DeepCopy()
	if suspended, _, _ := unstructured.NestedBool(stored.Object, "spec", "suspend"); suspended {
		if _, isSet, _ := unstructured.NestedBool(o.Object, "spec", "suspend"); !isSet {
			if err := unstructured.SetNestedField(o.Object, true, "spec", "suspend"); err != nil {
				return err
			}
		}
	}
	annotations, kept := map[string]string{}, map[string]string{}
	if !r.Kind.IsSchedule() {
		maps.Copy(annotations, stored.GetAnnotations())
		maps.Copy(kept, stored.GetLabels())
	}
	maps.Copy(kept, o.GetLabels())
	if owner := stored.GetAnnotations()[v1alpha1.SubmittedByAnnotation]; owner != "" {
		annotations[v1alpha1.SubmittedByAnnotation] = owner
	}
	maps.Copy(annotations, o.GetAnnotations())
	if reruns := stored.GetAnnotations()[bookkeeping.Reruns]; reruns != "" {
		annotations[bookkeeping.Reruns] = reruns
	}
	stored.Object["spec"] = o.Object["spec"]
	stored.SetLabels(kept)
	stored.SetAnnotations(annotations)
	if err := objects.Update(ctx, r.Kind, stored, r.DryRun); err != nil {
		return err
	}
	r.Object.Object = stored.Object
	return nil
}

const (
	// deletionTimeout limits how long a replacement waits for the deletion of the earlier job and its pods.
	deletionTimeout = 20 * time.Second
	deletionPoll    = 100 * time.Millisecond
)

// deleteOptions deletes the pods before the job, so that they cannot be mistaken for the pods of its replacement. The
// preconditions protect a job that was resumed or replaced after it was read.
func deleteOptions(o metav1.Object) *metav1.DeleteOptions {
	return &metav1.DeleteOptions{
		PropagationPolicy: new(metav1.DeletePropagationForeground),
		Preconditions:     &metav1.Preconditions{UID: new(o.GetUID()), ResourceVersion: new(o.GetResourceVersion())},
	}
}

// remove deletes a job, and waits until its name is free.
func remove(ctx context.Context, objects Objects, k *jobview.Kind, job *unstructured.Unstructured) error {
	if err := objects.Delete(ctx, k, job, deleteOptions(job)); err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	deadline := time.Now().Add(deletionTimeout)
	return wait.PollUntilContextCancel(ctx, deletionPoll, true, func(ctx context.Context) (bool, error) {
		current, err := objects.Get(ctx, k, job.GetNamespace(), job.GetName())
		switch {
		case apierrors.IsNotFound(err), err == nil && current.GetUID() != job.GetUID():
			return true, nil
		case err == nil && time.Now().After(deadline):
			return false, nameTaken(fmt.Sprintf("%s %s is being deleted, and its pods still exist", k.API, job.GetName()),
				"Repeat the submission when the pods have terminated.")
		}
		return false, err
	})
}

const chooseAnother = "Choose another name, or omit the name to generate one."

// Taken returns the error for a submission that has the name of an existing workload.
func Taken(existing *jobview.Job) *fault.Error {
	return taken(existing, "add --replace (?replace=true in the HTTP API)")
}

// cannotReplace is like Taken, for a submission that already asks for a replacement.
func cannotReplace(existing *jobview.Job) *fault.Error { return taken(existing, "submit again") }

// taken returns an error whose fix ends with the step that replaces the workload.
func taken(existing *jobview.Job, replace string) *fault.Error {
	e := nameTaken(describe(existing), chooseAnother)
	switch {
	case existing.Kind.Class == jobview.ServerClass:
	case existing.Kind.IsSchedule():
		e.Fix = "Choose another name, or " + replace + " to update the schedule."
	case existing.IsFinished():
		e.Fix = "Choose another name, or " + replace + " to replace the finished job."
	default:
		e.Fix = "Choose another name, or wait until the job ends or cancel it, and then " + replace + "."
		if existing.Kind == jobview.Spark {
			e.Fix += " To restart it with the new settings, add --update (?update=true)."
		}
	}
	return e
}

func exists(k *jobview.Kind, o metav1.Object) string {
	return fmt.Sprintf("%s %s already exists in namespace %s", k.API, o.GetName(), o.GetNamespace())
}

func describe(existing *jobview.Job) string {
	text, id := exists(existing.Kind, existing.Object), existing.Object.GetUID()
	switch {
	case existing.Kind.Class == jobview.ServerClass:
		return text
	case existing.Kind.IsSchedule():
		return fmt.Sprintf("%s: it is a schedule, with the ID %s", text, id)
	case existing.IsFinished():
		return fmt.Sprintf("%s: it has ended (%s), and its ID is %s", text, existing.Phase(), id)
	}
	return fmt.Sprintf("%s: it has not ended (%s), and its ID is %s", text, existing.Phase(), id)
}
