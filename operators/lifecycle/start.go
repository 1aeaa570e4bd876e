package lifecycle

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/cause"
	"muster.sh/muster/internal/eventnote"
	"muster.sh/muster/internal/jobview"
	"muster.sh/muster/internal/timespan"
	"muster.sh/muster/operators/starttimeout"
)

// The start timeout needs no cache of pods. A pod that has no node now cannot time out sooner than one timeout from
// now, so the controller lists the pods of a job only when one of them could be overdue.

const (
	// minStartCheck bounds how often a very short timeout makes the controller list the pods of a queued job.
	minStartCheck  = 10 * time.Second
	maxStartChecks = 100_000
)

// startCheck is the key under which the time of a job's next check is cached.
type startCheck struct {
	job     types.UID
	timeout time.Duration
}

// mayTimeOut reports whether a job may have both a start timeout and a pod that has not started.
func mayTimeOut(o client.Object) bool {
	f := factsOf(o)
	return f.starting && !f.suspended && (f.inQueue || o.GetAnnotations()[v1alpha1.StartTimeoutAnnotation] != "")
}

// limitStart cancels a job that has a pod which did not start on its node in time. It returns when to check again, or
// zero if only a change of the job can make that necessary.
func (r *Reconciler) limitStart(ctx context.Context, o client.Object, now time.Time) (time.Duration, error) {
	if !mayTimeOut(o) {
		return 0, nil
	}
	job := r.kind.Of(o)
	timeout, err := r.startTimeout(ctx, &job)
	if err != nil || timeout == 0 {
		return starttimeout.Refresh, err // The queue may get a default.
	}
	key, due := startCheck{o.GetUID(), timeout}, cmp.Or(job.Started, o.GetCreationTimestamp().Time).Add(timeout)
	if next, found := r.startChecks.Get(key); found && next.(time.Time).After(due) {
		due = next.(time.Time)
	}
	if !now.Before(due) {
		pods, err := listPods(ctx, r.Live, &job, "status.phase=Pending,spec.nodeName!=")
		if err != nil {
			return 0, err
		}
		due = now.Add(max(timeout, minStartCheck))
		for i := range pods {
			switch since := starttimeout.Since(&pods[i]); {
			case since.IsZero():
			case !now.Before(since.Add(timeout)):
				why := fmt.Sprintf("a pod did not start on its node within %s: %s", timespan.Format(timeout), r.obstacle(ctx, &job, &pods[i], now))
				return 0, r.cancel(ctx, o, cause.StartTimeout, "CancelledAfterStartTimeout", eventnote.Fit(why))
			case since.Add(timeout).Before(due):
				due = since.Add(timeout)
			}
		}
		r.startChecks.Add(key, due, due.Sub(now))
	}
	return min(due.Sub(now), starttimeout.Refresh), nil
}

// startTimeout returns the job's own timeout, or else the default of its queue. Zero means no timeout.
func (r *Reconciler) startTimeout(ctx context.Context, job *jobview.Job) (time.Duration, error) {
	o := job.Object
	if text := o.GetAnnotations()[v1alpha1.StartTimeoutAnnotation]; text != "" {
		timeout, err := timespan.ParseOrZero(text)
		if err == nil {
			return timeout, nil
		}
		r.Events.Eventf(o, nil, corev1.EventTypeWarning, "StartTimeoutIgnored", "Reconcile", "%s has no effect: %v", v1alpha1.StartTimeoutAnnotation, err)
	}
	if !factsOf(o).inQueue {
		return 0, nil
	}
	timeout, err := r.queues.For(ctx, o.GetNamespace(), job.Queue)
	if timeout == nil {
		return 0, err
	}
	return *timeout, nil
}

// obstacle returns why a pod does not start. Only events report a volume that cannot be mounted.
func (r *Reconciler) obstacle(ctx context.Context, job *jobview.Job, pod *corev1.Pod, now time.Time) string {
	if f := r.kind.Obstacle(now, *pod); f.Message != "" {
		return f.Message
	}
	var events corev1.EventList
	if err := r.Live.List(ctx, &events, client.InNamespace(pod.Namespace), client.MatchingFields{"involvedObject.uid": string(pod.UID)}); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the events of a pod", "pod", pod.Name)
	}
	seen := jobview.Observed{Pods: []jobview.PodStatus{r.kind.Inspect(pod)}, Warnings: jobview.Warnings{}, Now: now}
	for i := range events.Items {
		seen.Warnings.Note(&events.Items[i])
	}
	return cmp.Or(job.Status(seen).Pods[0].Message,
		fmt.Sprintf("pod %s was still pending on node %s. See kubectl events --for pod/%[1]s", pod.Name, pod.Spec.NodeName))
}

// listPods returns the pods that a job controls and that match a constant field selector.
func listPods(ctx context.Context, live client.Reader, job *jobview.Job, selector string) ([]corev1.Pod, error) {
	var pods corev1.PodList
	err := live.List(ctx, &pods, client.InNamespace(job.Object.GetNamespace()), client.MatchingLabels{job.Kind.Label: job.Kind.LabelOf(job.Object)},
		client.MatchingFieldsSelector{Selector: fields.ParseSelectorOrDie(selector)})
	if err != nil {
		return nil, fmt.Errorf("list the pods of %s: %w", job.Name(), err)
	}
	return slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool { return !metav1.IsControlledBy(&pod, job.Object) }), nil
}
