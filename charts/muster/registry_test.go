package chart_test

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"
)

const withRegistry = `registry={"enabled":true,"host":"images.example.com:8443"}`

func TestTheAPIServerTrustsTheRegistrysCertificate(t *testing.T) {
	r := renderPart(t, "registry", withRegistry)
	pair, err := tls.X509KeyPair(r.secret.Data["tls.crt"], r.secret.Data["tls.key"])
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(r.api.Spec.CABundle)
	if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: r.api.Spec.Service.Name + ".ns.svc"}); err != nil {
		t.Error(err)
	}
}

func TestTheRegistryKeepsItsVolume(t *testing.T) {
	r := renderPart(t, "registry", withRegistry)
	if r.claim.Annotations["helm.sh/resource-policy"] != "keep" || r.deployment.Spec.Strategy.Type != appsv1.RecreateDeploymentStrategyType {
		t.Errorf("the claim has the annotations %v, and the strategy is %v", r.claim.Annotations, r.deployment.Spec.Strategy)
	}
}

func TestTheChartAddsImagesToKubernetesRoles(t *testing.T) {
	roles := renderPart(t, "registry", withRegistry).roles
	for _, name := range []string{"edit", "view"} {
		if !slices.ContainsFunc(roles, func(r rbacv1.ClusterRole) bool {
			return strings.HasSuffix(r.Name, "-"+name) && r.Labels["rbac.authorization.k8s.io/aggregate-to-"+name] == "true"
		}) {
			t.Errorf("no role is aggregated into %s: %+v", name, roles)
		}
	}
}

func TestTheRegistryGetsItsValues(t *testing.T) {
	r := renderPart(t, "registry", withRegistry, `api.enabled=true`, `registry.replicas=2`, `registry.storage.bucket="s3://b?region=r"`,
		`registry.quota=0`, `registry.immutableTags=["v*","stable"]`, `registry.tls.secretName="tls"`, `registry.caConfigMapName="ca"`,
		`registry.caches={"docker.io":{"url":"https://hub.example.com","secretName":"hub"}}`,
		`registry.ingress.enabled=true`, `registry.httpRoute={"enabled":true,"parentRefs":[{"name":"web"}]}`)
	args := r.deployment.Spec.Template.Spec.Containers[0].Args
	for _, want := range []string{
		"--storage=s3://b?region=r", "--quota=0", "--immutable-tags=v*,stable", "--cache=docker.io=https://hub.example.com",
		"--cache-credentials=/etc/muster-registry/caches", "--audit-url=http://r-api.ns.svc",
	} {
		if !slices.Contains(args, want) {
			t.Errorf("%q lacks %s", args, want)
		}
	}
	if r.claim.Name != "" {
		t.Error("a registry with a bucket has a volume")
	}
	if r.ingress.Spec.Rules[0].Host != "images.example.com" || r.route.Spec.Hostnames[0] != "images.example.com" {
		t.Errorf("the Ingress has the rules %v, and the HTTPRoute has the hosts %v", r.ingress.Spec.Rules, r.route.Spec.Hostnames)
	}
}

func TestMicroservicesCannotUseTheRegistrysHost(t *testing.T) {
	if config := renderPart(t, "operators", withRegistry).settings.Data["operators.yaml"]; !strings.Contains(config, "- images.example.com\n") {
		t.Errorf("the host is not reserved:\n%s", config)
	}
}

func TestTheChartRefusesInvalidRegistryValues(t *testing.T) {
	for set, want := range map[string]string{
		`registry.host=""`:                            "invalid registry.host",
		`registry.host="https://example.com"`:         "invalid registry.host",
		`registry.replicas=2`:                         "needs an S3 bucket",
		`registry.storage.bucket="images"`:            "invalid registry.storage.bucket",
		`registry.secretName="missing"`:               "set registry.caBundle",
		`registry.httpRoute.enabled=true`:             "parentRefs is empty",
		`registry.caches={"hub":{"url":"https://h"}}`: "a name with a dot",
		`registry.caches={"a.io":{"secret":"s"}}`:     "'secret'",
	} {
		if _, err := helm(t, image, withRegistry, set); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", set, err, want)
		}
	}
}
