package chart

import (
	_ "embed"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

//go:embed files/operators-quarantine-rules.yaml
var operatorsQuarantineRules []byte

//go:embed files/operators-quarantine-namespace-rules.yaml
var operatorsQuarantineNamespaceRules []byte

//go:embed files/quarantine-policy.yaml
var quarantinePolicy string

// QuarantineNamespaceRules returns the RBAC rules that node quarantine needs in the namespace of muster-operators.
func QuarantineNamespaceRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsQuarantineNamespaceRules)
}

// QuarantinePolicy returns the admission policy, and its binding, that limits the changes of the operators' user to nodes.
func QuarantinePolicy(user string) []*unstructured.Unstructured {
	return objectsOf(strings.NewReplacer("POLICY_NAME", "muster-operators-quarantine", "OPERATORS_USER", user).Replace(quarantinePolicy))
}
