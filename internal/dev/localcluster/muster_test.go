package localcluster

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"

	chart "muster.sh/muster/charts/muster"
)

// clusterRulesOf returns the rules that ClusterRoleBindings grant to a user.
func clusterRulesOf(user string, spec *Spec) (rules []rbacv1.PolicyRule, err error) {
	objects, err := musterObjects(spec)
	roles := map[string][]rbacv1.PolicyRule{}
	for _, o := range ofKinds(objects, "ClusterRole", "ClusterRoleBinding") {
		var role rbacv1.ClusterRole
		var binding rbacv1.ClusterRoleBinding
		convert := runtime.DefaultUnstructuredConverter.FromUnstructured
		err = errors.Join(err, convert(o.Object, &role), convert(o.Object, &binding))
		if o.GetKind() == "ClusterRole" {
			roles[role.Name] = role.Rules
		} else if slices.Equal(binding.Subjects, rbacUser(user)) {
			rules = append(rules, roles[binding.RoleRef.Name]...)
		}
	}
	return rules, err
}

func TestNoObjectOfAHostProcessNamesAServiceAccount(t *testing.T) {
	spec := &Spec{
		Schedulers: []SchedulerSpec{MusterScheduler()}, Operators: &OperatorsSpec{}, API: &APISpec{}, Nodes: 1, NodeGPUs: 1, Quarantine: true,
	}
	objects, err := musterObjects(spec)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		if text := fmt.Sprint(o.Object); strings.Contains(text, "kube-system:muster") || strings.Contains(text, "kind:ServiceAccount name:muster") {
			t.Errorf("got %s", text)
		}
	}
}

func TestSchedulerPermissionsMatchChart(t *testing.T) {
	const header = "apiVersion: config.muster.sh/v1alpha1\nkind: SchedulerConfiguration\n"
	least := chart.Rules("scheduler-cluster")
	asking := slices.Concat(least, chart.Rules("scheduler-autoscaling"))
	for configuration, want := range map[string]any{
		"":     least,
		header: least,
		header + "autoscaling: {markPods: true}\n":           least,
		header + "autoscaling: {request: None}\n":            least,
		header + "autoscaling: {request: CapacityBuffer}\n":  asking,
		header + "placement: {strategy: Spread}\n":           least,
		header + "additionalSchedulerNames: [volcano]\n":     slices.Concat(least, chart.Rules("scheduler-volcano")),
		header + "autoscaling: {request: CapacityBuffers}\n": nil,
	} {
		scheduler := MusterScheduler()
		scheduler.Config = configuration
		got, err := clusterRulesOf(scheduler.User, &Spec{Schedulers: []SchedulerSpec{scheduler}})
		if want == nil {
			if err == nil {
				t.Errorf("%q was accepted", configuration)
			}
			continue
		}
		if err != nil || !reflect.DeepEqual(any(got), want) {
			t.Errorf("%q: %v, error %v", configuration, got, err)
		}
	}
}

func TestOperatorsLackPermissionsForDisabledFeatures(t *testing.T) {
	const header = "apiVersion: config.muster.sh/v1alpha1\nkind: OperatorsConfiguration\n"
	jobs, global := chart.Rules("operators-cluster", "operators-secret"), chart.Rules("operators-global")
	all := slices.Concat(jobs, chart.Rules("operators-tensorflow"), chart.Rules("operators-lifecycle"), chart.Rules("operators-notebook"), chart.Rules("operators-microservice"), chart.Rules("operators-lightvm"),
		chart.Rules("operators-alerts"), global)
	for configuration, want := range map[string]any{
		"":                                all,
		header + "namespaces: [team]\n":   all,
		simulatedDrivers:                  all,
		header + "controllers: [spark]\n": slices.Concat(jobs, global),
		header + "controllers: [spark]\nspark: {ingress: {ofPorts: true, urlFormat: '{{$appName}}.a.b'}}\n": slices.Concat(jobs, chart.Rules("operators-ingress"), global),
		header + "controllers: [sparks]\n": nil,
	} {
		got, err := clusterRulesOf(OperatorsComponent, &Spec{Operators: &OperatorsSpec{Config: configuration}})
		if want == nil {
			if err == nil {
				t.Errorf("%q was accepted", configuration)
			}
			continue
		}
		if err != nil || !reflect.DeepEqual(any(got), want) {
			t.Errorf("%q: %v, error %v", configuration, got, err)
		}
	}
}
