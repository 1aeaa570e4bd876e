package lifecycle

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/operators/view"
)

var kubeletEvictions = cache.ByObject{Field: podloss.KubeletEvictions.AsSelector()}

// evictionRecorder marks a job as incomplete if its controller counts a pod as succeeded that the kubelet evicted for exceeding a
// storage limit. The mark outlasts the pod and its event. Muster's own operators count such a pod as failed instead.
type evictionRecorder struct {
	client client.Client
	live   client.Reader
}

func (s *controllers) addEvictionRecorder(in cluster.Cluster) error {
	return ctrl.NewControllerManagedBy(s.mgr).Named("lifecycle-evictions").
		WatchesRawSource(source.Kind(in.GetCache(), &corev1.Event{}, &handler.TypedEnqueueRequestForObject[*corev1.Event]{})).
		Complete(view.Confine(&evictionRecorder{in.GetClient(), in.GetAPIReader()}))
}

// evictionPoll is the shortest delay between two reads of an evicted pod.
const evictionPoll = time.Second

// Reconcile handles one event about an eviction.
func (r *evictionRecorder) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	event, pod := &corev1.Event{}, &corev1.Pod{}
	if err := r.client.Get(ctx, request.NamespacedName, event); err != nil || event.InvolvedObject.Name == "" {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if err := r.live.Get(ctx, client.ObjectKey{Namespace: event.Namespace, Name: event.InvolvedObject.Name}, pod); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if pod.UID != event.InvolvedObject.UID || !podloss.LimitsStorage(pod) || podloss.IsDisruptionTarget(pod) {
		return ctrl.Result{}, nil
	}
	err := unlessStale(client.IgnoreNotFound(r.record(ctx, pod, event)))
	if err != nil || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: max(evictionPoll, time.Since(event.CreationTimestamp.Time)/10)}, nil
}

// record marks each job that controls the pod, such as a Job, its JobSet and their TrainJob, or the pod itself if it is a job.
func (r *evictionRecorder) record(ctx context.Context, pod *corev1.Pod, eviction *corev1.Event) error {
	if jobview.Submitted.IsChosen(pod) {
		return r.mark(ctx, new(jobview.Submitted.Of(pod)), pod, eviction)
	}
	owner, k := jobview.ControllerOf(pod)
	if k == nil || !k.IsJudgedByOthers() {
		return nil
	}
	for {
		stored := k.Object()
		err := r.live.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: owner.Name}, stored)
		if err != nil || stored.GetUID() != owner.UID {
			return err
		}
		job := k.Stored(stored)
		if !job.DependsOn(pod) {
			return nil
		}
		if err := r.mark(ctx, &job, pod, eviction); err != nil {
			return err
		}
		outer := outerKind[k]
		if owner, k = jobview.ControllerOf(stored); k == nil || k != outer {
			return nil
		}
	}
}

// outerKind maps a kind of job to the kind that can take its outcome from such jobs.
var outerKind = map[*jobview.Kind]*jobview.Kind{jobview.BatchJob: jobview.JobSet, jobview.JobSet: jobview.TrainJob}

func (r *evictionRecorder) mark(ctx context.Context, job *jobview.Job, pod *corev1.Pod, eviction *corev1.Event) error {
	o := job.Object
	text, err := job.NoteEviction(pod, eviction)
	if err != nil || text == o.GetAnnotations()[bookkeeping.Incomplete] {
		return err
	}
	return annotate(ctx, r.client, job.Kind, o, bookkeeping.Incomplete, text)
}

// describe is like the function describe. A live finder does not rely on the evictionRecorder being faster than the job's controller.
func (f *finder) describe(ctx context.Context, k *jobview.Kind, o client.Object) after.Job {
	j := describe(k, o)
	if !f.live || j.End != after.Succeeded || !k.IsJudgedByOthers() {
		return j
	}
	job := k.Of(o)
	pods, err := listPods(ctx, f.Live, &job, "status.phase=Succeeded")
	var checked []*corev1.Pod
	for i := range pods {
		if job.DependsOn(&pods[i]) {
			checked = append(checked, &pods[i])
		}
	}
	f.err = errors.Join(f.err, err, podloss.FailEvicted(ctx, f.Live, checked...))
	for _, pod := range checked {
		if pod.Status.Phase == corev1.PodFailed {
			j.End = after.Failed
		}
	}
	return j
}
