package chart_test

import (
	"slices"
	"testing"
)

func TestTheChartProtectsTheSubmitterWhereItServesTheAPI(t *testing.T) {
	const policy = "r.submitted-by.muster.sh"
	for set, want := range map[string][]string{`api.enabled=true`: {policy, policy, policy}, `api.enabled=false`: nil, `api=null`: nil} {
		if got := renderPart(t, "api", set, `operators.enabled=false`).admissions; !slices.Equal(got, want) {
			t.Errorf("%s: the policy and its two bindings name %v, want %v", set, got, want)
		}
	}
}
