package chart_test

import (
	"slices"
	"testing"

	config "muster.sh/muster/api/config/v1alpha1"
)

func TestServicesCannotTakeTheHostsOfTheAPI(t *testing.T) {
	r := renderPart(t, "operators", `api.enabled=true`, `api.publicURL="https://Muster.example.com:8443/"`, `api.notebookOrigins="https://*.notebooks.example.com"`)
	c, err := config.ParseOperators([]byte(r.settings.Data["operators.yaml"]))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := c.Microservices.ReservedHosts, []string{"muster.example.com", "*.notebooks.example.com"}; !slices.Equal(got, want) {
		t.Errorf("the reserved hosts are %v, want %v", got, want)
	}
}
