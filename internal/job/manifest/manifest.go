// Package manifest reads job manifests that users write or export, and rejects content that the cluster would silently
// drop.
package manifest

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/json"
	documents "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/input/yamlalias"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/pod/gpuclaim"
)

// Checker validates manifests against the type of their job kind.
type Checker struct {
	scheme *runtime.Scheme
	reader runtime.Decoder
}

// NewChecker returns a Checker for all kinds.
func NewChecker() (*Checker, error) {
	known, err := jobview.NewScheme()
	if err != nil {
		return nil, err
	}
	return &Checker{known, json.NewSerializerWithOptions(json.DefaultMetaFactory, known, known, json.SerializerOptions{Strict: true})}, nil
}

// Check rejects unknown fields and values of the wrong type. Where the CRD accepts any field, as in Spark's pod
// templates, an unknown field causes only a warning. Check first rewrites sizes such as 512m and durations such as 1d
// in the job, and converts GPU shares to resource claims.
func (c *Checker) Check(kind *jobview.Kind, job *unstructured.Unstructured) (warnings []string, err error) {
	if warnings, err = normalizeUnits(job); err != nil {
		return nil, WrapError(job, err)
	}
	notes, err := gpuclaim.Convert(job)
	if err != nil {
		return nil, WrapError(job, err)
	}
	warnings = append(warnings, notes...)
	if !kind.HasGoType() { // The API server validates the other fields.
		return warnings, WrapError(job, cmp.Or(CheckMetadata(job.Object), lenient.Check(job.Object, kind.Fields)))
	}
	if typed, err := c.scheme.New(job.GroupVersionKind()); err == nil { // Otherwise the decoder reports the unknown kind.
		if err := lenient.Check(job.Object, typed); err != nil {
			return nil, WrapError(job, err)
		}
	}
	text, err := job.MarshalJSON()
	if err != nil {
		return nil, err
	}
	_, _, err = c.reader.Decode(text, nil, nil)
	strict, ok := runtime.AsStrictDecodingError(err)
	if !ok {
		return warnings, WrapError(job, lenient.Explain(err))
	}
	var problems []error
	for _, problem := range strict.Errors() {
		field, _ := strings.CutPrefix(problem.Error(), "unknown field ")
		field = strings.Trim(field, `"`)
		if slices.ContainsFunc(kind.Templates, func(path string) bool { return strings.HasPrefix(field, path+".") }) {
			warnings = append(warnings, fmt.Sprintf("%s/%s: %s has no effect: pods have no such field", kind.Name, job.GetName(), field))
			continue
		}
		problems = append(problems, problem)
	}
	return warnings, WrapError(job, errors.Join(problems...))
}

// header has the fields that are read before the kind of a manifest is known.
type header struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        metav1.ObjectMeta `json:"metadata"`
	Items           []header          `json:"items"`
}

// CheckMetadata rejects values of the wrong type in the kind and metadata of a manifest, or of the items of a list.
// Call CheckMetadata before you read the metadata: an unstructured object appears to have no annotations or labels at
// all if one value is not a string.
func CheckMetadata(object map[string]any) error { return lenient.Check(object, header{}) }

// WrapError prefixes err with the kind and name of a job. It returns nil if err is nil.
func WrapError(job *unstructured.Unstructured, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", strings.TrimSpace(job.GetKind()+" "+job.GetName()+job.GetGenerateName()), err)
}

// StripServerFields removes the values that a cluster has added to an exported object.
func StripServerFields(job *unstructured.Unstructured) *unstructured.Unstructured {
	for _, k := range jobview.Managed {
		if k.API == job.GetKind() {
			k.RestoreSpec(job)
		}
	}
	unstructured.RemoveNestedField(job.Object, "status")
	unstructured.RemoveNestedField(job.Object, "metadata", "annotations", bookkeeping.Lineage)
	unstructured.RemoveNestedField(job.Object, "metadata", "annotations", bookkeeping.Reruns)
	for _, field := range []string{"uid", "resourceVersion", "generation", "creationTimestamp", "managedFields", "selfLink"} {
		unstructured.RemoveNestedField(job.Object, "metadata", field)
	}
	return job
}

// Text returns a file of manifests as UTF-8; see [userfile.YAML]. It rejects YAML aliases that expand too much. It also
// rejects duplicate keys, because kubectl's YAML reader silently keeps only the last value. Other syntax errors are
// left to that reader.
func Text(data []byte) ([]byte, error) {
	text, err := userfile.YAML(data)
	if err != nil {
		return nil, err
	}
	for reader := documents.NewYAMLReader(bufio.NewReader(bytes.NewReader(text))); ; {
		document, err := reader.Read()
		if err != nil {
			return text, nil //nolint:nilerr // End of input, or a syntax error that the caller's reader reports.
		}
		if _, err := yamlalias.Measure(document); errors.Is(err, yamlalias.ErrTooLarge) {
			return nil, fmt.Errorf("%w: use fewer aliases, or move large values to a ConfigMap", err)
		}
		if _, err := yaml.YAMLToJSON(document); err != nil {
			continue // The document may be JSON that is not valid YAML.
		}
		if _, err := yaml.YAMLToJSONStrict(document); err != nil {
			return nil, err
		}
	}
}
