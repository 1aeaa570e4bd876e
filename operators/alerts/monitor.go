package alerts

import (
	"context"
	"hash/crc32"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/operators/alerts/plan"
)

const (
	// pollInterval is the interval at which the leader reads the store and Alertmanager.
	pollInterval = 15 * time.Second
	// outageAfter is how long a failure must last to be reported, so that a restart of a component goes unnoticed. After
	// Alertmanager restarts, Prometheus takes up to 70 seconds to send the watchdog alert again.
	outageAfter = 85 * time.Second
	// settleAfter is how long the components must work before an outage ends, and before an alert can be resolved. The
	// store needs that time to scrape all its targets twice.
	settleAfter = 25 * time.Second
	// refreshesPerPoll limits the status updates that change only the value.
	refreshesPerPoll = 20
	// reapplyAfter is the interval at which the PrometheusRule is written although it has not changed.
	reapplyAfter = 5 * time.Minute
)

// health smooths the results of a repeated check. It is immutable.
type health struct {
	failing bool
	// since is the time at which failing last changed.
	since time.Time
	// problem is set from the time that a failure is reported until the check has settled.
	problem string
}

// next returns the health after a check, whose problem is empty if it has passed.
func (h health) next(problem string, now time.Time) health {
	if failing := problem != ""; failing != h.failing || h.since.IsZero() {
		h.failing, h.since = failing, now
	}
	if h.failing && now.Sub(h.since) >= outageAfter || h.settled(now) {
		h.problem = problem
	}
	return h
}

func (h health) settled(now time.Time) bool {
	return !h.failing && !h.since.IsZero() && now.Sub(h.since) >= settleAfter
}

// snapshot is the result of a poll. It is immutable.
type snapshot struct {
	round, rules int
	// survey is nil if a component has failed.
	survey     *survey
	components health
	conditions map[string]health
}

// observation returns the current data for an accepted rule, or nil if there is none.
func (s *snapshot) observation(e *entry) *plan.Observation {
	key := e.Key()
	for _, h := range []health{s.components, s.conditions[key]} {
		if h.problem != "" {
			return &plan.Observation{Problem: h.problem}
		}
	}
	if s.survey == nil || s.conditions[key].failing {
		return nil
	}
	r := s.survey.rules[client.ObjectKeyFromObject(e.Object)]
	if r == nil || r.Object.UID != e.Object.UID || r.condition != key {
		return nil
	}
	settled := r.describes(e.Object) && s.survey.time.Sub(r.since) >= settleAfter
	return &plan.Observation{Time: s.survey.time, Settled: settled, Workloads: r.workloads}
}

// refreshes reports whether it is a rule's turn to refresh its value. With few rules, each poll refreshes all of them.
func (s *snapshot) refreshes(e *entry) bool {
	rounds := uint32(s.rules/refreshesPerPoll + 1)
	return crc32.ChecksumIEEE([]byte(e.Object.UID))%rounds == uint32(s.round)%rounds
}

// monitor polls the store and Alertmanager on the leader, and keeps the silences and the PrometheusRule up to date.
type monitor struct {
	config *config.OperatorsConfiguration
	store  store
	writer client.Client
	latest atomic.Pointer[snapshot]

	// applied lists the conditions in the PrometheusRule, which was written at appliedAt.
	applied   []string
	appliedAt time.Time
}

func newMonitor(c *config.OperatorsConfiguration, metrics store, writer client.Client) *monitor {
	m, first := &monitor{config: c, store: metrics, writer: writer}, &snapshot{}
	if c.Metrics.URL == "" {
		first.components.problem = "no metrics store is configured; an administrator must set the chart values alerts.enabled, " +
			"and metrics.store.enabled or metrics.url"
	} else if c.Alerts.AlertmanagerURL == "" {
		first.components.problem = "alerts are not enabled; an administrator must set the chart value alerts.enabled"
	}
	m.latest.Store(first)
	return m
}

func (m *monitor) enabled() bool {
	return m.config.Metrics.URL != "" && m.config.Alerts.AlertmanagerURL != ""
}

// poll replaces the latest snapshot. Calls must not overlap.
func (m *monitor) poll(ctx context.Context, rules []*entry, now time.Time) {
	if !m.enabled() {
		return
	}
	log, am := ctrl.Log.WithName("alerts"), alertmanager(m.config.Alerts.AlertmanagerURL)
	applyErr, silenceErr := m.apply(ctx, rules, now), am.syncSilences(ctx, rules, now)
	found, failure := takeSurvey(ctx, m.store, am, rules, now)
	if applyErr != nil {
		found, failure = nil, &outage{ruleNotWritten, applyErr}
	}
	last := m.latest.Load()
	next := &snapshot{round: last.round + 1, rules: len(rules), survey: found, conditions: map[string]health{}}
	defer m.latest.Store(next)
	if failure != nil {
		log.Info("cannot evaluate AlertRules", "problem", failure.problem, "error", failure.cause)
		next.components = last.components.next(failure.problem, now)
		return
	}
	if silenceErr != nil {
		log.Info("cannot update the silences in Alertmanager", "error", silenceErr)
	}
	found.follow(last.survey)
	next.components = last.components.next("", now)
	for key := range conditionsOf(rules) {
		problem := ""
		if err := found.failed[key]; err != nil {
			problem = queryFailed
			log.Info("cannot evaluate a condition of AlertRules", "condition", key, "error", err)
		}
		next.conditions[key] = last.conditions[key].next(problem, now)
	}
}

// apply writes the PrometheusRule if the configuration names one.
func (m *monitor) apply(ctx context.Context, rules []*entry, now time.Time) error {
	target, keys := m.config.Alerts.PrometheusRule, slices.Sorted(maps.Keys(conditionsOf(rules)))
	if target == nil || slices.Equal(keys, m.applied) && now.Sub(m.appliedAt) < reapplyAfter {
		return nil
	}
	if err := applyPrometheusRule(ctx, m.writer, target, rules); err != nil {
		return err
	}
	m.applied, m.appliedAt = keys, now
	return nil
}
