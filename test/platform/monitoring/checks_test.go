package monitoring

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"muster.sh/muster/test/testcluster"
)

// responseCounts are a new version's response counters, as Traefik and Envoy export them. A series that never had a
// value does not exist.
var responseCounts = map[string]struct {
	codes map[string]string
	part  any // the fraction of successful responses, or nil without data
}{
	"only successes":         {map[string]string{"2": "0+60x10"}, 1},
	"only errors":            {map[string]string{"5": "0+60x10"}, 0},
	"25% errors":             {map[string]string{"2": "0+30x10", "4": "0+15x10", "5": "0+15x10"}, 0.75},
	"errors have stopped":    {map[string]string{"2": "0+60x10", "5": "7x10"}, 1},
	"no requests":            {nil, nil},
	"only earlier successes": {map[string]string{"2": "7x10"}, nil},
	"only earlier errors":    {map[string]string{"5": "7x10"}, nil},
}

// TestChecksDistinguishGoodAndBadVersions evaluates the chart's canary checks with a real Prometheus.
func TestChecksDistinguishGoodAndBadVersions(t *testing.T) {
	text, err := os.ReadFile("../../../charts/muster/values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var values struct {
		Microservices struct {
			Prometheus struct {
				Checks map[string]struct{ Query string }
			}
		}
	}
	if err := yaml.Unmarshal(text, &values); err != nil {
		t.Fatal(err)
	}
	const route = "httproute-team-shop-gw-muster-web-ep-http-0-cf99cd1374e6056a6755-svc-"
	traefik := func(service string) string {
		return `traefik_service_requests_total{service="` + service + `@kubernetesgateway",code="C00"}`
	}
	envoy := func(cluster string) string {
		return `envoy_cluster_upstream_rq_xx{envoy_cluster_name="httproute/team/shop/rule/0` + cluster + `",envoy_response_code_class="C"}`
	}
	series := []struct{ check, canary, stable string }{
		{"traefik", traefik("team-shop-next-http-8080"), traefik("team-shop-http-8080")},
		{"traefik", traefik(route + "team-shop-next-1"), traefik(route + "team-shop-0")},
		{"envoy", envoy("/backend/1"), envoy("/backend/0")},
	}
	spoken := strings.NewReplacer("{{namespace}}", "team", "{{name}}", "shop", "{{service}}", "shop-next", "{{backend}}", "/backend/1", "{{seconds}}", "120")
	var tests []any
	for _, s := range series {
		for name, of := range responseCounts {
			// The errors of the old version must not affect the result.
			input, samples := []any{map[string]any{"series": strings.Replace(s.stable, `"C`, `"5`, 1), "values": "0+60x10"}}, []any{}
			for code, counts := range of.codes {
				input = append(input, map[string]any{"series": strings.Replace(s.canary, `"C`, `"`+code, 1), "values": counts})
			}
			if of.part != nil {
				samples = append(samples, map[string]any{"labels": "{}", "value": of.part})
			}
			// Treat NaN like a missing series.
			query := "(" + spoken.Replace(values.Microservices.Prometheus.Checks[s.check].Query) + ") >= 0"
			tests = append(tests, map[string]any{
				"name": s.canary + ": " + name, "interval": "1m", "input_series": input,
				"promql_expr_test": []any{map[string]any{"expr": query, "eval_time": "5m", "exp_samples": samples}},
			})
		}
	}
	file, err := yaml.Marshal(map[string]any{"evaluation_interval": "1m", "tests": tests})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "checks.yaml")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	output, err := exec.CommandContext(t.Context(), filepath.Join(testcluster.Prometheus(t), "promtool"), "test", "rules", path).CombinedOutput()
	if err != nil || len(values.Microservices.Prometheus.Checks) != 2 {
		t.Errorf("%d tests: %v\n%s", len(tests), err, output)
	}
}
