package jobview

import (
	"cmp"
	"encoding/json"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
)

// The operators and the API server write to the spec of a job. A retry or a saved manifest must not inherit these values.

// OriginalSpec returns the annotation value that saves the Job fields that Muster's operators overwrite when they end
// the Job.
func OriginalSpec(job *batchv1.Job) string {
	text, _ := json.Marshal(map[string]any{"parallelism": job.Spec.Parallelism, "activeDeadlineSeconds": job.Spec.ActiveDeadlineSeconds})
	return cmp.Or(job.Annotations[bookkeeping.OriginalSpec], string(text))
}

// RestoreSpec undoes the changes that a cluster has made to the spec of a job, so that the job can be created again.
func (k *Kind) RestoreSpec(o *unstructured.Unstructured) {
	if k == BatchJob {
		restoreJobSpec(o)
	}
	if k.Deadline != nil {
		deadline, found, _ := unstructured.NestedInt64(o.Object, k.Deadline...)
		if found && !k.External && bookkeeping.IsManagedDeadline(o.GetAnnotations(), deadline) {
			unstructured.RemoveNestedField(o.Object, k.Deadline...)
		}
	}
	for _, key := range []string{v1alpha1.TimeLimitStateAnnotation, bookkeeping.OriginalSpec} {
		unstructured.RemoveNestedField(o.Object, "metadata", "annotations", key)
	}
}

func restoreJobSpec(o *unstructured.Unstructured) {
	var original map[string]*int64
	_ = json.Unmarshal([]byte(o.GetAnnotations()[bookkeeping.OriginalSpec]), &original) // Most Jobs have no such annotation.
	for field, value := range original {
		if unstructured.RemoveNestedField(o.Object, "spec", field); value != nil {
			_ = unstructured.SetNestedField(o.Object, *value, "spec", field) // A spec that is not a map is rejected later.
		}
	}
	_, hasSelector, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "selector")
	if manual, _, _ := unstructured.NestedBool(o.Object, "spec", "manualSelector"); manual || !hasSelector {
		return
	}
	unstructured.RemoveNestedField(o.Object, "spec", "selector")
	for _, label := range []string{"controller-uid", "job-name", batchv1.ControllerUidLabel, batchv1.JobNameLabel} {
		unstructured.RemoveNestedField(o.Object, "spec", "template", "metadata", "labels", label)
		unstructured.RemoveNestedField(o.Object, "metadata", "labels", label)
	}
}
