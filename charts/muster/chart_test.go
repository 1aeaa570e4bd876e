package chart_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/validation"

	"muster.sh/muster/api/v1alpha1"
	visibility "muster.sh/muster/api/visibility/v1alpha1"
	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/job/jobview"
)

// grants reports whether the rules allow a verb on a resource of an API group.
func grants(rules []rbacv1.PolicyRule, group, resource, verb string) bool {
	return slices.ContainsFunc(rules, func(r rbacv1.PolicyRule) bool {
		return has(r.APIGroups, group) && has(r.Resources, resource) && has(r.Verbs, verb)
	})
}

func has(list []string, s string) bool { return slices.Contains(list, s) || slices.Contains(list, "*") }

func TestSchedulerHasNoExcessPermissions(t *testing.T) {
	rules := chart.Rules("scheduler-cluster")
	for _, never := range [][3]string{
		{"", "secrets", "get"}, {"", "secrets", "list"}, {"", "secrets", "watch"},
		{"", "configmaps", "list"}, {"", "configmaps", "watch"}, {"", "configmaps", "update"}, {"", "configmaps", "create"},
		{"", "pods", "create"}, {"", "pods", "update"}, {"", "pods", "patch"}, {"", "pods/exec", "create"},
		{"", "nodes", "update"}, {"", "nodes", "patch"}, {"", "serviceaccounts/token", "create"},
		{"rbac.authorization.k8s.io", "clusterroles", "get"}, {"coordination.k8s.io", "leases", "update"},
		{"apiextensions.k8s.io", "customresourcedefinitions", "update"}, {"scheduling.volcano.sh", "podgroups", "delete"},
		{"scheduling.x-k8s.io", "podgroups", "patch"}, {"scheduling.k8s.io", "podgroups", "patch"}, {"batch", "jobs", "patch"}, {"batch", "jobs", "update"},
		{"scheduling.volcano.sh", "queues", "update"}, {"scheduling.volcano.sh", "queues", "patch"},
		{"apiregistration.k8s.io", "apiservices", "create"}, {"apiregistration.k8s.io", "apiservices", "delete"},
	} {
		if grants(rules, never[0], never[1], never[2]) {
			t.Errorf("the scheduler may %s %s of group %q", never[2], never[1], never[0])
		}
	}
	for _, resource := range []string{"podtemplates", "pods", "secrets"} {
		if grants(chart.Rules("scheduler-autoscaling"), "", resource, "update") || grants(rules, "", resource, "create") {
			t.Errorf("the scheduler may write %s", resource)
		}
	}
	for _, r := range slices.Concat(rules, chart.Rules("scheduler-namespace"), chart.Rules("scheduler-autoscaling")) {
		if slices.Contains(r.APIGroups, "*") || slices.Contains(r.Resources, "*") || slices.Contains(r.Verbs, "*") || len(r.NonResourceURLs) > 0 {
			t.Errorf("rule %v has a wildcard", r)
		}
		// Access to any other APIService would let the scheduler take over another API.
		if slices.Contains(r.APIGroups, "apiregistration.k8s.io") && !slices.Equal(r.ResourceNames, []string{visibility.APIService}) {
			t.Errorf("rule %v is for more than its own API", r)
		}
	}
	for _, r := range chart.Rules("visibility") {
		if slices.Equal(r.Resources, []string{"flavors"}) && slices.Equal(r.Verbs, []string{"get", "list"}) {
			continue
		}
		if !slices.Equal(r.APIGroups, []string{visibility.GroupVersion.Group}) || has(r.Resources, "*") || has(r.Verbs, "*") {
			t.Errorf("all users may %v", r)
		}
	}
}

func TestSchedulerHasRequiredPermissions(t *testing.T) {
	rules := chart.Rules("scheduler-cluster")
	for _, need := range [][3]string{
		{"", "nodes", "watch"}, {"", "pods", "watch"}, {"", "pods/binding", "create"}, {"", "pods/eviction", "create"}, {"", "pods/status", "patch"}, {"", "pods", "delete"},
		{"", "configmaps", "get"}, {"", "limitranges", "watch"}, {"node.k8s.io", "runtimeclasses", "watch"}, {"events.k8s.io", "events", "create"},
		{"muster.sh", "reservations", "create"}, {"muster.sh", "reservations", "update"}, {"muster.sh", "reservations", "delete"},
		{"scheduling.k8s.io", "priorityclasses", "watch"}, {"muster.sh", "reservations", "list"}, {"muster.sh", "reservations", "get"},
		{"scheduling.volcano.sh", "podgroups", "watch"}, {"scheduling.volcano.sh", "podgroups/status", "patch"},
		{"scheduling.x-k8s.io", "podgroups", "watch"}, {"scheduling.x-k8s.io", "podgroups/status", "patch"},
		{"scheduling.k8s.io", "podgroups", "watch"}, {"scheduling.k8s.io", "podgroups/status", "patch"},
		{"scheduling.volcano.sh", "queues", "watch"}, {"scheduling.volcano.sh", "queues", "get"}, {"scheduling.volcano.sh", "queues/status", "update"},
		{"apiextensions.k8s.io", "customresourcedefinitions", "watch"}, {"resource.k8s.io", "devicetaintrules", "watch"},
		{"storage.k8s.io", "csistoragecapacities", "watch"}, {"", "persistentvolumeclaims", "patch"},
		{"batch", "jobs", "get"}, {"apps", "replicasets", "get"}, {"apps", "statefulsets", "get"}, {"", "replicationcontrollers", "get"},
		{"apiregistration.k8s.io", "apiservices", "watch"}, {"apiregistration.k8s.io", "apiservices", "update"},
	} {
		if !grants(rules, need[0], need[1], need[2]) {
			t.Errorf("the scheduler may not %s %s of group %q", need[2], need[1], need[0])
		}
	}
	for _, verb := range []string{"list", "create", "delete"} {
		for _, need := range [][2]string{{"", "podtemplates"}, {"autoscaling.x-k8s.io", "provisioningrequests"}, {"autoscaling.x-k8s.io", "capacitybuffers"}} {
			if !grants(chart.Rules("scheduler-autoscaling"), need[0], need[1], verb) {
				t.Errorf("the scheduler may not %s %s of group %q", verb, need[1], need[0])
			}
		}
	}
	for _, verb := range []string{"create", "get", "update"} {
		if !grants(chart.Rules("scheduler-namespace"), "coordination.k8s.io", "leases", verb) {
			t.Errorf("the scheduler may not %s its lease", verb)
		}
		if !grants(chart.Rules("scheduler-namespace"), "", "configmaps", verb) {
			t.Errorf("the scheduler may not %s its learned runtimes", verb)
		}
	}
}

func TestOperatorsHaveNoExcessPermissions(t *testing.T) {
	rules := chart.Rules("operators-cluster", "operators-secret", "operators-global", "operators-tensorflow", "operators-lifecycle", "operators-notebook", "operators-microservice", "operators-lightvm", "operators-alerts", "operators-ingress")
	rules = slices.DeleteFunc(rules, func(r rbacv1.PolicyRule) bool { // The only ConfigMap that they may read.
		return slices.Equal(slices.Concat(r.Verbs, r.Resources, r.ResourceNames), []string{"get", "configmaps", "muster-spark-defaults"})
	})
	for _, never := range [][3]string{
		{"", "secrets", "get"}, {"", "secrets", "list"}, {"", "secrets", "update"}, {"", "secrets", "delete"},
		{"", "configmaps", "get"}, {"", "configmaps", "list"}, {"", "configmaps", "update"}, {"", "configmaps", "delete"},
		{"", "persistentvolumeclaims", "list"}, {"", "persistentvolumeclaims", "delete"},
		{"networking.k8s.io", "networkpolicies", "update"}, {"networking.k8s.io", "networkpolicies", "delete"},
		{"networking.k8s.io", "ingresses", "update"}, {"networking.k8s.io", "ingresses", "list"},
		{"sparkoperator.k8s.io", "sparkapplications", "update"}, {"sparkoperator.k8s.io", "sparkapplications/status", "patch"},
		{"sparkoperator.k8s.io", "scheduledsparkapplications", "update"}, {"sparkoperator.k8s.io", "scheduledsparkapplications", "delete"},
		{"", "pods", "update"}, {"", "pods/status", "patch"}, {"", "pods/exec", "create"}, {"", "pods/binding", "create"}, {"", "nodes", "get"}, {"", "services", "update"},
		{"kubeflow.org", "tfjobs", "create"}, {"kubeflow.org", "tfjobs", "update"}, {"scheduling.volcano.sh", "podgroups/status", "patch"},
		{"coordination.k8s.io", "leases", "update"}, {"muster.sh", "reservations", "get"}, {"", "resourcequotas", "update"},
		{"batch", "jobs", "create"}, {"batch", "jobs", "update"}, {"batch", "jobs", "delete"}, {"batch", "jobs/status", "update"},
	} {
		if grants(rules, never[0], never[1], never[2]) {
			t.Errorf("the operators may %s %s of group %q", never[2], never[1], never[0])
		}
	}
	for _, r := range slices.Concat(rules, chart.Rules("operators-namespace")) {
		if slices.Contains(r.APIGroups, "*") || slices.Contains(r.Resources, "*") || slices.Contains(r.Verbs, "*") || len(r.NonResourceURLs) > 0 {
			t.Errorf("rule %v has a wildcard", r)
		}
	}
}

// Users who may edit or view a namespace get the same access to its jobs, and no other permissions.
func TestTenantRolesCoverOnlyJobs(t *testing.T) {
	var jobs []string
	for _, crd := range chart.JobDefinitions() {
		jobs = append(jobs, crd.Spec.Group+"/"+crd.Spec.Names.Plural)
	}
	for _, kind := range jobview.All {
		if kind.External {
			jobs = append(jobs, kind.Resource().Group+"/"+kind.Resource().Resource)
		}
	}
	slices.Sort(jobs)
	for _, role := range []string{"jobs-edit", "jobs-view"} {
		var given []string
		for _, r := range chart.Rules(role) {
			for _, resource := range r.Resources {
				job, isStatus := strings.CutSuffix(resource, "/status")
				readsStatus := isStatus && slices.Equal(r.Verbs, []string{"get"}) && slices.Contains(jobs, r.APIGroups[0]+"/"+job)
				if !readsStatus && filepath.Base(resource) != "scale" { // "kubectl scale" writes a job's own number of pods.
					given = append(given, r.APIGroups[0]+"/"+resource)
				}
			}
			if writes := has(r.Verbs, "create"); len(r.APIGroups) != 1 || has(r.Verbs, "*") || writes != (role == "jobs-edit") {
				t.Errorf("%s may %v", role, r)
			}
		}
		if slices.Sort(given); !slices.Equal(given, jobs) {
			t.Errorf("%s is for %v, want %v", role, given, jobs)
		}
	}
}

func TestEveryCRDIsExposed(t *testing.T) {
	files, err := filepath.Glob("crds/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var given []string
	for _, crd := range slices.Concat(chart.CustomResourceDefinitions(), chart.JobDefinitions(), chart.NodeDefinitions()) {
		given = append(given, fmt.Sprintf("crds/%s_%s.yaml", crd.Spec.Group, crd.Spec.Names.Plural))
	}
	slices.Sort(given)
	if !slices.Equal(files, given) {
		t.Fatalf("the files are %v, but the package returns the CRDs %v", files, given)
	}
	crd := chart.CustomResourceDefinitions()[0]
	if crd.Name != "reservations.muster.sh" || crd.Spec.Group != v1alpha1.GroupVersion.Group || crd.Spec.Versions[0].Name != v1alpha1.GroupVersion.Version {
		t.Fatalf("it defines %s %s", crd.Name, crd.Spec.Versions[0].Name)
	}
}

// kubectl apply stores a copy of the object in an annotation, and the total size of annotations is limited.
func TestKubectlCanApplyEveryDefinition(t *testing.T) {
	for _, crd := range slices.Concat(chart.CustomResourceDefinitions(), chart.JobDefinitions(), chart.NodeDefinitions()) {
		data, err := json.Marshal(crd)
		if err != nil {
			t.Fatal(err)
		}
		if len(data) > validation.TotalAnnotationSizeLimitB-4096 {
			t.Errorf("%s has %d bytes; remove the descriptions from its schema", crd.Name, len(data))
		}
	}
}
