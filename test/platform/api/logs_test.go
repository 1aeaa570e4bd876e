package api

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/test/testcluster"
)

// Simulated nodes have no logs. On a real node, the pod runs this test binary, which lists its tests.
func TestLogsOverHTTP(t *testing.T) {
	ctx := testcluster.Within(t, 5*time.Minute)
	shared := t.TempDir()
	program := filepath.Join(shared, "program")
	copyOfThis(t, program)
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, SharedFolders: []string{shared}})
	s := &fixture{T: t, Cluster: c, ctx: ctx, tokens: map[string]string{}}
	s.tenant("a", "edit")
	s.serve()

	made := s.runs(t, program, nil)
	at := "/v1/jobs/" + made.ID
	s.follow(t, at+"/events", "").until("Succeeded")
	whole := s.send(request{by: "a", path: at + "/logs?follow=true"})
	if whole.status != http.StatusOK || !strings.Contains(whole.body, t.Name()+"\n") || !strings.HasPrefix(whole.header.Get("Content-Type"), "text/plain") {
		t.Errorf("read the log: got status %d, headers %v: %s", whole.status, whole.header, whole.body)
	}
	if last := s.send(request{by: "a", path: at + "/logs?tail=1&role=pod"}); last.status != http.StatusOK || strings.Count(last.body, "\n") != 1 {
		t.Errorf("read the last line: got status %d: %s", last.status, last.body)
	}
	// A search finds a line by any substring, through both the API and the CLI.
	page := s.send(request{by: "a", path: at + "/logs?all=true&grep=GSover&since=" + time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)})
	if page.status != http.StatusOK || strings.Count(page.body, "\n") != 1 || !strings.HasSuffix(page.body, " pod "+t.Name()+"\n") && !strings.HasSuffix(page.body, " "+t.Name()+"\n") {
		t.Errorf("search: got status %d: %s", page.status, page.body)
	}
	for how, by := range map[string][]string{"the server": {"--server", s.replicas[0], "--token", s.tokens["a"]}, "the cluster": {"--kubeconfig", c.Kubeconfig()}} {
		var out strings.Builder
		muster := cli.NewRoot("muster")
		muster.SetArgs(append(by, "--namespace", "a", "logs", "--since", "1h", "--grep", "GSover", made.Name))
		muster.SetOut(&out)
		muster.SetErr(&out)
		if err := muster.ExecuteContext(ctx); err != nil || out.String() != page.body {
			t.Errorf("muster logs through %s: got %s, %v; want %s", how, &out, err, page.body)
		}
	}
	if split := s.send(request{by: "a", path: at + "/logs?source=stderr"}); split.status != http.StatusBadRequest ||
		!strings.Contains(split.body, "logs.enabled") {
		t.Errorf("stderr without the feature gate: got status %d: %s", split.status, split.body)
	}
	if before := s.send(request{by: "a", path: at + "/logs?previous=true"}); before.status != http.StatusBadRequest {
		t.Errorf("the log of a nonexistent container: got status %d: %s", before.status, before.body)
	}
}

// runs submits a job for tenant a that runs this test binary.
func (s *fixture) runs(t *testing.T, program string, variables map[string]string) job {
	t.Helper()
	env := []any{}
	for name, value := range variables {
		env = append(env, map[string]any{"name": name, "value": value})
	}
	shared := filepath.Dir(program)
	manifest, err := json.Marshal(map[string]any{
		"apiVersion": "batch/v1", "kind": "Job", "spec": map[string]any{"template": map[string]any{"spec": map[string]any{
			"restartPolicy": "Never", "volumes": []any{map[string]any{"name": "shared", "hostPath": map[string]any{"path": shared}}},
			"containers": []any{map[string]any{
				"name": "main", "image": node.PauseImage, "imagePullPolicy": "Never", "command": []any{program, "-test.list", "."}, "env": env,
				"volumeMounts": []any{map[string]any{"name": "shared", "mountPath": shared}},
			}},
		}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return s.send(request{by: "a", method: post, path: "/v1/jobs", body: string(manifest)}).job(t, http.StatusCreated)
}

func copyOfThis(t *testing.T, to string) {
	t.Helper()
	own, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	from, err := os.Open(own)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	file, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY, 0o755)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(file, from); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
}
