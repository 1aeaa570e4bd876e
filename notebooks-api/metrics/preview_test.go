package metrics

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"

	wm "muster.sh/muster/internal/workloadmetrics"
)

func TestAnOutageDoesNotSplitAPreviewedAlert(t *testing.T) {
	g := grid{time.Unix(0, 0), previewStep, 8}
	series := func(present string) *model.SampleStream {
		s := &model.SampleStream{}
		for i, mark := range present {
			if mark == 'x' {
				s.Values = append(s.Values, model.SamplePair{Timestamp: model.TimeFromUnix(g.time(i).Unix()), Value: 1})
			}
		}
		return s
	}
	rule := &wm.Rule{Condition: wm.Condition{Measure: wm.Measure{Metric: wm.CPU}}}
	for _, tc := range []struct {
		values, exporter string
		alerts, end      int
	}{
		{"xx...xx.", "xxxxxxxx", 2, 7},
		{"xx...xx.", "xxx.xxxx", 1, 7},
		{"x...xx..", "xxxx..xx", 1, 1},
	} {
		alerts := replay(rule, series(tc.values), g, g.start, outagesOf(model.Matrix{series(tc.exporter)}, g))
		if len(alerts) != tc.alerts || !alerts[tc.alerts-1].Until.Equal(g.time(tc.end)) {
			t.Errorf("%+v: got %+v", tc, alerts)
		}
	}
}
