package chart

import (
	"embed"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"

	config "muster.sh/muster/api/config/v1alpha1"
)

//go:embed files/*-rules.yaml
var ruleFiles embed.FS

// Rules returns the RBAC rules in files/NAME-rules.yaml for each name.
func Rules(names ...string) (rules []rbacv1.PolicyRule) {
	for _, name := range names {
		rules = append(rules, read[[]rbacv1.PolicyRule](ruleFiles, "files/"+name+"-rules.yaml")...)
	}
	return rules
}

// Helm derives the permissions of a component from the values. "muster doctor" sees only the configuration, and uses the following
// functions. Tests check that both agree.

// SchedulerRules returns the cluster-wide rules that muster-scheduler needs.
func SchedulerRules(c *config.SchedulerConfiguration) []rbacv1.PolicyRule {
	return slices.Concat(Rules("scheduler-cluster"),
		rulesIf(c.Autoscaling.Request != config.NoRequest, "scheduler-autoscaling"),
		rulesIf(c.PrePull.Enabled, "scheduler-pre-pull"),
		rulesIf(c.Colocation.Lending || c.Colocation.Enabled, "scheduler-lending"),
		rulesIf(c.ReplacesVolcano(), "scheduler-volcano"))
}

// OperatorsRules returns the rules that muster-operators needs in each namespace that it watches, and in the whole cluster.
func OperatorsRules(c *config.OperatorsConfiguration) (watched, global []rbacv1.PolicyRule) {
	watched = slices.Concat(Rules("operators-cluster"),
		rulesIf(!c.Spark.RestrictSparkConf, "operators-secret"), rulesIf(c.Spark.ReadSparkConfigMaps, "operators-config-map"))
	for _, controller := range []config.Controller{
		config.TensorFlowController, config.LifecycleController, config.NotebookController, config.MicroserviceController,
		config.LightVMController, config.AlertsController,
	} {
		watched = append(watched, rulesIf(slices.Contains(c.Controllers, controller), "operators-"+string(controller))...)
	}
	watched = append(watched, rulesIf(c.Spark.Ingress.URLFormat != "" || c.Spark.Ingress.OfPorts, "operators-ingress")...)
	return watched, slices.Concat(Rules("operators-global"),
		rulesIf(c.PrePull.Enabled, "operators-pre-pull"), rulesIf(c.Quarantine.Enabled, "operators-quarantine"))
}

func rulesIf(needed bool, name string) []rbacv1.PolicyRule {
	if !needed {
		return nil
	}
	return Rules(name)
}
