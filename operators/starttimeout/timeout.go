package starttimeout

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/eventnote"
	"muster.sh/muster/internal/jobview"
	"muster.sh/muster/internal/timespan"
)

// Timeout is the start timeout of a workload. The zero value means no timeout.
type Timeout struct {
	time.Duration
	// assumesMuster reports whether the timeout applies only if Muster schedules the pods, which nothing in the workload confirms.
	assumesMuster bool
}

// TimeoutOf returns the workload's own timeout. Without one, it returns the default of the queue if inQueue is true.
// It reports an invalid annotation with an event.
func (d *Defaults) TimeoutOf(ctx context.Context, recorder events.EventRecorder, job *jobview.Job, inQueue bool) (Timeout, error) {
	o := job.Object
	if text := o.GetAnnotations()[v1alpha1.StartTimeoutAnnotation]; text != "" {
		timeout, err := timespan.ParseOrZero(text)
		if err == nil {
			return Timeout{Duration: timeout}, nil
		}
		recorder.Eventf(o, nil, corev1.EventTypeWarning, "StartTimeoutIgnored", "Reconcile", "%s has no effect: %v", v1alpha1.StartTimeoutAnnotation, err)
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
	return eventnote.Fit(fmt.Sprintf("a pod did not start on its node within %s: %s", timespan.Format(t.Duration), obstacle(ctx, live, job, pod, now)))
}

// obstacle returns why a pod does not start. Only events report a volume that cannot be mounted.
func obstacle(ctx context.Context, live client.Reader, job *jobview.Job, pod *corev1.Pod, now time.Time) string {
	if f := job.Kind.Obstacle(now, *pod); f.Message != "" {
		return f.Message
	}
	var list corev1.EventList
	if err := live.List(ctx, &list, client.InNamespace(pod.Namespace), client.MatchingFields{"involvedObject.uid": string(pod.UID)}); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the events of a pod", "pod", pod.Name)
	}
	seen := jobview.Observed{Pods: []jobview.PodStatus{job.Kind.Inspect(pod)}, Warnings: jobview.Warnings{}, Now: now}
	for i := range list.Items {
		seen.Warnings.Note(&list.Items[i])
	}
	return cmp.Or(job.Status(seen).Pods[0].Message,
		fmt.Sprintf("pod %s was still pending on node %s. See kubectl events --for pod/%[1]s", pod.Name, pod.Spec.NodeName))
}

// CheckPod checks the only pod of a workload, which may be nil. It returns a message if the pod has timed out.
// Otherwise it returns when to check again, or zero if only a change of the pod can make that necessary.
// A nil Defaults checks nothing.
func (d *Defaults) CheckPod(ctx context.Context, recorder events.EventRecorder, job *jobview.Job, pod *corev1.Pod, now time.Time) (string, time.Duration) {
	if d == nil || pod == nil || job.Paused || Since(pod).IsZero() {
		return "", 0
	}
	timeout, err := d.TimeoutOf(ctx, recorder, job, true)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot check the start timeout")
	}
	switch end := timeout.End(pod); {
	case end.IsZero():
		return "", Refresh // The queue may get a default.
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
