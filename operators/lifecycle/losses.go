package lifecycle

import (
	"context"
	"slices"
	"sync"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/operators/view"
)

// lossWatcher watches the pods of one job kind to detect lost pods: pods that were evicted, preempted or on a failed
// node. A watch is needed because a lost pod can be deleted a moment later. Clusters have many Job pods, so the watch
// starts only when the first Job needs a record of its lost pods.
type lossWatcher struct {
	pods cache.Cache
	// watch adds an event source to the controller.
	watch func(source.Source) error

	mu       sync.Mutex
	watching bool
	lost     map[types.NamespacedName][]loss
	// failures holds the latest pod failure of each job until the reconciler stores the failure on the job.
	failures map[types.NamespacedName]failure
}

// loss records the loss of one pod.
type loss struct {
	job types.UID
	at  time.Time
}

// newLossWatcher returns a lossWatcher for a kind whose own controller replaces lost pods.
func newLossWatcher(mgr ctrl.Manager, k *jobview.Kind, namespaces []string) (*lossWatcher, error) {
	hasLabel, err := labels.NewRequirement(k.Label, selection.Exists, nil)
	if err != nil {
		return nil, err
	}
	podCluster, err := view.New(mgr, "lifecycle-"+k.Name+"-pods", namespaces, map[client.Object]cache.ByObject{
		&corev1.Pod{}: {Label: labels.NewSelector().Add(*hasLabel), Transform: slimPod},
	})
	if err != nil {
		return nil, err
	}
	return &lossWatcher{
		pods: podCluster.GetCache(), lost: map[types.NamespacedName][]loss{}, failures: map[types.NamespacedName]failure{},
	}, nil
}

// slimPod keeps the fields that show whether a pod was lost, and why it failed.
func slimPod(object any) (any, error) {
	if pod, is := object.(*corev1.Pod); is {
		spec := corev1.PodSpec{RestartPolicy: pod.Spec.RestartPolicy}
		if spec.RestartPolicy == corev1.RestartPolicyOnFailure || pod.Status.Phase == corev1.PodFailed {
			spec.InitContainers, spec.Containers = onlyLimits(pod.Spec.InitContainers), onlyLimits(pod.Spec.Containers)
			spec.Resources = pod.Spec.Resources
		}
		pod.ManagedFields, pod.Annotations, pod.Labels, pod.Spec = nil, nil, nil, spec
	}
	return object, nil
}

func onlyLimits(containers []corev1.Container) []corev1.Container {
	for i := range containers {
		c := &containers[i]
		*c = corev1.Container{Name: c.Name, Resources: corev1.ResourceRequirements{Limits: c.Resources.Limits}}
	}
	return containers
}

// start starts the pod watch, unless it is already running.
func (w *lossWatcher) start() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.watching {
		return nil
	}
	type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]
	err := w.watch(source.Kind(w.pods, &corev1.Pod{}, handler.TypedFuncs[*corev1.Pod, reconcile.Request]{
		CreateFunc: func(_ context.Context, e event.TypedCreateEvent[*corev1.Pod], q queue) { w.observe(e.Object, q) },
		UpdateFunc: func(_ context.Context, e event.TypedUpdateEvent[*corev1.Pod], q queue) { w.observe(e.ObjectNew, q) },
		DeleteFunc: func(_ context.Context, e event.TypedDeleteEvent[*corev1.Pod], q queue) { w.observe(e.Object, q) },
	}))
	w.watching = err == nil
	return err
}

func (w *lossWatcher) observe(pod *corev1.Pod, q workqueue.TypedRateLimitingInterface[reconcile.Request]) {
	owner := metav1.GetControllerOf(pod)
	if owner == nil {
		return
	}
	job := types.NamespacedName{Namespace: pod.Namespace, Name: owner.Name}
	if f := jobview.LastFailureOf(pod); f.Cause != "" {
		f.Job = owner.UID
		w.putFailure(job, failure{f, pod.Name, pod.UID, podloss.EvictedByAPI(pod)})
		q.Add(reconcile.Request{NamespacedName: job})
	}
	if podloss.Disrupted(pod) {
		w.put(job, loss{owner.UID, podloss.At(pod)})
		q.Add(reconcile.Request{NamespacedName: job})
	}
}

func (w *lossWatcher) put(job types.NamespacedName, losses ...loss) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range losses {
		if !slices.Contains(w.lost[job], l) {
			w.lost[job] = append(w.lost[job], l)
		}
	}
}

// take returns the lost pods that were observed for a job, and removes them from the watcher.
func (w *lossWatcher) take(job types.NamespacedName) []loss {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	seen := w.lost[job]
	delete(w.lost, job)
	return seen
}

// countLosses records newly lost pods on a job that limits or reports lost pods. It reports whether it changed the job.
// If a Kubernetes Job has lost too many pods, countLosses sets a deadline in the past, so that the Job controller ends
// the Job. The TFJob controller reads the record and enforces the limit itself.
func (r *Reconciler) countLosses(ctx context.Context, o client.Object) (changed bool, err error) {
	name := client.ObjectKeyFromObject(o)
	seen := r.lost.take(name)
	if r.lost == nil || r.kind.External { // The operators of external kinds count lost pods themselves.
		return false, nil
	}
	limit, limited, err := podloss.Allowed(o)
	if err != nil {
		r.Events.Eventf(o, nil, corev1.EventTypeWarning, "LossesNotCounted", "Reconcile", "%s", err)
	}
	if !limited && !isGangJob(o) {
		return false, nil
	}
	if err := r.lost.start(); err != nil {
		return false, err
	}
	losses := podloss.LossesOf(o)
	for _, l := range seen {
		changed = l.job == o.GetUID() && losses.Add(l.at) || changed
	}
	if !changed {
		return false, nil
	}
	if !limited {
		return true, r.recordLosses(ctx, o, &losses, seen)
	}
	n, fields, annotations := len(losses.Times), map[string]any{}, map[string]any{bookkeeping.Losses: losses.Annotation()}
	if n > limit && r.kind.IsBuiltIn() {
		fields = nested(r.kind.Deadline, 1)
		if job, isJob := o.(*batchv1.Job); isJob {
			annotations[bookkeeping.OriginalSpec] = jobview.OriginalSpec(job)
		}
	}
	if err := r.patch(ctx, o, fields, annotations); err != nil {
		r.lost.put(name, seen...)
		return true, err
	}
	if n > limit {
		r.Events.Eventf(o, nil, corev1.EventTypeWarning, "PodsLost", "Reconcile",
			"pods were lost more often than %s allows, so the job fails", v1alpha1.InfrastructureRetriesAnnotation)
	} else {
		r.Events.Eventf(o, nil, corev1.EventTypeWarning, "PodsLost", "Reconcile",
			"pods were lost: using infrastructure retry %d of %d", n, limit)
	}
	return true, nil
}

// failsByEviction reports whether an object is a gang-scheduled Job that can fail when a pod is evicted, and that sets
// no limit on lost pods. The evicted pod is deleted, so only the record of lost pods can explain the failure.
func failsByEviction(o client.Object) bool {
	return isGangJob(o) && podloss.CountsAsFailure(o.(*batchv1.Job)) && o.GetAnnotations()[v1alpha1.InfrastructureRetriesAnnotation] == ""
}

// isGangJob reports whether an object is a gang-scheduled Job. The record of its lost pods explains why such a Job has no
// pods while its controller delays their replacement.
func isGangJob(o client.Object) bool {
	job, isJob := o.(*batchv1.Job)
	return isJob && job.Spec.Template.Annotations[v1alpha1.GangMembersAnnotation] != ""
}

// recordLosses stores the lost pods of a Job, so that Muster can show why the Job waits or has failed.
func (r *Reconciler) recordLosses(ctx context.Context, o client.Object, losses *podloss.Losses, seen []loss) error {
	err := annotate(ctx, r.Client, r.kind, o, bookkeeping.Losses, losses.Annotation())
	if err != nil {
		r.lost.put(client.ObjectKeyFromObject(o), seen...)
	}
	return err
}
