package localcluster

import (
	"reflect"
	"slices"
	"testing"

	chart "muster.sh/muster/charts/muster"
)

func TestSchedulerPermissionsMatchChart(t *testing.T) {
	const header = "apiVersion: config.muster.sh/v1alpha1\nkind: SchedulerConfiguration\n"
	least := chart.SchedulerClusterRules()
	asking := slices.Concat(least, chart.SchedulerAutoscalingRules())
	for configuration, want := range map[string]any{
		"":     least,
		header: least,
		header + "autoscaling: {markPods: true}\n":           least,
		header + "autoscaling: {request: None}\n":            least,
		header + "autoscaling: {request: CapacityBuffer}\n":  asking,
		header + "placement: {strategy: Spread}\n":           least,
		header + "additionalSchedulerNames: [volcano]\n":     slices.Concat(least, chart.SchedulerVolcanoRules()),
		header + "autoscaling: {request: CapacityBuffers}\n": nil,
	} {
		got, err := schedulerRules(configuration, &Spec{})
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
	jobs, global := slices.Concat(chart.OperatorsJobRules(), chart.OperatorsSecretRules()), chart.OperatorsGlobalRules()
	all := slices.Concat(jobs, chart.OperatorsTensorFlowRules(), chart.OperatorsLifecycleRules(), chart.OperatorsNotebookRules(), chart.OperatorsMicroserviceRules(), chart.OperatorsLightVMRules(),
		chart.OperatorsAlertsRules(), global)
	for configuration, want := range map[string]any{
		"":                                all,
		simulatedDrivers:                  all,
		header + "controllers: [spark]\n": slices.Concat(jobs, global),
		header + "controllers: [spark]\nspark: {ingress: {ofPorts: true, urlFormat: '{{$appName}}.a.b'}}\n": slices.Concat(jobs, chart.OperatorsIngressRules(), global),
		header + "controllers: [sparks]\n": nil,
	} {
		got, err := operatorsConfig(configuration, &Spec{})
		if want == nil {
			if err == nil {
				t.Errorf("%q was accepted", configuration)
			}
			continue
		}
		if err != nil || !reflect.DeepEqual(any(chart.OperatorsRules(got)), want) {
			t.Errorf("%q: %v, error %v", configuration, got, err)
		}
	}
}
