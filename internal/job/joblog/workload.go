package joblog

import (
	"context"
	"slices"
	"sync"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

// Workload is the state of an existing or deleted workload.
type Workload struct {
	// Job needs at least a kind, and an object with its name, namespace, UID, labels and creation time.
	jobview.Job
	// Deleted is the time at which the object was deleted, or zero.
	Deleted time.Time
	// Pods are the existing pods with the workload's labels. They may include the pods of a workload with the same name.
	Pods []corev1.Pod
	// Why returns the reason why the workload's pods are not running. It may be nil.
	Why func() string
}

// Refresh updates a workload that has not been deleted. The function get returns the object that has the workload's name
// now. If that object is missing or has another UID, the workload keeps its last state, and counts as deleted.
func (w *Workload) Refresh(get func() (*jobview.Job, error)) error {
	if !w.Deleted.IsZero() {
		return nil
	}
	switch now, err := get(); {
	case apierrors.IsNotFound(err):
		w.Deleted = time.Now()
	case err != nil:
		return err
	case now.Object.GetUID() != w.Object.GetUID():
		w.Deleted = now.Object.GetCreationTimestamp().Time
	default:
		w.Job = *now
	}
	return nil
}

// isOver reports whether the workload will not start any more containers.
func (w *Workload) isOver() bool {
	return w.Ended || !w.Deleted.IsZero() || w.Paused && w.Object.GetAnnotations()[v1alpha1.CancelledByAnnotation] != ""
}

// uidLabels maps kinds to the pod label that holds the UID of the workload.
var uidLabels = map[*jobview.Kind]string{jobview.BatchJob: batchv1.ControllerUidLabel, jobview.JobSet: "jobset.sigs.k8s.io/jobset-uid"}

// owns reports whether a pod belongs to this workload, and not to an earlier or later workload with the same name. It
// compares UIDs if the pod has one. Otherwise it uses the fact that two objects with one name never exist together.
func (w *Workload) owns(pod *corev1.Pod) bool {
	uid := w.Object.GetUID()
	if label := pod.Labels[uidLabels[w.Kind]]; label != "" {
		return label == string(uid)
	}
	if owner := metav1.GetControllerOfNoCopy(pod); owner != nil && owner.Kind == w.Kind.API {
		return owner.UID == uid
	}
	created, end := pod.CreationTimestamp.Time, w.Deleted
	if !end.IsZero() && !w.Finished.IsZero() { // The deletion is recorded late if the server was down.
		end = earlier(end, w.Finished.Add(storeLag))
	}
	return !created.Before(w.Object.GetCreationTimestamp().Time) && (end.IsZero() || created.Before(end))
}

func (w *Workload) pod(name string) *corev1.Pod {
	if i := slices.IndexFunc(w.Pods, func(p corev1.Pod) bool { return p.Name == name }); i >= 0 {
		return &w.Pods[i]
	}
	return nil
}

// observer caches the state of a workload for all streams of a request.
type observer struct {
	observe func(context.Context) (*Workload, error)

	mu       sync.Mutex
	last     *Workload
	observed time.Time
	// overSince is the time at which the workload was first seen to be over.
	overSince time.Time
	// resumed is the end of the last interruption, during which a pod may have come and gone.
	resumed time.Time
}

// get returns a state that is younger than maxAge.
func (o *observer) get(ctx context.Context, maxAge time.Duration) (*Workload, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.last != nil && time.Since(o.observed) < maxAge {
		return o.last, nil
	}
	w, err := o.observe(ctx)
	if err != nil {
		return nil, err
	}
	w.Pods = slices.DeleteFunc(w.Pods, func(p corev1.Pod) bool { return !w.owns(&p) })
	if !w.isOver() {
		o.overSince = time.Time{}
	} else if o.overSince.IsZero() {
		o.overSince = time.Now()
	}
	const interruption = 6 * pollInterval
	if o.last != nil && time.Since(o.observed) > interruption {
		o.resumed = time.Now()
	}
	o.last, o.observed = w, time.Now()
	return w, nil
}

// wasInterrupted reports whether the lines of a pod that was not observed may still be on their way to the store.
func (o *observer) wasInterrupted() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return time.Since(o.resumed) < storeLag
}

// outlives reports whether a container is still running some time after its workload ended, as a parameter server can.
// Such a container is not followed any further, unless its pod is about to stop.
func (o *observer) outlives(pod, container string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	const grace = 5 * time.Second
	p := o.last.pod(pod)
	runs := runsOf(p, container)
	return !o.overSince.IsZero() && o.observed.Sub(o.overSince) > grace &&
		len(runs) > 0 && runs[len(runs)-1].running && p.DeletionTimestamp == nil
}

// run is one run of a container whose log the node has.
type run struct {
	id string
	// number is the container's restart count during the run.
	number int64
	// previous reports whether the run's log must be requested as the previous log.
	previous, running bool
	// started and finished are truncated to seconds.
	started, finished time.Time
}

// isFinal reports whether a container that has stopped will not be restarted.
func isFinal(pod *corev1.Pod, container string) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed ||
		slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
			policy, exit := pod.Spec.RestartPolicy, s.State.Terminated
			return s.Name == container && exit != nil &&
				(policy == corev1.RestartPolicyNever || policy == corev1.RestartPolicyOnFailure && exit.ExitCode == 0)
		})
}

// runsOf returns the runs of a container, oldest first. The pod may be nil.
func runsOf(pod *corev1.Pod, container string) []run {
	if pod == nil {
		return nil
	}
	statuses := slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses, pod.Status.EphemeralContainerStatuses)
	i := slices.IndexFunc(statuses, func(s corev1.ContainerStatus) bool { return s.Name == container })
	if len(statuses) == 0 && (pod.Status.Phase == corev1.PodRunning || pod.Status.Phase == corev1.PodSucceeded) { // A simulated pod.
		return []run{{id: string(pod.UID), running: pod.Status.Phase == corev1.PodRunning}}
	}
	if i < 0 {
		return nil
	}
	s := &statuses[i]
	var runs []run
	for _, t := range []*corev1.ContainerStateTerminated{s.LastTerminationState.Terminated, s.State.Terminated} {
		if t != nil && t.ContainerID != "" && (len(runs) == 0 || runs[0].id != t.ContainerID) {
			runs = append(runs, run{id: t.ContainerID, started: t.StartedAt.Time, finished: t.FinishedAt.Time})
		}
	}
	if s.State.Running != nil {
		runs = append(runs, run{id: s.ContainerID, running: true, started: s.State.Running.StartedAt.Time})
	}
	for i := range runs {
		runs[i].number, runs[i].previous = max(0, int64(s.RestartCount)-int64(len(runs)-1-i)), i < len(runs)-1
	}
	return runs
}
