package run

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/dev/apifuzz"
	"muster.sh/muster/notebooks-api/artifacts"
)

const template = "{apiVersion: batch/v1, kind: Job, spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: x}]}}}}"

// serve starts the server on an in-memory cluster, until the test ends.
func serve(t *testing.T) (url string) {
	t.Helper()
	cluster := httptest.NewServer(&memory{objects: map[string]fields{}})
	t.Cleanup(cluster.Close)
	on, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	url = "http://" + on.Addr().String()
	templates := t.TempDir()
	if err := os.WriteFile(filepath.Join(templates, "whole.yaml"), []byte(template), 0o600); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	ctx, end := context.WithCancel(t.Context())
	go func() {
		ended <- Run(ctx, &rest.Config{Host: cluster.URL}, on, nil, Options{
			SchedulerName: "muster", Requests: 1e6, Burst: 1e6, Streams: 100, Database: filepath.Join(t.TempDir(), "history.db"), Patience: time.Minute, Templates: templates,
			Artifacts: artifacts.Options{Bucket: t.TempDir(), Address: url, MaxSize: 1 << 20, Quota: 1 << 20, Life: time.Hour},
			SparkConf: map[string]string{"spark.kubernetes.container.image": "spark:4.0.4"}, Log: slog.New(slog.DiscardHandler),
		})
	}()
	t.Cleanup(func() {
		end()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return url
}

// Every response must match the OpenAPI description, whatever the request is.
func TestResponsesMatchOpenAPI(t *testing.T) {
	if testing.Short() {
		t.Skip("takes some seconds: not with -short")
	}
	apifuzz.Run(t, serve(t), "anybody's")
}

func TestTemplateNeedsNoManifest(t *testing.T) {
	url := serve(t)
	for query, want := range map[string]int{"?template=whole": http.StatusCreated, "": http.StatusBadRequest} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+"/v1/jobs"+query, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer anybody's")
		resp, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close() // It was read.
		if err != nil || resp.StatusCode != want {
			t.Errorf("a request without a body to %q: got %s: %s (%v)", query, resp.Status, text, err)
		}
	}
}
