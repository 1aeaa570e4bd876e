package localcluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/dev/chartrender"
)

// The chart's paths and addresses are replaced as text, so a change of the chart must not leave one behind.
func TestMonitoringServersUseOnlyLocalPathsAndAddresses(t *testing.T) {
	b := newBlueprint(t, Spec{Nodes: 1, Operators: &OperatorsSpec{}, Metrics: &MetricsSpec{}})
	for _, server := range b.spec.monitoringServers() {
		objects, err := renderMonitoring()
		if err != nil {
			t.Fatal(err)
		}
		c, err := b.monitoringServer(server, chartrender.ProcessOf(objects, server.object))
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Join(c.args, " ")
		files, _ := filepath.Glob(filepath.Join(b.paths.config(), server.name, "*"))
		for _, file := range files {
			content, _ := os.ReadFile(file)
			text += string(content)
		}
		for _, inPod := range []string{".svc", "/etc/muster", "/var/run/secrets", "=/data"} {
			if len(files) == 0 || strings.Contains(text, inPod) {
				t.Errorf("%s has no files, or uses %s:\n%s", server.name, inPod, text)
			}
		}
	}
	if _, err := b.operators(b.spec.Operators); err != nil {
		t.Fatal(err)
	}
	content, _ := os.ReadFile(b.paths.configFile(OperatorsComponent))
	c, err := config.ParseOperators(content)
	if store := "http://" + b.private(MetricsStoreComponent); err != nil || c.Metrics.URL != store || c.Microservices.Prometheus.URL != store {
		t.Errorf("the operators read %s, error %v", content, err)
	}
}

func TestReadAlerts(t *testing.T) {
	dir := t.TempDir()
	read := func(text string) (config.Alerts, error) {
		for name, content := range map[string]string{"alerts.yaml": text, "hook.url": "http://localhost:8099/a\r\n"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return ReadAlerts(filepath.Join(dir, "alerts.yaml"))
	}
	for channel, want := range map[string]string{
		"webhook: {urlFile: hook.url}":                                  "localhost:8099",
		"slack: {urlFile: hook.url, proxyURL: 'http://127.0.0.1:3128'}": "127.0.0.1:3128",
		"smtp: {server: '127.0.0.1:2525', from: a@b}":                   "127.0.0.1:2525",
	} {
		alerts, err := read("channels: [{name: a, " + channel + "}]")
		if err != nil {
			t.Fatal(err)
		}
		if host, port := serverOf(&alerts.Channels[0]); host+":"+port != want {
			t.Errorf("%s connects to %s:%s, want %s", channel, host, port, want)
		}
	}
	for text, want := range map[string]string{
		"alerts: {}":            `unknown field "alerts"`,
		"channels: [{name: a}]": "channels[0]",
		"channels: [{name: a, wecom: {urlFile: missing}}]": filepath.Join(dir, "missing"),
	} {
		if _, err := read(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", text, err, want)
		}
	}
}
