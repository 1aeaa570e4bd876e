package ui

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/spark/drivers/driverstest"
)

// passes issues passes to requests with a cookie. A pass contains the user's name.
type passes struct{}

func (passes) Pass(r *http.Request, purpose string) (string, error) {
	if cookie, err := r.Cookie("signed-in"); err == nil && r.Header.Get("Authorization") == "" {
		return cookie.Value + "-" + purpose, nil
	}
	return "", nil
}

func (passes) Holder(_ context.Context, pass, purpose string) (*auth.Caller, error) {
	if name, found := strings.CutSuffix(pass, "-"+purpose); found {
		return &auth.Caller{Name: name}, nil
	}
	return nil, problem.Unauthorized("invalid pass")
}

// serve starts a server that reaches a driver, and a history server.
func serve(t *testing.T, w *driverstest.World, driver http.HandlerFunc, historyServer string) (at string) {
	t.Helper()
	api, err := New(w.Drivers(t, driver), historyServer, passes{})
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(server.New(server.Options{Callers: w, Requests: 1000, Burst: 1000, Streams: 10, Memory: 16 << 20, Log: slog.New(slog.DiscardHandler)}, api).Handler())
	t.Cleanup(s.Close)
	return s.URL
}

// head holds the status and headers of a response.
type head struct {
	Status     string
	StatusCode int
	Header     http.Header
}

// get sends a request line as it is, which http.Client would correct.
func get(t *testing.T, server, target string, header ...string) (response head, body string) {
	t.Helper()
	connection, err := net.Dial("tcp", strings.TrimPrefix(server, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer connection.Close()
	fmt.Fprintf(connection, "GET %s HTTP/1.1\r\nHost: muster\r\nConnection: close\r\n%s\r\n", target, strings.Join(append(header, ""), "\r\n"))
	resp, err := http.ReadResponse(bufio.NewReader(connection), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return head{resp.Status, resp.StatusCode, resp.Header}, string(text)
}

func TestHeadersAreFilteredInBothDirections(t *testing.T) {
	at := serve(t, driverstest.New(), func(w http.ResponseWriter, r *http.Request) {
		if r.URL.String() != "/stages/stage/?id=1&attempt=0" || r.Header.Get("X-Forwarded-Context") != "/v1/jobs/pi/ui" {
			t.Errorf("the driver receives %s, with the context %s", r.URL, r.Header.Get("X-Forwarded-Context"))
		}
		for _, name := range []string{"Authorization", "Cookie", "X-Forwarded-For", "Muster-Secret"} {
			if value := r.Header.Get(name); value != "" {
				t.Errorf("the driver receives %s: %s", name, value)
			}
		}
		h := w.Header()
		h.Set("Set-Cookie", "session=mine; Path=/")
		h.Set("Access-Control-Allow-Origin", "*")
		h.Set("Clear-Site-Data", `"*"`)
		h.Set("Service-Worker-Allowed", "/")
		h.Set("Content-Security-Policy", "default-src 'self'")
		h.Set("Content-Type", "text/html;charset=utf-8")
		_, _ = io.WriteString(w, "<h1>Stage 1</h1>")
	}, "")
	response, body := get(t, at, "/v1/jobs/pi/ui/stages/stage/?id=1&attempt=0", "Authorization: Bearer secret", "Cookie: session=secret", "Muster-Secret: x")
	if response.StatusCode != http.StatusOK || body != "<h1>Stage 1</h1>" {
		t.Errorf("the page is %s: %s", response.Status, body)
	}
	for _, name := range []string{"Set-Cookie", "Access-Control-Allow-Origin", "Clear-Site-Data", "Service-Worker-Allowed"} {
		if value := response.Header.Get(name); value != "" {
			t.Errorf("the browser receives %s: %s", name, value)
		}
	}
	policies := strings.Join(response.Header.Values("Content-Security-Policy"), ", ")
	if !strings.Contains(policies, "default-src 'self'") || !strings.Contains(policies, "sandbox ") || strings.Contains(policies, "allow-same-origin") || response.Header.Get("X-Content-Type-Options") != "nosniff" {
		t.Errorf("the policies are %s", policies)
	}
}

func TestNoPathLeadsElsewhere(t *testing.T) {
	at := serve(t, driverstest.New(), func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the driver receives %s", r.URL) }, "")
	for target, status := range map[string]int{
		"/v1/jobs/pi/ui/../../../secrets":             400,
		"/v1/jobs/pi/ui/%2e%2e/%2E%2E/x":              400,
		"/v1/jobs/pi/ui/a%2Fb":                        400,
		"/v1/jobs/pi/ui/..%2f..%2fx":                  400,
		"/v1/jobs/pi/ui/%252e%252e/x":                 400,
		"/v1/jobs/pi/ui/..%5Cx":                       400,
		"/v1/jobs/pi/ui/jobs;x=1/":                    400,
		"/v1/jobs/pi/ui//elsewhere.invalid/x":         400,
		"/v1/jobs/pi/ui/http://elsewhere.invalid/":    400,
		"/v1/jobs/pi/ui/http:%2F%2Felsewhere.invalid": 400,
		"/v1/jobs/pi/ui/jobs/job/kill/?id=1":          403,
		"/v1/jobs/pi/ui/stages/stage/kill?id=1":       403,
	} {
		if response, body := get(t, at, target); response.StatusCode != status {
			t.Errorf("%s: got %s: %s", target, response.Status, body)
		}
	}
}

func TestTheHostOfARequestIsNoTarget(t *testing.T) {
	at := serve(t, driverstest.New(), func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, "the driver's "+r.URL.Path) }, "")
	for _, target := range []string{"http://elsewhere.invalid/v1/jobs/pi/ui/jobs/", "/v1/jobs/pi/ui/jobs/?url=http://elsewhere.invalid"} {
		if response, body := get(t, at, target, "X-Forwarded-Host: elsewhere.invalid"); body != "the driver's /jobs/" {
			t.Errorf("%s: got %s: %s", target, response.Status, body)
		}
	}
}

func TestLinksAndRedirectsLeadBelowTheJob(t *testing.T) {
	const base = "/v1/jobs/pi/ui"
	at := serve(t, driverstest.New(), func(w http.ResponseWriter, r *http.Request) {
		if to := r.URL.Query().Get("to"); to != "" {
			w.Header().Set("Location", to)
			w.WriteHeader(http.StatusFound)
			return
		}
		w.Header().Set("Content-Type", "text/html")
		prefix := "/team/pi" // from spark.ui.proxyBase
		if r.URL.Path == "/own/" {
			prefix = r.Header.Get("X-Forwarded-Context")
		}
		fmt.Fprintf(w, `<script src="%[1]s/static/webui.js"></script><script>setUIRoot('%[1]s')</script><a href="%[1]s/jobs/">Jobs of /team/pilot</a>`, prefix)
	}, "")
	want := `<script src="/v1/jobs/pi/ui/static/webui.js"></script><script>setUIRoot('/v1/jobs/pi/ui')</script><a href="/v1/jobs/pi/ui/jobs/">Jobs of /team/pilot</a>`
	for _, page := range []string{"/own/", "/jobs/"} {
		if _, body := get(t, at, base+page); body != want {
			t.Errorf("%s is %s", page, body)
		}
	}
	for target, want := range map[string]string{
		base:                             base + "/jobs/",
		base + "/":                       base + "/jobs/",
		base + "/jobs?to=/team/pi/jobs/": base + "/jobs/",
		base + "/x?to=http://10.0.0.1:4040/jobs/": base + "/jobs/",
		base + "/x?to=//elsewhere.invalid/jobs/":  base + "/jobs/",
		base + "/x?to=" + base + "/jobs/":         base + "/jobs/",
		base + "/x?to=javascript:alert(1)":        base + "/",
	} {
		if response, _ := get(t, at, target); response.Header.Get("Location") != want || response.StatusCode/100 != 3 {
			t.Errorf("%s leads to %s (%s)", target, response.Header.Get("Location"), response.Status)
		}
	}
}

func TestOnlyTheJobsDriverIsShownToAuthorizedCallers(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*driverstest.World)
		status  int
		content string
	}{
		"no port-forward permission": {func(w *driverstest.World) { w.Allowed = false }, 403, "ann may not forward ports"},
		"a pod with the same labels": {func(w *driverstest.World) { w.Pod.OwnerReferences = nil }, 409, "does not belong to this job"},
		"a driver that does not run": {func(w *driverstest.World) { w.Pod.Status.Phase = corev1.PodPending }, 409, "Pending"},
		"a driver without a UI":      {func(w *driverstest.World) { w.Pod.Spec.Containers[0].Ports = nil }, 409, "spark.ui.enabled"},
		"a job that has ended":       {func(w *driverstest.World) { w.App.Status.AppState.State = sparkv1beta2.ApplicationStateCompleted }, 409, "historyServer"},
		"no driver, but an executor": {func(w *driverstest.World) { w.Pod.Labels = map[string]string{"spark-exec-id": "1"} }, 409, "no pod driver"},
	} {
		t.Run(name, func(t *testing.T) {
			w := driverstest.New()
			c.change(w)
			at := serve(t, w, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("a driver receives %s", r.URL) }, "")
			if response, body := get(t, at, "/v1/jobs/pi/ui/jobs/"); response.StatusCode != c.status || !strings.Contains(body, c.content) {
				t.Errorf("got %s: %s", response.Status, body)
			}
		})
	}
}

func TestHistoryShowsOnlyTheJobsApplication(t *testing.T) {
	past := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/api/v1/applications/spark-1/environment":
			_, _ = io.WriteString(w, `{"sparkProperties": [["spark.app.name", "pi"], ["spark.kubernetes.namespace", "a"]]}`)
		case "/api/v1/applications/spark-2/environment":
			_, _ = io.WriteString(w, `{"sparkProperties": [["spark.kubernetes.namespace", "b"]]}`)
		case "/api/v1/applications/spark-3/environment":
			http.NotFound(w, r)
		default:
			_, _ = io.WriteString(w, "the history's "+r.URL.Path)
		}
	}))
	t.Cleanup(past.Close)
	const base = "/v1/jobs/pi/ui"
	ask := func(id, page string) (status int, content string) {
		w := driverstest.New()
		w.App.Status.AppState.State, w.App.Status.SparkApplicationID = sparkv1beta2.ApplicationStateCompleted, id
		at := serve(t, w, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("a driver receives %s", r.URL) }, past.URL)
		response, body := get(t, at, base+page)
		return response.StatusCode, response.Header.Get("Location") + body
	}
	for _, c := range []struct {
		id, page string
		status   int
		content  string
	}{
		{"spark-1", "", 307, base + "/history/spark-1/jobs/"},
		{"spark-1", "/stages/", 307, base + "/history/spark-1/stages/"},
		{"spark-1", "/history/spark-1/jobs/", 200, "the history's /history/spark-1/jobs/"},
		{"spark-1", "/static/webui.css", 200, "the history's /static/webui.css"},
		{"spark-1", "/api/v1/applications/spark-1/jobs", 200, "the history's /api/v1/applications/spark-1/jobs"},
		{"spark-1", "/history/spark-2/jobs/", 404, "has no record"},
		{"spark-1", "/history/spark-10/jobs/", 404, "has no record"},
		{"spark-1", "/api/v1/applications", 404, "/api/v1/applications/spark-1"},
		{"spark-2", "/history/spark-2/jobs/", 404, "has no record"}, // It claims the ID of an application in another namespace.
		{"spark-3", "/", 404, "has no record"},
		{"..", "/", 404, "has no record"},
		{"", "/", 404, "has no record"},
	} {
		if status, content := ask(c.id, c.page); status != c.status || !strings.Contains(content, c.content) {
			t.Errorf("%s of %q: got %d: %s", c.page, c.id, status, content)
		}
	}
}

// Browsers send no cookies for the resources of a sandboxed page.
func TestABrowserGetsAPassForThePagesOfOneJob(t *testing.T) {
	at := serve(t, driverstest.New(), func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, `<script>setUIRoot('%s')</script>`, r.Header.Get("X-Forwarded-Context"))
	}, "")
	response, _ := get(t, at, "/v1/jobs/pi/ui/my%20stages/?id=1", "Cookie: signed-in=ann")
	to := response.Header.Get("Location")
	if to != "/ui/ann-pi/pi/my%20stages/?id=1" {
		t.Fatalf("a browser is sent to %s (%s)", to, response.Status)
	}
	response, body := get(t, at, to)
	if body != `<script>setUIRoot('/ui/ann-pi/pi')</script>` || response.Header.Get("Access-Control-Allow-Origin") != "*" || !strings.Contains(response.Header.Get("Content-Security-Policy"), "sandbox") {
		t.Errorf("the page is %s, with %v", body, response.Header)
	}
	asks, err := http.NewRequestWithContext(t.Context(), http.MethodOptions, at+to, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	allowed, err := http.DefaultClient.Do(asks)
	if err != nil {
		t.Fatal(err)
	}
	if _ = allowed.Body.Close(); allowed.StatusCode != http.StatusNoContent || allowed.Header.Get("Access-Control-Allow-Headers") != "*" {
		t.Errorf("its scripts may send %v (%s)", allowed.Header, allowed.Status)
	}
	for _, other := range []string{"/ui/ann-pi/other/stages/", "/ui/ann/pi/stages/"} {
		if response, body := get(t, at, other); response.StatusCode != http.StatusUnauthorized {
			t.Errorf("%s: got %s: %s", other, response.Status, body)
		}
	}
	long := strings.Repeat("x", 10_000)
	if _, body := get(t, at, "/ui/"+long+"-pi/pi/stages/"); body != `<script>setUIRoot('/ui/`+long+`-pi/pi')</script>` {
		t.Errorf("with a long pass the page has %d bytes", len(body))
	}
}

func TestPagesCountAgainstTheCallersBudget(t *testing.T) {
	at := serve(t, driverstest.New(), func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", r.URL.Query().Get("type"))
		_, _ = io.WriteString(w, strings.Repeat("x", 5<<20))
	}, "")
	for target, want := range map[string]int{
		"/v1/jobs/pi/ui/jobs/?type=text/html": http.StatusRequestEntityTooLarge,
		"/ui/ann-pi/pi/jobs/?type=text/html":  http.StatusRequestEntityTooLarge,
		"/ui/ann-pi/pi/jobs/?type=text/plain": http.StatusOK, // It is not buffered.
	} {
		if response, body := get(t, at, target); response.StatusCode != want {
			t.Errorf("%s gets %s, want %d: %.200s", target, response.Status, want, body)
		}
	}
}
