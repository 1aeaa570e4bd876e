package report

import (
	"fmt"
	"path/filepath"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"

	"muster.sh/muster/benchmarks/chart"
	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/benchmarks/trial"
)

// curves plots the number of bound pods over time, using each scheduler's median round.
func curves(s scenario.Scenario, results []trial.Result) (*plot.Plot, error) {
	p := newPlot(fmt.Sprintf("%s on %d nodes", s.Name, s.Nodes), "seconds", "pods bound")
	err := p.lines(s, results, func(r trial.Result) []float64 { return r.Binds })
	return p.Plot, err
}

// latencies plots the cumulative distribution of the time until each gang had its minimum number of pods bound.
func latencies(s scenario.Scenario, results []trial.Result) (*plot.Plot, error) {
	p := newPlot("How long gangs waited", "seconds at most", "gangs")
	err := p.lines(s, results, func(r trial.Result) []float64 { return r.GangLatencies })
	return p.Plot, err
}

// lineChart is a plot with a line for each scheduler.
type lineChart struct{ *plot.Plot }

func newPlot(title, x, y string) lineChart {
	p := plot.New()
	p.Title.Text = title
	p.X.Label.Text, p.Y.Label.Text = x, y
	p.X.Min, p.Y.Min = 0, 0
	// Put the legend labels to the right of their lines, so that the labels still fit in a wider font.
	p.Legend.Left, p.Legend.XOffs = true, chart.Width*3/5
	p.Add(plotter.NewGrid())
	return lineChart{p}
}

// lines draws a step function for each scheduler. The values must be sorted.
func (c lineChart) lines(s scenario.Scenario, results []trial.Result, values func(trial.Result) []float64) error {
	for i, scheduler := range contender.All(contender.Folders{}) {
		r, ok := medianRound(s, scheduler.Name, results)
		if !ok {
			continue
		}
		points := plotter.XYs{{X: 0, Y: 0}}
		for n, at := range values(r) {
			points = append(points, plotter.XY{X: at, Y: float64(n)}, plotter.XY{X: at, Y: float64(n + 1)})
		}
		if err := c.line(i, scheduler.Name, points); err != nil {
			return err
		}
	}
	return nil
}

// line draws the line of the i-th scheduler.
func (c lineChart) line(i int, name string, points plotter.XYs) error {
	line, err := plotter.NewLine(points)
	if err != nil {
		return fmt.Errorf("draw %s: %w", name, err)
	}
	line.Color, line.Width = chart.Color(i), vg.Points(1.5)
	c.Add(line)
	c.Legend.Add(name, line)
	return nil
}

// medianRound returns the scheduler's round with the median time to the last pod binding.
func medianRound(s scenario.Scenario, name string, results []trial.Result) (trial.Result, bool) {
	var rounds []trial.Result
	var spans []float64
	for _, r := range results {
		if r.Scenario == s && r.Contender == name && r.Failed == "" && len(r.Binds) > 0 {
			rounds, spans = append(rounds, r), append(spans, r.Span)
		}
	}
	if len(rounds) == 0 {
		return trial.Result{}, false
	}
	middle := spread(spans).Median
	best := rounds[0]
	for _, r := range rounds[1:] {
		if abs(r.Span-middle) < abs(best.Span-middle) {
			best = r
		}
	}
	return best, true
}

func abs(x float64) float64 { return max(x, -x) }

// writePNG writes a plot as a PNG file.
func writePNG(p *plot.Plot, dir, name string) error {
	return p.Save(chart.Width, chart.Height, filepath.Join(dir, strings.ReplaceAll(name, "/", "-")+".png"))
}
