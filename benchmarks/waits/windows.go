package waits

import (
	"fmt"
	"math"
	"slices"
	"time"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/benchmarks/trace"
)

const (
	week = 7 * 24 * time.Hour
	// spans is the number of trace weeks that are overlaid in one replay, and apart is the offset in the trace between
	// two replays.
	spans, apart = 6, 2 * week
	// load is the demand as a fraction of the cluster's GPU time.
	load = .97
	// minNodes is the size of the smallest cluster.
	minNodes = 4
)

// foldAt returns how a window is compressed. The limits of the runtimes match the trace scenario.
func foldAt(speed float64) trace.Fold {
	in := time.Duration(float64(week) / speed)
	return trace.Fold{Spans: spans, Span: week, In: in, Least: time.Second, Most: in / 2}
}

// adjustments describes the jobs that a replay changes by more than the acceleration.
func adjustments(jobs []trace.Job, speed float64) (notes []string) {
	f := foldAt(speed)
	note := func(change string, applies func(trace.Job) bool) {
		if n := len(jobs) - len(slices.DeleteFunc(slices.Clone(jobs), applies)); n > 0 {
			notes = append(notes, fmt.Sprintf("%d of %d jobs %s", n, len(jobs), change))
		}
	}
	runs := func(j trace.Job) time.Duration { return time.Duration(float64(j.Runs) / speed) }
	note("are lengthened to one accelerated second, which adds load; to avoid this, lower --speed",
		func(j trace.Job) bool { return runs(j) < f.Least })
	note("are shortened to half a week", func(j trace.Job) bool { return runs(j) > f.Most })
	note("get additional GPUs, so that all their pods have the same size", func(j trace.Job) bool {
		pods, each := trace.Pods(j.GPUs, simulation.GPUsPerNode)
		return pods*each > j.GPUs
	})
	return notes
}

// clusterSizes returns the range of the numbers of nodes on which the windows are replayed.
func clusterSizes(replayed [][]trace.Job, speed float64) string {
	var sizes []int
	for _, jobs := range replayed {
		sizes = append(sizes, nodes(jobs, speed))
	}
	if least, most := slices.Min(sizes), slices.Max(sizes); least < most {
		return fmt.Sprintf("%d–%d", least, most)
	}
	return fmt.Sprint(sizes[0])
}

// windows returns the jobs of each six-week window of the trace, with the six weeks overlaid. Every job is in at
// least one window, so the last window can extend beyond the trace.
func windows(jobs []trace.Job, speed float64) (out [][]trace.Job) {
	f := foldAt(speed)
	for from := jobs[0].At; ; from += apart {
		if window := f.Window(jobs, from); len(window) > 0 {
			out = append(out, window)
		}
		if from+spans*week > jobs[len(jobs)-1].At {
			return out
		}
	}
}

// nodes returns the size of the cluster for a window. The demand includes the GPUs that jobs get by rounding.
func nodes(jobs []trace.Job, speed float64) int {
	in := float64(foldAt(speed).In)
	widest, work := minNodes, 0.0
	for _, j := range jobs {
		pods, each := trace.Pods(j.GPUs, simulation.GPUsPerNode)
		widest = max(widest, (j.GPUs-1)/simulation.GPUsPerNode+1)
		work += float64(pods*each) * float64(j.Runs)
	}
	return max(widest, int(math.Round(work/in/simulation.GPUsPerNode/load)))
}
