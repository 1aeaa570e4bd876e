package chart_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/dev/chartrender"
	"muster.sh/muster/internal/dev/metricstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

const (
	ownStore      = `metrics.store.enabled=true`
	ownPrometheus = `metrics.url="http://prometheus.monitoring:9090/"`
	withAlerts    = `alerts.enabled=true`
)

func (r *rendered) operatorsConfig(t *testing.T) *config.OperatorsConfiguration {
	t.Helper()
	c, err := config.ParseOperators([]byte(r.settings.Data["operators.yaml"]))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (r *rendered) args() []string { return r.deployment.Spec.Template.Spec.Containers[0].Args }

func TestOneSettingNamesTheMetricsStoreForAllComponents(t *testing.T) {
	for set, want := range map[string]string{ownStore: "http://r-metrics-store.ns.svc:8428", ownPrometheus: "http://prometheus.monitoring:9090"} {
		if c := renderPart(t, "operators", set).operatorsConfig(t); c.Metrics.URL != want || c.Microservices.Prometheus.URL != want {
			t.Errorf("%s: the operators query %q and %q", set, c.Metrics.URL, c.Microservices.Prometheus.URL)
		}
		if args := renderPart(t, "api", set, `api.enabled=true`).args(); !slices.Contains(args, "--prometheus="+want) {
			t.Errorf("%s: muster-api runs with %v", set, args)
		}
	}
	c := renderPart(t, "operators", ownStore, `microservices.prometheus.url="http://other"`).operatorsConfig(t)
	if c.Microservices.Prometheus.URL != "http://other" || len(c.Microservices.Prometheus.Checks) == 0 {
		t.Errorf("rollouts are checked with %+v", c.Microservices.Prometheus)
	}
}

func TestOnlyMusterReachesTheMonitoringServers(t *testing.T) {
	for part, want := range map[string][]string{
		"metrics-store": {"api", "operators", "vmalert"}, "vmalert": {"metrics-store"}, "alertmanager": {"operators", "vmalert", "metrics-store"},
	} {
		r := renderPart(t, part, ownStore, withAlerts)
		var from []string
		for _, peer := range r.policy.Spec.Ingress[0].From {
			if peer.NamespaceSelector == nil {
				from = append(from, peer.PodSelector.MatchLabels["app.kubernetes.io/component"])
			}
		}
		if !slices.Equal(from, want) || !reflect.DeepEqual(r.policy.Spec.PodSelector.MatchLabels, r.deployment.Spec.Template.Labels) {
			t.Errorf("%s has the policy %+v", part, r.policy.Spec)
		}
		if grants(r.clusterRole.Rules, "", "nodes/proxy", "get") || (r.claim.Name == "") != (part == "vmalert") {
			t.Errorf("%s has the claim %q and the permissions %v", part, r.claim.Name, r.clusterRole.Rules)
		}
	}
}

func TestChannelsReadTheirSecretsFromFiles(t *testing.T) {
	r := renderPart(t, "operators", ownStore, withAlerts, `api.publicURL="https://muster.example.com"`, `alerts.channels=[
		{"name":"mail","default":true,"smtp":{"server":"m:587","from":"Muster <a@b.c>","username":"u","passwordSecret":{"name":"s","key":"p"}}},
		{"name":"chat","wecom":{"urlSecret":{"name":"s","key":"u"}}}]`)
	want := config.Alerts{
		AlertmanagerURL: "http://r-alertmanager.ns.svc:9093", RulesPort: 10266, ConsoleURL: "https://muster.example.com",
		MaxRules: 100, MaxNotificationsPerHour: 120, MailDomains: []string{},
		Administrators: config.AlertReceivers{Recipients: []string{}, Channels: []string{}},
		Channels: []config.AlertChannel{
			{Name: "mail", Default: true, SMTP: &config.AlertSMTP{
				Server: "m:587", From: "Muster <a@b.c>", Username: "u", PasswordFile: "/etc/muster-alerts/mail/password",
			}},
			{Name: "chat", WeCom: &config.AlertEndpoint{URLFile: "/etc/muster-alerts/chat/url"}},
		},
	}
	if got := r.operatorsConfig(t).Alerts; !reflect.DeepEqual(got, want) {
		t.Errorf("the operators read\n%+v, want\n%+v", got, want)
	}
	pod := r.deployment.Spec.Template.Spec
	var files []string
	for _, s := range pod.Volumes[0].Projected.Sources {
		item := s.Secret.Items[0]
		files = append(files, fmt.Sprintf("%s.%s %s/%s %t", s.Secret.Name, item.Key, pod.Containers[0].VolumeMounts[1].MountPath, item.Path, *s.Secret.Optional))
	}
	if !slices.Equal(files, []string{"s.p /etc/muster-alerts/mail/password true", "s.u /etc/muster-alerts/chat/url true"}) {
		t.Errorf("the pod has the files %q", files)
	}
}

func TestAlertsUseAnExistingPrometheusAndAlertmanager(t *testing.T) {
	set := []string{ownPrometheus, withAlerts, `alerts.alertmanagerURL="http://am:9093"`, `alerts.prometheusRule={"enabled":true,"labels":{"a":"b"}}`}
	r := renderPart(t, "operators", set...)
	got, want := r.operatorsConfig(t).Alerts, &config.AlertPrometheusRule{Namespace: "ns", Name: "r-alert-rules", Labels: map[string]string{"a": "b"}}
	if got.AlertmanagerURL != "http://am:9093" || got.RulesPort != 0 || !reflect.DeepEqual(got.PrometheusRule, want) ||
		!grants(r.role.Rules, "monitoring.coreos.com", "prometheusrules", "patch") {
		t.Errorf("the operators read %+v, and may do %v", got, r.role.Rules)
	}
	out, err := helm(t, append(set, image, `metrics.serviceMonitor.enabled=true`)...)
	if err != nil {
		t.Fatal(err)
	}
	var monitors []string
	for document := range strings.SplitSeq(string(out), "\n---\n") {
		if strings.Contains(document, "apiVersion: monitoring.coreos.com") {
			monitors = append(monitors, document)
		}
		if strings.Contains(document, "templates/alerts.yaml") && strings.Contains(document, "kind: Deployment") {
			t.Errorf("the chart renders\n%s", document)
		}
	}
	all := strings.Join(monitors, "\n---\n")
	if len(monitors) != 2 || strings.Count(all, "honorLabels: true") != 1 || strings.Count(all, "interval: 15s") != 3 {
		t.Errorf("the chart renders\n%s", all)
	}
	monitoring(t, []byte(all), "check")
}

func TestInvalidMetricsAndAlertsValuesNameTheFix(t *testing.T) {
	const hook = `{"name":"a","slack":{"urlSecret":{"name":"s","key":"k"}}}`
	for want, set := range map[string][]string{
		"set metrics.store.enabled=false": {ownStore, ownPrometheus},
		"invalid metrics.url":             {`metrics.url="prometheus:9090"`},
		"such as 30d":                     {ownStore, `metrics.store.retention=30`},
		"set metrics.store.enabled=true":  {withAlerts},
		"set operators.enabled=true":      {ownStore, withAlerts, `operators.config.controllers=["spark"]`},
		"set both to true":                {ownPrometheus, `alerts.prometheusRule.enabled=true`},
		"set metrics.url instead":         {ownStore, withAlerts, `alerts.prometheusRule.enabled=true`},
		"requires alerts.alertmanagerURL": {ownPrometheus, withAlerts, `alerts.prometheusRule.enabled=true`},
		"set exactly one of":              {ownStore, withAlerts, `alerts.channels=[{"name":"a"}]`},
		"rename one of them":              {ownStore, withAlerts, `alerts.channels=[` + hook + `,` + hook + `]`},
		"add it to alerts.channels":       {ownStore, withAlerts, `alerts.administrators.channels=["a"]`},
		"urlSecret":                       {ownStore, withAlerts, `alerts.channels=[{"name":"a","slack":{"url":"https://a"}}]`},
		"/alerts/channels/0/smtp/server":  {ownStore, withAlerts, `alerts.channels=[{"name":"a","smtp":{"server":"m","from":"a@b"}}]`},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			if _, err := helm(t, append(set, image)...); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v: error %v", set, err)
			}
		})
	}
}

// scrapeJobs returns the jobs of the bundled store, by name.
func scrapeJobs(t *testing.T) map[string]map[string]any {
	t.Helper()
	var file struct {
		Jobs []map[string]any `json:"scrape_configs"`
	}
	store := chartrender.ProcessOf(embedded(t, "{metrics: {store: {enabled: true}}, alerts: {enabled: true}}", "metrics-store"), "muster-metrics-store")
	if err := yaml.Unmarshal([]byte(store.Files["scrape.yaml"]), &file); err != nil {
		t.Fatal(err)
	}
	jobs := map[string]map[string]any{}
	for _, job := range file.Jobs {
		jobs[job["job_name"].(string)] = job
	}
	return jobs
}

func TestTheStoreTrustsOnlyNodesAndPodsInItsOwnNamespace(t *testing.T) {
	jobs := scrapeJobs(t)
	for name, job := range jobs {
		discovery := job["kubernetes_sd_configs"].([]any)[0].(map[string]any)
		trusted := discovery["role"] == "node" || fmt.Sprint(discovery["namespaces"]) == "map[names:[muster]]"
		if job["follow_redirects"] != false || trusted == (name == "lightvm") || !trusted && (job["authorization"] != nil || job["honor_labels"] != nil) {
			t.Errorf("job %s is %v", name, job)
		}
	}
	if jobs["lightvm"] == nil {
		t.Error("there is no job for LightVMs")
	}
}

func TestAVMCannotForgeSeries(t *testing.T) {
	slowtest.Skip(t) // The first run builds VictoriaMetrics.
	const size = `node_filesystem_size_bytes{mountpoint="/"`
	flood := ""
	for i := range 1000 {
		flood += fmt.Sprintf("%s,device=\"%d\"} 1\n", size, i)
	}
	responses := map[string]string{
		"other-labels": size + `,namespace="victim",pod="victim",device="a"} 1` + "\n" +
			`muster_alert_threshold{mountpoint="/"} 1` + "\n" + `container_memory_working_set_bytes{mountpoint="/"} 1`,
		"two-namespaces": size + `,namespace="a",namespace="victim"} 1`,
		"two-names":      size + `,__name__="muster_alert_threshold"} 1`,
		"empty-name":     size + `,""="muster_alert_threshold"} 1 1000`,
		"flood":          flood,
		"redirect":       "",
	}
	agents := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/redirect" {
			http.Redirect(w, r, "/other-labels", http.StatusFound)
		}
		fmt.Fprintln(w, responses[r.URL.Path[1:]])
	}))
	t.Cleanup(agents.Close)
	job := scrapeJobs(t)["lightvm"]
	delete(job, "kubernetes_sd_configs")
	delete(job, "relabel_configs")
	var targets []any
	for pod := range responses {
		targets = append(targets, map[string]any{"targets": []string{agents.URL + "/" + pod}, "labels": map[string]any{"namespace": "own", "pod": pod}})
	}
	job["static_configs"], job["scrape_interval"] = targets, "1s"
	dir := t.TempDir()
	text, err := yaml.Marshal(map[string]any{"scrape_configs": []any{job}})
	if err != nil || os.WriteFile(filepath.Join(dir, "scrape.yaml"), text, 0o600) != nil {
		t.Fatalf("cannot write the configuration: %v", err)
	}
	server, err := metricstore.StartStore(t.Context(), dir, "-promscrape.config="+filepath.Join(dir, "scrape.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	store, _ := workloadmetrics.NewStore(server.URL)
	if err := wait.PollUntilContextTimeout(t.Context(), 200*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		scraped, err := store.Instant(ctx, "count_over_time(up[1m]) > 2", time.Now())
		return len(scraped) == len(responses), err
	}); err != nil {
		t.Fatal(err)
	}
	stored, err := store.Instant(t.Context(), `{__name__=~".+",__name__!~"up|scrape_.+"}`, time.Now())
	var got []string
	for _, sample := range stored {
		delete(sample.Metric, "instance")
		got = append(got, sample.Metric.String())
	}
	slices.Sort(got)
	const series = `node_filesystem_size_bytes{job="lightvm", mountpoint="/", namespace="own", pod="%s"}`
	if want := []string{fmt.Sprintf(series, "empty-name"), fmt.Sprintf(series, "other-labels")}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the store has %q, want %q; error %v", got, want, err)
	}
}

func TestEveryClientOfTheStoreGetsItsCredentials(t *testing.T) {
	const file = "/etc/muster-metrics/token"
	set := slices.Concat(allComponents, []string{`metrics.store.enabled=false`, ownPrometheus, `metrics.tokenSecretName="reader"`, `metrics.tenant=42`})
	flags := map[string][]string{
		"api": {"--prometheus-token-file=" + file, "--prometheus-tenant=42"}, "operators": {},
		"vmalert": {"-datasource.bearerTokenFile=" + file, "-datasource.headers=X-Scope-OrgID:42"},
	}
	workloads, _ := renderWorkloads(t, set...)
	for _, w := range workloads {
		wanted, isClient := flags[w.component()]
		c := w.pod.Containers[0]
		mounts := slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == filepath.Dir(file) })
		hasSecret := slices.ContainsFunc(w.pod.Volumes, func(v corev1.Volume) bool { return v.Secret != nil && v.Secret.SecretName == "reader" })
		if mounts != isClient || hasSecret != isClient || slices.ContainsFunc(wanted, func(f string) bool { return !slices.Contains(c.Args, f) }) {
			t.Errorf("%s: mounts the token: %t, has the Secret: %t, arguments: %v", w.GetName(), mounts, hasSecret, c.Args)
		}
	}
	if got := renderPart(t, "operators", set...).operatorsConfig(t).Metrics; got.TokenFile != file || got.Tenant != "42" {
		t.Errorf("the operators get %+v", got)
	}
}
