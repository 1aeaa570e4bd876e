package chart

import (
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"

	config "muster.sh/muster/api/config/v1alpha1"
)

// The cluster-wide permissions of a component depend on its configuration. Helm derives them from the values, and this
// file derives them from the configuration for installations without Helm. Tests check that both agree.

// SchedulerRules returns the RBAC rules that muster-scheduler needs with the given configuration.
func SchedulerRules(c *config.SchedulerConfiguration) []rbacv1.PolicyRule {
	rules := SchedulerClusterRules()
	if c.Autoscaling.Request != config.NoRequest {
		rules = append(rules, SchedulerAutoscalingRules()...)
	}
	if c.PrePull.Enabled {
		rules = append(rules, parse[[]rbacv1.PolicyRule](schedulerPrePullRules)...)
	}
	if c.Colocation.Lending || c.Colocation.Enabled {
		rules = append(rules, parse[[]rbacv1.PolicyRule](schedulerLendingRules)...)
	}
	if c.ReplacesVolcano() {
		rules = append(rules, SchedulerVolcanoRules()...)
	}
	return rules
}

// OperatorsRules returns the RBAC rules that muster-operators needs with the given configuration.
func OperatorsRules(c *config.OperatorsConfiguration) []rbacv1.PolicyRule {
	rules := OperatorsJobRules()
	if c.Spark.ReadSparkConfigMaps {
		rules = append(rules, parse[[]rbacv1.PolicyRule](operatorsConfigMapRules)...)
	}
	if !c.Spark.RestrictSparkConf {
		rules = append(rules, OperatorsSecretRules()...)
	}
	if slices.Contains(c.Controllers, config.TensorFlowController) {
		rules = append(rules, OperatorsTensorFlowRules()...)
	}
	if slices.Contains(c.Controllers, config.LifecycleController) {
		rules = append(rules, OperatorsLifecycleRules()...)
	}
	if slices.Contains(c.Controllers, config.NotebookController) {
		rules = append(rules, OperatorsNotebookRules()...)
	}
	if slices.Contains(c.Controllers, config.MicroserviceController) {
		rules = append(rules, OperatorsMicroserviceRules()...)
	}
	if slices.Contains(c.Controllers, config.LightVMController) {
		rules = append(rules, OperatorsLightVMRules()...)
	}
	if slices.Contains(c.Controllers, config.AlertsController) {
		rules = append(rules, OperatorsAlertsRules()...)
	}
	if c.Spark.Ingress.URLFormat != "" || c.Spark.Ingress.OfPorts {
		rules = append(rules, OperatorsIngressRules()...)
	}
	rules = append(rules, OperatorsGlobalRules()...)
	if c.PrePull.Enabled {
		rules = append(rules, parse[[]rbacv1.PolicyRule](operatorsPrePullRules)...)
	}
	if c.Quarantine.Enabled {
		rules = append(rules, parse[[]rbacv1.PolicyRule](operatorsQuarantineRules)...)
	}
	return rules
}

// APIRules returns the RBAC rules that muster-api needs, including the rules to impersonate the given groups.
func APIRules(impersonateGroups ...string) []rbacv1.PolicyRule {
	rules := APIClusterRules()
	if len(impersonateGroups) == 0 {
		return rules
	}
	return append(append(rules, parse[[]rbacv1.PolicyRule](apiImpersonationRules)...), rbacv1.PolicyRule{
		APIGroups: []string{""}, Resources: []string{"groups"}, ResourceNames: impersonateGroups, Verbs: []string{"impersonate"},
	})
}
