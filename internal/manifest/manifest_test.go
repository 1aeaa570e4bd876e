package manifest

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/jobview"
	"muster.sh/muster/internal/yamlalias"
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
	if _, err := checker.Check(jobview.Gang, job); err == nil || !strings.Contains(err.Error(), "overhead") {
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
		`template: {metadata: {annotations: {muster.sh/runtime: 1d}}}`: `"muster.sh/runtime":"24h"`,
		fmt.Sprintf(container, "memory: 512m"):                         `"memory":"512Mi"`,
		fmt.Sprintf(container, "memory: 0, ephemeral-storage: 100Ki"):  `"ephemeral-storage":"100Ki","memory":0`,
		fmt.Sprintf(container, "memory: 4"):                            `limits.memory: invalid size "4": that is only 4 bytes`,
		`parallelism: "2"`:                                             `spec.parallelism: invalid value "2": use a 32-bit integer, without quotes`,
	} {
		job := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte("{apiVersion: batch/v1, kind: Job, spec: {"+spec+"}}"), job); err != nil {
			t.Fatal(err)
		}
		_, err := checker.Check(jobview.Gang, job)
		got, _ := job.MarshalJSON()
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%s: got %s, want %s", spec, got, want)
		}
	}
}
