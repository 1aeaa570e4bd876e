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
	for exporter, want := range map[string]int{"xxxxxxxx": 2, "xx..xxxx": 1} {
		alerts := replay(rule, series("xx...xx."), g, g.start, outagesOf(model.Matrix{series(exporter)}, g))
		if len(alerts) != want || !alerts[want-1].Until.Equal(g.time(7)) {
			t.Errorf("with the exporter's samples %s, got %+v, want %d alerts", exporter, alerts, want)
		}
	}
}
