package life

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"pgregory.net/rapid"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/spark/plan"
)

// world simulates an application with its pods, and an operator that may crash at any moment.
type world struct {
	t    *rapid.T
	app  *v1beta2.SparkApplication
	pods map[string]*corev1.Pod
	now  time.Time
	// lost counts the drivers that were lost, and ended counts the drivers that exited by themselves.
	lost, ended int32
	// edited is true if the submitted spec was ever changed.
	edited bool
}

// dies reports whether the operator crashes before its next action.
func (w *world) dies() bool { return rapid.IntRange(0, 4).Draw(w.t, "dies") == 0 }

// operate runs one step of the operator.
func (w *world) operate(mortal bool) {
	dies := func() bool { return mortal && w.dies() }
	seen := Seen{App: w.app.DeepCopy(), Now: w.now, MaxExecutors: 10}
	for _, name := range slices.Sorted(maps.Keys(w.pods)) {
		seen.Drivers = append(seen.Drivers, w.pods[name].DeepCopy())
	}
	step := Next(seen)
	if dies() {
		return
	}
	if step.Losses != nil {
		w.app.Annotations = map[string]string{bookkeeping.Losses: step.Losses.Annotation()}
		if dies() {
			return
		}
	}
	w.app.Status = step.Status
	for _, driver := range step.Delete {
		if dies() {
			return
		}
		w.pods[driver.Name].DeletionTimestamp = new(metav1.NewTime(w.now))
	}
	if !step.Submit || dies() {
		return
	}
	w.submit(dies)
}

// submit creates a driver and its objects, which the API server may reject.
func (w *world) submit(dies func() bool) {
	name, id := plan.DriverPodName(w.app), w.app.Status.SubmissionID
	switch existing := w.pods[name]; {
	case existing == nil:
		w.pods[name] = &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{plan.LabelSubmissionID: id}},
			Status:     corev1.PodStatus{Phase: corev1.PodPending},
		}
	case existing.Labels[plan.LabelSubmissionID] != id:
		return
	}
	switch {
	case dies():
	case rapid.IntRange(0, 9).Draw(w.t, "refused") == 0: // For example, an object that the driver owns is rejected.
		w.app.Status = FailedForNow(w.app, errors.New("refused")).Status
		if rapid.Bool().Draw(w.t, "for good") {
			w.app.Status = FailedForGood(w.app, errors.New("refused"), w.now).Status
		}
	default:
		w.app.Status = Submitted(w.app, plan.Plan{WebUI: plan.Exposure{Service: &corev1.Service{Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 80}}}}}}).Status
	}
}

// live advances each pod to its next phase.
func (w *world) live() {
	for _, name := range slices.Sorted(maps.Keys(w.pods)) {
		pod := w.pods[name]
		switch {
		case pod.Spec.NodeName == silentNode:
		case pod.DeletionTimestamp != nil:
			delete(w.pods, name)
		case pod.Status.Phase == corev1.PodPending:
			pod.Status.Phase = corev1.PodRunning
		case pod.Status.Phase == corev1.PodRunning:
			pod.Status.Phase = rapid.SampledFrom([]corev1.PodPhase{corev1.PodRunning, corev1.PodSucceeded, corev1.PodFailed}).Draw(w.t, "phase")
			if pod.Status.Phase != corev1.PodRunning {
				w.ended++
			}
		}
	}
}

// silentNode is a node that is lost, but not yet known to be gone.
const silentNode = "silent"

// lose deletes a driver, as a user or a node removal would. A driver on a silent node remains until the next loss.
func (w *world) lose() {
	if len(w.pods) == 0 {
		return
	}
	name := rapid.SampledFrom(slices.Sorted(maps.Keys(w.pods))).Draw(w.t, "lost")
	w.lost++
	if pod := w.pods[name]; pod.Spec.NodeName != silentNode && rapid.Bool().Draw(w.t, "silent") {
		pod.Spec.NodeName = silentNode
		pod.DeletionTimestamp = new(metav1.NewTime(w.now))
		return
	}
	delete(w.pods, name)
}

// edit makes a change that a user can make.
func (w *world) edit() {
	w.app.Generation++
	switch rapid.IntRange(0, 3).Draw(w.t, "edit") {
	case 0:
		w.app.Spec.Suspend = new(!ptr.Deref(w.app.Spec.Suspend, false))
	case 1:
		w.app.Spec.Arguments, w.edited = append(w.app.Spec.Arguments, "more"), true
	case 2:
		w.edited = true
		w.app.Spec.Driver.PodName = new(rapid.SampledFrom([]string{"one", "two"}).Draw(w.t, "name"))
	default:
		w.app.Spec.RestartPolicy = v1beta2.RestartPolicy{
			Type:             rapid.SampledFrom([]v1beta2.RestartPolicyType{v1beta2.RestartPolicyNever, v1beta2.RestartPolicyOnFailure, v1beta2.RestartPolicyAlways}).Draw(w.t, "policy"),
			OnFailureRetries: ptr.To[int32](1), OnSubmissionFailureRetries: ptr.To[int32](1),
		}
	}
}

// requireOneDriver checks the invariant that there is at most one driver, including terminating drivers.
func (w *world) requireOneDriver() {
	if len(w.pods) > 1 {
		w.t.Fatalf("there are %d drivers in state %q: %v", len(w.pods), w.app.Status.AppState.State, slices.Sorted(maps.Keys(w.pods)))
	}
}

// requireLosses checks the invariant that only real losses are counted, and each at most once.
func (w *world) requireLosses() {
	if counted := podloss.DriverLossesOf(w.app).Count; counted > w.lost {
		w.t.Fatalf("%d losses are counted of %d", counted, w.lost)
	}
}

// requireRetries checks the invariant that a run counts against the retry limit only if it exited by itself or still
// may. An edit resets the count.
func (w *world) requireRetries() {
	known := podloss.DriverLossesOf(w.app)
	if own := w.app.Status.ExecutionAttempts - known.Count - known.Suspended; own > w.ended+1 && !w.edited {
		w.t.Fatalf("%d runs count against the retry limit, but %d have ended", own, w.ended)
	}
}

// requireRest checks the final state, once only the operator acts: a suspended application has no driver, and any other
// application has the driver of its last submission or has ended.
func (w *world) requireRest() {
	for range 20 {
		w.now = w.now.Add(time.Hour)
		for name, pod := range w.pods {
			if pod.DeletionTimestamp != nil {
				delete(w.pods, name)
			}
		}
		w.operate(false)
		w.requireOneDriver()
	}
	state := w.app.Status.AppState.State
	over := state == v1beta2.ApplicationStateCompleted || state == v1beta2.ApplicationStateFailed
	running := state == v1beta2.ApplicationStateSubmitted || state == v1beta2.ApplicationStateRunning
	switch suspended := ptr.Deref(w.app.Spec.Suspend, false); {
	case suspended && !over && (state != v1beta2.ApplicationStateSuspended || len(w.pods) > 0):
		w.t.Fatalf("a suspended application is %q and has %d drivers", state, len(w.pods))
	case !suspended && !over && !running:
		w.t.Fatalf("the application stays %q", state)
	case running && plan.Edited(w.app):
		w.t.Fatal("an edit was never applied")
	}
	for _, pod := range w.pods {
		if pod.Labels[plan.LabelSubmissionID] != w.app.Status.SubmissionID {
			w.t.Fatalf("a driver of another submission stays, in state %q", state)
		}
		if phase := pod.Status.Phase; state == v1beta2.ApplicationStateFailed && (phase == corev1.PodPending || phase == corev1.PodRunning) {
			w.t.Fatalf("a driver is %s though the application failed", phase)
		}
	}
}

func TestHistories(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := &world{t: t, app: application(nil), pods: map[string]*corev1.Pod{}, now: now}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			w.now = w.now.Add(time.Duration(rapid.IntRange(0, 20).Draw(t, "seconds")) * time.Second)
			switch rapid.IntRange(0, 9).Draw(t, "what") {
			case 0:
				w.edit()
			case 1:
				w.lose()
			case 2, 3, 4:
				w.live()
			default:
				w.operate(true)
			}
			w.requireOneDriver()
			w.requireLosses()
			w.requireRetries()
		}
		w.requireRest()
	})
}
