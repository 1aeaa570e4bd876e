package chart_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	admission "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/dev/chartrender"
)

func TestTheEmbeddedChartRendersAsHelmDoes(t *testing.T) {
	out, err := helmAs(t, "muster", "muster", `image={"repository":"muster.local/muster","tag":"local"}`, `node.enabled=true`,
		"--api-versions=admissionregistration.k8s.io/v1/MutatingAdmissionPolicy")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(objectsOf(t, out), embedded(t, "node: {enabled: true}", "*")); diff != "" {
		t.Error(diff)
	}
	if _, err := chartrender.Objects("muster", "", "node", "renamed"); err == nil {
		t.Error("a missing template is ignored")
	}
}

func embedded(t *testing.T, values string, templates ...string) []*unstructured.Unstructured {
	t.Helper()
	objects, err := chartrender.Objects("muster", values, templates...)
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

// objectsOf decodes the output of Helm.
func objectsOf(t *testing.T, output []byte) (objects []*unstructured.Unstructured) {
	t.Helper()
	for document := range strings.SplitSeq(string(output), "\n---\n") {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &object.Object); err != nil {
			t.Fatal(err)
		}
		if object.Object != nil {
			objects = append(objects, object)
		}
	}
	return objects
}

// jobPolicies returns the admission policies that validate jobs.
func jobPolicies(t *testing.T) (policies []admission.ValidatingAdmissionPolicy) {
	t.Helper()
	for _, o := range embedded(t, "", "operators-admission") {
		if o.GetKind() == "ValidatingAdmissionPolicy" {
			var policy admission.ValidatingAdmissionPolicy
			if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(o.Object, &policy, true); err != nil {
				t.Fatal(err)
			}
			policies = append(policies, policy)
		}
	}
	return policies
}
