package run

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/dev/metricstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/problem"
)

const mi = 1 << 20

// scene holds the objects of a cluster and their samples. Its times are minutes from now.
type scene struct {
	now     time.Time
	objects map[string]fields
	// deleted is a Job that is deleted when the server has started.
	deleted fields
	samples []sample
}

type sample struct {
	series string
	value  float64
	at     time.Time
}

func (s *scene) at(minute float64) time.Time {
	return s.now.Add(time.Duration(minute * float64(time.Minute)))
}

func (s *scene) stamp(minute float64) string { return s.at(minute).UTC().Format(time.RFC3339) }

// record adds one sample every 15 seconds.
func (s *scene) record(series string, from, to float64, value func(minute float64) float64) {
	for minute := from; minute < to; minute += 0.25 {
		s.samples = append(s.samples, sample{series, value(minute), s.at(minute)})
	}
}

func flat(value float64) func(float64) float64 { return func(float64) float64 { return value } }

func uid(n int) string { return fmt.Sprintf("00000000-0000-4000-8000-%012d", n) }

func (s *scene) object(t testing.TB, kind *jobview.Kind, namespace, name string, id int, created float64, metadata, rest string) {
	t.Helper()
	o := fields{}
	if err := yaml.Unmarshal(fmt.Appendf(nil, `{apiVersion: %s, kind: %s, metadata: {namespace: %s, name: %s, uid: %s, resourceVersion: "1", creationTimestamp: %q, %s}, %s}`,
		kind.Version, kind.API, namespace, name, uid(id), s.stamp(created), metadata, rest), &o); err != nil {
		t.Fatal(err)
	}
	s.objects[location{"apis/" + kind.Version.String(), kind.Resource().Resource, namespace, name}.String()] = o
}

const jobSpec = `spec: {template: {metadata: {annotations: {muster.sh/gang-members: "1"}}, spec: {containers: [{name: main, image: x}]}}}`

func (s *scene) finishedJob(t testing.TB, name string, id int, from, to float64, metadata string) {
	t.Helper()
	s.object(t, jobview.BatchJob, "a", name, id, from, metadata, fmt.Sprintf(
		`%s, status: {startTime: %q, completionTime: %[3]q, conditions: [{type: Complete, status: "True", lastTransitionTime: %[3]q}]}`, jobSpec, s.stamp(from), s.stamp(to)))
}

// pod records a pod that requests one CPU and uses half of it, and has a memory request and limit of 1000 MiB.
func (s *scene) pod(namespace, name, workload string, id int, from, to float64, memory func(float64) float64) {
	of := fmt.Sprintf(`namespace=%q,pod=%q`, namespace, name)
	s.record(fmt.Sprintf(`%s{%s,%s,uid=%q,role="pod"}`, wm.PodSeries, of, workload, uid(id)), from, to, flat(1))
	s.record(wm.RequestSeries+`{`+of+`,resource="cpu"}`, from, to, flat(1))
	s.record(wm.RequestSeries+`{`+of+`,resource="memory"}`, from, to, flat(1000*mi))
	s.record(wm.LimitSeries+`{`+of+`,resource="memory"}`, from, to, flat(1000*mi))
	of += fmt.Sprintf(`,container="main",id="%d"`, id)
	s.record(`container_cpu_usage_seconds_total{`+of+`}`, from, to, func(minute float64) float64 { return 30 * (minute - from) })
	s.record(`container_memory_working_set_bytes{`+of+`}`, from, to, func(minute float64) float64 { return memory(minute) * mi })
}

func newScene(t testing.TB) *scene {
	t.Helper()
	const future = 10 // Running pods stay present while the test runs.
	s := &scene{now: time.Now().Truncate(time.Minute), objects: map[string]fields{}}
	s.record(wm.ExporterSeries, -360, future, flat(1))

	const shop = `kind="service",workload="shop"`
	s.object(t, jobview.Microservice, "a", "shop", 1, -20*24*60, "labels: {team: web}", "spec: {image: x, hosts: [shop.example.com]}")
	s.pod("a", "shop-1", shop, 1, -180, future, func(minute float64) float64 {
		switch {
		case minute == -150.25:
			return 880
		case minute >= -120 && minute < -110, minute >= -90 && minute < -87:
			return 800
		}
		return 600
	})
	for _, restart := range []float64{-30, -20, -10} { // The series of the old and the new container overlap.
		s.record(fmt.Sprintf(`container_memory_working_set_bytes{namespace="a",pod="shop-1",container="main",id="old%g"}`, restart), restart, restart+3, flat(590*mi))
	}
	s.pod("a", "shop-2", shop, 1, -40, -20, flat(100))
	s.record(wm.BackendSeries+`{namespace="a",`+shop+`,uid="`+uid(1)+`",backend="a-shop"}`, -70, future, flat(1))
	s.record(`traefik_service_requests_total{service="a-shop-http-80@kubernetesgateway",code="200"}`, -70, future, func(minute float64) float64 { return 120 * (minute + 70) })
	s.object(t, jobview.Microservice, "b", "shop", 2, -180, "labels: {team: web}", "spec: {image: x}")
	s.pod("b", "shop-1", shop, 2, -180, future, flat(999))

	// The VM was re-created, and its first pod took 30 seconds to stop.
	s.object(t, jobview.LightVM, "a", "box", 4, -15, "", "spec: {image: x}")
	s.pod("a", "box", `kind="vm",workload="box"`, 3, -30, -15, flat(900))
	s.record(`container_memory_working_set_bytes{namespace="a",pod="box",container="main",id="3"}`, -15, -14.25, flat(900*mi))
	s.pod("a", "box", `kind="vm",workload="box"`, 4, -14.25, future, flat(200))
	s.record(wm.RequestSeries+`{namespace="a",pod="box",resource="gpu"}`, -14.25, future, flat(1))
	s.record(`DCGM_FI_DEV_GPU_UTIL{namespace="a",pod="box",UUID="x"}`, -14.25, future, func(minute float64) float64 { return map[bool]float64{true: 90, false: 40}[minute == -8.25] })

	s.object(t, jobview.Schedule, "a", "etl", 5, -300, "", `spec: {schedule: "@hourly", jobTemplate: {`+jobSpec+`}}`)
	for i, peak := range []float64{300, 250, 200} {
		name, from := fmt.Sprint("etl-", i), float64(60*i-200)
		s.finishedJob(t, name, 10+i, from, from+10, "ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: etl, controller: true, uid: "+uid(5)+"}]")
		s.pod("a", name+"-x", `kind="job",schedule="etl",workload="`+name+`"`, 10+i, from, from+10, func(minute float64) float64 {
			return map[bool]float64{true: peak, false: 100}[minute == from+9.75] // The peak is the last sample.
		})
	}
	s.deleted = s.objects[location{"apis/batch/v1", "jobs", "a", "etl-0"}.String()]
	s.finishedJob(t, "blink", 20, -50, -49.9, "labels: {team: data}")
	event := wm.EventSeries + `{namespace="a",kind="job",workload="blink",uid="` + uid(20) + `",event=%q}`
	s.record(fmt.Sprintf(event, "jobFailed"), -50, future, flat(float64(s.at(-50).Unix())))
	s.record(fmt.Sprintf(event, "jobWaiting"), -100, -60, flat(float64(s.at(-100).Unix())))
	s.object(t, jobview.Notebook, "a", "lab", 21, -60, "", "spec: {}")
	s.object(t, jobview.Notebook, "a", "fresh", 22, -1, "", "spec: {}")
	s.record(wm.PodSeries+`{namespace="a",kind="notebook",workload="fresh",pod="fresh",role="server",uid="`+uid(22)+`"}`, 0, future, flat(1))
	return s
}

func listenOnLoopback(t testing.TB) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return listener
}

// awaitBody waits for a successful response that contains a text.
func awaitBody(t testing.TB, url, text string) {
	t.Helper()
	if err := wait.PollUntilContextTimeout(t.Context(), 50*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) {
		status, body, err := send(t, http.MethodGet, url, "")
		return err == nil && status == http.StatusOK && bytes.Contains(body, []byte(text)), nil
	}); err != nil {
		t.Fatalf("wait for %s: %v", url, err)
	}
}

// startPrometheus starts Debian's Prometheus with the samples of a scene.
func startPrometheus(t testing.TB, s *scene) (url string, stop func()) {
	t.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	tools, dir := filepath.Join(cache, "muster", "prometheus"), t.TempDir()
	if output, err := exec.CommandContext(t.Context(), "../../hack/fetch-prometheus", tools).CombinedOutput(); err != nil {
		t.Skipf("Prometheus is unavailable: %v: %s", err, output)
	}
	slices.SortStableFunc(s.samples, func(a, b sample) int { return a.at.Compare(b.at) })
	var text []byte
	for _, x := range s.samples {
		text = fmt.Appendf(text, "%s %g %d\n", x.series, x.value, x.at.Unix())
	}
	input, data := filepath.Join(dir, "samples"), filepath.Join(dir, "data")
	if err := os.WriteFile(input, append(text, "# EOF\n"...), 0o600); err != nil {
		t.Fatal(err)
	}
	if output, err := exec.CommandContext(t.Context(), filepath.Join(tools, "promtool"), "tsdb", "create-blocks-from", "openmetrics", input, data).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	free := listenOnLoopback(t)
	_ = free.Close()
	// Imported samples have no staleness markers, so a short lookback ends the series.
	process := exec.Command(filepath.Join(tools, "prometheus"), "--config.file="+os.DevNull, "--storage.tsdb.path="+data,
		"--web.listen-address="+free.Addr().String(), "--query.lookback-delta=20s")
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	stop = func() {
		_ = process.Process.Kill() // The process may have ended.
		_ = process.Wait()
	}
	t.Cleanup(stop)
	url = "http://" + free.Addr().String()
	awaitBody(t, url+"/-/ready", "Ready")
	return url, stop
}

// tenant sends requests without permissions for the pods of the namespace b.
type tenant struct{ url string }

func serveScene(t testing.TB, s *scene, store string) tenant {
	t.Helper()
	objects := &memory{objects: s.objects, version: 1}
	cluster := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		switch query := r.URL.Query(); {
		case strings.HasSuffix(r.URL.Path, "accessreviews") && bytes.Contains(body, []byte(`"namespace":"b"`)):
			respond(w, http.StatusCreated, fields{"status": fields{"allowed": false}})
		case query.Get("labelSelector") == "absent":
			respond(w, http.StatusOK, fields{"apiVersion": "v1", "kind": "List", "items": []any{}})
		case r.URL.Path == "/apis/batch/v1/jobs" && query.Has("watch") && !query.Has("sendInitialEvents"):
			respond(w, http.StatusOK, fields{"type": "DELETED", "object": s.deleted})
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		default:
			objects.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(cluster.Close)
	on, ended := listenOnLoopback(t), make(chan error, 1)
	options := Options{
		Requests: 1e6, Burst: 1e6, Database: filepath.Join(t.TempDir(), "history.db"), Prometheus: store, Patience: time.Minute,
		Log: slog.New(slog.DiscardHandler),
	}
	go func() {
		ended <- Run(t.Context(), &rest.Config{Host: cluster.URL, ContentConfig: rest.ContentConfig{ContentType: "application/json"}}, on, nil, options)
	}()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	url := "http://" + on.Addr().String()
	awaitBody(t, url+"/readyz", "ok")
	awaitBody(t, url+"/v1/jobs?namespace=a&gone=true", `"deleted":`)
	return tenant{url}
}

func send(t testing.TB, method, url, body string) (int, []byte, error) {
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	request.Header = http.Header{"Authorization": {"Bearer anybody's"}, "Content-Type": {"application/json"}}
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	return resp.StatusCode, text, err
}

// call sends a request such as "GET /path", and decodes the response.
func call[T any](t testing.TB, c tenant, line, body string, status int) *T {
	t.Helper()
	method, path, _ := strings.Cut(line, " ")
	got, text, err := send(t, method, c.url+path, body)
	result := new(T)
	if err != nil || got != status || json.Unmarshal(text, result) != nil {
		t.Fatalf("%s %s: got %d, want %d: %s (%v)", line, body, got, status, text, err)
	}
	return result
}

func (c tenant) charts(t *testing.T, path string) map[string]metricsapi.MetricChart {
	t.Helper()
	result := call[metricsapi.WorkloadMetrics](t, c, "GET "+path, "", http.StatusOK)
	charts := map[string]metricsapi.MetricChart{}
	for _, chart := range result.Metrics {
		if charts[chart.Name] = chart; (chart.Total == nil) == (chart.Missing == nil) || chart.Total != nil && len(chart.Total.Values) != len(result.Times) {
			t.Fatalf("%s: %s must have either a value for each time or a reason: %+v", path, chart.Name, chart)
		}
	}
	return charts
}

// levels returns the distinct values in a unit, in ascending order. A gap is -1.
func levels(unit float64, values ...*float64) string {
	var all []float64
	for _, v := range values {
		if all = append(all, -1); v != nil {
			all[len(all)-1] = math.Round(*v/unit*100) / 100
		}
	}
	slices.Sort(all)
	return strings.Trim(fmt.Sprint(slices.Compact(all)), "[]")
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func startVictoriaMetrics(t testing.TB, s *scene) (url string, stop func()) {
	t.Helper()
	store, err := metricstore.StartStore(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Stop)
	var text bytes.Buffer
	for _, x := range s.samples {
		fmt.Fprintf(&text, "%s %g %d\n", x.series, x.value, x.at.UnixMilli())
	}
	if err := store.Insert(t.Context(), &text); err != nil {
		t.Fatal(err)
	}
	return store.URL, store.Stop
}

type storeStarter func(testing.TB, *scene) (url string, stop func())

// BenchmarkWorkloadMetrics queries a service with 20 pods, in a namespace with 200 other pods.
func BenchmarkWorkloadMetrics(b *testing.B) {
	for name, start := range map[string]storeStarter{"Prometheus": startPrometheus, "VictoriaMetrics": startVictoriaMetrics} {
		b.Run(name, func(b *testing.B) {
			s := newScene(b)
			s.object(b, jobview.Microservice, "a", "app0", 100, -60, "", "spec: {image: x}")
			for i := range 220 {
				s.pod("a", fmt.Sprintf("app%d-%d", i/20, i), fmt.Sprintf(`kind="service",workload="app%d"`, i/20), 100+i/20, -60, 10, flat(100))
			}
			store, _ := start(b, s)
			c := serveScene(b, s, store)
			for name, route := range map[string]string{"one chart": "metrics?metric=memory", "all charts": "metrics", "top": "top"} {
				b.Run(name, func(b *testing.B) {
					for b.Loop() {
						call[struct{}](b, c, "GET /v1/services/a.app0/"+route, "", http.StatusOK)
					}
				})
			}
		})
	}
}

func TestWorkloadMetricsInPrometheus(t *testing.T) { testWorkloadMetrics(t, startPrometheus) }

func TestWorkloadMetricsInVictoriaMetrics(t *testing.T) {
	slowtest.Skip(t)
	testWorkloadMetrics(t, startVictoriaMetrics)
}

func testWorkloadMetrics(t *testing.T, start storeStarter) {
	s := newScene(t)
	store, stopStore := start(t, s)
	c := serveScene(t, s, store)
	t.Run("charts", c.testCharts)
	t.Run("missing data", c.testMissingData)
	t.Run("top", c.testTop)
	t.Run("preview", c.testPreview)
	t.Run("refusals", c.testRefusals)
	stopStore()
	c.expectProblem(t, http.StatusServiceUnavailable, metricsapi.CodeUnavailable)
}

func TestWorkloadMetricsWithoutStore(t *testing.T) {
	serveScene(t, newScene(t), "").expectProblem(t, http.StatusConflict, metricsapi.CodeNotConfigured)
}

func TestErrorsOfTheStoreAreHidden(t *testing.T) {
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		respond(w, http.StatusUnprocessableEntity, fields{"status": "error", "errorType": "execution", "error": `duplicate series {instance="127.0.0.1"}`})
	}))
	defer store.Close()
	serveScene(t, newScene(t), store.URL).expectProblem(t, http.StatusBadGateway, metricsapi.CodeQueryFailed)
}

func (c tenant) expectProblem(t *testing.T, status int, code string) {
	t.Helper()
	for line, body := range map[string]string{
		"GET /v1/services/a.shop/metrics": "", "GET /v1/jobs/" + uid(5) + "/top": "", "POST " + metricsapi.PreviewPath: `{"metric": "jobFailed"}`,
	} {
		if p := call[problem.Problem](t, c, line, body, status); p.Code != code || p.Detail == "" || strings.Contains(p.Error(), "127.0.0.1") {
			t.Errorf("%s: got %+v, want the code %s, a fix and no address", line, p, code)
		}
	}
}

func (c tenant) testCharts(t *testing.T) {
	shop := c.charts(t, "/v1/services/a.shop/metrics")
	memory := shop["memory"]
	expect(t, "metrics of a service", len(shop), len(wm.Menu))
	expect(t, "memory across restarts", levels(mi, memory.Series[0].Values...), "600")
	expect(t, "memory of a deleted pod", levels(mi, memory.Series[1].Values...), "-1 100")
	expect(t, "limit of a pod", levels(mi, memory.Series[0].Limit...), "1000")
	expect(t, "total memory", levels(mi, memory.Total.Values...), "600 700")
	expect(t, "total request", levels(mi, memory.Total.Request...), "1000 2000")
	expect(t, "total limit", levels(mi, memory.Total.Limit...), "1000 2000")
	expect(t, "CPU", levels(1, shop["cpu"].Series[0].Values...), "0.5")
	expect(t, "request rate", levels(1, shop["requestRate"].Total.Values...), "2")

	for query, want := range map[string]string{"pods=1": "shop-1", "role=shop-2": "shop-2"} {
		one := c.charts(t, "/v1/services/a.shop/metrics?metric=memory&"+query)["memory"]
		if len(one.Series) != 1 || one.Series[0].Name != want || levels(mi, one.Total.Values...) != "600 700" {
			t.Errorf("%s: got %+v, want only %s and the total of all pods", query, one, want)
		}
	}
	expect(t, "re-created VM", levels(mi, c.charts(t, "/v1/vms/a.box/metrics?since=2h")["memory"].Total.Values...), "-1 200")
	deleted := c.charts(t, "/v1/jobs/"+uid(10)+"/metrics?metric=memory")["memory"]
	expect(t, "deleted job", levels(mi, deleted.Total.Values...), "100 300")
	var runs []string
	for _, run := range c.charts(t, "/v1/jobs/"+uid(5)+"/metrics?metric=cpu,memory")["memory"].Series {
		runs = append(runs, run.Name)
	}
	expect(t, "runs of a schedule", strings.Join(runs, " "), "etl-2 etl-1 etl-0")
}

func (c tenant) testMissingData(t *testing.T) {
	for path, want := range map[string]string{
		"/v1/services/a.shop/metrics?metric=gpu":             metricsapi.NoGPUs,
		"/v1/services/a.shop/metrics?metric=cpuThrottling":   metricsapi.NoCPULimit,
		"/v1/services/a.shop/metrics?metric=latency":         metricsapi.NoRequests,
		"/v1/services/a.shop/metrics?metric=cpu&until=5d":    metricsapi.NotCollected,
		"/v1/vms/a.box/metrics?metric=gpuMemory":             metricsapi.NotCollected,
		"/v1/vms/a.box/metrics?metric=requestRate":           metricsapi.NotBehindGateway,
		"/v1/notebooks/a.lab/metrics?metric=cpu":             metricsapi.NoPods,
		"/v1/notebooks/a.fresh/metrics?metric=cpu":           metricsapi.JustStarted,
		"/v1/jobs/" + uid(20) + "/metrics?metric=memory":     metricsapi.TooShort,
		"/v1/services/a.shop/metrics?metric=memory&until=4h": metricsapi.NoPods,
	} {
		for _, chart := range c.charts(t, path) {
			if chart.Missing == nil || chart.Missing.Code != want {
				t.Errorf("%s: got %+v, want %s", path, chart.Missing, want)
			}
		}
	}
}

func (c tenant) testTop(t *testing.T) {
	top := func(path string) *metricsapi.WorkloadTop {
		return call[metricsapi.WorkloadTop](t, c, "GET "+path+"/top", "", http.StatusOK)
	}
	figures := func(unit float64, u metricsapi.ResourceUse) string {
		return fmt.Sprint(levels(unit, u.Current), " ", levels(unit, u.Peak), " ", levels(unit, u.Request), " ", levels(unit, u.Limit))
	}
	shop := top("/v1/services/a.shop")
	expect(t, "listed and omitted pods", [2]int{len(shop.Pods), shop.Omitted}, [2]int{1, 1})
	expect(t, "memory with one high sample in 20 days", figures(mi, shop.Pods[0].Memory), "600 880 1000 1000")
	expect(t, "CPU", figures(1, shop.Pods[0].CPU), "0.5 0.5 1 -1")
	box := top("/v1/vms/a.box").Pods[0]
	expect(t, "memory of a re-created VM", figures(mi, box.Memory), "200 200 1000 1000")
	expect(t, "GPU", figures(1, box.GPU), "40 90 1 -1")
	expect(t, "deleted job", figures(mi, top("/v1/jobs/" + uid(10)).Roles[0].Memory), "-1 300 1000 1000")
	etl := top("/v1/jobs/" + uid(5))
	expect(t, "latest run", etl.Workload+" "+figures(mi, etl.Roles[0].Memory), "job/etl-2 -1 200 1000 1000")
	expect(t, "advice", etl.Advice[0].Message, "the pod used at most 300 MiB of 1000 MiB in the last 3 runs; request 384 MiB")
	blink := top("/v1/jobs/" + uid(20))
	expect(t, "short job", blink.Missing.Code, metricsapi.TooShort)
	expect(t, "advice for a single run", len(blink.Advice), 0)
}

func (c tenant) testPreview(t *testing.T) {
	const shop = `"metric": "memory", "aggregation": "max", "target": {"kind": "service", "name": "shop"}`
	for rule, want := range map[string]int{
		shop + `, "threshold": "90%"`:                                                                     0, // The restarts do not double the value.
		shop + `, "threshold": "70%", "for": "1m"`:                                                        2,
		shop + `, "threshold": "70%", "for": "5m"`:                                                        1,
		shop + `, "threshold": "70%", "for": "2d"`:                                                        0,
		shop + `, "threshold": "70%", "for": "5m", "comparison": "Below"`:                                 3,
		`"metric": "memory", "threshold": "70%", "for": "5m"`:                                             2,
		`"metric": "memory", "threshold": "70%", "for": "5m", "target": {"selector": "team"}`:             1,
		`"metric": "cpu", "threshold": "100m", "for": "2m", "target": {"kind": "cronjob", "name": "etl"}`: 3,
		`"metric": "jobFailed"`:                                                                           1,
		`"metric": "jobFailed", "target": {"selector": "team=data"}`:                                      1,
		`"metric": "jobFailed", "target": {"selector": "team=web"}`:                                       0,
		`"metric": "jobWaiting", "for": "30m"`:                                                            1,
		`"metric": "jobWaiting", "for": "1h"`:                                                             0,
	} {
		p := call[metricsapi.AlertPreview](t, c, "POST "+metricsapi.PreviewPath, "{"+rule+"}", http.StatusOK)
		if p.Count != want || len(p.Alerts) != want || p.Coverage == 0 {
			t.Errorf("%s: got %+v, want %d alerts", rule, p, want)
		}
	}
	for rule, want := range map[string]string{
		shop + `, "threshold": "70%", "for": "5m"`:                            "the rule would have fired once in the last day; 12% of the day has data",
		`"metric": "cpu", "threshold": "1", "target": {"selector": "absent"}`: "the rule's target has no data for the last day, so the rule cannot be previewed",
	} {
		expect(t, rule, call[metricsapi.AlertPreview](t, c, "POST "+metricsapi.PreviewPath, "{"+rule+"}", http.StatusOK).Summary, want)
	}
}

func (c tenant) testRefusals(t *testing.T) {
	for path, status := range map[string]int{
		"b.shop/metrics": http.StatusForbidden, "b.shop/top": http.StatusForbidden, "a.none/metrics": http.StatusNotFound, ".shop/top": http.StatusNotFound,
		"a.shop/metrics?metric=up": http.StatusUnprocessableEntity, "a.shop/metrics?pods=51": http.StatusUnprocessableEntity,
		"a.shop/metrics?step=1s": http.StatusBadRequest, "a.shop/metrics?since=1d&step=15s": http.StatusBadRequest,
		"a.shop/metrics?since=1h&until=2h": http.StatusBadRequest, "a.shop/metrics?until=30d": http.StatusBadRequest,
		"a.shop/metrics?role=driver": http.StatusBadRequest,
	} {
		_ = call[problem.Problem](t, c, "GET /v1/services/"+path, "", status)
	}
	_ = call[problem.Problem](t, c, "POST "+metricsapi.PreviewPath, `{"namespace": "b", "metric": "jobFailed"}`, http.StatusForbidden)
	invalid := call[problem.Problem](t, c, "POST "+metricsapi.PreviewPath, `{"metric": "memory", "threshold": "lots"}`, http.StatusUnprocessableEntity)
	if !strings.Contains(invalid.Title, "threshold") {
		t.Errorf("%q does not name the field", invalid.Title)
	}
}
