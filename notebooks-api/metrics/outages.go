package metrics

import (
	"context"
	"slices"

	"github.com/prometheus/common/model"

	wm "muster.sh/muster/internal/metrics/workloadmetrics"
)

// exporter returns the series that has a value while the store scrapes the operators.
func (a *API) exporter(ctx context.Context, namespace string, g grid) (model.Matrix, error) {
	return a.store.series(ctx, namespace, "max("+wm.ExporterSeries+")", g)
}

// outagesOf reports for each time whether the store or the operators were down.
func outagesOf(exporter model.Matrix, g grid) []bool {
	outages := make([]bool, g.points)
	for _, s := range exporter {
		for i, value := range g.values(s.Values) {
			outages[i] = value == nil
		}
	}
	return outages
}

// nearOutage reports whether the time with the index i is during an outage, or within a rate's window of one. The series
// of pods end and resume at different times there, so an aggregate can lack some pods.
func nearOutage(outages []bool, g grid, i int) bool {
	margin := int((wm.MinWindow + g.step - 1) / g.step)
	return slices.Contains(outages[max(i-margin, 0):min(i+margin+1, len(outages))], true)
}

// dropPartialTotals removes the totals next to the gaps that outages have caused.
func dropPartialTotals(totals []*float64, outages []bool, g grid) {
	gaps := make([]bool, len(totals))
	for i, total := range totals {
		gaps[i] = total == nil && outages[i]
	}
	for i := range totals {
		if nearOutage(gaps, g, i) {
			totals[i] = nil
		}
	}
}
