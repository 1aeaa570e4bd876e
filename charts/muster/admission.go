package chart

import (
	"bytes"
	"embed"
	"fmt"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
)

//go:embed files/admission/*.yaml
var admissionFiles embed.FS

// Admission is a ValidatingAdmissionPolicy and the binding that enforces it.
type Admission struct {
	Policy  *admission.ValidatingAdmissionPolicy
	Binding *admission.ValidatingAdmissionPolicyBinding
}

// JobAdmissions returns the admission policies that validate the jobs that muster-operators runs.
func JobAdmissions() []Admission {
	const dir = "files/admission"
	entries, err := admissionFiles.ReadDir(dir)
	if err != nil {
		panic(fmt.Sprintf("chart: read embedded directory: %v", err))
	}
	var all []Admission
	for _, entry := range entries {
		data, err := admissionFiles.ReadFile(dir + "/" + entry.Name())
		if err != nil {
			panic(fmt.Sprintf("chart: read embedded file: %v", err))
		}
		policy, binding, _ := bytes.Cut(data, []byte("\n---\n"))
		all = append(all, Admission{
			Policy:  ptr.To(parse[admission.ValidatingAdmissionPolicy](policy)),
			Binding: ptr.To(parse[admission.ValidatingAdmissionPolicyBinding](binding)),
		})
	}
	return all
}

//go:embed files/submitted-by.yaml
var submittedByPolicy string

// SubmittedByPolicy returns the admission policy, and its bindings, that keeps users from naming another user in the
// annotation muster.sh/submitted-by. The chart installs it with muster-api.
func SubmittedByPolicy() []*unstructured.Unstructured { return objectsOf(submittedByPolicy) }

//go:embed files/grace-period-policy.yaml
var gracePeriodPolicy string

// GracePeriodPolicies returns the admission policies, and their bindings, that keep tenants from delaying a preemption with a
// long grace period. user is the scheduler's user.
func GracePeriodPolicies(user string) []*unstructured.Unstructured {
	return objectsOf(strings.NewReplacer("POLICY_NAME", "muster-scheduler", "SCHEDULER_USER", user).Replace(gracePeriodPolicy))
}
