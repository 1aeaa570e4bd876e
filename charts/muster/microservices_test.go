package chart

import (
	"bytes"
	"testing"

	v1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apiserver/pkg/admission"
	"k8s.io/apiserver/pkg/admission/plugin/policy/validating"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
)

func TestANewCheckIsRejectedWithoutPrometheus(t *testing.T) {
	out, err := runHelm(t, "template", "r", ".", "--kube-version", "1.34.0", "--set-json", image, "--show-only", "templates/microservices-admission.yaml")
	if err != nil {
		t.Fatal(err)
	}
	policy := &v1.ValidatingAdmissionPolicy{}
	if err := yaml.UnmarshalStrict(bytes.Split(out, []byte("\n---"))[0], policy); err != nil {
		t.Fatal(err)
	}
	validator, kind := compile(t, policy), v1alpha1.GroupVersion.WithKind("Microservice")
	withCheck := func(name string) *unstructured.Unstructured {
		spec := map[string]any{}
		if name != "" {
			spec["rollout"] = map[string]any{"check": map[string]any{"name": name}}
		}
		return &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	}
	for _, tc := range []struct {
		isUpdate      bool
		before, after string
		want          validating.PolicyDecisionEvaluation
	}{
		{false, "", "", validating.EvalAdmit}, {false, "", "traefik", validating.EvalDeny}, {true, "", "traefik", validating.EvalDeny},
		{true, "traefik", "traefik", validating.EvalAdmit}, {true, "traefik", "", validating.EvalAdmit},
	} {
		object := withCheck(tc.after)
		request := &admission.VersionedAttributes{
			Attributes:      admission.NewAttributesRecord(object, nil, kind, "team", "shop", v1alpha1.MicroserviceResource, "", admission.Create, nil, false, nil),
			VersionedObject: admission.NewLazyObject(object), VersionedKind: kind,
		}
		if tc.isUpdate {
			request.VersionedOldObject = admission.NewLazyObject(withCheck(tc.before))
		}
		got := validator.Validate(t.Context(), v1alpha1.MicroserviceResource, request, nil, nil, celconfig.RuntimeCELCostBudget, nil).Decisions
		if len(got) != 1 || got[0].Evaluation != tc.want {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}
