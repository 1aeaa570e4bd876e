package chart_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/internal/dev/chartrender"
)

// renderNetwork returns the rendered objects and the objects of the setup Jobs as JSON, by "KIND/NAME".
func renderNetwork(t *testing.T, set ...string) map[string]string {
	t.Helper()
	out, err := helm(t, append([]string{image}, set...)...)
	if err != nil {
		t.Fatal(err)
	}
	objects, texts := objectsOf(t, out), map[string]string{}
	applied, err := chartrender.ReplaceSetup(objects)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range append(objects, applied...) {
		text, err := json.Marshal(o.Object)
		if err != nil {
			t.Fatal(err)
		}
		texts[o.GetKind()+"/"+o.GetName()] = string(text)
	}
	return texts
}

func TestGatewayValues(t *testing.T) {
	const console = `api={"enabled":true,"publicURL":"https://muster.example.com","httpRoute":{"enabled":true}}`
	for name, tc := range map[string]struct {
		set []string
		// want maps an object to a part of its JSON. An empty part means that the object must not exist.
		want map[string]string
	}{
		"two values": {[]string{`gateway.enabled=true`, `loadBalancer.addresses=["192.0.2.1 - 192.0.2.9","192.0.2.10","2001:db8::/120"]`}, map[string]string{
			"Secret/r-gateway-self-signed": "tls.key", "Gateway/r-gateway": "r-gateway-self-signed", "HTTPRoute/r-api": "",
			"IPAddressPool/default": `["192.0.2.1-192.0.2.9","192.0.2.10/32","2001:db8::/120"]`, "L2Advertisement/default": "default",
			"BGPAdvertisement/default": "", "ConfigMap/r-operators": `name: r-gateway\n`,
		}},
		"cert-manager, the console and another default Gateway": {[]string{
			`gateway={"enabled":true,"namespaceLabels":{"public":true},"tls":{"issuerRef":{"name":"ca"},"dnsNames":["*.example.org"]}}`,
			console, `microservices.gateway={"namespace":"infra","name":"web"}`, `metrics.serviceMonitor.enabled=true`,
		}, map[string]string{
			"Certificate/r-gateway": `"dnsNames":["*.example.org","muster.example.com"],"issuerRef":{"name":"ca"},"secretName":"r-gateway-tls"`,
			"Gateway/r-gateway":     `{"public":"true"}}}},"name":"https","port":443,"protocol":"HTTPS","tls":{"certificateRefs":[{"name":"r-gateway-tls"}]`,
			"HTTPRoute/r-api":       `{"name":"r-gateway","sectionName":"https"}`, "Secret/r-gateway-self-signed": "",
			"ConfigMap/r-operators": `name: web\n`, "ServiceMonitor/r-gateway": `"honorLabels":true`, "Namespace/r-metallb": "",
		}},
		"BGP": {[]string{`loadBalancer={"addresses":["198.51.100.0/28"],"peers":[{"peerAddress":"192.0.2.1","peerASN":4200000000,"myASN":1}]}`}, map[string]string{
			"BGPPeer/peer-0": `"peerASN":4200000000`, "BGPAdvertisement/default": "default", "L2Advertisement/default": "", "Gateway/r-gateway": "",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			objects := renderNetwork(t, tc.set...)
			for object, want := range tc.want {
				if got := objects[object]; !strings.Contains(got, want) || want == "" && got != "" {
					t.Errorf("%s is %s, want %q", object, got, want)
				}
			}
		})
	}
}

func TestTheChartRefusesInvalidGatewayValues(t *testing.T) {
	for set, want := range map[string]string{
		`loadBalancer.addresses=["192.0.2.9-192.0.2.1"]`:                      "invalid loadBalancer.addresses entry",
		`loadBalancer.addresses=["192.0.2.1-50"]`:                             "invalid loadBalancer.addresses entry",
		`loadBalancer.addresses=["192.0.2.0/33"]`:                             "invalid loadBalancer.addresses entry",
		`loadBalancer.addresses=["192.0.2.7/28","192.0.2.15"]`:                "192.0.2.7/28 overlaps 192.0.2.15",
		`loadBalancer={"addresses":["192.0.2.1"],"peers":["192.0.2.2"]}`:      "invalid loadBalancer.peers[0]",
		`gateway={"enabled":true,"tls":{"issuerRef":{"name":"letsencrypt"}}}`: "gateway.tls.dnsNames is empty",
		`gateway={"enabled":true,"readTimeout":"1d"}`:                         "invalid gateway.readTimeout",
		`microservices.prometheus.url="prometheus:9090"`:                      "invalid microservices.prometheus.url",
		`microservices.prometheus.onMissingData="pause"`:                      "use Pause or Continue",
		`microservices.prometheus.checks.envoy.onMissingData="pause"`:         "checks.envoy.onMissingData",
	} {
		if _, err := helm(t, image, set); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", set, err, want)
		}
	}
}

func TestTheChartSkipsServedGatewayCRDs(t *testing.T) {
	out, err := runHelm(t, "template", "r", ".", "--kube-version=1.34.0", "--set-json", image, "--set", "gateway.enabled=true",
		"--api-versions=gateway.networking.k8s.io/v1/HTTPRoute", "--show-only=templates/gateway.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(out), "name: httproutes.gateway") || !strings.Contains(string(out), "name: gateways.gateway") {
		t.Error("want the CRD of Gateways, and not the CRD of HTTPRoutes")
	}
}

// Across namespaces, Traefik and MetalLB may write only status and events, and only Traefik may read Secrets.
func TestTraefikAndMetalLBHaveNoExcessPermissions(t *testing.T) {
	objects, err := chartrender.ReplaceSetup(embedded(t, "{crds: {enabled: false}, gateway: {enabled: true}, loadBalancer: {addresses: [192.0.2.0/28]}}", "gateway", "load-balancer"))
	if err != nil {
		t.Fatal(err)
	}
	roles := slices.DeleteFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() != "ClusterRole" })
	if len(roles) != 3 {
		t.Fatalf("got %d ClusterRoles, want 3", len(roles))
	}
	for _, object := range roles {
		var role rbacv1.ClusterRole
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &role); err != nil {
			t.Fatal(err)
		}
		for _, rule := range role.Rules {
			writes := slices.ContainsFunc(rule.Verbs, func(verb string) bool { return verb != "get" && verb != "list" && verb != "watch" })
			for _, resource := range rule.Resources {
				if resource == "*" || resource == "secrets" && role.Name != "muster-gateway" ||
					writes && resource != "events" && !strings.HasSuffix(resource, "/status") {
					t.Errorf("%s may %v %s", role.Name, rule.Verbs, resource)
				}
			}
		}
	}
}
