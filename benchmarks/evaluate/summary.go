package evaluate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/scheduler/queue"
)

// group summarizes the waits of some jobs in each series.
type group struct {
	Name  string
	Jobs  int
	Waits []waits
}

// waits summarizes one series, and compares it with the series before it.
type waits struct {
	Mean, Median, P95       time.Duration
	IsMeanWorse, IsP95Worse bool
}

// isWorse reports whether a wait rises by more than a tenth, and by more than a second.
func isWorse(before, after time.Duration) bool { return after-before > max(before/10, time.Second) }

// comparableJobs returns the indexes of the jobs that start in every series.
func comparableJobs(all []*series) (jobs []int) {
	for i := range all[0].waits {
		if !slices.ContainsFunc(all, func(s *series) bool { return s.waits[i] == notStarted }) {
			jobs = append(jobs, i)
		}
	}
	return jobs
}

func summarize(name string, jobs []int, all []*series) group {
	g := group{Name: name, Jobs: len(jobs)}
	for n, s := range all {
		values, sum := make([]time.Duration, len(jobs)), 0.0
		for k, i := range jobs {
			values[k], sum = s.waits[i], sum+float64(s.waits[i])
		}
		w := waits{Mean: time.Duration(sum / float64(max(len(jobs), 1))), Median: meter.Median(values), P95: meter.Quantile(values, .95)}
		if n > 0 {
			w.IsMeanWorse, w.IsP95Worse = isWorse(g.Waits[n-1].Mean, w.Mean), isWorse(g.Waits[n-1].P95, w.P95)
		}
		g.Waits = append(g.Waits, w)
	}
	return g
}

// byQueue returns a group for each queue, largest first.
func byQueue(h *trace.History, jobs []int, all []*series) (groups []group) {
	members := map[string][]int{}
	for _, i := range jobs {
		name := cmp.Or(h.Jobs[i].Queue, queue.Default)
		members[name] = append(members[name], i)
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		groups = append(groups, summarize(name, members[name], all))
	}
	slices.SortStableFunc(groups, func(a, b group) int { return cmp.Compare(b.Jobs, a.Jobs) })
	return groups
}

// size is a range of job sizes, up to the given amounts.
type size struct {
	name       string
	gpus, cpus int64
}

const unlimited = 1 << 40

var sizes = []size{
	{"1–8 CPUs", 0, 8}, {"9–128 CPUs", 0, 128}, {"129+ CPUs", 0, unlimited},
	{"1 GPU", 1, unlimited}, {"2–4 GPUs", 4, unlimited}, {"5–8 GPUs", 8, unlimited}, {"9–32 GPUs", 32, unlimited},
	{"33+ GPUs", unlimited, unlimited},
}

// bySize returns a group for each size that occurs, smallest first.
func bySize(h *trace.History, jobs []int, all []*series) (groups []group) {
	members := make([][]int, len(sizes))
	for _, i := range jobs {
		j := &h.Jobs[i]
		n := slices.IndexFunc(sizes, func(s size) bool { return int64(j.GPUs) <= s.gpus && j.MilliCPU <= s.cpus*1000 })
		members[n] = append(members[n], i)
	}
	for n, s := range sizes {
		if len(members[n]) > 0 {
			groups = append(groups, summarize(s.name, members[n], all))
		}
	}
	return groups
}

// utilization holds the percentage of the cluster that jobs used in consecutive intervals.
type utilization struct {
	parts []float64
	mean  float64
}

// usage measures the GPUs of jobs, or their CPUs if no job has GPUs.
type usage struct {
	history *trace.History
	ofGPUs  bool
	// The period begins at from, with the first end: an export can include earlier jobs, but only those that were still running. It
	// ends with the last submission, after which the cluster empties only because the history ends.
	from, period time.Duration
}

func usageOf(h *trace.History) usage {
	u := usage{history: h, ofGPUs: slices.ContainsFunc(h.Jobs, func(j trace.Job) bool { return j.GPUs > 0 })}
	end := func(j trace.Job) time.Duration { return j.At + j.Waited + j.Runs }
	firstEnd := end(slices.MinFunc(h.Jobs, func(a, b trace.Job) int { return cmp.Compare(end(a), end(b)) }))
	last := h.Jobs[len(h.Jobs)-1].At
	if firstEnd < last {
		u.from = firstEnd
	}
	u.period = cmp.Or(last-u.from, h.Jobs[0].Runs)
	return u
}

func (u usage) name() string { return map[bool]string{true: "GPU", false: "CPU"}[u.ofGPUs] }

// in returns the utilization of a series. Work that is lost to evictions does not count.
func (u usage) in(s *series) utilization {
	const intervals = 120
	out, width := utilization{parts: make([]float64, intervals)}, u.period.Seconds()/intervals
	capacity := float64(s.total.MilliCPU)
	if u.ofGPUs {
		capacity = float64(s.gpus())
	}
	for i, wait := range s.waits {
		j := &u.history.Jobs[i]
		amount := float64(j.MilliCPU)
		if u.ofGPUs {
			amount = float64(j.GPUs)
		}
		if wait == notStarted || capacity == 0 {
			continue
		}
		from, until := (j.At+wait-u.from).Seconds()/width, (j.At+wait+j.Runs-u.from).Seconds()/width
		for n := int(min(max(from, 0), intervals)); n < intervals && float64(n) < until; n++ {
			part := 100 * amount / capacity * (min(until, float64(n+1)) - max(from, float64(n)))
			out.parts[n], out.mean = out.parts[n]+part, out.mean+part/intervals
		}
	}
	return out
}

// formatWait formats a duration with two or three significant digits.
func formatWait(d time.Duration) string {
	unit, name := unitFor(d.Round(time.Second))
	if value := float64(d) / float64(unit); value >= .05 && value < 10 {
		return fmt.Sprintf("%.1f %s", value, name)
	}
	return fmt.Sprintf("%d %s", d.Round(unit)/unit, name)
}

// formatChange marks a rise with its size, which rounding or different units can hide.
func formatChange(from, to time.Duration) string {
	change, ratio := formatWait(from)+" → "+formatWait(to), to.Seconds()/from.Seconds()
	switch {
	case !isWorse(from, to) || from < time.Second:
		return change
	case ratio < 2:
		return fmt.Sprintf("%s (+%.0f %%)", change, 100*(ratio-1))
	}
	return fmt.Sprintf("%s (%.1f times)", change, ratio)
}

func unitFor(d time.Duration) (time.Duration, string) {
	switch {
	case d < 2*time.Minute:
		return time.Second, "s"
	case d < 2*time.Hour:
		return time.Minute, "min"
	case d < 72*time.Hour:
		return time.Hour, "h"
	}
	return 24 * time.Hour, "days"
}
