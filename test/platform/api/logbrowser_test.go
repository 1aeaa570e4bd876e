package api

import (
	"bufio"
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

	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/logstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/pod/logrow"
	"muster.sh/muster/test/testcluster"
)

// counterVariable names the directory through which the browser test controls countInPod.
const counterVariable = "MUSTER_COUNTER_DIR"

// countInPod prints numbered lines. It crashes when the file "crash" appears, and its next run continues the count.
func countInPod(dir string) {
	saved, _ := os.ReadFile(filepath.Join(dir, "next")) // The first run has no file, and starts at 0.
	n, _ := strconv.Atoi(string(saved))
	for ; os.Remove(filepath.Join(dir, "crash")) != nil; n++ {
		fmt.Println("tick", n)
		time.Sleep(100 * time.Millisecond)
	}
	if err := os.WriteFile(filepath.Join(dir, "next"), []byte(strconv.Itoa(n)), 0o600); err != nil {
		panic(err)
	}
	fmt.Println("panic: asked to crash")
	os.Exit(1)
}

// One server has no log store, and follows a real pod. The other server reads prepared logs from a real store.
func TestPeopleReadLogsInABrowser(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 20*time.Minute)
	shared := t.TempDir()
	copyOfThis(t, filepath.Join(shared, "program"))
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, SharedFolders: []string{shared}})
	store, err := logstore.Start(ctx, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Stop)
	s := &fixture{T: t, Cluster: c, ctx: ctx, tokens: map[string]string{}}
	s.servesAlone(t)
	s.servesAlone(t, "--log-store="+store.URL)
	s.tenant("a", "edit")
	s.tenant("jobs-only", "system:basic-user")
	s.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: jobs, namespace: a},
		rules: [{apiGroups: ["", batch], resources: [pods, jobs], verbs: [get, list, watch]}]}`)
	s.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: jobs, namespace: a},
		roleRef: {kind: Role, name: jobs}, subjects: [{kind: ServiceAccount, namespace: jobs-only, name: user}]}`)

	start := time.Now().Add(-2 * time.Hour).Truncate(time.Second)
	// stored returns the ID of a cancelled job whose pods take turns at writing a line each millisecond.
	stored := func(name string, pods, lines int, text func(int) string) string {
		id := s.submitCounter(t, name, shared, true)
		s.send(request{by: "a", method: post, path: "/v1/jobs/" + id + ":cancel"}).job(t, http.StatusOK)
		rows, writer := io.Pipe()
		go func() {
			_ = writer.CloseWithError(writeRows(writer, podEncoders(name, id, pods, start), start, lines, text))
		}()
		if err := store.Insert(ctx, rows); err != nil {
			t.Fatal(err)
		}
		return id
	}
	testcluster.Browse(ctx, t, "logs.spec.ts", s.replicas[1], s.tokens["a"],
		"MUSTER_TOKEN_OTHER="+s.tokens["jobs-only"], "MUSTER_LOG_START="+start.Format(time.RFC3339),
		"MUSTER_JOB_LONG="+stored("long", 2, 1_000_000, numberedLine),
		"MUSTER_JOB_WIDE="+stored("wide", 60, 6000, numberedLine),
		"MUSTER_JOB_STYLED="+stored("styled", 1, len(styledLines), func(i int) string { return styledLines[i] }),
		"MUSTER_JOB_LIVE="+s.submitCounter(t, "live", shared, false),
		"MUSTER_SERVER_WITHOUT_STORE="+s.replicas[0], counterVariable+"="+shared)
}

var styledLines = []string{
	"\x1b[1;31mERROR\x1b[0m disk <img src=x onerror=alert(1)> is full",
	"10%\r60%\r100% done\r",
	"",
	"\tindented  twice\x1b]0;title\a \x1b]8;;https://example.com\x1b\\link\x1b]8;;\x1b\\\x1b[?25l",
	"a long first state\r\x1b[Kshorx\bt",
	strings.Repeat("wide ", 2000) + "end",
	"\x1b[30mblack \x1b[32mgreen \x1b[93myellow \x1b[34mblue \x1b[35mmagenta \x1b[36mcyan \x1b[97mwhite \x1b[38;5;226m256 " +
		"\x1b[38;2;0;0;40mRGB \x1b[33;41mon red\x1b[0m \x1b[7minverse\x1b[0m \x1b[2mfaint",
}

func numberedLine(i int) string {
	level := "\x1b[32mINFO\x1b[0m"
	switch i % 100_000 {
	case 7:
		level = "\x1b[31mERROR\x1b[0m"
	case 8:
		level = "WARN"
	}
	return fmt.Sprintf("%s line %d of the import", level, i)
}

func podEncoders(name, id string, count int, created time.Time) []logrow.Encoder {
	encoders := make([]logrow.Encoder, count)
	for i := range encoders {
		encoders[i].Fields = logrow.RunFields(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{
			Namespace: "a", Name: fmt.Sprint(name, "-", i), CreationTimestamp: metav1.NewTime(created),
			Labels: map[string]string{
				batchv1.JobNameLabel: name, batchv1.ControllerUidLabel: id, batchv1.JobCompletionIndexAnnotation: strconv.Itoa(i),
			},
		}}, "main", 0)
	}
	return encoders
}

// writeRows writes the collector's rows. Lines with WARN go to stderr.
func writeRows(to io.Writer, pods []logrow.Encoder, start time.Time, lines int, text func(int) string) error {
	out := bufio.NewWriter(to)
	for i := range lines {
		line, output := text(i)+"\n", "stdout"
		if strings.HasPrefix(line, "WARN") {
			output = "stderr"
		}
		at := start.Add(time.Duration(i) * time.Millisecond)
		if _, err := out.Write(pods[i%len(pods)].Append(out.AvailableBuffer(), at, output, []byte(line))); err != nil {
			return err
		}
	}
	return out.Flush()
}

// submitCounter submits a Job that runs countInPod, and returns its ID.
func (s *fixture) submitCounter(t *testing.T, name, shared string, suspend bool) string {
	t.Helper()
	manifest := fmt.Sprintf(`{"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": %[1]q}, "spec": {"suspend": %[2]t,
		"template": {"spec": {"restartPolicy": "OnFailure", "volumes": [{"name": "shared", "hostPath": {"path": %[3]q}}],
		"containers": [{"name": "main", "image": %[4]q, "imagePullPolicy": "Never",
			"command": ["%[3]s/program"], "env": [{"name": %[5]q, "value": %[3]q}],
			"volumeMounts": [{"name": "shared", "mountPath": %[3]q}]}]}}}}`, name, suspend, shared, node.PauseImage, counterVariable)
	return s.send(request{by: "a", method: post, path: "/v1/jobs", body: manifest}).job(t, http.StatusCreated).ID
}
