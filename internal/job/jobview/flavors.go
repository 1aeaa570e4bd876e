package jobview

import (
	"bytes"
	"cmp"
	"encoding/json"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/pod/gangmeta"
)

// passOnFlavors copies the flavor lists of a workload to the pod template of a Job spec, unless the template has its own
// lists. The scheduler does not read the workload's object.
func passOnFlavors(spec map[string]any, o *unstructured.Unstructured) (err error) {
	for _, key := range gangmeta.FlavorKeys {
		path := []string{"template", "metadata", "annotations", key}
		list := cmp.Or(stringAt(o, "spec", "jobTemplate", "metadata", "annotations", key), o.GetAnnotations()[key])
		if own, _, _ := unstructured.NestedString(spec, path...); spec != nil && own == "" && list != "" {
			err = cmp.Or(err, unstructured.SetNestedField(spec, list, path...))
		}
	}
	return err
}

// noteIgnoredFlavors records a note if only the metadata of a workload lists flavors, and its operator does not copy the list.
func (j *Job) noteIgnoredFlavors() {
	if !j.Kind.flavorsInPods {
		return
	}
	for _, key := range gangmeta.FlavorKeys {
		if j.Object.GetAnnotations()[key] != "" && !specHasKey(j.Object, key) {
			j.note = joinSentences(j.note,
				"The scheduler does not read "+key+" from a "+j.Kind.API+": submit it with muster submit, or annotate its pods")
		}
	}
}

// specHasKey reports whether any map in the spec of an object has a key with the given suffix. This covers the pod
// annotations of every kind, and the Spark properties that set annotations.
func specHasKey(object any, suffix string) bool {
	var fields struct {
		Spec json.RawMessage `json:"spec"`
	}
	text, err := json.Marshal(object)
	return err == nil && json.Unmarshal(text, &fields) == nil && bytes.Contains(fields.Spec, []byte(suffix+`":`))
}
