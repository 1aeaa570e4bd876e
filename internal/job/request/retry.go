package request

import (
	"context"
	"errors"
	"fmt"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/manifest"
)

// ofOneAttempt lists the annotations that describe one submission of a job, or its progress.
var ofOneAttempt = []string{
	v1alpha1.SubmittedByAnnotation, v1alpha1.IdempotencyKeyAnnotation, v1alpha1.RequestDigestAnnotation, v1alpha1.RetryOfAnnotation,
	v1alpha1.CancelledByAnnotation, v1alpha1.CauseAnnotation, v1alpha1.ProgressAnnotation, v1alpha1.AfterStateAnnotation,
	v1alpha1.NotifyStateAnnotation, v1alpha1.SucceededIndexesAnnotation, bookkeeping.Losses, bookkeeping.LastFailure, bookkeeping.Restarts,
	bookkeeping.Succeeded, bookkeeping.Incomplete, bookkeeping.RunReport, bookkeeping.IdleGPUs, bookkeeping.Began,
	batchv1.CronJobScheduledTimestampAnnotation, corev1.LastAppliedConfigAnnotation,
}

// CheckRetry returns an error if a job cannot be retried.
func CheckRetry(job *jobview.Job) error {
	switch {
	case !job.Kind.CanSubmit():
		return errors.New("the job cannot be retried because it was started by spark-submit: " +
			"run spark-submit again, or submit the job as a SparkApplication")
	case job.Kind.IsSchedule():
		return errors.New("a schedule cannot be retried: retry one of its runs, or run the schedule now")
	case !job.IsFinished():
		return fmt.Errorf("the job has not ended: it is %s; wait until the job ends, or cancel it first", job.Phase())
	}
	return nil
}

// Retry returns a job that runs a job again, with a generated name. The retry of a run is built from the current
// template of its schedule, so that a correction of the schedule applies.
func Retry(ctx context.Context, objects Objects, k *jobview.Kind, job *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	owner, scheduleKind := after.ScheduleOf(job), k.Schedule()
	if owner == nil || scheduleKind == nil {
		return Copy(k, job)
	}
	stored, err := objects.Get(ctx, scheduleKind, job.GetNamespace(), owner.Name)
	if apierrors.IsNotFound(err) || err == nil && stored.GetUID() != owner.UID {
		return nil, apierrors.NewBadRequest(fmt.Sprintf("the job's schedule %s was deleted: submit the job again", owner.Name))
	}
	if err != nil {
		return nil, err
	}
	schedule := scheduleKind.Stored(stored)
	retry, _, err := fromTemplate(&schedule)
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	return retry, markRetry(k, retry, job)
}

// Copy returns a retry of a job that has the job's own spec.
func Copy(k *jobview.Kind, job *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	retry := withoutAttempt(job)
	if owner := after.ScheduleOf(job); owner != nil {
		owner.BlockOwnerDeletion = nil
		retry.SetOwnerReferences(append(retry.GetOwnerReferences(), *owner))
	}
	return retry, markRetry(k, retry, job)
}

// withoutAttempt returns a copy of a job without its owners and without the values that describe one submission.
func withoutAttempt(job *unstructured.Unstructured) *unstructured.Unstructured {
	o := manifest.StripServerFields(job.DeepCopy())
	o.SetFinalizers(nil)
	o.SetOwnerReferences(nil)
	for _, key := range ofOneAttempt {
		unstructured.RemoveNestedField(o.Object, "metadata", "annotations", key)
	}
	for _, key := range []string{v1alpha1.LivyBatchLabel, v1alpha1.LivySessionLabel} { // A Livy ID belongs to one job.
		unstructured.RemoveNestedField(o.Object, "metadata", "labels", key)
	}
	return o
}

func markRetry(k *jobview.Kind, retry, job *unstructured.Unstructured) error {
	annotations := retry.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[v1alpha1.RetryOfAnnotation], annotations[bookkeeping.Lineage] = string(job.GetUID()), after.LineageOfRetry(job)
	retry.SetAnnotations(annotations)
	stem, _, _ := strings.Cut(job.GetName(), "-retry-")
	return markRerun(k, retry, stem, "-retry-")
}
