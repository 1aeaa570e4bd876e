package cli

import (
	"io"
	"net/http"
	"testing"

	"muster.sh/muster/cli/internal/clitest"
)

func TestLogOfDeletedJobComesFromServer(t *testing.T) {
	clitest.Isolate(t)
	var asked, kind string
	state := http.StatusNotFound
	at := clitest.NewServer(t, map[string]http.HandlerFunc{
		"/v1/jobs": func(w http.ResponseWriter, r *http.Request) {
			if q := r.URL.Query(); q.Get("gone") == "true" && q.Get("namespace") == "team" && q.Get("name") == "nightly" {
				kind = q.Get("kind")
				_, _ = io.WriteString(w, `{"items": [{"id": "1"}]}`)
				return
			}
			_, _ = io.WriteString(w, `{"items": []}`)
		},
		"/v1/kubernetes/api": func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(state)
		},
		"/v1/jobs/1/logs": func(w http.ResponseWriter, r *http.Request) {
			asked = r.URL.RawQuery
			_, _ = io.WriteString(w, `{"lines": [{"time": "2030-01-01T00:00:00Z", "role": "driver", "text": "errno=2"}], "end": true}`)
		},
	})
	by := []string{"--server", at, "--token", "of-ann", "--namespace", "team", "logs", "--grep", "errno=2"}
	if out, err := runWithoutKubeconfig(t, "", append(by, "spark/nightly")...); err != nil || out != "2030-01-01T00:00:00.000000000Z driver errno=2\n" || asked != "all=true&format=json&grep=errno%3D2" || kind != "SparkApplication" {
		t.Errorf("got output %s, error %v, query %s, kind %s", out, err, asked, kind)
	}
	if out, err := runWithoutKubeconfig(t, "", append(by, "never")...); err == nil || out != "" {
		t.Errorf("a job that never existed: got output %s", out)
	}
	state = http.StatusInternalServerError
	if out, err := runWithoutKubeconfig(t, "", append(by, "nightly")...); err == nil || out != "" {
		t.Errorf("printed the log of an earlier job, although the lookup of the current job failed: %s", out)
	}
}
