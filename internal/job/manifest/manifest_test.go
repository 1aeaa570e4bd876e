package manifest

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/input/yamlalias"
	"muster.sh/muster/internal/job/jobview"
)

func TestAliasesAreLimitedInEveryDocument(t *testing.T) {
	text := "kind: Job\n---\na: &a " + strings.Repeat("x", 100_000) + "\nb: [" + strings.Repeat("*a,", 100) + "]\n"
	if _, err := Text([]byte(text)); !errors.Is(err, yamlalias.ErrTooLarge) {
		t.Errorf("got %v, want %v", err, yamlalias.ErrTooLarge)
	}
}

func TestAnExpensiveQuantityIsRefusedBeforeItIsDecoded(t *testing.T) {
	checker, err := NewChecker()
	if err != nil {
		t.Fatal(err)
	}
	job := &unstructured.Unstructured{}
	if err := job.UnmarshalJSON([]byte(`{"apiVersion": "batch/v1", "kind": "Job", "spec": {"template": {"spec": {"overhead": {"cpu": "1e-999999999"}}}}}`)); err != nil {
		t.Fatal(err)
	}
	if _, err := checker.Check(jobview.BatchJob, job); err == nil || !strings.Contains(err.Error(), "overhead") {
		t.Errorf("got %v, want an error that names the field", err)
	}
}

func TestCheckNormalizesUnitsAndNamesFields(t *testing.T) {
	checker, err := NewChecker()
	if err != nil {
		t.Fatal(err)
	}
	const container = `template: {spec: {containers: [{name: a, resources: {limits: {%s}}}]}}`
	for spec, want := range map[string]string{
		`template: {metadata: {annotations: {muster.sh/runtime: 1d}}}`:            `"muster.sh/runtime":"24h"`,
		fmt.Sprintf(container, "memory: 512m"):                                    `"memory":"512Mi"`,
		fmt.Sprintf(container, "memory: 0, ephemeral-storage: 100Ki"):             `"ephemeral-storage":"100Ki","memory":0`,
		fmt.Sprintf(container, "memory: 4"):                                       `limits.memory: invalid size "4": that is only 4 bytes`,
		`template: {spec: {volumes: [{name: shm, emptyDir: {sizeLimit: 512m}}]}}`: `"sizeLimit":"512Mi"`,
		`parallelism: "2"`: `spec.parallelism: invalid value "2": use a 32-bit integer, without quotes`,
	} {
		job := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte("{apiVersion: batch/v1, kind: Job, spec: {"+spec+"}}"), job); err != nil {
			t.Fatal(err)
		}
		_, err := checker.Check(jobview.BatchJob, job)
		got, _ := job.MarshalJSON()
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%s: got %s, want %s", spec, got, want)
		}
	}
}

func TestUnitsAreNormalizedInEveryKind(t *testing.T) {
	const template = `{metadata: {annotations: {muster.sh/runtime: 1d}}, spec: {containers: [{name: a, resources: {limits: {memory: 4GB}}}]}}`
	checker, err := NewChecker()
	if err != nil {
		t.Fatal(err)
	}
	for kind, spec := range map[*jobview.Kind]string{
		jobview.Ray:     `{rayClusterSpec: {headGroupSpec: {template: %s}}}`,
		jobview.JobSet:  `{replicatedJobs: [{template: {spec: {template: %s}}}]}`,
		jobview.PyTorch: `{pytorchReplicaSpecs: {Master: {template: %s}}}`,
	} {
		job := kind.Object()
		if err := yaml.Unmarshal(fmt.Appendf(nil, "spec: "+spec, template), &job.Object); err != nil {
			t.Fatal(err)
		}
		warnings, err := checker.Check(kind, job)
		if got, _ := job.MarshalJSON(); err != nil || len(warnings) != 1 || !strings.Contains(string(got), `"24h"`) || !strings.Contains(string(got), `"4G"`) {
			t.Errorf("%s: warnings %q, error %v", got, warnings, err)
		}
	}
}

// eachField calls visit for each field, map entry and list item below a type, once for each struct type. The argument
// of visit wraps a value in the objects and lists that lead to it.
func eachField(t reflect.Type, wrap func(any) any, seen map[reflect.Type]bool, visit func(wrap func(any) any)) {
	descend := func(t reflect.Type, step func(any) any) {
		inner := func(v any) any { return wrap(step(v)) }
		visit(inner)
		eachField(t, inner, seen, visit)
	}
	switch t.Kind() {
	case reflect.Pointer:
		eachField(t.Elem(), wrap, seen, visit)
	case reflect.Slice:
		descend(t.Elem(), func(v any) any { return []any{v} })
	case reflect.Map:
		descend(t.Elem(), func(v any) any { return map[string]any{"key": v} })
	case reflect.Struct:
		if seen[t] {
			return
		}
		seen[t] = true
		for field := range t.Fields() {
			switch name, _, _ := strings.Cut(field.Tag.Get("json"), ","); {
			case name != "":
				descend(field.Type, func(v any) any { return map[string]any{name: v} })
			case field.Anonymous:
				eachField(field.Type, wrap, seen, visit)
			}
		}
	default:
	}
}

func TestNoErrorNamesAGoType(t *testing.T) {
	checker, err := NewChecker()
	if err != nil {
		t.Fatal(err)
	}
	goTerms, refused := regexp.MustCompile(`Go struct|Go value|unmarshal|interface ?\{`), 0
	seen := map[reflect.Type]bool{reflect.TypeFor[metav1.TypeMeta](): true}
	for _, kind := range jobview.All {
		fields := kind.Fields
		if kind.HasGoType() {
			fields = kind.New()
		}
		eachField(reflect.TypeOf(fields), func(v any) any { return v }, seen, func(wrap func(any) any) {
			for _, value := range []any{int64(7), int64(1) << 40, -1.5, true, "x", nil, []any{nil, int64(1)}, map[string]any{"a": true}} {
				job := &unstructured.Unstructured{Object: wrap(value).(map[string]any)}
				job.SetGroupVersionKind(kind.Version.WithKind(kind.API))
				if _, err := checker.Check(kind, job); err != nil {
					if refused++; goTerms.MatchString(err.Error()) {
						t.Errorf("%v: %v", job.Object, err)
					}
				}
			}
		})
	}
	if refused < 1000 {
		t.Errorf("only %d values were refused", refused)
	}
}
