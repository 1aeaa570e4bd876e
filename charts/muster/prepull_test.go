package chart_test

import (
	"reflect"
	"strings"
	"testing"

	config "muster.sh/muster/api/config/v1alpha1"
	chart "muster.sh/muster/charts/muster"
)

func TestPrePullIsOptionalAndNeedsTheOperators(t *testing.T) {
	const rule = "resources: [imagepulls"
	if out, err := helm(t, image); err != nil || strings.Contains(string(out), rule) {
		t.Errorf("the permissions are rendered by default, or rendering fails: %v", err)
	}
	if _, err := helm(t, image, "prePull.enabled=true", "operators.enabled=false"); err == nil || !strings.Contains(err.Error(), "operators.enabled") {
		t.Errorf("without the operators, the error is %v", err)
	}
	out, err := helm(t, image, "prePull.enabled=true", "prePull.maxPullsPerQueue=3")
	if err != nil || strings.Count(string(out), rule) != 3 || !strings.Contains(string(out), "maxPullsPerQueue: 3") {
		t.Errorf("the permissions or the limit are missing: %v", err)
	}
	r := render(t, "prePull.enabled=true")
	c, err := config.ParseScheduler([]byte(r.settings.Data["scheduler.yaml"]))
	if err != nil || !c.PrePull.Enabled || !reflect.DeepEqual(r.clusterRole.Rules, chart.SchedulerRules(c)) {
		t.Errorf("the scheduler's configuration %+v does not enable pre-pull, or does not match its rules: %v", c, err)
	}
}
