package plan

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster.sh/muster/api/v1alpha1"
)

// metricCheck is a Prometheus query that evaluates a canary version, together with the thresholds for the result.
type metricCheck struct {
	// name identifies the check in messages.
	name        string
	query       string
	least, most string
	// pauses is true if a step does not end while the query returns no data.
	pauses bool
}

// metricCheckOf returns the check for a rollout, or nil if there is none. It returns an error if the check is unknown,
// incomplete or not allowed, or if there is no Prometheus.
func metricCheckOf(ms *v1alpha1.Microservice, o *Options) (*metricCheck, error) {
	if ms.Spec.Rollout == nil || ms.Spec.Rollout.Check == nil {
		return nil, nil
	}
	check := *ms.Spec.Rollout.Check
	q := &metricCheck{name: "the query"}
	prepared, known := o.Checks[check.Name]
	switch {
	case !o.HasMetrics:
		return nil, errors.New("spec.rollout.check: the check cannot run, because no Prometheus is configured; remove the check " +
			"(--check none), or ask an administrator to set microservices.prometheus.url in Muster's chart")
	case check.Name != "" && !known:
		return nil, fmt.Errorf("spec.rollout.check: unknown check %s; use one of %s", check.Name,
			cmp.Or(strings.Join(slices.Sorted(maps.Keys(o.Checks)), ", "),
				"the checks that an administrator adds to microservices.prometheus.checks in Muster's chart"))
	case known:
		check.Query, check.AtLeast, check.AtMost = prepared.Query, cmp.Or(check.AtLeast, prepared.AtLeast), cmp.Or(check.AtMost, prepared.AtMost)
		q.name = "check " + check.Name
	case !o.OwnQueries:
		return nil, fmt.Errorf("spec.rollout.check: custom queries are not allowed; name a check, or ask an administrator to set " +
			"microservices.prometheus.ownQueries in Muster's chart")
	case check.Query == "" || check.AtLeast == "" && check.AtMost == "":
		return nil, fmt.Errorf("spec.rollout.check: the query or the limit is missing; set name, or query with atLeast or atMost")
	}
	q.query, q.least, q.most = check.Query, check.AtLeast, check.AtMost
	q.pauses = cmp.Or(check.OnMissingData, prepared.OnMissingData, o.OnMissingData) == v1alpha1.MissingDataPause
	return q, nil
}

// queryFor returns the Prometheus query for the canary pods, or for the stable pods if isCanary is false.
func (q *metricCheck) queryFor(ms *v1alpha1.Microservice, isCanary bool, window time.Duration) string {
	service, backend := ms.Name, ""
	if isCanary {
		service, backend = NextName(ms.Name), "/backend/1"
	}
	return strings.NewReplacer("{{namespace}}", ms.Namespace, "{{name}}", ms.Name, "{{service}}", service,
		backendVariable, backend, "{{seconds}}", strconv.Itoa(int(window.Seconds()))).Replace(q.query)
}

// backendVariable stands for the suffix of the name of the new version's Envoy cluster.
const backendVariable = "{{backend}}"

// needsMark reports whether the canary's backend needs a filter. Envoy Gateway creates a cluster, and thus metrics, for
// each backend of a rule only if a backend has a filter. Other gateways may not support filters on backends.
func (q *metricCheck) needsMark() bool { return strings.Contains(q.query, backendVariable) }

// criteria describes how a canary is evaluated. The check may be nil.
func (q *metricCheck) criteria() string {
	if q == nil {
		return byPods
	}
	return q.name + ", " + byPods
}

// Answer is the result of a Prometheus query. If Known is false, either there is no data, or Missing explains why the
// query failed.
type Answer struct {
	Known   bool
	Value   float64
	Missing string
}

// verdict is the effect of a check on a rollout.
type verdict int

const (
	passed verdict = iota
	failed
	// held means that the check has no result, and that the step must not end.
	held
	// waived means that the check has no data, and that the step may end anyway.
	waived
)

// evaluate compares a query result with the thresholds, and describes the result.
func (q *metricCheck) evaluate(a Answer) (verdict, string) {
	switch {
	case a.Missing != "":
		return held, fmt.Sprintf("%s cannot run (%s)", q.name, a.Missing)
	case !a.Known && q.pauses:
		return held, q.name + " has no data"
	case !a.Known:
		return waived, q.name + " has no data"
	}
	value := strconv.FormatFloat(a.Value, 'g', 4, 64)
	if least, err := strconv.ParseFloat(q.least, 64); err == nil && a.Value < least {
		return failed, fmt.Sprintf("%s returned %s, below the minimum of %s", q.name, value, q.least)
	}
	if most, err := strconv.ParseFloat(q.most, 64); err == nil && a.Value > most {
		return failed, fmt.Sprintf("%s returned %s, above the maximum of %s", q.name, value, q.most)
	}
	return passed, fmt.Sprintf("%s (%s)", q.name, value)
}

// byPods describes how a canary version is evaluated when no metrics are available.
const byPods = "readiness and restarts of its pods"
