package chart_test

import (
	"slices"
	"strings"
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

var publishedAPI = []string{
	`api.enabled=true`, `api.publicURL="https://Muster.example.com:8443/"`, `api.notebookOrigins="https://*.notebooks.example.com"`,
	`api.ingress.enabled=true`, `api.ingress.className="nginx"`, `api.ingress.tlsSecretName="public"`,
	`api.httpRoute.enabled=true`, `api.httpRoute.parentRefs=[{"namespace":"infra","name":"web","sectionName":"https"}]`,
}

const nginx = "nginx.ingress.kubernetes.io/"

func TestTheIngressAndTheRouteLeadBothHostsToTheAPI(t *testing.T) {
	hosts := []string{"muster.example.com", "*.notebooks.example.com"}
	for set, protocol := range map[string]string{`api.tls.secretName=""`: "HTTP", `api.tls.secretName="internal"`: "HTTPS"} {
		r := renderPart(t, "api", append(slices.Clone(publishedAPI), set, `api.ingress.annotations={"`+nginx+`proxy-body-size":"1g"}`)...)
		port, ingress, route := r.service.Spec.Ports[0].Port, r.ingress.Spec, r.route.Spec
		var routed []string
		for _, rule := range ingress.Rules {
			if backend := rule.HTTP.Paths[0].Backend.Service; backend.Name == r.service.Name && backend.Port.Number == port {
				routed = append(routed, rule.Host)
			}
		}
		if !slices.Equal(routed, hosts) || !slices.Equal(ingress.TLS[0].Hosts, hosts) || ingress.TLS[0].SecretName != "public" ||
			*ingress.IngressClassName != "nginx" {
			t.Errorf("%s: the Ingress is %+v", set, ingress)
		}
		for name, want := range map[string]string{"backend-protocol": protocol, "proxy-buffer-size": "32k", "proxy-body-size": "1g"} {
			if got := r.ingress.Annotations[nginx+name]; got != want {
				t.Errorf("%s: the annotation %s is %q, want %q", set, name, got, want)
			}
		}
		backend := route.Rules[0].BackendRefs[0]
		if !slices.Equal(route.Hostnames, []gatewayv1.Hostname{"muster.example.com", "*.notebooks.example.com"}) ||
			string(backend.Name) != r.service.Name || *backend.Port != port || *route.ParentRefs[0].SectionName != "https" ||
			*route.Rules[0].Timeouts.Request != "0s" {
			t.Errorf("%s: the HTTPRoute is %+v", set, route)
		}
	}
}

func TestTheAPIIsNotPublishedByDefault(t *testing.T) {
	if r := renderPart(t, "api", publishedAPI[:3]...); r.ingress.Name != "" || r.route.Name != "" {
		t.Errorf("the chart creates %+v and %+v", r.ingress, r.route)
	}
}

func TestTheChartRefusesAddressesThatItCannotPublish(t *testing.T) {
	for _, set := range []string{
		`api.publicURL=""`, `api.publicURL="http://muster.example.com"`, `api.publicURL="https://example.com/muster"`,
		`api.notebookOrigins="https://lab-*.example.com"`, `api.httpRoute.parentRefs=[]`,
	} {
		value, _, _ := strings.Cut(set, "=")
		if _, err := helm(t, append(slices.Clone(publishedAPI), image, set)...); err == nil || !strings.Contains(err.Error(), value) {
			t.Errorf("%s: error %v, want an error that names the value", set, err)
		}
	}
}

func TestTheAPIGetsTheOIDCScopes(t *testing.T) {
	r := renderPart(t, "api", `api.enabled=true`, `api.oidc={"issuerURL":"https://login.example.com","scopes":["email","groups"]}`)
	if args := r.deployment.Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, "--oidc-scopes=email,groups") {
		t.Errorf("the arguments are %v", args)
	}
}
