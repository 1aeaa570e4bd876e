package operator

import (
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
)

// milestone is a stage in the lifecycle of an application or its driver.
type milestone int

const (
	submitted milestone = iota
	running
	ended
	milestones
)

// moments holds the time at which each milestone was observed, or zero.
type moments [milestones]time.Time

// reach records a milestone, and any earlier milestones that were not observed.
func (m *moments) reach(to milestone, now time.Time) {
	for i := range to + 1 {
		if m[i].IsZero() {
			m[i] = now
		}
	}
}

// ofApplication returns the milestone for an application's state, if there is one.
func ofApplication(state v1beta2.ApplicationStateType) (milestone, bool) {
	switch state {
	case v1beta2.ApplicationStateSubmitted:
		return submitted, true
	case v1beta2.ApplicationStateRunning:
		return running, true
	case v1beta2.ApplicationStateSucceeding, v1beta2.ApplicationStateCompleted:
		return ended, true
	}
	return 0, false
}

// ofDriver returns the milestone for a driver pod's phase.
func ofDriver(phase corev1.PodPhase) milestone {
	switch phase {
	case corev1.PodRunning:
		return running
	case corev1.PodSucceeded, corev1.PodFailed:
		return ended
	}
	return submitted
}

// timeline holds the milestones of one application, as observed in its status and in its driver pod.
type timeline struct {
	status, driver moments
}

// done returns the time at which both the status and the driver had reached a milestone, or zero.
func (c *timeline) done(m milestone) time.Time {
	if c.status[m].IsZero() || c.driver[m].IsZero() {
		return time.Time{}
	}
	if c.status[m].After(c.driver[m]) {
		return c.status[m]
	}
	return c.driver[m]
}

// lag returns how long an application's status lagged behind its driver pod. The status and the pod come from separate
// watches, so the status can appear to change first. In that case lag returns zero.
func (c *timeline) lag(m milestone) time.Duration { return max(0, c.status[m].Sub(c.driver[m])) }

// lags returns the sorted status lags for the start and the end of each driver.
func lags(timelines []*timeline) []time.Duration {
	var out []time.Duration
	for _, c := range timelines {
		for _, m := range []milestone{running, ended} {
			if !c.done(m).IsZero() {
				out = append(out, c.lag(m))
			}
		}
	}
	slices.Sort(out)
	return out
}
