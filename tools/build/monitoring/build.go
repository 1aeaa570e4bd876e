package main

import (
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

// width is the width of a dashboard, in Grafana's grid units.
const width = 24

// source is the data source that the user selects at the top of the dashboard.
var source = common.DataSourceRef{Type: cog.ToPtr("prometheus"), Uid: cog.ToPtr("${datasource}")}

func build(rows []row) (dashboard.Dashboard, error) {
	board := dashboard.NewDashboardBuilder("Muster").
		Uid("muster").
		Description("Queues, waits, gangs, jobs, services, VMs and notebooks of Muster.").
		Tags([]string{"muster", "kubernetes"}).
		Refresh("30s").
		Time("now-3h", "now").
		Tooltip(dashboard.DashboardCursorSyncCrosshair).
		WithVariable(dashboard.NewDatasourceVariableBuilder("datasource").Label("Prometheus").Type("prometheus")).
		WithVariable(variable("queue", "Queue", "label_values(muster_scheduler_queue_share, queue)").Multi(true).IncludeAll(true).AllValue(".*").Current(everything)).
		WithVariable(variable("resource", "Resource", "label_values(muster_scheduler_queue_used, resource)")).
		WithVariable(variable("namespace", "Namespace", "label_values(muster_workload_pod_info, namespace)"))
	id := uint32(0)
	for _, r := range rows {
		id++
		board.WithRow(dashboard.NewRowBuilder(r.title).Id(id))
		for _, p := range r.panels {
			id++
			board.WithPanel(p.build(id, r.span()))
		}
	}
	return board.Build()
}

// everything selects all values of a variable.
var everything = dashboard.VariableOption{
	Text:  dashboard.StringOrArrayOfString{String: cog.ToPtr("All")},
	Value: dashboard.StringOrArrayOfString{String: cog.ToPtr("$__all")},
}

// span returns the width of each panel in a row. Graphs are never narrower than a third of the page.
func (r *row) span() uint32 {
	n := len(r.panels)
	if n > 3 && r.panels[0].look != number {
		n = 2
	}
	return uint32(width / n)
}

// variable returns a dashboard variable for the values of a label. It is refreshed when the time range changes.
func variable(name, label, query string) *dashboard.QueryVariableBuilder {
	return dashboard.NewQueryVariableBuilder(name).Label(label).Datasource(source).
		Query(dashboard.StringOrMap{String: &query}).
		Refresh(dashboard.VariableRefreshOnTimeRangeChanged).
		Sort(dashboard.VariableSortAlphabeticalAsc)
}

func (p *panel) build(id, span uint32) cog.Builder[dashboard.Panel] {
	if p.look == number {
		b := stat.NewPanelBuilder().Id(id).Title(p.title).Description(p.about).Datasource(source).Unit(p.unit).
			Span(span).Height(4).NoValue("0").GraphMode(common.BigValueGraphModeArea).Orientation(common.VizOrientationAuto).
			ReduceOptions(common.NewReduceDataOptionsBuilder().Calcs([]string{"lastNotNull"}))
		for i, q := range p.queries {
			b.WithTarget(q.build(i))
		}
		return b
	}
	b := timeseries.NewPanelBuilder().Id(id).Title(p.title).Description(p.about).Datasource(source).Unit(p.unit).
		Span(span).Height(8).Min(0).ShowPoints(common.VisibilityModeNever).
		Legend(common.NewVizLegendOptionsBuilder().DisplayMode(common.LegendDisplayModeList).Placement(common.LegendPlacementBottom).ShowLegend(true)).
		Tooltip(common.NewVizTooltipOptionsBuilder().Mode(common.TooltipDisplayModeMulti).Sort(common.SortOrderDescending))
	if p.look == stacked {
		b.FillOpacity(40).Stacking(common.NewStackingConfigBuilder().Mode(common.StackingModeNormal))
	}
	for i, q := range p.queries {
		b.WithTarget(q.build(i))
	}
	return b
}

// build returns the i-th query of a panel.
func (q *query) build(i int) *prometheus.DataqueryBuilder {
	return prometheus.NewDataqueryBuilder().RefId(string(rune('A' + i))).Expr(q.expr).LegendFormat(q.legend).Range()
}
