package chart_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"
)

// valuePaths returns the sorted paths of all keys, at any depth.
func valuePaths(prefix string, values map[string]any) (paths []string) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		nested, _ := values[key].(map[string]any)
		paths = append(append(paths, prefix+key), valuePaths(prefix+key+".", nested)...)
	}
	return paths
}

func readFile(t *testing.T, file string) []byte {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestTheCopyOfTheDefaultsIsCurrent(t *testing.T) {
	values := valuesOf(t)
	sum := sha256.Sum256([]byte(strings.Join(valuePaths("", values), "\n")))
	digest := fmt.Sprintf("sha256-%x", sum[:6])
	values["valuesDigest"] = digest
	defaults, err := yaml.Marshal(values)
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string][]byte{
		"values.yaml":         regexp.MustCompile(`(?m)^valuesDigest: .*$`).ReplaceAll(readFile(t, "values.yaml"), []byte("valuesDigest: "+digest)),
		"files/defaults.yaml": append([]byte("# Generated from values.yaml by \"make generate\". See templates/_defaults.tpl.\n"), defaults...),
	} {
		if *update {
			if err := os.WriteFile(file, want, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if !bytes.Equal(readFile(t, file), want) {
			t.Errorf("%s is outdated: run make generate", file)
		}
	}
}

func TestEveryTemplateAddsTheDefaultsFirst(t *testing.T) {
	const include = `{{- include "muster.defaults" . -}}`
	files, err := filepath.Glob("templates/[^_]*")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no templates: %v", err)
	}
	for _, file := range files {
		if !bytes.HasPrefix(readFile(t, file), []byte(include)) {
			t.Errorf("%s must start with %s", file, include)
		}
	}
}

// chartWithValues returns a copy of the chart with another values.yaml. Helm renders such a chart for --reuse-values.
func chartWithValues(t *testing.T, values []byte) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(".")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "values.yaml"), values, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func renderChart(t *testing.T, dir, set string) string {
	t.Helper()
	// The session key would be random. The memory request is the only default that has changed: Helm keeps its old value.
	const fixed = "image.repository=muster,crds.enabled=false,api.sessionSecretName=session,api.resources.requests.memory=256Mi"
	out, err := runHelm(t, "template", "r", dir, "--kube-version", "1.34.0", "--set", fixed, "--set", set)
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

func TestReusedValuesRenderLikeANewInstallation(t *testing.T) {
	files, err := filepath.Glob("../../test/release/stored/testdata/*/values.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no values of earlier releases: %v", err)
	}
	charts := map[string]string{}
	for _, file := range files {
		charts[file] = chartWithValues(t, readFile(t, file))
	}
	for name, set := range map[string]string{
		"no component": "replicas=2",
		"node":         "node.enabled=true",
		"network":      "node.enabled=true,node.network=enforce,node.vfs=functions,node.addresses=true,node.dra=all",
		"VMs":          "lightVMs.machineImage=machine:1",
		"services":     "microservices.gateway.name=web,microservices.gateway.namespace=infra",
		"API":          "api.enabled=true,api.oidc.issuerURL=https://issuer.example.com",
		"publishing": "api.enabled=true,api.publicURL=https://muster.example.com,api.ingress.enabled=true," +
			"api.httpRoute.enabled=true,api.httpRoute.parentRefs[0].name=web",
		"logs":           "api.enabled=true,logs.enabled=true",
		"history server": "historyServer.enabled=true,historyServer.image=spark,historyServer.logDirectory=s3a://events",
		"metrics":        "metrics.serviceMonitor.enabled=true,metrics.rules.enabled=true,metrics.dashboard.enabled=true",
		"alerts":         "metrics.store.enabled=true,alerts.enabled=true",
		"colocation":     "colocation.enabled=true",
		"mirror":         "mirror.enabled=true,mirror.secretName=shared",
		"registry":       "registry.enabled=true,registry.host=images.example.com,registry.secretName=keys,registry.caBundle=ca",
		"queue policy":   "enforceQueues=true,config.queues.bindNamespaces=true",
		"false, zero and empty values": "visibility.enabled=false,node.enabled=true,node.gpus=false,api.enabled=true,api.database.days=0," +
			"notebooks.idleTimeout=,lightVMs.runtimeClass.create=false",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := renderChart(t, ".", set)
			for file, dir := range charts {
				if diff := cmp.Diff(want, renderChart(t, dir, set)); diff != "" {
					t.Errorf("with %s (-new +reused):\n%s", file, diff)
				}
			}
		})
	}
}

func TestNullRemovesADefault(t *testing.T) {
	const set = "api.enabled=true,api.kernels.python3=null,api.resources.limits=null"
	reused := chartWithValues(t, readFile(t, "../../test/release/stored/testdata/0fb997f/values.yaml"))
	for _, dir := range []string{".", reused} {
		if out := renderChart(t, dir, set); strings.Contains(out, "python3") || strings.Contains(out, "GOMEMLIMIT") {
			t.Errorf("the chart in %s restores a default that was set to null", dir)
		}
	}
}
