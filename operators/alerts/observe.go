package alerts

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/common/model"
	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/operators/alerts/plan"
)

// store is the part of a workloadmetrics.Store that the controller uses.
type store interface {
	Instant(ctx context.Context, query string, at time.Time) (model.Vector, error)
}

// outage is the failure of a component that all rules need. Tenants see the problem, but not the cause.
type outage struct {
	problem string
	cause   error
}

// The problems of an outage.
const (
	storeDown        = "the metrics store is unavailable"
	exporterMissing  = "the metrics store does not scrape muster-operators"
	alertmanagerDown = "Alertmanager is unavailable"
	evaluatorDown    = "the rule evaluator (vmalert or Prometheus) sends no alerts to Alertmanager"
	queryFailed      = "the metrics store cannot evaluate the rule's query"
	ruleNotWritten   = "muster-operators cannot write the PrometheusRule"
)

// selectionQuery returns ExporterSeries, and a sample for each pair of a rule and a workload. The sample is 1 if the
// workload has pods, unknownPods if the store might drop their series, and 0 otherwise.
var selectionQuery = fmt.Sprintf(
	"(%[1]s and on (namespace, uid) %[2]s) or %[5]d * (%[1]s and on (namespace) %[4]s) or 0 * %[1]s or group(%[3]s)",
	"group by (namespace, rule, uid, condition) "+workloadmetrics.Current(workloadmetrics.ThresholdSeries),
	workloadmetrics.Current(workloadmetrics.PodSeries), workloadmetrics.Current(workloadmetrics.ExporterSeries),
	workloadmetrics.Current(workloadmetrics.LimitedSeries), unknownPods)

const unknownPods = 2

// survey holds the workloads of all accepted rules at one time.
type survey struct {
	time  time.Time
	rules map[client.ObjectKey]*ruleSurvey
	// failed has the errors of the conditions whose query has failed, by key.
	failed map[string]error
}

type ruleSurvey struct {
	*entry
	condition string
	workloads map[types.UID]plan.Workload
	// since is the time from which all polls have succeeded, and have found this generation of the rule.
	since time.Time
}

// takeSurvey queries the store once for each condition, and reads the alerts from Alertmanager. Reading all alerts, and
// not only the webhook's posts, means that a lost or ignored post loses no alert.
func takeSurvey(ctx context.Context, metrics store, am alertmanager, rules []*entry, now time.Time) (*survey, *outage) {
	selected, err := metrics.Instant(ctx, selectionQuery, now)
	if err != nil {
		return nil, &outage{storeDown, err}
	}
	if !slices.ContainsFunc(selected, func(s *model.Sample) bool { return s.Metric["rule"] == "" }) {
		return nil, &outage{exporterMissing, errors.New("the store has no series " + workloadmetrics.ExporterSeries)}
	}
	alerts, err := am.alerts(ctx)
	if err != nil {
		return nil, &outage{alertmanagerDown, err}
	}
	if !slices.ContainsFunc(alerts, func(a activeAlert) bool { return a.Labels.Name == watchdogAlert }) {
		return nil, &outage{evaluatorDown, errors.New("the alert " + watchdogAlert + " is missing")}
	}
	s := &survey{time: now, rules: map[client.ObjectKey]*ruleSurvey{}, failed: map[string]error{}}
	for _, e := range rules {
		s.rules[client.ObjectKeyFromObject(e.Object)] = &ruleSurvey{e, e.Key(), map[types.UID]plan.Workload{}, now}
	}
	s.addSelection(selected, idleServices(ctx, metrics, rules, now))
	for _, a := range alerts {
		if r := s.rules[client.ObjectKey{Namespace: a.Labels.Namespace, Name: a.Labels.Rule}]; r != nil && r.condition == a.Labels.Condition {
			w := r.workloads[a.Labels.UID]
			w.Firing, w.Suppressed = true, w.Suppressed || a.Status.State == "suppressed"
			r.workloads[a.Labels.UID] = w
		}
	}
	s.addValues(ctx, metrics, conditionsOf(rules))
	return s, nil
}

// follow makes s the successor of the previous survey, which may be nil.
func (s *survey) follow(previous *survey) {
	if previous == nil {
		return
	}
	for key, r := range s.rules {
		if before := previous.rules[key]; before != nil && before.describes(r.Object) {
			r.since = before.since
		}
	}
}

func needsRequests(e *entry) bool {
	return e.Metric == workloadmetrics.ErrorRate || e.Metric == workloadmetrics.Latency
}

// idleServices returns the services without requests, if a rule needs them. After an error, no service counts as idle.
func idleServices(ctx context.Context, metrics store, rules []*entry, now time.Time) map[types.UID]bool {
	idle := map[types.UID]bool{}
	if slices.ContainsFunc(rules, needsRequests) {
		samples, _ := metrics.Instant(ctx, workloadmetrics.IdleServices(), now) // The rules' queries read the same series.
		for _, sample := range samples {
			idle[uidOf(sample)] = true
		}
	}
	return idle
}

func (s *survey) addSelection(selected model.Vector, idle map[types.UID]bool) {
	for _, sample := range selected {
		if r := s.rules[ruleOf(sample)]; r != nil {
			w := plan.Workload{Outdated: string(sample.Metric["condition"]) != r.condition}
			w.Limited = r.Metric.IsPerPod() && sample.Value == unknownPods
			w.Idle = r.Metric.IsPerPod() && sample.Value == 0 || needsRequests(r.entry) && idle[uidOf(sample)]
			r.workloads[uidOf(sample)] = w
		}
	}
}

func (s *survey) addValues(ctx context.Context, metrics store, conditions map[string]workloadmetrics.Condition) {
	var mu sync.Mutex
	var queries errgroup.Group
	queries.SetLimit(4)
	for key, condition := range conditions {
		queries.Go(func() error {
			samples, err := metrics.Instant(ctx, condition.ValuesQuery(""), s.time)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				s.failed[key] = err
			}
			for _, sample := range samples {
				if r := s.rules[ruleOf(sample)]; r != nil && r.condition == key {
					setValue(r.workloads, sample)
				}
			}
			return nil
		})
	}
	_ = queries.Wait() // The errors are in s.failed.
}

// setValue records a result of Condition.ValuesQuery.
func setValue(workloads map[types.UID]plan.Workload, sample *model.Sample) {
	w := workloads[uidOf(sample)]
	w.Name, w.Value = string(sample.Metric["kind"]+"/"+sample.Metric["workload"]), float64(sample.Value)
	w.HasValue = !math.IsNaN(w.Value)
	workloads[uidOf(sample)] = w
}

func ruleOf(sample *model.Sample) client.ObjectKey {
	return client.ObjectKey{Namespace: string(sample.Metric["namespace"]), Name: string(sample.Metric["rule"])}
}

func uidOf(sample *model.Sample) types.UID { return types.UID(sample.Metric["uid"]) }
