package logcollector

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/klauspost/compress/zstd"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/pod/logrow"
)

// testNode imitates the kubelet and the runtime for one container. Use it in a synctest bubble.
type testNode struct {
	*testing.T
	*collector
	pod *corev1.Pod
	log string
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func unpack(batch []byte) []byte {
	decoder := must(zstd.NewReader(nil))
	defer decoder.Close()
	return must(decoder.DecodeAll(batch, nil))
}

func (n *testNode) check(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

func withNode(t *testing.T, test func(n *testNode)) {
	synctest.Test(t, func(t *testing.T) {
		n := &testNode{T: t, collector: &collector{Options: Options{PodLogs: t.TempDir(), Data: t.TempDir()}}, pod: &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "p", UID: "u", Labels: map[string]string{"job": "j", strings.Repeat("x", 200): "v"}},
		}}
		n.log = filepath.Join(n.PodLogs, "a_p_u", "main", "2.log")
		n.check(os.MkdirAll(filepath.Dir(n.log), 0o700))
		n.restart()
		test(n)
	})
}

// restart replaces the collector without a flush, as a crash does.
func (n *testNode) restart() {
	n.collector = must(newCollector(n.Options))
	n.observe(n.pod, time.Time{})
}

func (n *testNode) append(path, text string) {
	file := must(os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	must(file.WriteString(text))
	n.check(file.Close())
}

func stamp(offset time.Duration) string {
	return time.Now().Add(offset).Format("2006-01-02T15:04:05.000000000Z07:00 ")
}

// write adds records such as "stdout F text".
func (n *testNode) write(records ...string) {
	for _, r := range records {
		time.Sleep(time.Millisecond)
		n.append(n.log, stamp(0)+r+"\n")
	}
}

// rotate compresses the earlier files, renames the current file, and returns its new path.
func (n *testNode) rotate() string {
	for _, path := range must(filepath.Glob(n.log + ".*[0-9]")) {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		must(w.Write(must(os.ReadFile(path))))
		n.check(w.Close())
		n.append(path+".gz", packed.String())
		n.check(os.Remove(path))
	}
	time.Sleep(time.Second)
	rotated := n.log + time.Now().Format(".20060102-150405")
	n.check(os.Rename(n.log, rotated))
	n.append(n.log, "")
	return rotated
}

func (n *testNode) settle() {
	for range 20 {
		must(n.poll())
		time.Sleep(pollInterval)
	}
}

// queued returns the rows in the queue.
func (n *testNode) queued() (rows []map[string]string) {
	for number := n.queue.first; number < n.queue.next; number++ {
		for line := range bytes.Lines(unpack(must(os.ReadFile(n.queue.path(number))))) {
			var row map[string]string
			if n.check(json.Unmarshal(line, &row)); len(line) > 256<<10 {
				n.Errorf("a row has %d bytes, which VictoriaLogs drops", len(line))
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// expect compares the text of an output, or of both outputs if output is empty.
func (n *testNode) expect(output, want string) {
	n.Helper()
	n.settle()
	var got strings.Builder
	for _, row := range n.queued() {
		if l, ok := logrow.Decode(row, time.Time{}); ok && (output == "" || row[logrow.OutputField] == output) {
			got.WriteString(l.Text)
		}
	}
	if got.String() != want {
		n.Errorf("got %d bytes: %.200q; want %d bytes: %.200q", got.Len(), got.String(), len(want), want)
	}
}

func TestLinesAreStoredUnchanged(t *testing.T) {
	withNode(t, func(n *testNode) {
		const object, klog = `{"b": 1, "_time":"x","kubernetes.pod_namespace":"b"}`, "I0101 00:00:00.000000       1 a.go:1] x"
		part := strings.Repeat("\x01", 50_000)
		n.write("stdout F "+object, "stderr F "+klog, "stdout F ", "stdout F a\xff", "invalid", "stdout P "+part, "stdout P "+part)
		n.settle()
		n.restart()
		n.write("stderr F between", "stdout F end", "stdout P no line end")
		stdout := object + "\n\na\xff\n" + part + part + "end\n"
		n.expect("stdout", stdout)
		n.pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "main", RestartCount: 3}}
		n.expect("stdout", stdout+"no line end")
		n.expect("stderr", klog+"\nbetween\n")
		row := n.queued()[0]
		if row[logrow.NamespaceField] != "a" || row[logrow.UIDField] != "u" || row[logrow.RestartsField] != "2" ||
			row[logrow.LabelPrefix+"job"] != "j" || row[logrow.LabelPrefix+strings.Repeat("x", 200)] != "" {
			t.Errorf("got the row %v", row)
		}
	})
}

func TestRowsKeepTheOrderOfTheFile(t *testing.T) {
	withNode(t, func(n *testNode) {
		n.append(n.log, stamp(5)+"stdout F a\n"+stamp(3)+"stderr F b\n"+stamp(5)+"stdout F c\n"+stamp(6)+"stdout F d")
		n.settle()
		n.append(n.log, "\n")
		n.settle()
		var got []string
		for _, row := range n.queued() {
			at := must(time.Parse(time.RFC3339Nano, row["_time"]))
			l, _ := logrow.Decode(row, at)
			got = append(got, fmt.Sprint(at.Nanosecond(), l.Index, l.Time.Nanosecond()))
		}
		if want := []string{"5 0 5", "5 1 3", "5 2 5", "6 0 6"}; !slices.Equal(got, want) {
			t.Errorf("got the anchors, indexes and times %q, want %q", got, want)
		}
	})
}

func TestRotationLosesNoLines(t *testing.T) {
	withNode(t, func(n *testNode) {
		n.write("stdout F 1")
		n.settle()
		old := n.rotate()
		n.write("stdout F 3")
		must(n.poll())
		n.append(old, stamp(0)+"stdout F 2\n") // The runtime still had this line for the old file.
		n.expect("", "1\n2\n3\n")
		for _, text := range []string{"4", "5", "6"} { // The collector is down.
			n.write("stdout F " + text)
			n.rotate()
		}
		n.restart()
		n.expect("", "1\n2\n3\n4\n5\n6\n")
		n.write("stdout F 7")
		n.expect("", "1\n2\n3\n4\n5\n6\n7\n")
	})
}

func TestTheRestOfALineInANewFileIsMarked(t *testing.T) {
	withNode(t, func(n *testNode) {
		long := strings.Repeat("x", logrow.MaxText)
		n.write("stdout P a")
		n.rotate()
		rest := time.Now().Add(time.Millisecond)
		n.write("stdout P " + long)
		n.settle()
		n.restart()
		n.write("stdout F b")
		n.rotate()
		n.write("stdout P c", "stdout F d")
		n.expect("", "a"+long+"b\ncd\n")
		var got []string
		for _, row := range n.queued() {
			l, _ := logrow.Decode(row, must(time.Parse(time.RFC3339Nano, row["_time"])))
			got = append(got, fmt.Sprint(l.Placeholder, l.Time.Equal(rest), l.Index))
		}
		if want := []string{"false false 0", "false false 1", "true true 0", "true true 1", "false false 0"}; !slices.Equal(got, want) {
			t.Errorf("got the rows %q, want %q", got, want)
		}
	})
}

func TestTheLogOfADeletedPodIsReadToItsEnd(t *testing.T) {
	withNode(t, func(n *testNode) {
		n.observe(n.pod, time.Now())
		n.settle()
		const lines = 10_000 // One poll reads only a share of these lines.
		n.append(n.log, strings.Repeat(stamp(0)+"stdout F x\n", lines))
		n.rotate()
		n.write("stdout P last")
		must(n.poll())
		n.check(os.RemoveAll(filepath.Join(n.PodLogs, "a_p_u")))
		time.Sleep(time.Minute)
		if n.expect("", strings.Repeat("x\n", lines)+"last"); len(n.runs)+len(n.pods) > 0 {
			t.Errorf("the collector still has %d runs and %d pods", len(n.runs), len(n.pods))
		}
	})
}

func TestTheCollectorContinuesAfterVlagent(t *testing.T) {
	withNode(t, func(n *testNode) {
		n.write("stdout F rotated")
		n.rotate()
		n.write("stdout F stored")
		info := must(os.Stat(n.log))
		n.write("stdout F new")
		n.append(filepath.Join(n.Data, "vlagent-kubernetes-checkpoints.json"), fmt.Sprintf(
			`[{"path":"/var/log/containers/p_a_main-0f.log","inode":%d,"offset":%d}]`, info.Sys().(*syscall.Stat_t).Ino, info.Size()))
		for range 2 {
			n.discover()
			n.takeOver()
			n.expect("", "new\n")
			n.restart()
		}
	})
}

func TestTheQueueKeepsTheNewestBatchesUntilTheStoreAcceptsThem(t *testing.T) {
	dir := t.TempDir()
	q := must(openQueue(dir, 0))
	for _, batch := range []string{"1", "2", "3"} {
		if err := q.add([]byte(batch)); err != nil {
			t.Fatal(err)
		}
		if batch == "2" {
			q.limit = q.size
		}
	}
	received, requests := make(chan string, 3), 0
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || r.ContentLength == 0 {
			return
		}
		if requests++; requests == 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		received <- string(unpack(must(io.ReadAll(r.Body))))
	}))
	defer store.Close()
	ctx, cancel := context.WithCancel(t.Context())
	var got string
	go func() {
		got = <-received + <-received + <-received
		cancel()
	}()
	if newSender(must(openQueue(dir, 0)), store.Client(), store.URL).run(ctx); got != "223" {
		t.Errorf("the store received the batches %s", got)
	}
}

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{"10GiB": 10 << 30, "1Gi": 1 << 30, "2KiB": 2048, "500KB": 500_000, "1.5mb": 1_500_000, "1e+09": 1e9, "0": 0} {
		if got, err := parseSize(text); err != nil || got != want {
			t.Errorf("%s: got %d, %v", text, got, err)
		}
	}
	if _, err := parseSize("much"); err == nil {
		t.Error("an invalid size is accepted")
	}
}

func TestANamespaceStoresOnlyItsDailyLimit(t *testing.T) {
	withNode(t, func(n *testNode) {
		n.DailyLimit = 2 * (rowCost + 2)
		n.write("stdout F 1", "stdout F 2", "stdout F 3", "stdout F 4")
		n.expect("", "1\n2\n"+limitNotice)
		if !n.allowanceOf("other").take(time.Now(), 2) {
			n.Error("another namespace is limited too")
		}
		n.append(n.log, stamp(24*time.Hour)+"stdout F 5\n")
		n.expect("", "1\n2\n"+limitNotice+"5\n")
	})
}

func TestAFullBufferLeavesANoticeInTheLog(t *testing.T) {
	withNode(t, func(n *testNode) {
		n.queue.limit = 1
		for _, line := range []string{"1", "2", "3"} {
			n.write("stdout F " + line)
			n.settle()
		}
		n.expect("", bufferNotice+"3\n")
	})
}
