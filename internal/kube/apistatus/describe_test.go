package apistatus

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

func TestDescribeKeepsOnlyTheCRDsRuleForNames(t *testing.T) {
	kind := schema.GroupKind{Group: "muster.sh", Kind: "Notebook"}
	builtIn := field.Invalid(field.NewPath("metadata", "name"), "Lab_2", "must be a subdomain")
	rule := field.Invalid(nil, field.OmitValueType{}, "use lowercase letters")

	err := fmt.Errorf("create: %w", apierrors.NewInvalid(kind, "Lab_2", field.ErrorList{builtIn, rule}))
	if got, want := Describe(err), `create: Notebook "Lab_2" is invalid: use lowercase letters`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	err = apierrors.NewInvalid(kind, "Lab_2", field.ErrorList{builtIn})
	if got := Describe(err); got != err.Error() {
		t.Errorf("got %q, want the error unchanged", got)
	}
	err = apierrors.NewInvalid(kind, "lab", field.ErrorList{field.Invalid(field.NewPath("metadata", "uid"), "1", "field is immutable")})
	if got := Describe(err); !strings.Contains(got, "created again") {
		t.Errorf("got %q for a replaced object", got)
	}
}

func TestOnlyAMissingPermissionGetsAdvice(t *testing.T) {
	for reason, advised := range map[string]bool{
		`User "ann" cannot list resource "pods" in API group "" in the namespace "b"`: true,
		`User "ann" cannot list resource "pods" in API group "" at the cluster scope`: false,
		"exceeded quota: team": false,
	} {
		err := apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, "", errors.New(reason))
		if got := Advise(err); strings.Contains(got, "Ask an administrator") != advised || !strings.HasPrefix(got, err.Error()) {
			t.Errorf("got %q", got)
		}
	}
}
