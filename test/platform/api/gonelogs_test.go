package api

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// linesVariable sets the number of lines that the test binary writes when it runs in a pod. With 0, the binary
// writes unusual lines.
const linesVariable = "MUSTER_WRITE_LINES"

const lineFormat = "stored order=ZX81-%04d (2 parts) in /data/part-00017.parquet\n"

// unusualLines returns lines that log collectors commonly change or drop.
func unusualLines(mark string) string {
	return `{"z": 1.50, "row": {"id": "7", "none": null}, "_time": "2001-01-01T00:00:00Z", "kubernetes.pod_namespace": "b"}` + "\n" +
		"I0101 00:00:00.000000       1 main.go:7] \"backdated\" z=\"1\" a=\"2\"\n\n\n  \n" +
		strings.Repeat("ü"+mark, 600_000) + "\n" + mark + " \xff\xfe\x00\n"
}

func writeLinesInPod(lines int) {
	if lines == 0 {
		fmt.Fprint(os.Stdout, unusualLines("out"))
		fmt.Fprint(os.Stderr, unusualLines("err")+"no line end")
	}
	for i := range lines {
		fmt.Printf(lineFormat, i)
		if i%100 == 0 {
			time.Sleep(100 * time.Millisecond) // Keep writing while the test stops the store.
		}
	}
}

// The log store is unavailable while a pod writes, and the pod is deleted before its log is read. No line may be lost.
func TestLogsOutliveTheirPods(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 20*time.Minute)
	shared := t.TempDir()
	program := filepath.Join(shared, "program")
	copyOfThis(t, program)
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, SharedFolders: []string{shared}, API: true, Logs: true,
		Kubelet: func(k *kubeletconfig.KubeletConfiguration) { k.ContainerLogMaxSize = "1Mi" },
	})
	s := &fixture{T: t, Cluster: c, ctx: ctx, tokens: map[string]string{}, replicas: []string{c.APIURL()}}
	s.tenant("a", "edit")
	s.tenant("b", "edit")

	const lines = 5000
	made := s.submitWriter(t, program, "writer", lines)
	at := "/v1/jobs/" + made.ID
	events := s.follow(t, at+"/events", "")
	events.until("Running")
	if err := c.Stop("victoria-logs"); err != nil {
		t.Fatal(err)
	}
	events.until("Succeeded")
	if away := s.send(request{by: "a", path: at + "/logs?all=true"}); away.status != http.StatusOK || away.header.Get("Muster-Incomplete") == "" || strings.Count(away.body, "order=") != lines {
		t.Errorf("while the store is unavailable, got status %d, Muster-Incomplete %q and %d lines", away.status, away.header.Get("Muster-Incomplete"), strings.Count(away.body, "order="))
	}
	if err := c.Start(ctx, "victoria-logs"); err != nil {
		t.Fatal(err)
	}
	if gone := s.send(request{by: "a", method: http.MethodDelete, path: at}); gone.status != http.StatusNoContent {
		t.Fatalf("delete: got status %d: %s", gone.status, gone.body)
	}
	var log apiResponse
	err := wait.PollUntilContextCancel(ctx, time.Second, true, func(context.Context) (bool, error) {
		log = s.send(request{by: "a", path: at + "/logs?all=true"})
		return log.status == http.StatusOK && strings.Count(log.body, "order=") >= lines, nil
	})
	if err != nil {
		t.Fatalf("the deleted pod has %d lines (%d): %.500s", strings.Count(log.body, "order="), log.status, log.body)
	}
	from := log.body
	for i := range lines {
		_, rest, found := strings.Cut(from, fmt.Sprintf(" stored order=ZX81-%04d (2 parts) in /data/part-00017.parquet\n", i))
		if !found {
			t.Fatalf("line %d is missing or out of order", i)
		}
		from = rest
	}
	if doubles := strings.Count(log.body, "order=") - lines; doubles > 0 {
		t.Errorf("%d lines are duplicated", doubles)
	}
	for _, part := range []string{"ZX81-4471", "x81-447", "order=ZX81-4471", "4471+(2", "-4471+(2+parts)+in+%2Fdata%2F"} {
		if found := s.send(request{by: "a", path: at + "/logs?all=true&grep=" + part}); !strings.Contains(found.body, "ZX81-4471 ") || strings.Contains(found.body, "ZX81-0001 ") {
			t.Errorf("search for %s: got status %d: %.300s", part, found.status, found.body)
		}
	}
	if others := s.send(request{by: "b", path: at + "/logs?all=true"}); others.status != http.StatusNotFound || strings.Contains(others.body, "order=") {
		t.Errorf("read as another tenant: got status %d: %.300s", others.status, others.body)
	}
	s.keepsLinesExact(t, program)
	s.followsAcrossRotation(t, program)
	if earlier := s.send(request{by: "a", path: at + "/logs"}); strings.Count(earlier.body, "order=") != lines {
		t.Errorf("after a job with the same name has run, the deleted job has %d lines", strings.Count(earlier.body, "order="))
	}
}

// musterLogs runs "muster logs" as tenant a.
func (s *fixture) musterLogs(out io.Writer, args ...string) error {
	muster := cli.NewRoot("muster")
	muster.SetArgs(append([]string{"--server", s.replicas[0], "--token", s.tokens["a"], "--namespace", "a", "logs"}, args...))
	muster.SetOut(out)
	muster.SetErr(s.Output())
	return muster.ExecuteContext(s.ctx)
}

// keepsLinesExact reads unusual lines of a short-lived pod, before and after the pod is deleted.
func (s *fixture) keepsLinesExact(t *testing.T, program string) {
	t.Helper()
	made := s.submitWriter(t, program, "unusual", 0)
	read := func(args ...string) string {
		var got strings.Builder
		if err := s.musterLogs(&got, append(args, made.Name)...); err != nil {
			t.Errorf("muster logs %v: %v", args, err)
		}
		return got.String()
	}
	stdout, stderr := unusualLines("out"), unusualLines("err")+"no line end"
	expect := func(when, want string, args ...string) {
		if got := read(args...); got != want {
			t.Errorf("%s, muster logs %v printed %d bytes, want %d: %.300q", when, args, len(got), len(want), got)
		}
	}
	expect("from the start", stderr, "--follow", "--source", "stderr")
	both := read() // The runtime decides how the two outputs are interleaved.
	if len(both) != len(stdout)+len(stderr) {
		t.Errorf("the log has %d bytes, want %d", len(both), len(stdout)+len(stderr))
	}
	check := func(when string) {
		expect(when, stdout, "--source", "stdout")
		expect(when, stderr, "--source", "stderr")
		expect(when, "no line end", "--source", "stderr", "--tail", "1")
		expect(when, both)
	}
	check("with the pod")
	selector := metav1.ListOptions{LabelSelector: batchv1.ControllerUidLabel + "=" + made.ID}
	if err := s.Client().CoreV1().Pods("a").DeleteCollection(s.ctx, metav1.DeleteOptions{GracePeriodSeconds: new(int64)}, selector); err != nil {
		t.Fatal(err)
	}
	check("without the pod")

	// Kubernetes deletes this job as soon as it ends.
	brief := s.submitWriter(t, program, "brief", 0)
	if _, err := s.Client().BatchV1().Jobs("a").Patch(s.ctx, brief.Name, types.MergePatchType,
		[]byte(`{"spec":{"ttlSecondsAfterFinished":0}}`), metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := wait.PollUntilContextCancel(s.ctx, time.Second, true, func(context.Context) (bool, error) {
		return strings.Contains(s.send(request{by: "a", path: "/v1/jobs?gone=true&name=brief"}).body, `"deleted"`), nil
	}); err != nil {
		t.Fatalf("wait for the deletion of the job: %v", err)
	}
	made = brief
	expect("after the job was deleted", stderr, "--source", "stderr")
}

// followsAcrossRotation follows a job from its submission. The server is down while the kubelet rotates the log.
func (s *fixture) followsAcrossRotation(t *testing.T, program string) {
	t.Helper()
	const lines = 30_000
	made := s.submitWriter(t, program, "writer", lines)
	var want strings.Builder
	for i := range lines {
		fmt.Fprintf(&want, lineFormat, i)
	}
	in, out := io.Pipe()
	go func() { _ = out.CloseWithError(s.musterLogs(out, "--follow", made.Name)) }()
	beginning := make([]byte, 1000)
	if _, err := io.ReadFull(in, beginning); err != nil {
		t.Fatal(err)
	}
	if err := s.Kill(localcluster.APIComponent); err != nil {
		t.Fatal(err)
	}
	pods := s.Client().CoreV1().Pods("a")
	if err := wait.PollUntilContextCancel(s.ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: batchv1.ControllerUidLabel + "=" + made.ID})
		if err != nil {
			return false, err
		}
		file, err := pods.GetLogs(list.Items[0].Name, &corev1.PodLogOptions{LimitBytes: ptr.To[int64](100)}).DoRaw(ctx)
		return !strings.Contains(string(file), "ZX81-0000 "), err
	}); err != nil {
		t.Fatalf("wait for the rotation: %v", err)
	}
	if err := s.Start(s.ctx, localcluster.APIComponent); err != nil {
		t.Fatal(err)
	}
	rest, err := io.ReadAll(in)
	if got := string(beginning) + string(rest); err != nil || got != want.String() {
		t.Errorf("following the log returned %d lines, want %d in order: %v", strings.Count(got, "\n"), lines, err)
	}
	check := func(when string) {
		for text, args := range map[string][]string{
			want.String(): {made.Name}, fmt.Sprintf(lineFormat, lines-2) + fmt.Sprintf(lineFormat, lines-1): {made.ID, "--tail", "2"},
			fmt.Sprintf(lineFormat, 7): {made.Name, "--role", "pod", "--grep", "zx81-0007 ", "--tail", "1"},
		} {
			var got strings.Builder
			if err := s.musterLogs(&got, args...); err != nil || got.String() != text {
				t.Errorf("%s, muster logs %v printed %d lines: %.200s (%v)", when, args, strings.Count(got.String(), "\n"), &got, err)
			}
		}
	}
	check("with the pod")
	if err := pods.DeleteCollection(s.ctx, metav1.DeleteOptions{GracePeriodSeconds: new(int64)}, metav1.ListOptions{}); err != nil {
		t.Fatal(err)
	}
	check("without the pod")
}

// submitWriter submits a job for tenant a.
func (s *fixture) submitWriter(t *testing.T, program, name string, lines int) job {
	t.Helper()
	shared := filepath.Dir(program)
	manifest, err := json.Marshal(map[string]any{
		"apiVersion": "batch/v1", "kind": "Job", "metadata": map[string]any{"name": name}, "spec": map[string]any{"template": map[string]any{"spec": map[string]any{
			"restartPolicy": "Never", "volumes": []any{map[string]any{"name": "shared", "hostPath": map[string]any{"path": shared}}},
			"containers": []any{map[string]any{
				"name": "main", "image": node.PauseImage, "imagePullPolicy": "Never", "command": []any{program},
				"env":          []any{map[string]any{"name": linesVariable, "value": strconv.Itoa(lines)}},
				"volumeMounts": []any{map[string]any{"name": "shared", "mountPath": shared}},
			}},
		}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return s.send(request{by: "a", method: post, path: "/v1/jobs", body: string(manifest)}).job(t, http.StatusCreated)
}
