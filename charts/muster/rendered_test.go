package chart

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestTheChartIsKeptAsHelmRendersIt(t *testing.T) {
	own := []string{`image={"repository":"muster.local/muster","tag":"local"}`, `crds.enabled=false`, `operators.refuseAtAdmission=false`}
	// Local clusters run schedulers as processes of one machine, which cannot share a fixed second port.
	own = append(own, `visibility.port=10263`)
	requireCurrent(t, "rendered.yaml", asRendered, "", own...)
	requireCurrent(t, "collector.yaml", collectorAsRendered, "component: log-collector",
		append(own, `api.enabled=true`, fmt.Sprintf(`logs={"enabled":true,"url":%q}`, collectorStore))...)
	// The disks of development machines are often nearly full.
	requireCurrent(t, "mirror.yaml", mirrorAsRendered, "component: mirror",
		append(own, fmt.Sprintf(`mirror={"enabled":true,"secretName":%q,"cacheSize":"5Gi","minFreePercent":1}`, MirrorName))...)
	requireCurrent(t, "registry.yaml", registryAsRendered, "component: registry", append(own,
		"--api-versions=admissionregistration.k8s.io/v1/MutatingAdmissionPolicy",
		fmt.Sprintf(`registry={"enabled":true,"plainHTTP":true,"host":%q,"secretName":%q,"caBundle":%q}`,
			registryHost, RegistryName, registryCA))...)
	requireCurrent(t, "colocation.yaml", colocationAsRendered, "component: colocation", append(own,
		"--api-versions=admissionregistration.k8s.io/v1/MutatingAdmissionPolicy",
		`colocation={"enabled":true,"allowedSysctls":["net.core.somaxconn","net.ipv4.tcp_tw_reuse"]}`,
		`colocation.lending={"enabled":true,"halfLife":"10s","evictAfter":"10s"}`)...)
	requireCurrent(t, "gateway.yaml", gatewayAsRendered, `templates/(gateway|load-balancer)\.yaml`, append(own,
		fmt.Sprintf(`gateway={"enabled":true,"replicas":1,"image":%q,"tls":{"secretName":%q}}`, TraefikImage, GatewaySecret),
		fmt.Sprintf(`gateway.service.annotations={"metallb.io/loadBalancerIPs":%q}`, GatewayAddress),
		fmt.Sprintf(`loadBalancer={"addresses":[%q],"controllerImage":%q,"speakerImage":%q}`,
			LoadBalancerAddresses, MetalLBControllerImage, MetalLBSpeakerImage))...)
	requireCurrent(t, "metrics.yaml", metricsAsRendered, `component: (metrics-store|vmalert|alertmanager)\n`,
		append(own, `metrics.store.enabled=true`, `alerts.enabled=true`)...)
	for name, file := range map[string]string{"muster-scheduler": "scheduler.yaml", "muster-operators": "operators.yaml"} {
		if p := Programs()[name]; len(p.Args) == 0 || !strings.HasSuffix(p.File, file) || p.Config == "" {
			t.Errorf("%s is started as %+v", name, p)
		}
	}
}

// requireCurrent compares a stored file with the rendered documents that match the regular expression with.
func requireCurrent(t *testing.T, file, kept, with string, set ...string) {
	t.Helper()
	out, err := helmAs(t, "muster", RenderedNamespace, set...)
	if err != nil {
		t.Fatal(err)
	}
	var documents []string
	for _, document := range strings.Split("\n"+string(out), "\n---\n") {
		lines := slices.DeleteFunc(strings.Split(document, "\n"), func(line string) bool {
			return strings.HasPrefix(strings.TrimSpace(line), "#") || strings.TrimSpace(line) == ""
		})
		if len(lines) > 0 && regexp.MustCompile(with).MatchString(document) {
			documents = append(documents, strings.Join(lines, "\n"))
		}
	}
	now := strings.Join(documents, "\n---\n") + "\n"
	if *update {
		if err := os.WriteFile(file, []byte(now), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if now != kept && !*update {
		t.Errorf("%s differs from Helm's output: run make generate", file)
	}
}
