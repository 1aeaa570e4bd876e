package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

const (
	// startup is the time that the series of a new rule need to reach the store.
	startup        = time.Minute
	startupMessage = "waiting for the first values"
)

// describe sets the state, the value and the message. Without an observation, the previous state stays.
func (s *Step) describe(o *Observation, delay string) {
	status, limit := s.Status, ""
	switch {
	case o == nil && status.State != "" && status.State != v1alpha1.AlertInvalid:
		return
	case o == nil:
		status.State, status.Message, status.Value = v1alpha1.AlertNoData, startupMessage, ""
	case o.Problem != "":
		status.State, status.Message, status.Value = v1alpha1.AlertUnavailable, o.Problem, ""
	default:
		if status.State != v1alpha1.AlertFiring || !slices.ContainsFunc(status.Alerts, o.predates) {
			status.Value = s.value(o)
		}
		if status.State, status.Message = s.state(o); o.isLimited() {
			limit = workloadmetrics.SeriesLimitMessage
		}
	}
	parts := []string{status.Message, limit, delay, s.failures()}
	status.Message = strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), "; ")
}

// isLimited reports whether the rule might miss a workload, because the namespace is at its limit of series.
func (o *Observation) isLimited() bool {
	for _, w := range o.Workloads {
		if w.Limited {
			return true
		}
	}
	return false
}

func (s *Step) state(o *Observation) (v1alpha1.AlertState, string) {
	// An alert that has ended stays in the status while its notification cannot be added.
	if slices.ContainsFunc(s.Status.Alerts, func(a v1alpha1.Alert) bool { return !s.hasEnded(o, a) && !s.superseded(o, a) }) {
		return v1alpha1.AlertFiring, s.firingMessage(o)
	}
	var pending []string
	measured := false
	for _, w := range o.Workloads {
		measured = measured || w.HasValue
		// The value of a lasting event is its duration.
		if !s.Rule.Metric.IsMomentary() && (s.holds(w) || w.HasValue && s.Rule.Metric.IsEvent()) {
			pending = append(pending, w.Name)
		}
	}
	switch {
	case len(pending) > 0:
		return v1alpha1.AlertPending, "pending for " + list(pending)
	case !measured && o.TargetMissing:
		return v1alpha1.AlertNoData, s.target() + " does not exist; unless you expect that, check spec.target"
	case measured || s.Rule.Metric.IsEvent():
		return v1alpha1.AlertOK, ""
	}
	return v1alpha1.AlertNoData, s.noDataReason(o)
}

// superseded reports whether an alert has fired under an earlier condition, and not yet under the current one. The alert
// stays in the status, so that its recipients are notified when it ends.
func (s *Step) superseded(o *Observation, a v1alpha1.Alert) bool {
	return s.firingNotification(a) != nil && !s.announced(a) && !s.confirmed(o, o.Workloads[a.UID])
}

func (s *Step) firingMessage(o *Observation) string {
	var names, unmeasured []string
	for _, a := range s.Status.Alerts {
		names = append(names, a.Workload)
		if w, known := o.Workloads[a.UID]; known && !w.HasValue && !w.Idle && !w.Firing && !w.Outdated {
			unmeasured = append(unmeasured, a.Workload)
		}
	}
	slices.Reverse(names) // The newest alerts come first.
	text := "firing for " + abbreviate(names)
	if len(names) >= MaxAlerts {
		if waiting := len(s.Untracked(o)); waiting > 0 {
			text += fmt.Sprintf("; %d further alerts wait, because a rule tracks at most %d", waiting, MaxAlerts)
		}
	}
	if len(unmeasured) > 0 {
		text += "; no current data for " + list(unmeasured)
	}
	return text
}

func (s *Step) noDataReason(o *Observation) string {
	idle, outdated := true, false
	for _, w := range o.Workloads {
		idle, outdated = idle && w.Idle, outdated || w.Outdated
	}
	switch m := s.Rule.Metric; {
	case outdated || s.Now.Sub(s.Object.CreationTimestamp.Time) < startup:
		return startupMessage
	case o.isLimited():
		return "" // describe names the limit in every state.
	case idle && m.IsPerPod() && s.Object.Spec.Target.Name != "":
		return s.target() + " has no running pods"
	case idle && m.IsPerPod():
		return "no workload with running pods matches the target"
	case len(o.Workloads) == 0:
		return "no service matches the target"
	case m == workloadmetrics.RequestRate:
		return "the gateway reports a rate only after the service's first request; check the service's hosts"
	case !m.IsPerPod():
		return "the gateway reports no requests; to detect a service without a ready pod, use the event serviceDown"
	case s.Rule.Relative && m.Resource != "":
		return fmt.Sprintf("no value for the %s: no container is running, or the containers have no %s limit or request", m.Title, m.Resource)
	case m == workloadmetrics.CPUThrottling:
		return "no value for the CPU throttling, which requires pods with a CPU limit"
	case m == workloadmetrics.GPU || m == workloadmetrics.GPUMemory:
		return "no value for the " + m.Title + ", which requires a running pod with a GPU, and GPU metrics from its node"
	case s.Rule.Aggregation == "sum":
		return "the metrics store has no value for the " + m.Title + " of some pods; a sum waits up to two minutes for new pods"
	default:
		return "the metrics store has no value for the " + m.Title + " of the pods"
	}
}

func (s *Step) target() string { return s.Object.Spec.Target.Kind + "/" + s.Object.Spec.Target.Name }

// value returns the value that is furthest in the direction of the comparison, or "" if there is none.
func (s *Step) value(o *Observation) string {
	var worst float64
	found := false
	for _, w := range o.Workloads {
		if w.HasValue && (!found || s.Rule.Holds(w.Value, worst)) {
			worst, found = w.Value, true
		}
	}
	if !found {
		return ""
	}
	return s.Rule.Unit().Format(worst)
}

// failures describes the destinations whose latest attempt has failed.
func (s *Step) failures() string {
	var failed []string
	for _, to := range s.Destinations {
		var last *v1alpha1.AlertDelivery
		for _, n := range s.Status.Notifications {
			for i, d := range n.Deliveries {
				if d.Channel == to.Channel && d.Recipient == to.Recipient && d.Time != nil && (last == nil || last.Time.Before(d.Time)) {
					last = &n.Deliveries[i]
				}
			}
		}
		if last != nil && last.Result != v1alpha1.DeliverySent {
			failed = append(failed, fmt.Sprintf("%s (%s)", Destination(last), last.Message))
		}
	}
	if len(failed) == 0 {
		return ""
	}
	return "cannot notify " + list(failed)
}

// list returns the first names in sorted order, and the number of other names.
func list(names []string) string { return abbreviate(slices.Sorted(slices.Values(names))) }

// abbreviate returns the first distinct names, and the number of other names.
func abbreviate(all []string) string {
	const shown = 3
	var names []string
	seen := map[string]bool{}
	for _, name := range all {
		if !seen[name] {
			names, seen[name] = append(names, name), true
		}
	}
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}
