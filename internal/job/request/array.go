package request

import (
	"errors"
	"strconv"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/apistatus"
)

// defaultArrayParallelism limits the concurrent pods of an array that does not set parallelism. Each waiting pod adds load to the cluster.
const defaultArrayParallelism = 1000

// MakeArray turns a Job into an indexed array, whose pods start independently or together.
func MakeArray(o *unstructured.Unstructured, indexes int, together bool) error {
	spec, _, err := unstructured.NestedMap(o.Object, "spec")
	if err != nil || spec == nil {
		return errors.New("the manifest has no spec")
	}
	size, members := int64(indexes), int64(1)
	spec["completions"], spec["completionMode"] = size, "Indexed"
	if together {
		spec["parallelism"], members = size, size
	} else if _, set := spec["parallelism"]; !set {
		spec["parallelism"] = min(size, defaultArrayParallelism)
	}
	policy, _, _ := unstructured.NestedString(spec, "template", "spec", "restartPolicy")
	if _, set := spec["backoffLimitPerIndex"]; !set && !together && policy == "Never" {
		// A failed index should not terminate the other indexes.
		const defaultLimit = int64(6) // the default backoffLimit of a Job
		spec["backoffLimitPerIndex"] = defaultLimit
		if limit, set := spec["backoffLimit"]; set {
			spec["backoffLimitPerIndex"] = limit
			delete(spec, "backoffLimit")
		}
	}
	if err := unstructured.SetNestedField(spec, strconv.FormatInt(members, 10), "template", "metadata", "annotations",
		v1alpha1.GangMembersAnnotation); err != nil {
		return err
	}
	return unstructured.SetNestedMap(o.Object, spec, "spec")
}

// RetryFailed is like Copy for an array, but skips the indexes that have succeeded. The job is created in the suspended state, and
// Muster's operators resume it.
func RetryFailed(k *jobview.Kind, job *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	before := k.Stored(job)
	old, ok := before.Object.(*batchv1.Job)
	if !ok || before.Indexes == nil {
		return nil, apistatus.Conflict("only an array job can repeat just its failed indexes; retry the whole job instead")
	}
	if before.HidesEvictedIndexes() {
		return nil, apistatus.Conflict("an evicted index of the array job counts as succeeded; retry the whole job instead")
	}
	left := before.Indexes.Total - before.Indexes.Succeeded
	if left == 0 {
		return nil, apistatus.Conflict("all indexes of the array job have succeeded; retry the whole job instead")
	}
	retry, err := Copy(k, job)
	if err != nil || before.Indexes.Succeeded == 0 {
		return retry, err
	}
	annotations := retry.GetAnnotations()
	annotations[v1alpha1.SucceededIndexesAnnotation] = before.Indexes.SucceededOnes
	retry.SetAnnotations(annotations)
	fields := retry.Object
	_ = unstructured.SetNestedField(fields, true, "spec", "suspend") // These paths contain only maps, so setting them cannot fail.
	_ = unstructured.SetNestedField(fields, min(int64(left), int64(ptr.Deref(old.Spec.Parallelism, 1))), "spec", "parallelism")
	members := []string{"spec", "template", "metadata", "annotations", v1alpha1.GangMembersAnnotation}
	text, _, _ := unstructured.NestedString(fields, members...)
	if n, err := strconv.Atoi(text); err == nil && n > left { // The gang size must not exceed the number of remaining indexes.
		_ = unstructured.SetNestedField(fields, strconv.Itoa(left), members...)
	}
	return retry, nil
}
