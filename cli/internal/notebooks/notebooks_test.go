package notebooks

import (
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

func TestNotebookListShowsIdleTimeAndReason(t *testing.T) {
	in := func(d time.Duration) *metav1.Time { return &metav1.Time{Time: time.Now().Add(d + time.Second)} }
	of := func(name string, s v1alpha1.NotebookStatus) v1alpha1.Notebook {
		return v1alpha1.Notebook{ObjectMeta: metav1.ObjectMeta{Name: name, CreationTimestamp: metav1.Now()}, Status: s}
	}
	tab := notebookTable([]v1alpha1.Notebook{
		of("lab", v1alpha1.NotebookStatus{Phase: v1alpha1.NotebookRunning, IdleSince: in(-110 * time.Minute), StopsAt: in(10 * time.Minute)}),
		of("new", v1alpha1.NotebookStatus{Phase: v1alpha1.NotebookWaiting, Message: "waiting for capacity", EstimatedStart: in(time.Hour)}),
		of("old", v1alpha1.NotebookStatus{Phase: v1alpha1.NotebookStopped, Message: "stopped after being idle for 2h"}),
		of("full", v1alpha1.NotebookStatus{
			Phase: v1alpha1.NotebookRunning, Reason: v1alpha1.NotebookHomeFull, Message: "the home volume is full",
			IdleSince: in(-time.Minute), StopsAt: in(time.Hour),
		}),
	}, "team", (&workload.StatusInputs{}).Describer(jobview.Notebook, nil))
	if tab.Summary != "2 of 4 notebooks are running." {
		t.Error(tab.Summary)
	}
	for i, want := range []string{"stops in 10m unless it is used", "waiting for capacity; starts in 60m at the latest", "stopped after being idle for 2h", "the home volume is full"} {
		if got := tab.Rows[i].Cells[4]; !strings.HasSuffix(got, want) {
			t.Errorf("%s: %s, want %s", tab.Rows[i].Cells[0], got, want)
		}
	}
}

// Other local users and pages of other sites can also reach the port.
func TestNotebookProxyRequiresKey(t *testing.T) {
	var cookies string
	door := &keyGuard{}
	here := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { door.ServeHTTP(w, r) }))
	defer here.Close()
	pages := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { cookies = r.Header.Get("Cookie") })
	door = newKeyGuard(here.Listener.Addr().String(), "/notebooks/team/lab/", pages)
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	ask := func(by *http.Client, at, host string, header map[string]string) int {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, at, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = host
		for name, value := range header {
			r.Header.Set(name, value)
		}
		resp, err := by.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		return resp.StatusCode
	}
	browser, page := &http.Client{Jar: jar}, here.URL+"/notebooks/team/lab/api/kernels"
	if got := ask(browser, page, "", nil); got != http.StatusForbidden {
		t.Errorf("without the key: %d", got)
	}
	if got := ask(browser, door.address(), "", nil); got != http.StatusOK {
		t.Errorf("with the key: %d", got)
	}
	if got := ask(browser, page, "", map[string]string{"Sec-Fetch-Site": "same-origin"}); got != http.StatusOK || cookies != "" {
		t.Errorf("with the cookie: %d, and the notebook received %q", got, cookies)
	}
	if got := ask(browser, page, "", map[string]string{"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "websocket"}); got != http.StatusForbidden {
		t.Errorf("a page of another site: %d", got)
	}
	if got := ask(browser, page, "evil.example.com", nil); got != http.StatusForbidden {
		t.Errorf("with another host name: %d", got)
	}
}
