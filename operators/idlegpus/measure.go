package idlegpus

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/host/gpureport"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// store is the metrics store.
type store interface {
	Instant(ctx context.Context, query string, at time.Time) (model.Vector, error)
}

// candidate names a workload.
type candidate struct{ namespace, kind, name, uid string }

// candidatesQuery finds the workloads with a pod whose GPUs were idle in the last minute. It is cheap, unlike the query of countIdle.
const candidatesQuery = `max by (namespace, kind, workload, uid) (` + workloadmetrics.PodSeries + ` and on (namespace, pod) ` +
	`(max by (namespace, pod) (max_over_time(` + gpureport.Utilization + `{pod!=""}[1m])) == 0))`

func findCandidates(ctx context.Context, s store, now time.Time) ([]candidate, error) {
	found, err := s.Instant(ctx, candidatesQuery, now)
	all := make([]candidate, len(found))
	for i, sample := range found {
		m := sample.Metric
		all[i] = candidate{string(m["namespace"]), string(m["kind"]), string(m["workload"]), string(m["uid"])}
	}
	return all, err
}

// At every checkStep, a GPU needs a sample from the last sampleAge. Any gap of their sum, one minute, is therefore found.
const checkStep, sampleAge = 15, 45 // seconds

// countIdle returns how many whole GPUs of some pods have no gap in their samples during a period. It returns 0 if any sample of the pods
// is above 0. MIG devices do not count, because exporters can report 0 for busy ones.
func countIdle(ctx context.Context, s store, pods []corev1.Pod, period time.Duration, now time.Time) (int, error) {
	names := make([]string, len(pods))
	for i := range pods {
		names[i] = regexp.QuoteMeta(pods[i].Name)
	}
	series := fmt.Sprintf(`%s{namespace=%q,pod=~%q`, gpureport.Utilization, pods[0].Namespace, strings.Join(names, "|"))
	seconds := int(period.Seconds())
	found, err := s.Instant(ctx, fmt.Sprintf(
		`count(count_over_time((max by (UUID) (count_over_time(%[1]s,GPU_I_ID=""}[%[3]ds])) > 0)[%[2]ds:%[4]ds]) >= %[5]d`+
			// The steps are aligned to the clock, and can omit the end of the period.
			` and on (UUID) (count_over_time(%[1]s}[%[3]ds]) > 0))`+
			` unless on () (max(max_over_time(%[1]s}[%[2]ds])) > 0)`, series, seconds, sampleAge, checkStep, seconds/checkStep), now)
	if len(found) == 0 {
		return 0, err
	}
	return int(found[0].Value), err
}
