package chart_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	chart "muster.sh/muster/charts/muster"
)

func TestTheChartDeploysLogStorageIfEnabled(t *testing.T) {
	if r := renderPart(t, "log-collector", `logs=null`); r.daemons.Name != "" { // as in the values of an older chart
		t.Errorf("without values, the chart creates %s", r.daemons.Name)
	}
	if _, err := helm(t, image, `logs.enabled=true`); err == nil || !strings.Contains(err.Error(), "set api.enabled=true") {
		t.Errorf("logs without muster-api: unexpected error %v", err)
	}
	set := []string{`api.enabled=true`, `logs.enabled=true`}
	collector, store, api := renderPart(t, "log-collector", set...), renderPart(t, "logs", set...), renderPart(t, "api", set...)
	const at = "http://r-logs.ns.svc:9428"
	if !slices.Contains(api.deployment.Spec.Template.Spec.Containers[0].Args, "--log-store="+at) {
		t.Errorf("muster-api runs with %v", api.deployment.Spec.Template.Spec.Containers[0].Args)
	}
	if args := collector.daemons.Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, "--store="+at) {
		t.Errorf("the collector runs with %v", args)
	}
	reused := renderPart(t, "log-collector", append(slices.Clone(set), `logs.collectorImage="vlagent:1"`)...)
	if got := reused.daemons.Spec.Template.Spec.Containers[0].Image; got != api.deployment.Spec.Template.Spec.Containers[0].Image {
		t.Errorf("with the values of an earlier release, the collector has the image %s", got)
	}
	if !reflect.DeepEqual(collector.clusterRole.Rules, chart.Rules("log-collector")) {
		t.Errorf("the collector may do %v", collector.clusterRole.Rules)
	}
	if store.service.Name != "r-logs" || store.service.Spec.Ports[0].Port != 9428 || !reflect.DeepEqual(store.service.Spec.Selector, store.deployment.Spec.Template.Labels) {
		t.Errorf("the store is at %+v", store.service)
	}
	var from []map[string]string
	for _, peer := range store.policy.Spec.Ingress[0].From {
		from = append(from, peer.PodSelector.MatchLabels)
	}
	if want := []map[string]string{api.deployment.Spec.Template.Labels, collector.daemons.Spec.Template.Labels}; !reflect.DeepEqual(from, want) {
		t.Errorf("the store is reached from %v, not %v", from, want)
	}

	own := append(slices.Clone(set), `logs.url="http://logs.monitoring:9428/"`)
	if r := renderPart(t, "logs", own...); r.deployment.Name != "" || r.claim.Name != "" {
		t.Errorf("the chart creates %s although an external store is set", r.deployment.Name)
	}
	if r := renderPart(t, "log-collector", own...); !slices.Contains(r.daemons.Spec.Template.Spec.Containers[0].Args, "--store=http://logs.monitoring:9428") {
		t.Errorf("the collector runs with %v", r.daemons.Spec.Template.Spec.Containers[0].Args)
	}
}

func TestTheChartRefusesADailyLimitThatTheCollectorCannotRead(t *testing.T) {
	for limit, isValid := range map[string]bool{`"2GiB"`: true, `"1.5gb"`: true, `"500Mi"`: true, `5000000`: true, `"2GB/day"`: false, `"lots"`: false} {
		if _, err := helmAs(t, "muster", "muster", image, `api.enabled=true`, `logs.enabled=true`, `logs.dailyLimit=`+limit); (err == nil) != isValid {
			t.Errorf("%s: got the error %v", limit, err)
		}
	}
}
