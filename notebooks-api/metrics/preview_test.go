package metrics

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"

	wm "muster.sh/muster/internal/metrics/workloadmetrics"
)

// streamOf returns a series with one value for each digit. A dot is a time without a value.
func streamOf(g grid, digits string) *model.SampleStream {
	s := &model.SampleStream{}
	for i, digit := range digits {
		if digit != '.' {
			s.Values = append(s.Values, model.SamplePair{Timestamp: model.TimeFromUnix(g.time(i).Unix()), Value: model.SampleValue(digit - '0')})
		}
	}
	return s
}

func TestAnOutageNeitherStartsNorEndsAPreviewedAlert(t *testing.T) {
	g := grid{time.Unix(0, 0), previewStep, 14}
	for _, tc := range []struct {
		values, exporter string
		below            bool
		alerts, end      int
	}{
		{values: "2222...222222.", exporter: "11111111111111", alerts: 2, end: 13},
		{values: "2222...222222.", exporter: "11111.11111111", alerts: 1, end: 13},
		{values: "22...22.......", exporter: "11111..1111111", alerts: 1, end: 2},
		{values: "22222.........", exporter: "11111...111111", alerts: 1, end: 3},
		// The sums next to the outage lack one of two pods.
		{values: "22221...12222.", exporter: "11111...111111", alerts: 1, end: 13},
		{values: "22221...12221.", exporter: "11111...111111", below: true, alerts: 1, end: 13},
	} {
		rule := &wm.Rule{Condition: wm.Condition{Measure: wm.Measure{Metric: wm.CPU}, Below: tc.below}, Threshold: 1.5}
		alerts := replay(rule, streamOf(g, tc.values), g, g.start, outagesOf(model.Matrix{streamOf(g, tc.exporter)}, g))
		if len(alerts) != tc.alerts || !alerts[tc.alerts-1].Until.Equal(g.time(tc.end)) {
			t.Errorf("%+v: got %+v", tc, alerts)
		}
	}
}

func TestChartsOmitTheTotalsNextToAnOutageOfTheStore(t *testing.T) {
	g := grid{time.Unix(0, 0), time.Minute, 8}
	for _, tc := range []struct{ totals, exporter, want string }{
		{"221..122", "111..111", "22....22"},
		{"221..122", "11111111", "221..122"}, // The pods were replaced.
		{"22222222", "111..111", "22222222"}, // Only the operators were down.
	} {
		totals := g.values(streamOf(g, tc.totals).Values)
		dropPartialTotals(totals, outagesOf(model.Matrix{streamOf(g, tc.exporter)}, g), g)
		for i, total := range totals {
			if (total == nil) != (tc.want[i] == '.') {
				t.Errorf("%+v: the total at step %d is %v", tc, i, total)
			}
		}
	}
}
