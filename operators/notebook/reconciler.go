package notebook

import (
	"cmp"
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/operators/notebook/plan"
	"muster.sh/muster/operators/onepod"
	"muster.sh/muster/operators/onepod/life"
	"muster.sh/muster/operators/starttimeout"
)

// Reconciler reconciles Notebooks, one step at a time.
type Reconciler struct {
	// Client may read from a cache that is slightly stale.
	Client client.Client
	// Live reads directly from the API server.
	Live     client.Reader
	Events   events.EventRecorder
	Profiles map[string]config.NotebookProfile
	Options  plan.Options
	// StartTimeouts applies muster.sh/start-timeout. If it is nil, the annotation is ignored.
	StartTimeouts *starttimeout.Defaults
	// Ask returns the activity of the pod at an IP address. If it is nil, activity is not reported.
	Ask func(ctx context.Context, address string) (notebookpod.Activity, error)
	// Estimate returns the scheduler's estimate of a pod's latest start time, or the zero time if there is none. If it
	// is nil, no estimate is reported.
	Estimate func(ctx context.Context, pod *corev1.Pod) time.Time
	// Interval is how often Ask and Estimate are called.
	Interval time.Duration
}

// Reconcile performs the next step for a Notebook.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	nb := &v1alpha1.Notebook{}
	if err := r.Client.Get(ctx, request.NamespacedName, nb); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if nb.DeletionTimestamp != nil {
		return ctrl.Result{}, nil // The garbage collector deletes the Notebook's pod.
	}
	pod, err := onepod.OwnedPod(ctx, r.Client, nb, notebookpod.Name(nb.Name))
	if err != nil {
		return ctrl.Result{}, err
	}
	step := plan.Next(nb, pod, time.Now())
	if !step.Delete {
		job := jobview.Notebook.Of(nb)
		why, next := r.StartTimeouts.CheckPod(ctx, r.Events, &job, pod, time.Now())
		if step.After = starttimeout.Sooner(step.After, next); why != "" {
			step.Cycle().GiveUp(cause.StartTimeout, why)
		}
	}
	r.addPolledStatus(ctx, &step, &nb.Status, pod)
	if problem := lenient.Problem(nb); problem != "" && step.Status.Phase == v1alpha1.NotebookRunning {
		if step.Status.Message = problem; nb.Status.Message != problem {
			step.Event = life.Warning("NotebookHindered", problem)
		}
	}
	if state, has := idleStates[step.Status.Phase]; has {
		step.Status.Message = cmp.Or(step.Status.Message, jobview.IdleGPUsOf(nb).MessageFor(state, time.Now()))
	}
	err = r.applyStep(ctx, nb, pod, &step)
	return onepod.Result(step.After, err)
}

// idleStates lists the phases in which a Notebook's status reports idle GPUs.
var idleStates = map[v1alpha1.NotebookPhase]jobview.Phase{
	v1alpha1.NotebookRunning: jobview.PhaseRunning, v1alpha1.NotebookStopped: jobview.Suspended,
}

// addPolledStatus adds the estimated start time, or the idle time and the pod's problems, to the status, and schedules
// the next poll. previous is the stored status.
func (r *Reconciler) addPolledStatus(ctx context.Context, step *plan.Step, previous *v1alpha1.NotebookStatus, pod *corev1.Pod) {
	s := &step.Status
	switch {
	case pod == nil || r.Interval == 0:
		return
	case s.Phase == v1alpha1.NotebookWaiting && pod.DeletionTimestamp == nil && r.Estimate != nil:
		s.EstimatedStart = timeOf(r.Estimate(ctx, pod))
	case s.Phase == v1alpha1.NotebookRunning && r.Ask != nil && pod.Status.PodIP != "":
		if activity, err := r.Ask(ctx, pod.Status.PodIP); err == nil {
			s.IdleSince, s.StopsAt = timeOf(activity.IdleSince), timeOf(activity.StopsAt)
			step.ReportProblems(previous, pod, activity, time.Now())
		} else if s.Message == "" && previous.Reason == v1alpha1.NotebookHomeFull { // A failed poll does not show that space is free.
			s.Reason, s.Message = previous.Reason, previous.Message
		}
	default:
		return
	}
	if step.After == 0 || step.After > r.Interval {
		step.After = r.Interval
	}
}

// timeOf converts a time to an API timestamp in whole seconds. It returns nil for the zero time.
func timeOf(t time.Time) *metav1.Time {
	if t.IsZero() {
		return nil
	}
	return &metav1.Time{Time: t.Truncate(time.Second)}
}

// applyStep stores the new status from a step, and then performs the step's actions.
func (r *Reconciler) applyStep(ctx context.Context, nb *v1alpha1.Notebook, pod *corev1.Pod, step *plan.Step) error {
	nb = nb.DeepCopy()
	if err := onepod.RecordCause(ctx, r.Client, nb, step.Cause, step.Status.Message); err != nil {
		return err
	}
	if err := r.setStatus(ctx, nb, step.Status, step.Event); err != nil {
		return err
	}
	return kind.Apply(ctx, r.Client, r.Live, nb, pod, &step.Actions, &nb.Spec.Stopped, func() error { return r.start(ctx, nb, step) })
}

// setStatus stores the status and records the event, if the status has changed.
func (r *Reconciler) setStatus(ctx context.Context, nb *v1alpha1.Notebook, status v1alpha1.NotebookStatus, event *life.Event) error {
	return onepod.SetStatus(ctx, r.Client, r.Events, nb, &nb.Status, status, event)
}
