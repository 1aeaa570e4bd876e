package lifecycle

import (
	"context"
	"encoding/json"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
)

// jobSetOf returns the JobSet that controls an object, or nil.
func jobSetOf(o client.Object) *metav1.OwnerReference {
	if owner := metav1.GetControllerOfNoCopy(o); owner != nil && owner.Kind == jobview.JobSet.API {
		return owner
	}
	return nil
}

// storesFailures reports whether the last pod failure of a job is stored in an annotation, because the pod can be deleted. See
// jobview.LastFailure.
func storesFailures(o client.Object) bool {
	switch o.(type) {
	case *kubeflow.TFJob, *kubeflow.PyTorchJob:
		return true
	case *batchv1.Job:
		return jobSetOf(o) != nil || isGangJob(o)
	}
	return false
}

// failure is a pod failure that is not stored yet.
type failure struct {
	jobview.LastFailure
	podName string
	podUID  types.UID
	// evictedByAPI reports whether only the pod's events can explain the failure.
	evictedByAPI bool
}

// putFailure records a failure of a job, unless the recorded failure supersedes it.
func (w *lossWatcher) putFailure(job types.NamespacedName, f failure) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.failures[job].Supersedes(f.LastFailure) {
		w.failures[job] = f
	}
}

// takeFailure removes and returns the latest failure of a job. It returns the zero value if there is none.
func (w *lossWatcher) takeFailure(job types.NamespacedName) failure {
	if w == nil {
		return failure{}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	f := w.failures[job]
	delete(w.failures, job)
	return f
}

// storeFailure stores the latest failure of a job's pods on the job, or on its JobSet or TrainJob.
func (r *Reconciler) storeFailure(ctx context.Context, o client.Object) error {
	name := client.ObjectKeyFromObject(o)
	seen := r.lost.takeFailure(name)
	if r.lost == nil || !storesFailures(o) {
		return nil
	}
	if seen.Job != o.GetUID() {
		return r.lost.start()
	}
	job, isJob := o.(*batchv1.Job)
	if !isJob && !seen.Cause.IsEviction() { // The controllers of training jobs report other failures.
		return nil
	}
	previous := jobview.StoredFailure(o)
	inJobSet := isJob && jobSetOf(job) != nil
	seen.Ignored = inJobSet && seen.Cause == cause.Evicted && !podloss.CountsAsFailure(job)
	keepsPod := !seen.Cause.IsEviction() && job.Spec.Template.Spec.RestartPolicy == corev1.RestartPolicyNever
	switch state := r.kind.Of(o); {
	case inJobSet && keepsPod:
		return nil // A JobSet has one record for all its Jobs, so it stores only failures whose pods are deleted.
	case previous.Supersedes(seen.LastFailure), previous.ByScheduler && seen.evictedByAPI && previous.At.Equal(seen.At):
		return nil
	case keepsPod && !state.Failed && job.Annotations[v1alpha1.NotifyURLAnnotation] == "":
		// A Job can retry thousands of pods, and only the failure that ends the Job is worth a write. A Job with a
		// notification does not wait, because a write during the delivery would make the Notifier send a duplicate.
		if !state.Ended {
			r.lost.putFailure(name, seen)
		}
		return nil
	}
	kind, target := r.kind, &metav1.PartialObjectMetadata{
		ObjectMeta: metav1.ObjectMeta{Namespace: name.Namespace, Name: name.Name, UID: o.GetUID()},
	}
	if set := jobSetOf(o); set != nil {
		kind, target.Name, target.UID = jobview.JobSet, set.Name, set.UID
		stored := kind.New()
		if err := r.Live.Get(ctx, client.ObjectKeyFromObject(target), stored); client.IgnoreNotFound(err) != nil {
			r.lost.putFailure(name, seen)
			return err
		}
		if seen.Ignored && kind.Of(stored).Ended { // The failure that has ended the JobSet must stay.
			return nil
		}
		if owner := jobview.TrainJobOf(stored); owner != nil && stored.GetUID() == set.UID {
			kind, target.UID = jobview.TrainJob, owner.UID
		}
	}
	stored := r.explainEviction(ctx, name.Namespace, seen)
	stored.Job = target.UID
	text, err := json.Marshal(stored)
	if err == nil && string(text) != o.GetAnnotations()[bookkeeping.LastFailure] {
		err = unlessStale(annotate(ctx, r.Client, kind, target, bookkeeping.LastFailure, string(text)))
	}
	if err != nil {
		r.lost.putFailure(name, seen)
	}
	return err
}

// explainEviction returns a failure with the scheduler's reason, if the scheduler evicted the pod. The scheduler creates
// its event just after the eviction. If the event does not exist yet, the next change of the pod repeats the lookup.
func (r *Reconciler) explainEviction(ctx context.Context, namespace string, f failure) jobview.LastFailure {
	if !f.evictedByAPI {
		return f.LastFailure
	}
	var list corev1.EventList
	if err := r.Live.List(ctx, &list, client.InNamespace(namespace),
		client.MatchingFields{"involvedObject.uid": string(f.podUID)}); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the events of a pod", "pod", f.podName)
	}
	if why := podloss.DescribeEviction(list.Items); why != "" {
		f.Message, f.ByScheduler = jobview.Excerpt("pod "+f.podName+" was "+why), true
	}
	return f.LastFailure
}
