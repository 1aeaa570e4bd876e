package demo

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/watch"

	"muster.sh/muster/internal/pod/imageerror"
)

// Labels that Spark puts on its pods.
const (
	appNameLabel  = "spark-app-name"     // on the driver: the name given to spark-submit
	selectorLabel = "spark-app-selector" // on all pods of an application: its id
	roleLabel     = "spark-role"
)

// Application is a demo application to submit.
type Application struct {
	Question
	Size
}

// Size holds the resources that an application requests.
type Size struct {
	DriverCPU, ExecutorCPU resource.Quantity
	Heap                   string // heap of each JVM, in Spark's format
	Executors              int
}

// Members returns the number of pods that must run together.
func (s Size) Members() int { return 1 + s.Executors }

// Run is the observed state of one application. The state is built from the application's pods, whose events can arrive
// in any order. A Run also keeps the state of deleted pods.
type Run struct {
	Application
	ID        string // spark-app-selector, known once there is a driver
	Driver    Pod
	Executors map[string]Pod // by name
}

// Pod holds the relevant state of a pod.
type Pod struct {
	Name, Node             string
	Phase                  corev1.PodPhase
	Created, Bound, Ended  time.Time
	unschedulable, failure string // messages
	pullError              string // why the image cannot be pulled
}

// Board holds the state of all applications.
type Board struct {
	Runs []*Run
	// Observe, if set, is called for every event before the board applies it.
	Observe func(watch.Event)

	byID           map[string]*Run
	earlyExecutors map[string][]Pod // executors seen before their driver, by application ID
}

// NewBoard returns a board for applications that have not been submitted yet.
func NewBoard(apps []Application) *Board {
	b := &Board{byID: map[string]*Run{}, earlyExecutors: map[string][]Pod{}}
	for _, app := range apps {
		b.Runs = append(b.Runs, &Run{Application: app, Executors: map[string]Pod{}})
	}
	return b
}

// See records the current state of a pod. It returns the pod's application, or nil if the application is not known yet.
func (b *Board) See(pod *corev1.Pod) *Run {
	id, state := pod.Labels[selectorLabel], stateOf(pod)
	if pod.Labels[roleLabel] == "executor" {
		r := b.byID[id]
		if r == nil {
			b.earlyExecutors[id] = append(b.earlyExecutors[id], state)
			return nil
		}
		r.Executors[state.Name] = state
		return r
	}
	for _, r := range b.Runs {
		if r.Name != pod.Labels[appNameLabel] || (r.ID != "" && r.ID != id) {
			continue
		}
		r.ID, r.Driver = id, state
		b.byID[id] = r
		for _, executor := range b.earlyExecutors[id] {
			r.Executors[executor.Name] = executor
		}
		delete(b.earlyExecutors, id)
		return r
	}
	return nil
}

// stateOf converts a Kubernetes pod to a Pod. Times come from the Kubernetes API, so they have a resolution of one
// second.
func stateOf(pod *corev1.Pod) Pod {
	s := Pod{Name: pod.Name, Node: pod.Spec.NodeName, Phase: pod.Status.Phase, Created: pod.CreationTimestamp.Time}
	for _, c := range pod.Status.Conditions {
		if c.Type != corev1.PodScheduled {
			continue
		}
		if c.Status == corev1.ConditionTrue {
			s.Bound = c.LastTransitionTime.Time
		} else {
			s.unschedulable = c.Message
		}
	}
	for _, c := range pod.Status.ContainerStatuses {
		if t := c.State.Terminated; t != nil {
			s.Ended = t.FinishedAt.Time
			if t.ExitCode != 0 {
				s.failure = fmt.Sprintf("exit code %d %s", t.ExitCode, t.Reason)
			}
		}
		if w := c.State.Waiting; w != nil && imageerror.Is(w.Reason) {
			s.pullError = strings.TrimSpace(w.Reason + " " + w.Message)
		}
	}
	if s.failure == "" && s.Phase == corev1.PodFailed {
		s.failure = strings.TrimSpace(pod.Status.Reason + " " + pod.Status.Message)
	}
	return s
}

// Ended reports whether the application has succeeded or failed.
func (r *Run) Ended() bool {
	return r.Driver.Phase == corev1.PodSucceeded || r.Driver.Phase == corev1.PodFailed
}

// waiting reports whether the application's driver is still waiting for a node.
func (r *Run) waiting() bool { return r.Driver.Node == "" && !r.Ended() }

// BoundExecutors counts the executors that have a node, or had one.
func (r *Run) BoundExecutors() int {
	n := 0
	for _, e := range r.Executors {
		if e.Node != "" {
			n++
		}
	}
	return n
}

// Starving reports whether the driver is running while no executor is bound and at least one is unschedulable. Such a
// driver can neither work nor finish.
func (r *Run) Starving() bool {
	return r.Driver.Phase == corev1.PodRunning && r.BoundExecutors() == 0 && r.refusal() != ""
}

// refusal returns the scheduler's message for an unschedulable executor. It omits the part that kube-scheduler adds
// about preemption.
func (r *Run) refusal() string {
	for _, name := range slices.Sorted(maps.Keys(r.Executors)) {
		if e := r.Executors[name]; e.Node == "" && e.unschedulable != "" {
			reason, _, _ := strings.Cut(e.unschedulable, " preemption:")
			return reason
		}
	}
	return ""
}

// Places returns the number of executors on each node, such as "node-1 ×2, node-2".
func (r *Run) Places() string {
	count := map[string]int{}
	for _, e := range r.Executors {
		if e.Node != "" {
			count[e.Node]++
		}
	}
	var list []string
	for _, node := range slices.Sorted(maps.Keys(count)) {
		if n := count[node]; n > 1 {
			node += fmt.Sprintf(" ×%d", n)
		}
		list = append(list, node)
	}
	return strings.Join(list, ", ")
}

// pullError returns why an image cannot be pulled, or "".
func (r *Run) pullError() string {
	for _, name := range slices.Sorted(maps.Keys(r.Executors)) {
		if why := r.Executors[name].pullError; why != "" {
			return why
		}
	}
	return r.Driver.pullError
}

// String returns a short description of the application's state.
func (r *Run) String() string {
	d := r.Driver
	switch {
	case r.ID == "":
		return "not submitted yet"
	case d.Phase == corev1.PodSucceeded:
		return fmt.Sprintf("has finished after %d s", seconds(d.Bound, d.Ended))
	case d.Phase == corev1.PodFailed:
		return "has failed: " + cmp.Or(d.failure, "no reason given")
	case d.Node == "" && d.unschedulable == "":
		return "is submitted"
	case d.Node == "":
		return "pending: " + d.unschedulable
	case d.Phase == corev1.PodPending:
		return "driver starts on " + d.Node
	case r.Starving():
		return fmt.Sprintf("driver holds %s CPU on %s without executors: %s", r.DriverCPU.String(), d.Node, r.refusal())
	case r.BoundExecutors() >= r.Size.Executors:
		return fmt.Sprintf("runs with all executors: driver on %s, executors on %s", d.Node, r.Places())
	case r.refusal() != "":
		return fmt.Sprintf("runs with %d of %d executors: %s", r.BoundExecutors(), r.Size.Executors, r.refusal())
	}
	return "driver runs on " + d.Node // The executors are still being created.
}

func seconds(from, to time.Time) int {
	if from.IsZero() || to.IsZero() {
		return 0
	}
	return int(to.Sub(from).Seconds())
}
