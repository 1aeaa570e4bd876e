package metrics

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"golang.org/x/sync/errgroup"

	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
)

const (
	day = 24 * time.Hour
	// maxRange limits the time range of charts and peaks.
	maxRange = 31 * day
	// maxPoints limits the values of a series, and defaultPoints determines the default step.
	maxPoints, defaultPoints = 1000, 240
	minStep                  = 15 * time.Second
)

// ChartRequest selects the series of a workload.
type ChartRequest struct {
	One
	Metrics []string  `query:"metric" maxItems:"12" enum:"cpu,cpuThrottling,memory,networkReceive,networkTransmit,disk,gpu,gpuMemory,restarts,requestRate,errorRate,latency" doc:"The comma-separated metrics. Defaults to all metrics that apply to the kind."`
	Since   jobs.When `query:"since" doc:"The start of the time range: a timestamp, or a duration before now such as 6h. Defaults to the start of a finished job, to a day before until for a schedule, and otherwise to an hour before until. The range is at most 31 days long, and is clipped to the workload's life."`
	Until   jobs.When `query:"until" doc:"The end of the time range. Defaults to now, or to the end of a finished job."`
	Step    string    `query:"step" maxLength:"32" example:"1m" doc:"The time between two values, at least 15s. A series has at most 1,000 values. The default yields about 240 values, or 1,000 for a schedule."`
	Pods    int       `query:"pods" minimum:"0" maximum:"50" default:"10" doc:"The maximum number of pods, or of a schedule's runs, that get their own series. Running pods and the newest runs come first."`
	Role    string    `query:"role" maxLength:"253" example:"executor" doc:"Return series only for the pods with this role, or for the pod or run with this name. The totals still cover all pods."`
}

// ChartResponse is a response that contains the series of a workload.
type ChartResponse struct{ Body *metricsapi.WorkloadMetrics }

// grid holds the times of a range query.
type grid struct {
	start  time.Time
	step   time.Duration
	points int
}

// newGrid returns the multiples of a step between two times. A chart that is refreshed therefore keeps its values.
func newGrid(since, until time.Time, step time.Duration) grid {
	seconds := int64(step / time.Second)
	first, last := (since.Unix()+seconds-1)/seconds, until.Unix()/seconds
	if last < first {
		return grid{time.Unix(until.Unix(), 0), step, 1}
	}
	return grid{time.Unix(first*seconds, 0), step, int(last-first) + 1}
}

func (g grid) time(index int) time.Time { return g.start.Add(time.Duration(index) * g.step) }

// values returns one entry for each time, which is nil if there is no sample.
func (g grid) values(samples []model.SamplePair) []*float64 {
	values := make([]*float64, g.points)
	for _, s := range samples {
		i := int(s.Timestamp.Time().Sub(g.start).Round(g.step) / g.step)
		if value := float64(s.Value); i >= 0 && i < g.points && !math.IsNaN(value) && !math.IsInf(value, 0) {
			values[i] = new(math.Round(value*1e6) / 1e6)
		}
	}
	return values
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func invalid(title, fix string) error { return problem.New(http.StatusBadRequest, title, fix) }

// timeRange returns the requested times during which the workload existed.
func (r *ChartRequest) timeRange(w *workload) (since, until time.Time, err error) {
	since, until = r.Since.Time, w.end()
	if !r.Until.IsZero() && r.Until.Before(until) {
		until = r.Until.Time
	}
	switch {
	case !since.IsZero():
	case w.kind.IsSchedule():
		since = until.Add(-day)
	case w.isFinished():
		since = later(w.started.Add(-wm.MinWindow), until.Add(-maxRange))
	default:
		since = until.Add(-time.Hour)
	}
	switch since = later(since, w.created); {
	case !r.Until.IsZero() && r.Since.After(r.Until.Time):
		err = invalid("since is after until", "Swap the two parameters.")
	case since.After(until) && r.Since.IsZero() && r.Until.IsZero(): // The clocks differ.
		since = until
	case since.After(until):
		err = invalid(fmt.Sprintf("the time range is outside the workload's life, which lasted from %s to %s",
			w.created.UTC().Format(time.RFC3339), w.end().UTC().Format(time.RFC3339)), "Change or omit since and until.")
	case until.Sub(since).Truncate(time.Minute) > maxRange:
		err = invalid("the time range is longer than 31 days", "Use a later value for since, such as 30d.")
	}
	return since, until, err
}

func (r *ChartRequest) step(w *workload, span time.Duration) (time.Duration, error) {
	fitting := func(points time.Duration) time.Duration { return (span / (points - 1)).Truncate(minStep) + minStep }
	switch {
	case r.Step == "" && w.kind.IsSchedule(): // A run can be much shorter than the time range.
		return fitting(maxPoints), nil
	case r.Step == "":
		return max(minStep, (span / defaultPoints).Round(minStep)), nil
	}
	step, err := timespan.Parse(r.Step)
	switch step = step.Truncate(time.Second); {
	case err != nil || step < minStep || step > day:
		return 0, invalid(fmt.Sprintf("invalid step %q", r.Step), "Use a duration between 15s and 1d.")
	case span/step >= maxPoints:
		return 0, invalid(fmt.Sprintf("the step %s yields more than %d values", r.Step, maxPoints),
			"Use a step of at least "+timespan.Format(fitting(maxPoints))+", or a shorter time range.")
	}
	return step, nil
}

func (r *ChartRequest) metrics(w *workload) []*wm.Metric {
	return slices.DeleteFunc(slices.Clone(wm.Menu), func(m *wm.Metric) bool {
		if len(r.Metrics) > 0 {
			return !slices.Contains(r.Metrics, m.Name)
		}
		return !m.IsPerPod() && w.kind != jobview.Microservice
	})
}

// lines returns the label that distinguishes the series of a chart, the series without values, and the number of pods or
// runs that get no series.
func (r *ChartRequest) lines(w *workload, in *inventory) (by model.LabelName, lines []metricsapi.MetricSeries, omitted int) {
	by, count := "pod", in.count()
	for _, p := range in.pods {
		lines = append(lines, metricsapi.MetricSeries{Name: p.name, Role: p.role})
	}
	if w.kind.IsSchedule() {
		for i, p := range in.pods {
			lines[i] = metricsapi.MetricSeries{Name: p.workload}
		}
		// The name of a run ends with its time.
		slices.SortFunc(lines, func(a, b metricsapi.MetricSeries) int { return strings.Compare(b.Name, a.Name) })
		lines = slices.CompactFunc(lines, func(a, b metricsapi.MetricSeries) bool { return a.Name == b.Name })
		by, count = "workload", len(lines)
	}
	lines = slices.DeleteFunc(lines, func(l metricsapi.MetricSeries) bool { return r.Role != "" && r.Role != l.Role && r.Role != l.Name })
	lines = lines[:min(len(lines), r.Pods)]
	return by, lines, count - len(lines)
}

func (a *API) charts(ctx context.Context, w *workload, r *ChartRequest) (*metricsapi.WorkloadMetrics, error) {
	since, until, err := r.timeRange(w)
	if err != nil {
		return nil, err
	}
	step, err := r.step(w, until.Sub(since))
	if err != nil {
		return nil, err
	}
	in, err := a.inventory(ctx, w, since, until)
	if err != nil {
		return nil, err
	}
	g, metrics := newGrid(since, until, step), r.metrics(w)
	by, lines, omitted := r.lines(w, in)
	if r.Role != "" && r.Pods > 0 && len(lines) == 0 && omitted > 0 {
		return nil, invalid(fmt.Sprintf("no pod or run matches the role %q", r.Role),
			"Use the role or the name of a series from a response without this parameter.")
	}
	// Most metrics have no request and no limit.
	if err := budget.From(ctx).Take(int64(g.points * (len(lines) + 1) * (len(metrics) + 2) * pointCost)); err != nil {
		return nil, err
	}
	result := &metricsapi.WorkloadMetrics{Step: int64(step.Seconds()), Metrics: make([]metricsapi.MetricChart, len(metrics)), Omitted: omitted}
	for i := range g.points {
		result.Times = append(result.Times, g.time(i).Unix())
	}
	names := make([]string, len(lines))
	for i := range lines {
		names[i] = lines[i].Name
	}
	var exporter model.Matrix
	if in.count() > 1 {
		if exporter, err = a.exporter(ctx, w.namespace, g); err != nil {
			return nil, err
		}
	}
	outages := outagesOf(exporter, g)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxNamespaceQueries)
	for i, m := range metrics {
		group.Go(func() error {
			found, err := a.store.series(ctx, w.namespace, in.ChartQuery(m, step, string(by), names), g)
			if result.Metrics[i] = newChart(m, g, by, lines, found); result.Metrics[i].Total == nil {
				result.Metrics[i].Missing = in.whyMissing(w, m, step)
			} else if m.IsPerPod() {
				dropPartialTotals(result.Metrics[i].Total.Values, outages, g)
			}
			return err
		})
	}
	return result, group.Wait()
}

// newChart fills a copy of the lines with the result of a chart query. It omits the lines that have no values.
func newChart(m *wm.Metric, g grid, by model.LabelName, lines []metricsapi.MetricSeries, found model.Matrix) metricsapi.MetricChart {
	all := append([]metricsapi.MetricSeries{{}}, lines...) // The total has no name.
	for _, s := range found {
		i := slices.IndexFunc(all, func(l metricsapi.MetricSeries) bool { return l.Name == string(s.Metric[by]) })
		if i < 0 {
			continue
		}
		figure, _ := wm.FigureOf(s.Metric)
		target := map[wm.Figure]*[]*float64{wm.Request: &all[i].Request, wm.Limit: &all[i].Limit}[figure]
		*cmp.Or(target, &all[i].Values) = g.values(s.Values)
	}
	chart := metricsapi.MetricChart{Name: m.Name, Title: m.Title, Unit: string(m.Unit)}
	if all[0].Values != nil {
		chart.Total = &all[0]
		chart.Series = slices.DeleteFunc(all[1:], func(l metricsapi.MetricSeries) bool { return l.Values == nil })
	}
	return chart
}
