package export

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// event is an event that applies to a workload.
type event struct {
	of     *workload
	metric *workloadmetrics.Metric
	since  time.Time
}

// events tracks the events of workloads between scrapes. The zero value is ready to use.
type events struct {
	// momentary holds the latest failure of each workload, also after the workload was retried or deleted.
	momentary map[types.UID]*event
	// lasting has an entry for each workload of the previous scrape. The entry is nil if no lasting event applied.
	lasting map[types.UID]*event
	// confirmed is the time of the last scrape at which the caches were up to date.
	confirmed time.Time
}

// noteMomentary records the latest job failure or aborted rollout of a workload.
func (e *events) noteMomentary(w *workload, now time.Time) {
	if w.failedAt.IsZero() || now.Sub(w.failedAt) > workloadmetrics.EventWindow {
		return
	}
	metric := workloadmetrics.JobFailed
	if w.Kind == jobview.Microservice {
		metric = workloadmetrics.RolloutAborted
	}
	if e.momentary == nil {
		e.momentary = map[types.UID]*event{}
	}
	e.momentary[w.UID] = &event{w, metric, w.failedAt}
}

// update returns the current events. While the caches are stale, a job may have started unnoticed, so the durations of
// lasting events do not grow.
func (e *events) update(workloads []*workload, podsOf map[*workload][]*pod, stale bool, now time.Time) []*event {
	if !stale || e.confirmed.IsZero() {
		e.confirmed = now
	}
	lasting := make(map[types.UID]*event, len(workloads))
	var current []*event
	for _, w := range workloads {
		e.noteMomentary(w, now)
		found := lastingEvent(w, podsOf[w])
		if lasting[w.UID] = found; found == nil {
			continue
		}
		if before, known := e.lasting[w.UID]; before != nil {
			found.since = before.since
		} else if known {
			found.since = now
		}
		current = append(current, &event{w, found.metric, now.Add(-max(0, e.confirmed.Sub(found.since)))})
	}
	e.lasting = lasting
	maps.DeleteFunc(e.momentary, func(_ types.UID, m *event) bool { return now.Sub(m.since) > workloadmetrics.EventWindow })
	return slices.AppendSeq(current, maps.Values(e.momentary))
}

// lastingEvent returns the event of a waiting job, or of a VM or service that is down, or nil. The event's time is an
// estimate for a workload that the previous scrape did not see. A late estimate only delays an alert, whereas an early
// estimate causes a false alert.
func lastingEvent(w *workload, pods []*pod) *event {
	e := &event{of: w, since: w.written}
	ready := slices.ContainsFunc(pods, func(p *pod) bool { return p.ready })
	switch {
	case w.queued && !slices.ContainsFunc(pods, func(p *pod) bool { return p.running }):
		e.metric = workloadmetrics.JobWaiting
		if len(pods) > 0 {
			oldest := slices.MinFunc(pods, func(a, b *pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
			e.since = oldest.CreationTimestamp.Time
		}
		return e
	case w.Kind == jobview.LightVM && !w.Paused && (!w.IsRunning() || !ready):
		e.metric = workloadmetrics.VMDown
	case w.Kind == jobview.Microservice && !w.Paused && !ready:
		e.metric = workloadmetrics.ServiceDown
	default:
		return nil
	}
	if len(pods) > 0 && !ready {
		e.since = slices.MaxFunc(pods, func(a, b *pod) int { return a.changed.Compare(b.changed) }).changed
	}
	return e
}
