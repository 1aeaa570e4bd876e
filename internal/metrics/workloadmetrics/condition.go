package workloadmetrics

import (
	"fmt"
	"strconv"
	"time"
)

// Condition is the part of an AlertRule that does not depend on its target and threshold. All AlertRules with the same
// Condition share one alerting rule, so the number of queries does not grow with the number of AlertRules.
type Condition struct {
	Measure
	Below bool
	// For is the time for which the evaluator waits. It is zero for events.
	For time.Duration
}

// Measure computes one value for each workload.
type Measure struct {
	Metric *Metric
	// Aggregation is avg, max, min or sum. It is empty unless the metric is per pod.
	Aggregation string
	// Relative reports whether the value is a percentage of the pods' limits.
	Relative bool
}

// Unit returns the unit of the values. It is empty for a momentary event.
func (m Measure) Unit() Unit {
	if m.Relative {
		return Percent
	}
	return m.Metric.Unit
}

// PodQuery is like Metric.Query, but returns percentages if the measure is relative.
func (m Measure) PodQuery(s *Scope) string {
	if !m.Relative {
		return m.Metric.Query(s, 0)
	}
	return s.ofPods(fmt.Sprintf("100 * (%s) / (%s)", m.Metric.perPod(s.inNamespace(), promDuration(MinWindow)), m.Metric.whole(s)))
}

// Query returns the query for the value of each workload, with the labels namespace, kind, workload and uid.
func (m Measure) Query(s *Scope) string {
	if m.Aggregation == "" {
		return m.PodQuery(s)
	}
	return fmt.Sprintf("%s by (%s) (%s)", m.Aggregation, workloadLabels, m.PodQuery(s))
}

// Key identifies the condition.
func (c Condition) Key() string {
	return fmt.Sprintf("%s:%s:%s:%s:%s", c.Metric.Name, c.Aggregation, c.Unit(), map[bool]string{false: "above", true: "below"}[c.Below],
		promDuration(c.For))
}

// Holds reports whether a value is beyond a threshold.
func (c Condition) Holds(value, threshold float64) bool {
	return c.Below && value < threshold || !c.Below && value > threshold
}

// AlertQuery returns the expression of the condition's alerting rule. It has one result for each AlertRule and workload
// for which the condition holds, with the labels namespace, kind, workload, uid, rule, recipients and channels.
func (c Condition) AlertQuery() string {
	operator := ">"
	if c.Below {
		operator = "<"
	}
	thresholds := fmt.Sprintf("max by (namespace, uid, rule, recipients, channels) (%s)",
		exported(ThresholdSeries, "condition="+strconv.Quote(c.Key())))
	return fmt.Sprintf("(%s) %s on (namespace, uid) group_right (kind, workload) %s", c.Query(&Scope{}), operator, thresholds)
}

// ValuesQuery returns the query for the values of the workloads that AlertRules with the condition select. It has the
// labels of AlertQuery, except for recipients and channels. An empty namespace selects all namespaces. Unlike AlertQuery,
// it covers only the workloads in the latest scrape of the operators, and only if that scrape is recent.
func (c Condition) ValuesQuery(namespace string) string {
	s := &Scope{Namespace: namespace}
	thresholds := fmt.Sprintf("%s{%s,condition=%q}", ThresholdSeries, s.inNamespace(), c.Key())
	values := fmt.Sprintf("group by (namespace, uid, rule) %s * on (namespace, uid) group_left (kind, workload) (%s)",
		Current(thresholds), c.Query(s))
	if c.Aggregation != "sum" {
		return values
	}
	// A sum that lacks a new pod is too low, so it counts only if it is above the threshold. Other sums are compared with -1.
	return fmt.Sprintf("(%s) > on (namespace, uid, rule) group_left () max by (namespace, uid, rule) "+
		"(%s and on (namespace, uid) (%s) or 0 * %[2]s - 1)", values, thresholds, c.unmeasuredPods(s))
}

// firstValueTimeout is how long a sum waits for the first value of a pod. Some pods never have a value.
const firstValueTimeout = 2 * time.Minute

// unmeasuredPods returns the query for the new pods that have no value yet.
func (m Measure) unmeasuredPods(s *Scope) string {
	return fmt.Sprintf("%s{%s} unless on (namespace, pod) %[1]s{%[2]s} offset %[3]s unless on (namespace, pod) (%[4]s)",
		PodSeries, s.inNamespace(), promDuration(firstValueTimeout), m.Metric.perPod(s.inNamespace(), promDuration(MinWindow)))
}
