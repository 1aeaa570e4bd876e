package monitoring

import (
	"fmt"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/dev/metricstore"
	"muster.sh/muster/internal/dev/slowtest"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/test/testcluster"
)

// Each series has one sample every 10 seconds. The queries are evaluated at the last sample.
const lastSample = 60

// linear is a series that starts at a value and rises by a step with each sample, up to the sample until.
type linear struct {
	name        string
	start, step float64
	until       int
}

func constant(name string, value float64) linear { return linear{name, value, 0, lastSample} }
func rising(name string, perSecond float64) linear {
	return linear{name, 0, 10 * perSecond, lastSample}
}

const (
	shopLabels = `namespace="a",kind="service",workload="shop",uid="1"`
	boxLabels  = `namespace="a",kind="vm",workload="box",uid="2"`
	idleLabels = `namespace="c",kind="service",workload="idle",uid="4"`
	downLabels = `namespace="c",kind="service",workload="down",uid="5"`
	firstPod   = `namespace="a",pod="shop-1"`
	secondPod  = `namespace="a",pod="shop-2"`
	endedPod   = `namespace="a",pod="shop-3"`
	boxPod     = `namespace="a",pod="box"`
	stable     = `service="a-shop-http-80@kubernetesgateway"`
	canary     = `service="httproute-a-shop-gw-muster-web-ep-http-0-cf99cd1374e6056a6755-svc-a-shop-next-1@kubernetesgateway"`
)

var (
	relativeMemory = wm.Measure{Metric: wm.Memory, Aggregation: "avg", Relative: true}
	memoryAbove    = wm.Condition{Measure: relativeMemory}
	memoryBelow    = wm.Condition{Measure: relativeMemory, Below: true}
	sentSum        = wm.Condition{Measure: wm.Measure{Metric: wm.NetworkTransmit, Aggregation: "sum"}}
)

func threshold(rule string, c wm.Condition, value float64) linear {
	return constant(fmt.Sprintf(`%s{namespace="a",uid="1",rule=%q,condition=%q}`, wm.ThresholdSeries, rule, c.Key()), value)
}

// exportedSeries are the series of the operators. The namespace b has a service and a pod with the same names.
var exportedSeries = []linear{
	constant(wm.ExporterSeries, 1),
	constant(wm.PodSeries+`{`+shopLabels+`,pod="shop-1",role="pod"}`, 1),
	constant(wm.PodSeries+`{`+shopLabels+`,pod="shop-2",role="pod"}`, 1),
	constant(wm.PodSeries+`{`+boxLabels+`,pod="box",role="machine"}`, 1),
	constant(wm.PodSeries+`{namespace="b",kind="service",workload="shop",uid="3",pod="shop-1",role="pod"}`, 1),
	constant(wm.LimitSeries+`{`+firstPod+`,resource="memory"}`, 1000),
	constant(wm.RequestSeries+`{`+firstPod+`,resource="memory"}`, 100),
	constant(wm.RequestSeries+`{`+secondPod+`,resource="memory"}`, 500),
	{wm.PodSeries + `{` + shopLabels + `,pod="shop-3",role="pod"}`, 1, 0, lastSample - 6},
	{wm.RequestSeries + `{` + endedPod + `,resource="memory"}`, 7000, 0, lastSample - 6},
	constant(wm.RestartSeries+`{`+firstPod+`}`, 3),
	constant(wm.RestartSeries+`{`+secondPod+`}`, 1),
	constant(wm.EarlyRestartSeries+`{`+secondPod+`}`, 1),
	constant(wm.VolumeSeries+`{`+firstPod+`,persistentvolumeclaim="data"}`, 1),
	constant(wm.BackendSeries+`{`+shopLabels+`,backend="a-shop"}`, 1),
	constant(wm.BackendSeries+`{`+shopLabels+`,backend="a-shop-next"}`, 1),
	constant(wm.EventSeries+`{`+shopLabels+`,event="rolloutAborted"}`, 77),
	constant(wm.BackendSeries+`{`+idleLabels+`,backend="c-idle"}`, 1),
	constant(wm.BackendSeries+`{`+downLabels+`,backend="c-down"}`, 1),
	constant(wm.EventSeries+`{`+downLabels+`,event="serviceDown"}`, 1),
	{threshold("ended", memoryAbove, 0).name, 95, 0, lastSample - 1},
	threshold("low", memoryAbove, 30), threshold("high", memoryAbove, 90), threshold("idle", memoryBelow, 50), threshold("high", sentSum, 20),
}

var measuredSeries = []linear{
	// The container has restarted, and the kubelet still reports the old container and the whole pod.
	constant(`container_memory_working_set_bytes{`+firstPod+`,container="app",id="old"}`, 590),
	constant(`container_memory_working_set_bytes{`+firstPod+`,container="app",id="new"}`, 600),
	constant(`container_memory_working_set_bytes{`+firstPod+`,id="pod"}`, 601),
	constant(`container_memory_working_set_bytes{`+secondPod+`,container="app"}`, 70),
	constant(`container_memory_working_set_bytes{`+secondPod+`,container="sidecar"}`, 30),
	{`container_memory_working_set_bytes{` + secondPod + `,container="init"}`, 5000, 0, lastSample - 7},
	constant(`container_memory_working_set_bytes{namespace="b",pod="shop-1",container="app"}`, 9999),
	rising(`container_cpu_usage_seconds_total{`+firstPod+`,container="app"}`, 0.5),
	rising(`container_cpu_cfs_periods_total{`+firstPod+`,container="app"}`, 10),
	rising(`container_cpu_cfs_throttled_periods_total{`+firstPod+`,container="app"}`, 2.5),
	constant(`container_cpu_cfs_periods_total{`+secondPod+`,container="app"}`, 40), // The pod is idle.
	constant(`container_cpu_cfs_throttled_periods_total{`+secondPod+`,container="app"}`, 30),
	rising(`container_network_receive_bytes_total{`+firstPod+`,interface="eth0"}`, 100),
	rising(`container_network_receive_bytes_total{`+firstPod+`,interface="net1"}`, 50),
	rising(`container_network_transmit_bytes_total{`+firstPod+`,interface="eth0"}`, 8),
	constant(`kubelet_volume_stats_used_bytes{namespace="a",persistentvolumeclaim="data"}`, 250),
	constant(`kubelet_volume_stats_capacity_bytes{namespace="a",persistentvolumeclaim="data"}`, 1000),
	constant(`container_fs_usage_bytes{`+secondPod+`,container="app"}`, 12),
	constant(`node_filesystem_size_bytes{`+boxPod+`,mountpoint="/"}`, 100),
	constant(`node_filesystem_free_bytes{`+boxPod+`,mountpoint="/"}`, 20),
	constant(`DCGM_FI_DEV_GPU_UTIL{`+firstPod+`,UUID="x"}`, 100),
	constant(`DCGM_FI_DEV_GPU_UTIL{`+firstPod+`,UUID="y"}`, 50),
	constant(`DCGM_FI_DEV_FB_USED{`+firstPod+`,UUID="x"}`, 1),
	constant(`DCGM_FI_DEV_FB_FREE{`+firstPod+`,UUID="x"}`, 3),
	rising(`traefik_service_requests_total{`+stable+`,code="200"}`, 6),
	rising(`traefik_service_requests_total{`+canary+`,code="503"}`, 2),
	rising(`traefik_service_requests_total{service="b-a-shop-http-80@kubernetesgateway",code="200"}`, 1000),
	rising(`traefik_service_requests_total{`+stable+`,code="200",job="muster-gateway",instance="stalled"}`, 1000),
	constant(`scrape_duration_seconds{job="muster-gateway",instance="stalled"}`, 67),
	// The scrapes of this gateway have resumed, but the last sample before the window is misdated.
	rising(`traefik_service_requests_total{`+stable+`,code="200",job="muster-gateway",instance="resumed"}`, 1000),
	{`scrape_duration_seconds{job="muster-gateway",instance="resumed"}`, 15.5 + lastSample - 6, -1, lastSample},
	constant(`traefik_service_requests_total{service="c-idle-http-80@kubernetesgateway",code="200"}`, 9),
	constant(`traefik_service_requests_total{service="c-down-http-80@kubernetesgateway",code="200"}`, 9),
	rising(`traefik_service_request_duration_seconds_bucket{`+stable+`,le="0.5"}`, 4),
	rising(`traefik_service_request_duration_seconds_bucket{`+stable+`,le="1"}`, 8),
	rising(`traefik_service_request_duration_seconds_bucket{`+stable+`,le="+Inf"}`, 8),
}

// expectedResults maps each query to its result in a situation, by labels.
func expectedResults(situation string) map[string]map[string]float64 {
	shop, all := &wm.Scope{Namespace: "a", Kind: "service", Name: "shop"}, &wm.Scope{Namespace: "a"}
	one, two := shopLabels+`,pod="shop-1",role="pod"`, shopLabels+`,pod="shop-2",role="pod"`
	box := boxLabels + `,pod="box",role="machine"`
	relative := func(m *wm.Metric) string { return wm.Measure{Metric: m, Relative: true}.PodQuery(all) }
	results := map[string]map[string]float64{
		wm.Memory.Query(shop, 0):          {one: 600, two: 100},
		relative(wm.Memory):               {one: 60, two: 20},
		relativeMemory.Query(shop):        {shopLabels: 40},
		wm.CPU.Query(shop, 0):             {one: 0.5},
		wm.CPUThrottling.Query(shop, 0):   {one: 25, two: 0},
		wm.NetworkReceive.Query(shop, 0):  {one: 150},
		wm.NetworkTransmit.Query(shop, 0): {one: 8},
		wm.Disk.Query(all, 0):             {one: 250, two: 12, box: 80},
		relative(wm.Disk):                 {one: 25, box: 80},
		wm.GPU.Query(shop, 0):             {one: 75},
		wm.GPUMemory.Query(shop, 0):       {one: 1 << 20},
		relative(wm.GPUMemory):            {one: 25},
		wm.Restarts.Query(shop, 0):        {one: 0, two: 1},
		wm.RequestRate.Query(shop, 0):     {shopLabels: 8},
		wm.ErrorRate.Query(shop, 0):       {shopLabels: 25},
		wm.Latency.Query(shop, 0):         {shopLabels: 0.95},
		memoryAbove.AlertQuery():          {shopLabels + `,rule="low"`: 40},
		memoryBelow.AlertQuery():          {shopLabels + `,rule="idle"`: 40},
		memoryAbove.ValuesQuery(""):       {shopLabels + `,rule="low"`: 40, shopLabels + `,rule="high"`: 40},
		sentSum.ValuesQuery(""):           {shopLabels + `,rule="high"`: 8},
		memoryAbove.ValuesQuery("b"):      {},

		wm.Memory.Query(&wm.Scope{Namespace: "a", Name: `x"} or up{x="`}, 0):       {},
		wm.Memory.Query(&wm.Scope{Namespace: "a", UIDs: []string{".*", "3"}}, 0):   {},
		wm.Memory.Query(&wm.Scope{Namespace: "a", UIDs: []string{"1", "gone"}}, 0): {one: 600, two: 100},

		(&wm.Selection{Scope: *shop}).ChartQuery(wm.Memory, 0, "pod", nil): {`figure="value"`: 700, `figure="request"`: 600},

		"group by (rule) " + wm.Current(wm.ThresholdSeries): {`rule="low"`: 1, `rule="high"`: 1, `rule="idle"`: 1},
		wm.RolloutAborted.Query(all, 0):                     {shopLabels: 77},
		wm.IdleServices():                                   {idleLabels: 0},
	}
	if situation != "running" { // Outdated series must not start a notification.
		results[memoryAbove.ValuesQuery("")], results["group by (rule) "+wm.Current(wm.ThresholdSeries)] = nil, nil
		delete(results, wm.RolloutAborted.Query(all, 0))
		results[sentSum.ValuesQuery("")] = nil
		delete(results, wm.IdleServices())
	}
	return results
}

// situations returns the series while the operators run, after two failed scrapes, and two minutes after the operators have
// stopped.
func situations() map[string][]linear {
	all := map[string][]linear{}
	for name, missed := range map[string]int{"running": 0, "paused": 2, "stopped": 12} {
		all[name] = slices.Concat(exportedSeries, measuredSeries)
		for i := range exportedSeries {
			all[name][i].until -= missed
		}
	}
	return all
}

// isMarkedStale reports whether a series ends with a staleness marker. The other series end as they do while the store is down.
func (s linear) isMarkedStale() bool {
	return s.until < lastSample && (s.name == wm.ExporterSeries || strings.Contains(s.name, "shop-3"))
}

func TestWorkloadQueriesInPrometheus(t *testing.T) {
	for name, all := range situations() {
		t.Run(name, func(t *testing.T) { requireInPrometheus(t, all, expectedResults(name)) })
	}
}

func TestEachPanelOfWorkloadsHasData(t *testing.T) {
	all := situations()["running"]
	for _, kind := range []string{"vm", "notebook"} {
		all = append(all, constant(fmt.Sprintf(`%s{%s,kind=%q,workload="other",uid=%[3]q}`, wm.PodSeries, firstPod, kind), 1))
	}
	results := map[string]map[string]float64{}
	for _, exprs := range panels(t) {
		for _, expr := range exprs {
			if ofWorkloads.MatchString(expr) {
				results["group("+expr+")"] = map[string]float64{"": 1}
			}
		}
	}
	if len(results) == 0 {
		t.Fatal("the dashboard has no panels of workloads")
	}
	requireInPrometheus(t, all, results)
}

// requireInPrometheus evaluates queries on the given series, and compares their results by labels.
func requireInPrometheus(t *testing.T, all []linear, results map[string]map[string]float64) {
	t.Helper()
	var input, queries []any
	for query, want := range results {
		samples := []any{}
		for labels, value := range want {
			samples = append(samples, map[string]any{"labels": "{" + labels + "}", "value": value})
		}
		queries = append(queries, map[string]any{"expr": query, "eval_time": "10m", "exp_samples": samples})
	}
	for _, s := range all {
		values := fmt.Sprintf("%g%+gx%d", s.start, s.step, s.until)
		if s.isMarkedStale() {
			values += " stale"
		}
		input = append(input, map[string]any{"series": s.name, "values": values})
	}
	tests := []any{map[string]any{"interval": "10s", "input_series": input, "promql_expr_test": queries}}
	file, err := yaml.Marshal(map[string]any{"tests": tests})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "queries.yaml")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	promtool := filepath.Join(testcluster.Prometheus(t), "promtool")
	if output, err := exec.CommandContext(t.Context(), promtool, "test", "rules", path).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}

func startVictoriaMetrics(t *testing.T) (*metricstore.Server, *wm.Store) {
	t.Helper()
	slowtest.Skip(t)
	server, err := metricstore.StartStore(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	store, err := wm.NewStore(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	return server, store
}

func TestWorkloadQueriesInVictoriaMetrics(t *testing.T) {
	server, store := startVictoriaMetrics(t)
	end := time.Now().Truncate(time.Minute)
	for name, all := range situations() {
		end = end.Add(-time.Hour)
		var text strings.Builder
		for _, s := range all {
			for i := range s.until + 1 {
				fmt.Fprintf(&text, "%s %g %d\n", s.name, s.start+float64(i)*s.step, end.UnixMilli()-int64(lastSample-i)*10_000)
			}
			if s.isMarkedStale() {
				if err := server.MarkStale(t.Context(), s.name, end.Add(-time.Duration(lastSample-s.until-1)*10*time.Second)); err != nil {
					t.Fatal(err)
				}
			}
		}
		if err := server.Insert(t.Context(), strings.NewReader(text.String())); err != nil {
			t.Fatal(err)
		}
		for query, want := range expectedResults(name) {
			result, err := store.Instant(t.Context(), query, end)
			got := map[string]float64{}
			for _, sample := range result {
				got[labelsInOrder(sample.Metric)] = math.Round(float64(sample.Value)*1e6) / 1e6
			}
			if err != nil || !maps.Equal(got, want) {
				t.Errorf("%s: %s = %v, %v; want %v", name, query, got, err, want)
			}
		}
	}
}

// labelsInOrder returns the labels in the order of expectedResults, and then any unexpected labels.
func labelsInOrder(m model.Metric) string {
	var pairs []string
	for _, name := range []model.LabelName{"namespace", "kind", "workload", "uid", "pod", "role", "rule", "figure"} {
		if value, found := m[name]; found {
			pairs = append(pairs, fmt.Sprintf("%s=%q", name, value))
			delete(m, name)
		}
	}
	if len(m) > 0 {
		pairs = append(pairs, m.String())
	}
	return strings.Join(pairs, ",")
}
