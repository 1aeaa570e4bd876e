// Package idlegpus suspends a job or stops a notebook whose GPUs are all idle while another gang waits for them.
//
// The scheduler reads the queue's settings, and decides whether a gang waits. The metrics store has the past, so only the warning
// is state, which is stored on the workload. Whatever is unknown counts as busy.
package idlegpus

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/resource"
)

const (
	// longestWarning is the time from the warning to the suspension, unless the timeout is shorter.
	longestWarning = 15 * time.Minute
	// warningLife is how long a warning stays valid after its deadline. A report has no deadline, and is repeated at this interval.
	warningLife = time.Hour
)

// scheduler answers the queries of this package.
type scheduler interface {
	AllQueues(ctx context.Context) ([]explainv1.Queue, error)
	GPUsOf(ctx context.Context, namespace, pod string, alsoIdle []string) (*explainv1.HeldGPUs, error)
}

type releaser struct {
	// client reads from the API server.
	client    client.Client
	events    events.EventRecorder
	store     store
	scheduler scheduler
	// namespaces is empty if the operators watch all namespaces.
	namespaces []string
	// warned holds the warnings of the last round. They outrank the annotations, which tenants can edit.
	warned map[candidate]jobview.IdleGPUs
	// idle lists a pod of each workload that could be suspended in the last round, and nextIdle in this round.
	idle, nextIdle []string
	// knowsIdle is false in the first round, which only fills nextIdle, so that a restart withdraws no deadline.
	knowsIdle bool
}

// round warns and suspends workloads. It suspends at most one, because that may be enough for the waiting gangs.
func (r *releaser) round(ctx context.Context, isEnabled bool, now time.Time) error {
	var all []candidate
	var err error
	if isEnabled {
		if all, err = findCandidates(ctx, r.store, now); err != nil {
			return err
		}
	}
	for c := range r.warned {
		if !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(r.warned[a].At.Compare(r.warned[b].At), cmp.Compare(a.uid, b.uid))
	})
	r.idle, r.nextIdle = r.nextIdle[:min(len(r.nextIdle), explainv1.MaxAlsoIdle)], nil
	maySuspend := true
	for _, c := range all {
		if len(r.namespaces) > 0 && !slices.Contains(r.namespaces, c.namespace) {
			continue
		}
		suspended, failure := r.review(ctx, c, maySuspend, now)
		if maySuspend = maySuspend && !suspended; failure != nil {
			err = errors.Join(err, fmt.Errorf("%s %s/%s: %w", c.kind, c.namespace, c.name, failure))
		}
	}
	r.knowsIdle = true
	return err
}

// review warns or suspends one workload, or withdraws its warning. It reports whether it has suspended the workload.
func (r *releaser) review(ctx context.Context, c candidate, maySuspend bool, now time.Time) (bool, error) {
	k := jobview.Named(c.kind)
	if k == nil || k.Class != jobview.JobClass && k != jobview.Notebook {
		return false, nil
	}
	o := k.Object()
	err := r.client.Get(ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name}, o)
	if client.IgnoreNotFound(err) != nil {
		return false, err
	}
	job := k.Stored(o)
	if err != nil || string(o.GetUID()) != c.uid || job.Paused || job.IsFinished() {
		delete(r.warned, c)
		return false, nil
	}
	held, err := r.idleGPUsOf(ctx, &job, now)
	if err != nil || !r.knowsIdle {
		return false, err
	}
	if held == nil {
		delete(r.warned, c)
		return false, r.record(ctx, o, nil, map[string]any{})
	}
	next := warningFor(&job, held, now)
	warning := cmp.Or(r.warned[c], jobview.IdleGPUsOf(o))
	areReports := warning.Deadline.IsZero() && next.Deadline.IsZero()
	hasChanged := !areReports && warning.Deadline.Sub(warning.At) != next.Deadline.Sub(next.At)
	if hasChanged || warning.Generation > 0 || warning.At.After(now) || !warning.Until.After(now) {
		warning = next
		r.events.Eventf(o, nil, corev1.EventTypeWarning, "GPUsIdle", "Reconcile", "%s", warning.Message)
	}
	if r.warned[c] = warning; !maySuspend || warning.Deadline.IsZero() || warning.Deadline.After(now) {
		return false, r.record(ctx, o, &warning, map[string]any{})
	}
	return true, r.suspend(ctx, c, &job, o, held)
}

// idleGPUsOf returns the GPUs of a workload if they are all idle and a gang waits for them, and otherwise nil.
func (r *releaser) idleGPUsOf(ctx context.Context, job *jobview.Job, now time.Time) (*explainv1.HeldGPUs, error) {
	namespace := job.Object.GetNamespace()
	pods, err := job.ListPods(func(selector string) ([]corev1.Pod, error) { return r.runningPods(ctx, namespace, selector) })
	pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return len(p.Spec.ResourceClaims)+requestedGPUs(&p) == 0 })
	if len(pods) == 0 {
		return nil, err
	}
	held, err := r.scheduler.GPUsOf(ctx, namespace, pods[0].Name, r.idle)
	if err != nil || held == nil || held.Idle == nil || held.HasShares || !held.AreAwaited {
		return nil, err
	}
	timeout, requested := time.Duration(held.Idle.TimeoutSeconds)*time.Second, 0
	for i := range pods {
		// An earlier pod may have had the same name, and a pod that has not started has no samples.
		if p := &pods[i]; p.Status.Phase != corev1.PodRunning || p.Status.StartTime == nil || now.Sub(p.Status.StartTime.Time) < timeout {
			return nil, nil
		}
		requested += requestedGPUs(&pods[i])
	}
	idle, err := countIdle(ctx, r.store, pods, timeout, now)
	if idle == 0 || idle < max(held.Whole, requested) {
		return nil, err
	}
	if !held.Idle.OnlyReports && canSuspend(job) {
		r.nextIdle = append(r.nextIdle, namespace+"/"+pods[0].Name)
	}
	return held, err
}

func requestedGPUs(pod *corev1.Pod) (count int) {
	for i := range pod.Spec.Containers {
		for name, limit := range pod.Spec.Containers[i].Resources.Limits {
			if resource.IsGPU(string(name)) {
				count += int(limit.Value())
			}
		}
	}
	return count
}

// canSuspend reports whether a workload can be resumed later, and no owner would undo its suspension.
func canSuspend(job *jobview.Job) bool {
	return job.Kind == jobview.Notebook || job.CanSuspend() && job.CheckOwner() == nil && jobview.ConnectOf(job.Object) == nil
}

func describeIdle(held *explainv1.HeldGPUs, verb string) string {
	return "its GPUs " + verb + " idle for at least " + timespan.Format(time.Duration(held.Idle.TimeoutSeconds)*time.Second)
}

func warningFor(job *jobview.Job, held *explainv1.HeldGPUs, now time.Time) jobview.IdleGPUs {
	now = now.UTC().Truncate(time.Second)
	w := jobview.IdleGPUs{Job: job.Object.GetUID(), At: now, Until: now.Add(warningLife)}
	w.Message = describeIdle(held, "have been") + ", and another job waits for them. "
	if held.Idle.OnlyReports || !canSuspend(job) || !held.WouldSuffice {
		w.Message += "Stop it if you do not need them"
		return w
	}
	w.Deadline = now.Add(min(time.Duration(held.Idle.TimeoutSeconds)*time.Second, longestWarning))
	w.Until = w.Deadline.Add(warningLife)
	w.Message += "Unless it uses them, it will be " + suspensionOf(job) + " after " + w.Deadline.Format("15:04:05 UTC")
	return w
}

func suspensionOf(job *jobview.Job) string {
	if job.Kind == jobview.Notebook {
		return "stopped"
	}
	return "suspended"
}

func (r *releaser) suspend(
	ctx context.Context, c candidate, job *jobview.Job, o *unstructured.Unstructured, held *explainv1.HeldGPUs,
) error {
	patch, command := map[string]any{"spec": map[string]any{"stopped": true}}, "muster notebook start "+c.name
	if job.Kind != jobview.Notebook {
		patch, command = job.Suspension(true, "").Patch, "muster resume "+job.Name()
	}
	record := jobview.IdleGPUs{Job: o.GetUID(), At: r.warned[c].Deadline, Generation: o.GetGeneration() + 1, Message: fmt.Sprintf(
		"%s because %s while another job waited. To continue, run: %s -n %s",
		suspensionOf(job), describeIdle(held, "were"), command, c.namespace)}
	if err := r.record(ctx, o, &record, patch); err != nil {
		return err
	}
	delete(r.warned, c)
	r.events.Eventf(o, nil, corev1.EventTypeWarning, "SuspendedForIdleGPUs", "Reconcile", "%s", record.Message)
	return nil
}

// record sets the annotation of a workload, or removes it if the value is nil, together with a merge patch.
func (r *releaser) record(ctx context.Context, o *unstructured.Unstructured, value *jobview.IdleGPUs, patch map[string]any) error {
	var text any
	stored, exists := o.GetAnnotations()[bookkeeping.IdleGPUs]
	if value != nil {
		encoded, err := json.Marshal(value)
		if text = string(encoded); err != nil || text == stored {
			return err
		}
	} else if !exists {
		return nil
	}
	if err := errors.Join(
		unstructured.SetNestedField(patch, text, "metadata", "annotations", bookkeeping.IdleGPUs),
		unstructured.SetNestedField(patch, string(o.GetUID()), "metadata", "uid"),
	); err != nil {
		return err
	}
	body, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	return r.client.Patch(ctx, o, client.RawPatch(types.MergePatchType, body))
}
