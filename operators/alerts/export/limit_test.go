package export

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes/fake"
	recorders "k8s.io/client-go/tools/events"

	"muster.sh/muster/internal/dev/metricstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// The test copies the ConfigMap to the store's file, as a kubelet does.
func TestVictoriaMetricsDropsTheYoungPodsOfANamespaceAtItsLimit(t *testing.T) {
	slowtest.Skip(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, file := t.Context(), filepath.Join(t.TempDir(), limitsKey)
	must(os.WriteFile(file, []byte("[]"), 0o600))
	server, err := metricstore.StartStore(ctx, t.TempDir(), "-relabelConfig="+file)
	must(err)
	t.Cleanup(server.Stop)
	store, err := workloadmetrics.NewStore(server.URL)
	must(err)
	recorder, client := recorders.NewFakeRecorder(10), fake.NewClientset()
	limit := &Limit{Daily: 4, Namespace: "muster", Store: store, Events: recorder}
	pods := []*pod{
		{ObjectMeta: metav1.ObjectMeta{Namespace: "busy", Name: "old.1"}, started: time.Now()},
		{ObjectMeta: metav1.ObjectMeta{Namespace: "busy", Name: "young"}, started: time.Now().Add(time.Hour)},
	}
	const series = `m{namespace="busy",pod="old.1"} V` + "\n" + `m{namespace="busy",pod="oldx1"} V` + "\n" + `m{namespace="busy",pod="young"} V` + "\n" +
		`m{namespace="busy"} V` + "\n" + `m{namespace="calm",pod="young"} V` + "\n"
	round := 0
	await := func(want ...string) {
		t.Helper()
		var stored []string
		if err := wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
			must(limit.enforce(ctx, client, pods, time.Now()))
			rules, err := client.CoreV1().ConfigMaps("muster").Get(ctx, limitsConfigMap, metav1.GetOptions{})
			must(err)
			must(os.WriteFile(file+".new", []byte(rules.Data[limitsKey]), 0o600))
			must(os.Rename(file+".new", file))
			round++
			must(server.Insert(ctx, strings.NewReader(strings.ReplaceAll(series, "V", fmt.Sprint(round)))))
			found, err := store.Instant(ctx, fmt.Sprint("m == ", round), time.Now().Add(time.Second))
			stored = nil
			for _, s := range found {
				stored = append(stored, string(s.Metric["namespace"]+"/"+s.Metric["pod"]))
			}
			slices.Sort(stored)
			return slices.Equal(stored, want), err
		}); err != nil {
			t.Fatalf("the store accepts %q, want %q: %v", stored, want, err)
		}
	}
	await("busy/", "busy/old.1", "calm/young")
	if got := limit.namespaces(); !slices.Equal(got, []string{"busy"}) || len(recorder.Events) != 1 {
		t.Errorf("got the namespaces %q and %d events", got, len(recorder.Events))
	}
	limit.Daily = 5
	await("busy/", "busy/old.1", "busy/oldx1", "busy/young", "calm/young")
}

func TestANamespaceIsReportedUntilTheStoreAcceptsItsSeriesAgain(t *testing.T) {
	limit := &Limit{Events: recorders.NewFakeRecorder(10)}
	young := []*pod{{ObjectMeta: metav1.ObjectMeta{Namespace: "busy", Name: "young"}, started: noon.Add(time.Minute)}}
	for _, step := range []struct {
		after                     time.Duration
		counts                    map[string]int64
		isReported, measuresYoung bool
	}{
		{0, map[string]int64{"busy": 1}, true, false},
		{time.Hour, map[string]int64{"busy": 1}, true, false},
		{time.Hour + time.Minute, map[string]int64{"busy": 1}, true, true},
		{time.Hour + time.Minute + mountDelay, nil, true, true},
		{2 * time.Hour, nil, false, true},
	} {
		rules := dropRules(limit.note(step.counts, noon.Add(step.after)), young, noon.Add(step.after))
		if (len(limit.namespaces()) > 0) != step.isReported || (rules == "[]" || strings.Contains(rules, "young")) != step.measuresYoung {
			t.Errorf("after %s: got %q and the rules %s", step.after, limit.namespaces(), rules)
		}
	}
}
