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

	"muster.sh/muster/internal/dev/logstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/job/joblog"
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
	add := func(pod string, offset int, fields map[string]string) {
		row := map[string]string{
			"_time": start.Add(time.Duration(offset)).Format(time.RFC3339Nano), namespaceField: "a", podField: pod,
			containerField: "main", containerIDField: pod, podLabel + "muster.sh/job": pod,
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
		if err != nil || len(runs) != 1 || runs[0].Pod != pod || !runs[0].Last.Equal(last) || runs[0].Labels["muster.sh/job"] != pod {
			t.Errorf("%s: got the runs %+v, %v", pod, runs, err)
		}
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
