package monitoring

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	wm "muster.sh/muster/internal/metrics/workloadmetrics"
)

// VictoriaMetrics computes a rate of zero for an empty window between two samples.
func TestAGapInTheSamplesChangesNoValue(t *testing.T) {
	server, store := startVictoriaMetrics(t)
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

func TestASumBelowItsThresholdWaitsForNewPods(t *testing.T) {
	server, store := startVictoriaMetrics(t)
	start := time.Now().Truncate(time.Minute).Add(-time.Hour)
	var text strings.Builder
	for s, first := range map[linear]int{
		constant(wm.ExporterSeries, 1): 0, threshold("low", sentSum, 5): 0, threshold("high", sentSum, 20): 0,
		constant(wm.PodSeries+`{`+shopLabels+`,pod="shop-1"}`, 1):          0,
		rising(`container_network_transmit_bytes_total{`+firstPod+`}`, 8):  0,
		constant(wm.PodSeries+`{`+shopLabels+`,pod="shop-2"}`, 1):          20,
		rising(`container_network_transmit_bytes_total{`+secondPod+`}`, 8): 23,
		constant(wm.PodSeries+`{`+shopLabels+`,pod="never-measured"}`, 1):  40,
	} {
		for i := first; i <= lastSample; i++ {
			fmt.Fprintf(&text, "%s %g %d\n", s.name, s.start+float64(i)*s.step, start.UnixMilli()+int64(i)*10_000)
		}
	}
	if err := server.Insert(t.Context(), strings.NewReader(text.String())); err != nil {
		t.Fatal(err)
	}
	for sample, want := range map[time.Duration]string{19: "high=8 low=8", 22: "low=8", 25: "high=16 low=16", 51: "low=16", 53: "high=16 low=16"} {
		result, err := store.Instant(t.Context(), sentSum.ValuesQuery(""), start.Add(sample*10*time.Second))
		var got []string
		for _, s := range result {
			got = append(got, fmt.Sprintf("%s=%v", s.Metric["rule"], s.Value))
		}
		if slices.Sort(got); err != nil || strings.Join(got, " ") != want {
			t.Errorf("at sample %d: got %v, %v; want %s", sample, got, err, want)
		}
	}
}
