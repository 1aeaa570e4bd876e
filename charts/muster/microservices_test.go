package chart_test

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

// checkCase is a change of a service's check, with the decision of the admission policy.
type checkCase struct {
	isUpdate      bool
	before, after string
	want          validating.PolicyDecisionEvaluation
}

func TestANewCheckIsRejectedWithoutPrometheus(t *testing.T) {
	testCheckPolicy(t, `metrics.url=""`, []checkCase{
		{false, "", "", validating.EvalAdmit}, {false, "", "traefik", validating.EvalDeny}, {true, "", "traefik", validating.EvalDeny},
		{true, "traefik", "traefik", validating.EvalAdmit}, {true, "traefik", "", validating.EvalAdmit},
	})
}

func TestAnUnknownCheckIsRejected(t *testing.T) {
	cases := []checkCase{
		{false, "", "", validating.EvalAdmit}, {false, "", "traefik", validating.EvalAdmit}, {false, "", "trafik", validating.EvalDeny},
		{true, "envoy", "trafik", validating.EvalDeny}, {true, "removed", "removed", validating.EvalAdmit},
	}
	for _, set := range []string{`microservices.prometheus.url="http://p"`, `metrics.url="http://p"`, `metrics.store.enabled=true`} {
		t.Run(set, func(t *testing.T) { testCheckPolicy(t, set, cases) })
	}
	testCheckPolicy(t, `operators.config={"microservices":{"prometheus":{"url":"http://p","checks":{"own":{"query":"up","atLeast":"1"}}}}}`,
		append(cases, checkCase{false, "", "own", validating.EvalAdmit}))
}

func testCheckPolicy(t *testing.T, set string, cases []checkCase) {
	t.Helper()
	out, err := runHelm(t, "template", "r", ".", "--kube-version", "1.34.0", "--set-json", image, "--set-json", set,
		"--show-only", "templates/microservices-admission.yaml")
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
	for _, tc := range cases {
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
