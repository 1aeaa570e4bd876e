package monitoring

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/dev/metricstore"
	"muster.sh/muster/internal/dev/slowtest"
	wm "muster.sh/muster/internal/workloadmetrics"
)

// VictoriaMetrics computes a rate of zero for an empty window between two samples.
func TestAGapInTheSamplesChangesNoValue(t *testing.T) {
	slowtest.Skip(t)
	server, err := metricstore.StartStore(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Stop()
	store, err := wm.NewStore(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now().Truncate(time.Minute).Add(-time.Hour)
	var text strings.Builder
	for _, s := range slices.Concat(exportedSeries, measuredSeries) {
		for i := range s.until + 1 {
			if i < 20 || i > 40 {
				fmt.Fprintf(&text, "%s %g %d\n", s.name, s.start+float64(i)*s.step, start.UnixMilli()+int64(i)*10_000)
			}
		}
	}
	if err := server.Insert(t.Context(), strings.NewReader(text.String())); err != nil {
		t.Fatal(err)
	}
	for metric, want := range map[*wm.Metric]float64{wm.CPU: 0.5, wm.CPUThrottling: 25, wm.NetworkReceive: 150, wm.NetworkTransmit: 8} {
		for _, step := range []time.Duration{5 * time.Second, 15 * time.Second, time.Minute, 2 * time.Minute} {
			query := "max(" + metric.Query(&wm.Scope{Namespace: "a"}, step) + ")"
			result, err := store.Range(t.Context(), query, start.Add(70*time.Second), start.Add(10*time.Minute), step)
			if err != nil || len(result) != 1 {
				t.Fatalf("%s: got %v, %v", metric.Name, result, err)
			}
			for _, point := range result[0].Values {
				if math.Abs(float64(point.Value)-want) > 1e-6 {
					t.Errorf("%s in steps of %v: got %v, want %g or no value", metric.Name, step, point, want)
				}
			}
		}
	}
}
