package jobs

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/joblog"
)

func TestSinceAcceptsDurationOrTimestamp(t *testing.T) {
	if at, err := parseTime("since", "2h"); err != nil || time.Since(at).Round(time.Minute) != 2*time.Hour {
		t.Errorf("duration: got %s, %v", at, err)
	}
	if at, err := parseTime("since", "2030-01-31T14:00:00Z"); err != nil || at.Hour() != 14 {
		t.Errorf("timestamp: got %s, %v", at, err)
	}
	if _, err := parseTime("since", "yesterday"); err == nil || !strings.HasPrefix(err.Error(), "--since: ") {
		t.Error(err)
	}
}

func TestLogErrorExplainsSimulatedNodes(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if pod, isPod := strings.CutPrefix(r.URL.Path, "/api/v1/namespaces/a/pods/"); isPod && !strings.HasSuffix(pod, "/log") {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"apiVersion":"v1","kind":"Pod","spec":{"nodeName":%q}}`, pod)
			return
		}
		node, isNode := strings.CutPrefix(r.URL.Path, "/api/v1/nodes/")
		if !isNode {
			http.Error(w, "kubelet unreachable", http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"apiVersion":"v1","kind":"Node","metadata":{"labels":{"muster.sh/simulated":"%t"}}}`, node == "simulated")
	}))
	defer server.Close()
	logs := clusterLogs{&apiclient.Cluster{Kube: kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL})}}
	for node, want := range map[string]string{"simulated": "simulated nodes run no containers", "real": "kubelet unreachable"} {
		if _, err := logs.Open(t.Context(), "a", node, &corev1.PodLogOptions{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("node %s: got %v, want %q", node, err, want)
		}
	}
}

func TestAnInterruptedLogContinuesAtItsCursor(t *testing.T) {
	line := func(text, cursor string) joblog.Batch {
		return joblog.Batch{Lines: []joblog.Line{{Text: text}}, Cursor: cursor}
	}
	for name, tc := range map[string]struct {
		// batches holds the only batch of the response to each cursor. A request with another cursor fails with refusal.
		batches      map[string]joblog.Batch
		refusal      error
		out, failure string
	}{
		"to the end": {batches: map[string]joblog.Batch{"": line("a", "1"), "1": line("b", "2"), "2": {End: true}}, out: "a\nb\n"},
		"no cursor":  {batches: map[string]joblog.Batch{"": line("a", "")}, out: "a\n", failure: "the log is incomplete"},
		"refused":    {map[string]joblog.Batch{"": line("a", "1")}, &apiclient.Error{Status: 403, Title: "denied"}, "a\n", "interrupted: denied"},
		"stays down": {map[string]joblog.Batch{"": line("a", "1")}, &apiclient.Error{Status: 503, Title: "down"}, "a\n", "interrupted: down"},
		"never up":   {refusal: &apiclient.Error{Status: 503, Title: "down"}, failure: "down"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			printer := &logPrinter{query: &joblog.Query{}, out: &out, notes: io.Discard}
			err := printer.copy(t.Context(), func(_ context.Context, q joblog.Query, opened func(), emit func(*joblog.Batch) error) error {
				b, found := tc.batches[q.Cursor]
				if !found {
					return tc.refusal
				}
				opened()
				if err := emit(&b); err != nil || b.End {
					return err
				}
				return io.ErrUnexpectedEOF
			})
			if out.String() != tc.out || (err == nil) != (tc.failure == "") || err != nil && !strings.Contains(err.Error(), tc.failure) {
				t.Errorf("%s: got %q and error %v", name, &out, err)
			}
		})
	}
}
