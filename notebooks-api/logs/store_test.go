package logs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/dev/logstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/internal/pod/logrow"
)

func TestEveryQueryIsRestrictedToOneNamespace(t *testing.T) {
	const hostile = `a"} or *`
	queries := 0
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		queries++
		if !strings.HasPrefix(r.FormValue("query"), `{"kubernetes.pod_namespace"="a\"} or *"`) ||
			r.FormValue("extra_stream_filters") != `{"kubernetes.pod_namespace":"a\"} or *"}` {
			t.Errorf("got the request %v", r.Form)
		}
	}))
	defer backend.Close()
	store, err := NewStore(backend.URL + "/")
	if err != nil {
		t.Fatal(err)
	}
	q := joblog.Search{Namespace: hostile, Text: hostile, Since: time.Unix(1, 0), Until: time.Now(), PageBytes: 1 << 20}
	if _, err := store.Runs(t.Context(), hostile, "l", hostile, q.Since); err != nil {
		t.Error(err)
	}
	if _, err := store.Newest(t.Context(), q); err != nil {
		t.Error(err)
	}
	if lines := readAll(t, store, q); len(lines) > 0 || queries != 4 {
		t.Errorf("got %v from %d queries", lines, queries)
	}
}

func readAll(t *testing.T, store *Store, q joblog.Search) (texts []string) {
	t.Helper()
	for line, err := range store.Lines(t.Context(), q) {
		if err != nil {
			t.Fatalf("%v: %v", err, err.(interface{ Cause() error }).Cause())
		}
		texts = append(texts, line.Text)
	}
	return texts
}

func TestQueriesOfVictoriaLogs(t *testing.T) {
	slowtest.Skip(t) // The first run builds VictoriaLogs.
	server, err := logstore.Start(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Stop()
	store, err := NewStore(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now().Add(-time.Hour).Truncate(time.Second)
	var rows bytes.Buffer
	// add writes a row as earlier releases did.
	add := func(pod string, offset int, fields map[string]string) {
		row := map[string]string{
			"_time": start.Add(time.Duration(offset)).Format(time.RFC3339Nano), logrow.NamespaceField: "a", logrow.PodField: pod,
			logrow.ContainerField: "main", containerIDField: pod, logrow.LabelPrefix + "muster.sh/job": pod,
		}
		maps.Copy(row, fields)
		if err := json.NewEncoder(&rows).Encode(row); err != nil {
			t.Fatal(err)
		}
	}
	offsets := map[string]func(i int) int{
		"distinct": func(i int) int { return i }, "ties": func(i int) int { return i / 7 * 1000 }, "equal": func(int) int { return 5 },
		"bursts": func(i int) int { return i/100*int(time.Minute) + i },
	}
	var numbered []string
	for i := range 500 {
		numbered = append(numbered, fmt.Sprintf("line %03d%s", i, strings.Repeat("x", i%2*i)))
		for pod, offset := range offsets {
			for range 1 + i%50/49 { // The collector sends some lines twice.
				add(pod, offset(i), map[string]string{"_msg": numbered[i]})
			}
		}
	}
	for i, text := range []string{"\x1b[31mERROR\x1b[0m Disk (full)", "\x1b(BGRÜN\x1b(B x", "other"} {
		add("plain", i, map[string]string{"_msg": text})
		add("mixed", i, map[string]string{"_msg": text})
	}
	add("mixed", 5, map[string]string{"_msg": "stored", "order": "ZX81"})
	add("mixed", 6, map[string]string{"_msg": noMessage, "message": "load failed", "_id": "k9"})
	add("plain", 6, map[string]string{"_msg": noMessage})
	var objects []string
	for i := range 100 {
		objects = append(objects, fmt.Sprintf(`{"message":"m%03d"}`, i))
		add("json", 0, map[string]string{"_msg": noMessage, "message": fmt.Sprintf("m%03d", i*7%100)})
	}
	exact := []string{`{"b": 1, "a": null}`, "I0101 00:00:00.000000       1 a.go:1] x", "", "", "a\xff", "\x00\r<\u2028", noMessage}
	exact = append(exact, strings.Repeat("\x01", logrow.MaxText-1))
	for i := range 300 {
		exact = append(exact, fmt.Sprintf("%d.50", 300-i))
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "a", Name: "exact", UID: "u", CreationTimestamp: metav1.NewTime(start.Add(-time.Minute)), Labels: map[string]string{"job": "j"},
	}}
	for range 2 { // The collector sends all lines twice.
		encoder := logrow.Encoder{Fields: logrow.RunFields(pod, "main", 3)}
		for i, text := range exact {
			output := []string{"stdout", "stdout", "stderr"}[i%3]
			rows.Write(encoder.Append(nil, start.Add(time.Duration(100+i/100*100-i%100)), output, []byte(text+"\n")))
		}
	}
	pod.Name, pod.Labels = "cut", nil
	rows.Write((&logrow.Encoder{Fields: logrow.RunFields(pod, "main", 0)}).AppendPlaceholders(nil, start, "stdout", logrow.MaxText+1))
	if err := server.Insert(t.Context(), &rows); err != nil {
		t.Fatal(err)
	}

	search := func(pod string) joblog.Search {
		return joblog.Search{Namespace: "a", Pod: pod, Container: "main", Since: start, Until: time.Now(), PageBytes: 10_000, Interval: 1000}
	}
	for pod, offset := range offsets {
		q := search(pod)
		forward := readAll(t, store, q)
		q.NewestFirst = true
		backward := readAll(t, store, q)
		if slices.Reverse(backward); !slices.Equal(forward, numbered) || !slices.Equal(backward, numbered) {
			t.Errorf("%s: got %d lines forward and %d backward, want %d in order", pod, len(forward), len(backward), len(numbered))
		}
		last := start.Add(time.Duration(offset(499)))
		if newest, err := store.Newest(t.Context(), q); err != nil || !newest.Equal(last) {
			t.Errorf("%s: the newest line is at %s (%v), want %s", pod, newest, err, last)
		}
		runs, err := store.Runs(t.Context(), "a", "muster.sh/job", pod, start)
		if err != nil || len(runs) != 1 || runs[0].Pod != pod || !runs[0].Last.Equal(last) || !runs[0].LastLegacy.Equal(last) ||
			runs[0].Labels["muster.sh/job"] != pod {
			t.Errorf("%s: got the runs %+v, %v", pod, runs, err)
		}
	}
	for name, c := range map[string]struct {
		change func(q *joblog.Search)
		want   []string
	}{
		"all lines":   {func(q *joblog.Search) { q.Run = new(int64(3)) }, exact},
		"backward":    {func(q *joblog.Search) { q.NewestFirst = true }, exact},
		"another run": {func(q *joblog.Search) { q.Run = new(int64(2)) }, nil},
		"stderr":      {func(q *joblog.Search) { q.Output, q.Text = new(corev1.LogStreamStderr), "300.5" }, []string{"300.50"}},
		"stdout":      {func(q *joblog.Search) { q.Output, q.Text = new(corev1.LogStreamStdout), "300.5" }, nil},
		"search":      {func(q *joblog.Search) { q.Text = `1, "A": n` }, exact[:1]},
		"binary":      {func(q *joblog.Search) { q.Text = "a\xff" }, exact[4:5]},
	} {
		q := search("exact")
		c.change(&q)
		got := slices.DeleteFunc(readAll(t, store, q), func(text string) bool { return !joblog.Matcher(q.Text)(text) })
		if q.NewestFirst {
			slices.Reverse(got)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %d lines, want %d: %.40q", name, len(got), len(c.want), got)
		}
	}
	if runs, err := store.Runs(t.Context(), "a", "job", "j", start); err != nil || len(runs) != 1 ||
		!runs[0].Created.Equal(pod.CreationTimestamp.Time) || !runs[0].LastLegacy.IsZero() || runs[0].Restarts != 3 {
		t.Errorf("got the runs %+v, %v", runs, err)
	}
	var placeholders []bool
	for line, err := range store.Lines(t.Context(), search("cut")) {
		placeholders = append(placeholders, err == nil && line.Placeholder && line.Text == "")
	}
	if !slices.Equal(placeholders, []bool{true, true}) {
		t.Errorf("got the placeholders %v, want two", placeholders)
	}
	if got := readAll(t, store, search("json")); !slices.Equal(got, objects) {
		t.Errorf("JSON lines with the same time: got %q", got)
	}
	if newest, err := store.Newest(t.Context(), search("missing")); err != nil || !newest.IsZero() {
		t.Errorf("a pod without lines: got %s, %v", newest, err)
	}
	for pod, texts := range map[string][]string{
		"plain": {"error disk", "k (FU", "grün x", "{}"},
		"mixed": {"error disk", `"order":"zx8`, `stored","or`, "rder", `"message":"load failed"`, "k9"},
	} {
		for _, text := range texts {
			q := search(pod)
			q.Text = text
			if found := readAll(t, store, q); !slices.ContainsFunc(found, joblog.Matcher(text)) || slices.Contains(found, "other") {
				t.Errorf("%s: a search for %s finds %q", pod, text, found)
			}
		}
	}
}
