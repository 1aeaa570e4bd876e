package chart_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	config "muster.sh/muster/api/config/v1alpha1"
	chart "muster.sh/muster/charts/muster"
)

func TestQuarantineIsOptionalAndRestricted(t *testing.T) {
	const enabled = "quarantine.enabled=true"
	if out, err := helm(t, image); err != nil || strings.Contains(string(out), "operators-quarantine") {
		t.Errorf("the quarantine is rendered by default, or rendering fails: %v", err)
	}
	for _, invalid := range []string{"operators.enabled=false", "quarantine.minNamespaces=1", `quarantine.window="1d"`} {
		if _, err := helm(t, image, enabled, invalid); err == nil || !strings.Contains(err.Error(), "quarantine") {
			t.Errorf("%s: the error is %v", invalid, err)
		}
	}
	r := renderPart(t, "operators", enabled, `quarantine.probe.limits={"nvidia.com/gpu":8}`)
	c, err := config.ParseOperators([]byte(r.settings.Data["operators.yaml"]))
	if err != nil || !c.Quarantine.Enabled || c.Quarantine.Probe.Image != r.deployment.Spec.Template.Spec.Containers[0].Image {
		t.Fatalf("got the configuration %+v, error %v", c, err)
	}
	if !reflect.DeepEqual(r.clusterRole.Rules, slices.Concat(chart.OperatorsRules(c))) || !reflect.DeepEqual(r.role.Rules, append(chart.Rules("operators-namespace"), chart.Rules("operators-quarantine-namespace")...)) {
		t.Error("the rules do not match the configuration")
	}
	out, err := helm(t, image, "operators.config."+enabled)
	if err != nil || !strings.Contains(string(out), "== 'system:serviceaccount:"+r.account.Namespace+":"+r.account.Name+"'") {
		t.Errorf("no policy restricts the operators: %v", err)
	}
}
