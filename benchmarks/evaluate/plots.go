package evaluate

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"time"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"

	"muster.sh/muster/benchmarks/chart"
)

// maxPlotted limits the groups of a plot.
const maxPlotted = 8

// addPlots draws the waits by queue and by size, and the utilization.
func (r *report) addPlots(u usage, all []*series) error {
	title := "Mean wait by queue"
	if len(r.Queues) > maxPlotted {
		title = fmt.Sprintf("Mean wait in the %d queues with the most jobs", maxPlotted)
	}
	for _, draw := range []func(*plot.Plot) error{
		func(p *plot.Plot) error { return drawWaits(p, title, r.Queues[:min(len(r.Queues), maxPlotted)], all) },
		func(p *plot.Plot) error { return drawWaits(p, "Mean wait by job size", r.Sizes, all) },
		func(p *plot.Plot) error { return drawUtilization(p, u, all) },
	} {
		p := plot.New()
		p.Legend.Top, p.Legend.Left, p.Legend.XOffs, p.Legend.Padding = true, true, vg.Points(8), vg.Points(3)
		p.X.Tick.Marker, p.Y.Tick.Marker = plot.TickerFunc(shortTicks), plot.TickerFunc(shortTicks)
		if err := draw(p); err != nil {
			return err
		}
		p.Y.Min, p.Y.Max = 0, p.Y.Max*1.35 // The legend needs room.
		element, err := chart.SVG(p)
		if err != nil {
			return err
		}
		r.Plots = append(r.Plots, template.HTML(element)) //nolint:gosec // SVG escapes all texts.
	}
	return nil
}

// shortTicks returns the default ticks, without trailing zeros.
func shortTicks(low, high float64) []plot.Tick {
	ticks := plot.DefaultTicks{}.Ticks(low, high)
	for i := range ticks {
		if !ticks[i].IsMinor() {
			ticks[i].Label = fmt.Sprintf("%.6g", ticks[i].Value)
		}
	}
	return ticks
}

func drawWaits(p *plot.Plot, title string, groups []group, all []*series) error {
	var names []string
	var longest time.Duration
	for _, g := range groups {
		names = append(names, fmt.Sprintf("%.12s", g.Name))
		longest = max(longest, slices.MaxFunc(g.Waits, func(a, b waits) int { return cmp.Compare(a.Mean, b.Mean) }).Mean)
	}
	unit, unitName := unitFor(longest)
	p.Title.Text, p.Y.Label.Text = title, unitName
	const width vg.Length = 14
	for n, s := range all {
		values := make(plotter.Values, len(groups))
		for i, g := range groups {
			values[i] = float64(g.Waits[n].Mean) / float64(unit)
		}
		bars, err := plotter.NewBarChart(values, width)
		if err != nil {
			return err
		}
		bars.Color, bars.LineStyle.Width, bars.Offset = chart.Color(n), 0, width*(vg.Length(n)-vg.Length(len(all)-1)/2)
		p.Add(bars)
		p.Legend.Add(s.name, bars)
	}
	p.NominalX(names...)
	p.X.Min, p.X.Max = -.5, float64(len(groups))-.5
	return nil
}

func drawUtilization(p *plot.Plot, u usage, all []*series) error {
	unit, unitName := unitFor(u.period)
	p.Title.Text, p.X.Label.Text, p.Y.Label.Text = u.name()+"s in use", unitName, "%"
	p.Add(plotter.NewGrid())
	for n, s := range all {
		parts := u.in(s).parts
		points := make(plotter.XYs, len(parts))
		for i, part := range parts {
			points[i] = plotter.XY{X: (float64(i) + .5) / float64(len(parts)) * float64(u.period) / float64(unit), Y: part}
		}
		line, err := plotter.NewLine(points)
		if err != nil {
			return err
		}
		line.Color, line.Width = chart.Color(n), vg.Points(1.2)
		p.Add(line)
		p.Legend.Add(s.name, line)
	}
	return nil
}
