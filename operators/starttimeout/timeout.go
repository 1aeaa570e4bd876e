package starttimeout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/eventnote"
)

// Timeout is the start timeout of a workload. The zero value means no timeout.
type Timeout struct {
	time.Duration
	// assumesMuster is true if the timeout applies only to pods that Muster schedules, and the workload does not show
	// which scheduler its pods use.
	assumesMuster bool
}

// TimeoutOf returns the start timeout from the workload's annotation. If the workload has no such annotation and
// inQueue is true, TimeoutOf returns the queue's default. It reports an invalid annotation with an event.
func (d *Defaults) TimeoutOf(ctx context.Context, recorder events.EventRecorder, job *jobview.Job, inQueue bool) (Timeout, error) {
	o := job.Object
	if text := o.GetAnnotations()[v1alpha1.StartTimeoutAnnotation]; text != "" {
		timeout, err := timespan.ParseOrZero(text)
		if err == nil {
			return Timeout{Duration: timeout}, nil
		}
		recorder.Eventf(o, nil, corev1.EventTypeWarning, "StartTimeoutIgnored", "Reconcile",
			"%s has no effect: %v", v1alpha1.StartTimeoutAnnotation, err)
	}
	if !inQueue {
		return Timeout{}, nil
	}
	timeout, err := d.For(ctx, o.GetNamespace(), job.Queue)
	return Timeout{ptr.Deref(timeout, 0), job.Queue == "" && (job.Kind.External || job.Kind == jobview.Submitted)}, err
}

// End returns when a pod times out, or the zero time if the timeout does not apply to the pod now.
func (t Timeout) End(pod *corev1.Pod) time.Time {
	since := Since(pod)
	if t.Duration == 0 || since.IsZero() || t.assumesMuster && pod.Spec.SchedulerName == corev1.DefaultSchedulerName {
		return time.Time{}
	}
	return since.Add(t.Duration)
}

// Message returns the message for a pod that has timed out.
func (t Timeout) Message(ctx context.Context, live client.Reader, job *jobview.Job, pod *corev1.Pod, now time.Time) string {
	return eventnote.Fit(fmt.Sprintf("a pod did not start on its node within %s: %s",
		timespan.Format(t.Duration), Obstacle(ctx, live, job.Kind, pod, now)))
}

// Obstacle returns why a pod does not start on its node. It reads the pod's events, because the pod's status does not
// show a volume that cannot be mounted or an image that is still being pulled.
func Obstacle(ctx context.Context, live client.Reader, kind *jobview.Kind, pod *corev1.Pod, now time.Time) string {
	if f := kind.Obstacle(now, *pod); f.Message != "" {
		return f.Message
	}
	var list corev1.EventList
	if err := live.List(ctx, &list, client.InNamespace(pod.Namespace),
		client.MatchingFields{"involvedObject.uid": string(pod.UID)}); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the events of a pod", "pod", pod.Name)
	}
	pending := fmt.Sprintf("pod %s was still pending on node %s", pod.Name, pod.Spec.NodeName)
	// Drop the scheduler's events, which describe the time before the pod was scheduled.
	reports := slices.DeleteFunc(list.Items, func(e corev1.Event) bool {
		return e.Action == "Scheduling" || e.Action == "Binding" || e.Reason == "Scheduled" || e.Reason == "FailedScheduling"
	})
	unexplained := pending + ", which reported no cause. See kubectl events --for pod/" + pod.Name + " -n " + pod.Namespace
	if len(reports) == 0 {
		return unexplained
	}
	latest := slices.MaxFunc(reports, func(a, b corev1.Event) int {
		// "Warning" sorts after "Normal".
		return cmp.Or(cmp.Compare(a.Type, b.Type), jobview.LastSeen(&a).Compare(jobview.LastSeen(&b)))
	})
	// Other normal events, such as Pulled, report progress.
	if latest.Type != corev1.EventTypeWarning && latest.Reason != "Pulling" {
		return unexplained
	}
	return pending + ": " + latest.Reason + ": " + jobview.Excerpt(latest.Message)
}

// CheckPod checks the start timeout of a workload's only pod. The pod may be nil. CheckPod returns a message if the pod
// has timed out. Otherwise it returns the delay until the next check, or zero if no check is needed until the pod
// changes. If the receiver is nil, CheckPod does nothing.
func (d *Defaults) CheckPod(
	ctx context.Context, recorder events.EventRecorder, job *jobview.Job, pod *corev1.Pod, now time.Time,
) (string, time.Duration) {
	if d == nil || pod == nil || job.Paused || Since(pod).IsZero() {
		return "", 0
	}
	charged := *job
	charged.Queue = cmp.Or(jobview.PodQueue(pod), job.Queue) // The pod can get its queue from a profile.
	timeout, err := d.TimeoutOf(ctx, recorder, &charged, true)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot check the start timeout")
	}
	switch end := timeout.End(pod); {
	case end.IsZero():
		return "", Refresh // A default start timeout may be added to the queue later.
	case now.Before(end):
		return "", min(end.Sub(now), Refresh)
	}
	return timeout.Message(ctx, d.live, job, pod, now), 0
}

// Sooner returns the shorter of two delays, where zero means never.
func Sooner(a, b time.Duration) time.Duration {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
}
