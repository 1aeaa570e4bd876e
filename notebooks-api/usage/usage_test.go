package usage

import (
	"context"
	"encoding/csv"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/history"
)

func TestDaysAreWholeAndTimesExact(t *testing.T) {
	now := time.Date(2030, 3, 15, 10, 0, 0, 0, time.UTC)
	for _, c := range []struct{ since, until, want string }{
		{"", "", "2030-03-01T00:00:00Z 2030-03-15T10:00:00Z"},
		{"2030-01-01", "2030-01-31", "2030-01-01T00:00:00Z 2030-02-01T00:00:00Z"},
		{" 2030-03-14", "2030-03-14 ", "2030-03-14T00:00:00Z 2030-03-15T00:00:00Z"},
		{"2030-03-14T02:00:00+02:00", "2030-03-14T12:00:00Z", "2030-03-14T00:00:00Z 2030-03-14T12:00:00Z"},
		{"2030-03-14", "2030-12-31", "2030-03-14T00:00:00Z 2030-03-15T10:00:00Z"}, // limited to now
		{"2030-03-16", "", "is empty"},
		{"2030-02-02", "2030-02-01", "is empty"},
		{"1d", "", "2030-03-14T10:00:00Z 2030-03-15T10:00:00Z"},
		{"20300131", "", "invalid date"},
		{"31.1.2030", "", "invalid date"},
		{"", "2030-02-30", "invalid date"},
	} {
		p, err := span(c.since, c.until, now)
		got := p.Since.Format(time.RFC3339) + " " + p.Until.Format(time.RFC3339)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%q to %q is %s", c.since, c.until, got)
		}
	}
}

// The parts of a period are in order, and cover it exactly.
func TestPeriodsCoverTheWholeSpan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		begin := time.Unix(rapid.Int64Range(0, 4e9).Draw(t, "since"), 0).UTC()
		whole := history.Period{Since: begin, Until: begin.Add(time.Duration(rapid.Int64Range(1, 399*86400).Draw(t, "seconds")) * time.Second)}
		unit := rapid.SampledFrom([]string{"", "day", "month"}).Draw(t, "unit")
		parts, err := divide(whole, unit)
		if err != nil {
			t.Fatal(err)
		}
		at := whole.Since
		for _, p := range parts {
			first := p.Until.Equal(whole.Until) || p.Until.Hour() == 0 && p.Until.Minute() == 0 && p.Until.Second() == 0 && (unit == "day" || p.Until.Day() == 1)
			if !p.Since.Equal(at) || !p.Since.Before(p.Until) || !first {
				t.Fatalf("%v follows %v", p, at)
			}
			at = p.Until
		}
		if !at.Equal(whole.Until) || unit == "" && len(parts) != 1 {
			t.Fatalf("%v is divided into %v", whole, parts)
		}
	})
	if _, err := divide(history.Period{Until: time.Now()}, "day"); err == nil {
		t.Error("two thousand years are divided into days")
	}
}

func TestSpreadsheetsTakeNamesForText(t *testing.T) {
	r := &Report{By: "user"}
	names := []string{"ann", "=1+1", "+1", "-1", "@SUM(A1)", "\t=1", "＝1", "a,\"b\"\nc", "", "'=1"}
	for _, name := range names {
		r.Items = append(r.Items, Item{Name: name, CPUHours: 0.25})
	}
	text, err := asCSV(r)
	if err != nil {
		t.Fatal(err)
	}
	lines, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	if err != nil || len(lines) != len(names)+1 || lines[1][4] != "0.25" {
		t.Fatalf("%v: %v", lines, err)
	}
	for i, name := range names {
		got := lines[i+1][0]
		if strings.TrimPrefix(got, "'") != name || got != "" && strings.ContainsAny(got[:1], "=+-@\t\r") {
			t.Errorf("%q is written as %q", name, got)
		}
	}
}

func TestExcelCSVKeepsNamesAsText(t *testing.T) {
	long := strings.Repeat("é", 127)
	for name, want := range map[string]string{
		"00123": `="00123"`, "108234567890123456789": `="108234567890123456789"`, "mar1": `="mar1"`, "José 王": `="José 王"`,
		`"&cmd|x,"`: `="""&cmd|x,"""`, "=1+1": `="=1+1"`, "": "", long + "x": `="` + long + `"&"x"`,
	} {
		text, err := asExcelCSV(&Report{By: "user", Items: []Item{{Name: name, CPUHours: 0.25}}})
		if err != nil {
			t.Fatal(err)
		}
		body, hasBOM := strings.CutPrefix(string(text), "\xef\xbb\xbf")
		lines, err := csv.NewReader(strings.NewReader(body)).ReadAll()
		if err != nil || !hasBOM || strings.Count(body, "\r\n") != 2 || lines[1][0] != want || lines[1][4] != "0.25" {
			t.Errorf("%q is written as %q, want the cell %s: %v", name, text, want, err)
		}
	}
}

func TestPlainCSVDoesNotChange(t *testing.T) {
	day := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	text, err := asCSV(&Report{By: "user", Items: []Item{{Name: "00123", Since: day, Until: day, Pods: 1, CPUHours: 0.25}}})
	const want = "user,since,until,pods,cpuHours,memoryGiBHours,gpuHours\n00123,2030-01-01T00:00:00Z,2030-01-01T00:00:00Z,1,0.25,0,0\n"
	if err != nil || string(text) != want {
		t.Errorf("got %q, want %q: %v", text, want, err)
	}
}

func TestLentHoursFollowTheOtherCSVColumns(t *testing.T) {
	day := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	text, err := asCSV(&Report{By: "user", Items: []Item{{Name: "ann", Since: day, Until: day, LentCPUHours: 1.5, LentMemoryGiBHours: 4}}})
	const want = "user,since,until,pods,cpuHours,memoryGiBHours,gpuHours,idleGpuHours,lentCpuHours,lentMemoryGiBHours\n" +
		"ann,2030-01-01T00:00:00Z,2030-01-01T00:00:00Z,0,0,0,0,,1.5,4\n"
	if err != nil || string(text) != want {
		t.Errorf("got %q, want %q: %v", text, want, err)
	}
}

func pod(id, namespace string, labels map[string]string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{UID: types.UID(id), Namespace: namespace, Labels: labels, CreationTimestamp: metav1.NewTime(time.Now().Add(-2 * time.Hour))},
		Spec: corev1.PodSpec{NodeName: "node", Containers: []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
			corev1.ResourceCPU: resource.MustParse("500m"), corev1.ResourceMemory: resource.MustParse("1Gi"), "nvidia.com/gpu": resource.MustParse("2"),
		}}}}},
	}
}

func TestPodsAreChargedToTheirOwners(t *testing.T) {
	store, err := history.Open(filepath.Join(t.TempDir(), "history.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	recorder := history.NewRecorder(store, 0, slog.New(slog.DiscardHandler))
	jobs := map[string]Owner{}
	pods := NewPods(recorder, func(_ string, labels map[string]string) (Owner, bool) {
		owner, known := jobs[labels["job"]]
		return owner, known
	}, true)
	pods.rules.homes["home"], pods.rules.queues["own"], pods.rules.queues["bobs"] = "its", queueAccess{parent: "its"}, queueAccess{}
	pods.rules.queues["its"] = queueAccess{}
	pods.start()
	hour := metav1.NewTime(time.Now().Add(-time.Hour))
	ended := pod(uuid.NewString(), "home", nil)
	ended.Status = corev1.PodStatus{Phase: corev1.PodSucceeded, ContainerStatuses: []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{FinishedAt: hour}}}}}
	waits := pod(uuid.NewString(), "away", nil)
	waits.Spec.NodeName = ""
	gone := pod(uuid.NewString(), "away", map[string]string{"job": "late"})
	for _, p := range []*corev1.Pod{
		ended, waits, gone,
		pod(uuid.NewString(), "home", map[string]string{v1alpha1.QueueLabel: "own", "job": "late"}),
		pod(uuid.NewString(), "away", map[string]string{"job": "named"}),
		pod(uuid.NewString(), "away", nil),
	} {
		if err := pods.Add(p); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(pods.Inventory()); n != 4 {
		t.Errorf("%d hold a node", n)
	}
	jobs["late"], jobs["named"] = Owner{User: "ann"}, Owner{User: "bob", Queue: "bobs"}
	if err := pods.Delete(gone); err != nil {
		t.Fatal(err)
	}
	if n := len(pods.Inventory()); n != 3 {
		t.Errorf("%d hold a node after one is gone", n)
	}
	ctx, end := t.Context(), make(chan struct{})
	running, stop := context.WithCancel(ctx)
	go func() { recorder.Run(running, func() bool { return false }); close(end) }()
	recorder.Flush(ctx, time.Minute)
	stop()
	<-end
	for by, want := range map[history.By]map[string]float64{
		// One pod has run for one of the two hours, and the others for both.
		history.ByQueue:     {"its": 0.5, "own": 1, "bobs": 1, "default": 1, "": 1},
		history.ByUser:      {"ann": 2, "bob": 1, "": 1.5},
		history.ByNamespace: {"home": 1.5, "away": 3},
	} {
		used, err := store.Usage(ctx, &history.UsageQuery{By: by, Periods: []history.Period{{Since: time.Unix(0, 0), Until: time.Now()}}})
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]float64{}
		for _, u := range used {
			got[u.Name] = rounded(float64(int(u.CPU*100+0.5)) / 100)
			if g := u.GPU / u.CPU; g < 3.99 || g > 4.01 {
				t.Errorf("%q has used %v GPUs for each CPU", u.Name, g)
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("by %s it is %v, not %v", by, got, want)
		}
	}
}

func TestReportIncludesDeservedShares(t *testing.T) {
	first := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	var shares []history.Share
	for i := range 31 {
		day := first.AddDate(0, 0, i)
		shares = append(shares, history.Share{Day: day, Minutes: 1440}, history.Share{Day: day, Queue: "nlp", Minutes: 1440, Amount: history.Amount{CPU: 240, Memory: 1 << 30, GPU: 24}})
	}
	item := func(name string, since, until time.Time) Item { return Item{Name: name, Since: since, Until: until} }
	r := Report{By: "queue", Items: []Item{
		item("nlp", first, first.AddDate(0, 1, 0)),                            // whole
		item("new", first, first.AddDate(0, 1, 0)),                            // a queue without a share
		item("nlp", first.AddDate(0, 0, 30), first.AddDate(0, 0, 30).Add(10)), // a part of a day
		item("nlp", first.AddDate(0, -1, 0), first.AddDate(0, 1, 0)),          // only half is recorded
		item("", first, first.AddDate(0, 1, 0)),                               // no queue
	}}
	r.addDeserved(shares, first.AddDate(1, 0, 0))
	if got := r.Items[0].Deserved; got == nil || *got != (Hours{31 * 240, 31, 31 * 24}) {
		t.Errorf("nlp deserved %+v", got)
	}
	if got := r.Items[1].Deserved; got == nil || *got != (Hours{}) {
		t.Errorf("a queue without a share deserved %+v", got)
	}
	for _, got := range r.Items[2:] {
		if got.Deserved != nil {
			t.Errorf("from %s to %s %q deserved %+v", got.Since, got.Until, got.Name, got.Deserved)
		}
	}
}

func TestIdleGPUsAreAttributedToPods(t *testing.T) {
	response := `{"status":"success","data":{"resultType":"vector","result":[
{"metric":{"namespace":"away","pod":"trains"},"value":[1893456000,"1"]},{"metric":{"namespace":"home","pod":"naps"},"value":[1893456000,"5"]},{"metric":{"namespace":"home","pod":"none"},"value":[1893456000,"1"]}]}}`
	query := ""
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query = r.FormValue("query")
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, response)
	}))
	defer server.Close()
	metrics, err := workloadmetrics.NewStore(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	of, err := IdleGPUs(t.Context(), metrics)
	if err != nil || !strings.Contains(query, "DCGM_FI_DEV_GPU_UTIL") {
		t.Fatalf("got the query %s: %v", query, err)
	}
	store, err := history.Open(filepath.Join(t.TempDir(), "history.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	pods := NewPods(history.NewRecorder(store, 0, slog.New(slog.DiscardHandler)), func(_ string, labels map[string]string) (Owner, bool) {
		return Owner{User: labels["user"]}, labels["user"] != ""
	}, false)
	pods.start()
	for _, p := range []struct{ namespace, name, user string }{{"away", "trains", "ann"}, {"home", "naps", "bob"}, {"home", "works", "bob"}} {
		gpuPod := pod(uuid.NewString(), p.namespace, map[string]string{"user": p.user})
		gpuPod.Name = p.name
		if err := pods.Add(gpuPod); err != nil {
			t.Fatal(err)
		}
	}
	idle := pods.Idle(of)
	slices.SortFunc(idle, func(a, b history.Idle) int { return strings.Compare(a.Namespace, b.Namespace) })
	if want := []history.Idle{{Namespace: "away", Queue: "default", Submitter: "ann", GPU: 1}, {Namespace: "home", Queue: "default", Submitter: "bob", GPU: 2}}; !reflect.DeepEqual(idle, want) {
		t.Errorf("%+v, want %+v", idle, want)
	}
	server.Close()
	if _, err := IdleGPUs(t.Context(), metrics); err == nil {
		t.Error("an unreachable Prometheus returns no error")
	}
}

func TestIdleHoursAreReportedForWholeDays(t *testing.T) {
	first := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	item := func(name string, hours int) Item {
		return Item{Name: name, Since: first, Until: first.Add(time.Duration(hours) * time.Hour), GPUHours: 30}
	}
	r := &Report{By: "queue", Items: []Item{item("nlp", 48), item("works", 48), item("nlp", 30)}}
	r.addIdle([]history.IdleDay{{Day: first}, {Day: first, Name: "nlp", GPUHours: 20}, {Day: first.AddDate(0, 0, 1), Name: "nlp", GPUHours: 4}, {Day: first.AddDate(0, 0, 2), Name: "nlp", GPUHours: 5}}, first.AddDate(1, 0, 0))
	if a, b := r.Items[0].IdleGPUHours, r.Items[1].IdleGPUHours; a == nil || *a != 24 || b == nil || *b != 0 || r.Items[2].IdleGPUHours != nil {
		t.Errorf("got %+v", r.Items)
	}
	text, err := asCSV(r)
	if err != nil || !strings.Contains(string(text), ",idleGpuHours\n") || !strings.Contains(string(text), ",24\n") {
		t.Errorf("%s: %v", text, err)
	}
}
