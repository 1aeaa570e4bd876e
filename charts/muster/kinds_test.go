package chart_test

import (
	"os"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/component-helpers/auth/rbac/validation"
	"sigs.k8s.io/yaml"

	config "muster.sh/muster/api/config/v1alpha1"
	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/registry/cluster"
)

func TestTheRulesCoverEveryRegisteredKind(t *testing.T) {
	for file, c := range map[string]struct {
		kinds []*jobview.Kind
		verbs []string
	}{
		"api-cluster-rules.yaml": {jobview.Jobs, []string{"list", "watch"}},
		"jobs-view-rules.yaml":   {jobview.All, []string{"get", "list", "watch"}},
		"jobs-edit-rules.yaml":   {jobview.All, []string{"get", "list", "watch", "create", "patch", "delete"}},
	} {
		var rules []rbacv1.PolicyRule
		text, err := os.ReadFile("files/" + file)
		if err == nil {
			err = yaml.Unmarshal(text, &rules)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, k := range c.kinds {
			if k.IsBuiltIn() && file != "api-cluster-rules.yaml" { // Kubernetes' own roles have these.
				continue
			}
			needed := rbacv1.PolicyRule{APIGroups: []string{k.Version.Group}, Resources: []string{k.Resource().Resource}, Verbs: c.verbs}
			if covered, missing := validation.Covers(rules, []rbacv1.PolicyRule{needed}); !covered {
				t.Errorf("%s lacks %v", file, missing)
			}
		}
	}
}

func TestTheOperatorsRulesCoverEveryManagedKind(t *testing.T) {
	rules, _ := chart.OperatorsRules(&config.OperatorsConfiguration{
		Controllers: []config.Controller{config.SparkController, config.TensorFlowController, config.LifecycleController},
	})
	for _, k := range append([]*jobview.Kind{jobview.Submitted}, jobview.Managed...) {
		needed := rbacv1.PolicyRule{APIGroups: []string{k.Version.Group}, Resources: []string{k.Resource().Resource}, Verbs: []string{"list", "watch", "patch"}}
		if covered, missing := validation.Covers(rules, []rbacv1.PolicyRule{needed}); !covered {
			t.Errorf("the operators' rules lack %v", missing)
		}
	}
}

func TestTheRegistryKeepsTheImagesInValues(t *testing.T) {
	image := "images.example.com/nlp/lab:1@sha256:" + strings.Repeat("a", 64)
	values := "{registry: {enabled: true, host: images.example.com, plainHTTP: true, storage: {size: 1Gi}}, lightVMs: {machineImage: " + image + "}}"
	if text, _ := yaml.Marshal(embedded(t, values, "registry")); !strings.Contains(string(text), "--keep-image="+image+"\n") {
		t.Errorf("the registry's arguments lack the image: %s", text)
	}
}

func TestTheRegistryMayListEveryWorkload(t *testing.T) {
	var role rbacv1.ClusterRole
	for _, o := range embedded(t, "registry: {enabled: true}", "registry-rbac") {
		if o.GetKind() == "ClusterRole" && o.GetName() == "muster-registry" {
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &role); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, r := range cluster.Workloads() {
		needed := rbacv1.PolicyRule{APIGroups: []string{r.Group}, Resources: []string{r.Resource}, Verbs: []string{"list"}}
		if covered, missing := validation.Covers(role.Rules, []rbacv1.PolicyRule{needed}); !covered {
			t.Errorf("the registry's rules lack %v", missing)
		}
	}
}

func TestThePolicyProtectsTheSubmitterOfEveryKind(t *testing.T) {
	text, _ := yaml.Marshal(embedded(t, "api: {enabled: true}", "submitted-by")[0].Object["spec"].(map[string]any)["matchConstraints"])
	for _, k := range jobview.All {
		if !strings.Contains(string(text), "- "+k.Resource().Resource+"\n") {
			t.Errorf("the policy lacks %s", k.API)
		}
	}
}

func TestTheChartPublishesTheSettingsOfTheCLI(t *testing.T) {
	text, _ := yaml.Marshal(embedded(t, "schedulerName: batch", "scheduler-visibility"))
	for _, want := range []string{"namespace: kube-public", "schedulerName: batch", "image: muster.local/muster:local"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("got %s, want %s", text, want)
		}
	}
}
