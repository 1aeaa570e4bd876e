package details

import (
	"maps"
	"reflect"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/internal/yamltext"
)

// manifestOf returns YAML that creates the workload again, or "" if the workload is deleted or cannot be submitted.
func manifestOf(w *workload) (string, error) {
	if w.stored == nil || !w.Kind.CanSubmit() {
		return "", nil
	}
	// A retry is a copy without the state of the earlier run. Only the marks of the retry have to be removed.
	o, err := request.Copy(w.Kind, w.stored)
	if err != nil {
		return "", err
	}
	if w.Kind.Class != jobview.JobClass && w.Phase() != jobview.Cancelled { // A suspended schedule stays suspended.
		o.Object["spec"] = w.stored.Object["spec"]
	}
	labels, annotations := o.GetLabels(), o.GetAnnotations()
	delete(labels, bookkeeping.RerunLabel)
	for _, key := range []string{
		v1alpha1.RetryOfAnnotation, bookkeeping.Lineage, bookkeeping.ExposedGeneration, bookkeeping.ConnectGeneration,
		bookkeeping.ReservedAddress,
	} {
		delete(annotations, key)
	}
	o.Object["metadata"] = map[string]any{"name": w.stored.GetName(), "namespace": w.stored.GetNamespace()}
	if len(labels) > 0 {
		o.SetLabels(labels)
	}
	if len(annotations) > 0 {
		o.SetAnnotations(annotations)
	}
	switch w.Kind {
	case jobview.BatchJob:
		dropDefaults(o.Object["spec"])
	case jobview.Schedule:
		spec, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "jobTemplate", "spec")
		dropDefaults(spec)
	}
	text, err := yamltext.Marshal(o.Object)
	return string(text), err
}

// The values that the API server sets in a Job if the manifest omits them.
var (
	jobDefaults = map[string]any{"manualSelector": false, "suspend": false, "completionMode": "NonIndexed"}
	podDefaults = map[string]any{
		"dnsPolicy": "ClusterFirst", "terminationGracePeriodSeconds": int64(30), "securityContext": map[string]any{},
	}
	containerDefaults = map[string]any{
		"terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File", "resources": map[string]any{},
	}
)

// dropDefaults removes the defaulted fields from the spec of a Job, so that the user's own settings stand out.
func dropDefaults(jobSpec any) {
	drop := func(value any, defaults map[string]any) map[string]any {
		fields, _ := value.(map[string]any)
		maps.DeleteFunc(fields, func(key string, value any) bool { return reflect.DeepEqual(value, defaults[key]) })
		return fields
	}
	template, _ := drop(jobSpec, jobDefaults)["template"].(map[string]any)
	drop(template["metadata"], map[string]any{"labels": map[string]any{}})
	pod := drop(drop(template, map[string]any{"metadata": map[string]any{}})["spec"], podDefaults)
	for _, field := range []string{"containers", "initContainers"} {
		containers, _ := pod[field].([]any)
		for _, container := range containers {
			drop(container, containerDefaults)
		}
	}
}
