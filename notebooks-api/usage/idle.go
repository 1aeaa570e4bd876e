package usage

import (
	"context"
	"time"

	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/history"
)

// PodName is the namespace and name of a pod.
type PodName struct{ Namespace, Name string }

const (
	// idleGPUs is the PromQL query for the number of each pod's GPUs that have been idle for five minutes. Younger pods
	// are excluded, because their programs may still be loading.
	idleGPUs = `count by (namespace, pod) (max by (namespace, pod, UUID) (max_over_time(DCGM_FI_DEV_GPU_UTIL{pod!=""}[5m])) == 0` +
		` and max by (namespace, pod, UUID) (DCGM_FI_DEV_GPU_UTIL{pod!=""} offset 5m))`
	queryTimeout = 10 * time.Second
)

// IdleGPUs returns the number of idle GPUs of each pod.
func IdleGPUs(ctx context.Context, store *workloadmetrics.Store) (map[PodName]float64, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	found, err := store.Instant(ctx, idleGPUs, time.Now())
	idle := make(map[PodName]float64, len(found))
	for _, sample := range found {
		idle[PodName{string(sample.Metric["namespace"]), string(sample.Metric["pod"])}] = float64(sample.Value)
	}
	return idle, err
}

// addIdle adds the idle GPU hours, which are stored per day.
func (r *Report) addIdle(days []history.IdleDay, now time.Time) {
	for i := range r.Items {
		item, sum, measured := &r.Items[i], 0.0, false
		for _, d := range days {
			if d.Day.Before(item.Since) || !d.Day.Before(item.Until) {
				continue
			}
			measured = true
			if d.Name == item.Name {
				sum += d.GPUHours
			}
		}
		if measured && item.coversWholeDays(now) {
			hours := rounded(min(sum, item.GPUHours))
			item.IdleGPUHours = &hours
		}
	}
}
