package alerts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/operators/alerts/deliver"
)

const (
	// detailsTimeout limits the requests for the pods or the causes in a message. A message without them is better than a
	// late message.
	detailsTimeout = 3 * time.Second
	// maxCauses is the number of failed jobs that are read for one message.
	maxCauses = 10
)

func newMessage(n *v1alpha1.AlertNotification, rule, condition string, recipients []string) *deliver.Message {
	m := &deliver.Message{ID: n.ID, Type: n.Type, Time: n.Time.Time, Rule: rule, Condition: condition, Recipients: recipients}
	for _, a := range n.Alerts {
		m.Alerts = append(m.Alerts, deliver.Alert{Alert: a})
	}
	return m
}

// message returns the content of a rule's notification. The argument untracked counts the alerts that wait for an entry
// in the status.
func (r *reconciler) message(ctx context.Context, e *entry, n *v1alpha1.AlertNotification, untracked int) *deliver.Message {
	m := newMessage(n, e.Object.Name, e.Describe(), e.Object.Spec.Recipients)
	m.Namespace, m.Description = e.Object.Namespace, e.Object.Spec.Description
	if n.Type != v1alpha1.NotificationFiring {
		return m
	}
	if untracked > 0 {
		m.Condition += fmt.Sprintf(" (also for %d further workloads)", untracked)
	}
	ctx, cancel := context.WithTimeout(ctx, detailsTimeout)
	defer cancel()
	if e.Metric == workloadmetrics.JobFailed {
		for i := range min(len(m.Alerts), maxCauses) {
			m.Alerts[i].Cause = r.causeOf(ctx, m.Namespace, &m.Alerts[i].Alert)
		}
	}
	if !e.Metric.IsPerPod() || !r.monitor.enabled() || r.now().Sub(m.Time) > time.Minute { // Later values would not match the alert's.
		return m
	}
	scope := &workloadmetrics.Scope{Namespace: m.Namespace}
	for _, a := range m.Alerts {
		scope.UIDs = append(scope.UIDs, string(a.UID))
	}
	pods, _ := r.monitor.store.Instant(ctx, e.PodQuery(scope), r.now()) // The pods are optional.
	slices.SortFunc(pods, func(a, b *model.Sample) int {
		if e.Below {
			a, b = b, a
		}
		return cmp.Compare(b.Value, a.Value)
	})
	for _, pod := range pods {
		if i := slices.Index(scope.UIDs, string(uidOf(pod))); i >= 0 {
			m.Alerts[i].Pods = append(m.Alerts[i].Pods, deliver.Pod{Name: string(pod.Metric["pod"]), Value: e.Unit().Format(float64(pod.Value))})
		}
	}
	return m
}

// causeOf returns the cause code of a failed job, or "" if the job was deleted or retried. The job's message is not sent,
// because it can contain a line of the job's log.
func (r *reconciler) causeOf(ctx context.Context, namespace string, a *v1alpha1.Alert) string {
	kindName, name, _ := strings.Cut(a.Workload, "/")
	kind := jobview.Named(kindName)
	if kind == nil {
		return ""
	}
	object := kind.Object()
	if r.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, object) != nil || object.GetUID() != a.UID {
		return ""
	}
	job := kind.Stored(object)
	if status := job.Status(jobview.Observed{Now: r.now()}); status.State == jobview.Failed {
		return string(status.Cause)
	}
	return ""
}
