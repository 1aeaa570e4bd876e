package metrics

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
)

// pod is a pod as the store has recorded it.
type pod struct {
	name, role, workload string
	present              bool
	// samples is the number of scrapes that have seen the pod.
	samples int
}

// inventory describes the pods that a workload had during a time range.
type inventory struct {
	wm.Selection
	// pods lists the present pods first. It is incomplete for very large workloads, but counts is complete.
	pods []*pod
	// counts maps each role to its number of pods.
	counts map[string]int
	// facts holds the figures that apply to the whole workload.
	facts map[wm.Figure]bool
}

// inventory returns the pods of a workload between two times.
func (a *API) inventory(ctx context.Context, w *workload, since, until time.Time) (*inventory, error) {
	in := &inventory{Selection: wm.Selection{Scope: w.scope()}, counts: map[string]int{}, facts: map[wm.Figure]bool{}}
	found, err := a.store.instant(ctx, w.namespace, in.PodsQuery(max(until.Sub(since), wm.MinWindow)), until)
	if err != nil {
		return nil, err
	}
	byName := map[string]*pod{}
	for _, s := range found {
		figure, _ := wm.FigureOf(s.Metric)
		name, role := string(s.Metric["pod"]), string(s.Metric["role"])
		if name != "" && byName[name] == nil {
			byName[name] = &pod{name: name, role: role, workload: string(s.Metric["workload"])}
		}
		switch figure {
		case wm.Samples:
			byName[name].samples = int(s.Value)
		case wm.Present:
			byName[name].present = !w.isFinished()
		case wm.PodCount:
			in.counts[role] = int(s.Value)
		default:
			in.facts[figure] = true
		}
	}
	in.pods = slices.SortedFunc(maps.Values(byName), func(a, b *pod) int {
		return cmp.Or(trueFirst(a.present, b.present), strings.Compare(a.role, b.role), jobview.CompareRoles(a.name, b.name))
	})
	if len(in.pods) > 0 && len(in.pods) == in.count() {
		in.PodPrefix = in.pods[0].name
		for _, p := range in.pods {
			for !strings.HasPrefix(p.name, in.PodPrefix) {
				in.PodPrefix = in.PodPrefix[:len(in.PodPrefix)-1]
			}
		}
	}
	return in, nil
}

func trueFirst(a, b bool) int {
	rank := map[bool]int{false: 1}
	return rank[a] - rank[b]
}

// count returns the number of pods.
func (in *inventory) count() (count int) {
	for _, n := range in.counts {
		count += n
	}
	return max(count, len(in.pods))
}

const (
	// startSamples is the number of scrapes after which a pod has values for all of its metrics.
	startSamples = 10
	// fastestScrape is the shortest scrape interval in common use.
	fastestScrape = 10 * time.Second
)

// whyMissing explains why a metric has no values at times that are one step apart.
func (in *inventory) whyMissing(w *workload, m *wm.Metric, step time.Duration) *metricsapi.MissingData {
	missing := func(code, message string) *metricsapi.MissingData {
		return &metricsapi.MissingData{Code: code, Message: message}
	}
	samples := 0
	for _, p := range in.pods {
		samples = max(samples, p.samples)
	}
	isNew := !w.isFinished() && time.Since(w.created) < wm.MinWindow
	switch {
	case !m.IsPerPod() && !w.hasHosts:
		return missing(metricsapi.NotBehindGateway, "only services with hosts receive requests through the gateway, which measures them")
	case !in.facts[wm.Exported]:
		return missing(metricsapi.NotCollected, "the metrics store has no data about workloads for this time: the time is beyond the "+
			"store's retention, or the store did not scrape muster-operators")
	case !m.IsPerPod():
		return missing(metricsapi.NoRequests, "the gateway has reported no requests for this time")
	case samples < startSamples && in.facts[wm.Limited]:
		return missing(metricsapi.SeriesLimit, wm.SeriesLimitMessage)
	case samples == 0 && w.isFinished() && w.end().Sub(cmp.Or(w.started, w.created)) < wm.MinWindow:
		return missing(metricsapi.TooShort, "the job ended before it was measured")
	case samples == 0 && isNew:
		return missing(metricsapi.JustStarted, "the workload is new; values appear about a minute after its pods start")
	case samples == 0:
		return missing(metricsapi.NoPods, "no pod was seen on a node during this time")
	case (m == wm.GPU || m == wm.GPUMemory) && !in.facts[wm.HasGPUs]:
		return missing(metricsapi.NoGPUs, "the pods request no GPUs")
	case m == wm.CPUThrottling && !in.facts[wm.HasCPULimit]:
		return missing(metricsapi.NoCPULimit, "the pods have no CPU limit, so they are not throttled")
	case samples < startSamples && in.pods[0].present:
		return missing(metricsapi.JustStarted, "the pods are new; values appear within two minutes after their containers start")
	case samples < startSamples:
		return missing(metricsapi.TooShort, "the pods ended before they were measured")
	case samples < int(step/fastestScrape):
		return missing(metricsapi.TooShort, "the pods ran only between two points of the chart; request a shorter time range")
	case m == wm.Disk:
		return missing(metricsapi.NotCollected, "the nodes report no disk use for these pods: most nodes report only volume claims "+
			"that are not hostPath volumes")
	}
	return missing(metricsapi.NotCollected, "the metrics store has no values of "+m.Title+
		` for these pods; check with "muster status" that their containers ran, or else ask an administrator whether the store scrapes it`)
}
