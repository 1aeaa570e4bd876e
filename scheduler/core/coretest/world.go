// Package coretest simulates the environment of a core.Machine: kube-scheduler, the API server, the event sources and
// the Spark driver. By default, messages between them arrive immediately and in order, but a test can control when each
// message arrives.
package coretest

import (
	"fmt"
	"reflect"
	"time"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// World holds the actual state of the simulated cluster, which the Machine learns through events.
type World struct {
	Machine *core.Machine
	Board   *core.Board
	Options core.Options
	Now     time.Time
	Synced  bool

	Nodes map[string]cluster.Node
	// Gangs holds the declared gangs, and Refused holds the gangs whose declaration is invalid.
	Gangs   map[gang.ID]gang.Gang
	Refused map[gang.ID]core.GangRefused
	// Members holds the existing members, Bound the nodes of bound members, and Dying the terminating members.
	Members map[gang.PodID]*core.Member
	Bound   map[gang.PodID]string
	Dying   map[gang.PodID]bool
	// Started holds the members that were reported as admitted by their kubelet.
	Started map[gang.PodID]bool
	// Others are bound pods that belong to no gang.
	Others map[gang.PodID]cluster.Pod
	// OnGPUs holds the memory that the shares of each member got on each GPU in its last cycle.
	OnGPUs map[gang.PodID]map[string]int64
	// Budgets holds the number of evictions that each disruption budget still allows.
	Budgets map[string]int
	// Queues holds the declared queues, and Homes the default queue of each namespace.
	Queues map[string]queue.Spec
	Homes  map[string]string
	// Learned is the runtime history of the previous scheduler. Ran holds the finished runs whose pods still exist.
	Learned core.RunsLearned
	Ran     []core.PastRun
	// Stored holds the stored reservations. Leaving marks the gangs that are being evicted, and Lost counts each gang's
	// lost members.
	Stored  map[gang.ID][]core.ReservedSlot
	Leaving map[gang.ID]bool
	Lost    map[gang.ID]int
	// Since is the time at which each gang's eviction began, or at which disruption budgets began to block the gang.
	Since map[gang.ID]time.Time
	// Asked is the capacity that is requested from autoscalers.
	Asked map[gang.ID][]core.Lack

	// Log holds every event and decision, one per line, unless NoLog is set.
	Log   []string
	NoLog bool
	// Seen counts events by kind.
	Seen map[string]int
	// Verdicts holds the verdict codes that were published, by gang.
	Verdicts map[gang.ID][]gang.Code
	// Faults lists the Machine's violations of its contract.
	Faults []string

	// Async keeps all messages in transit until the test delivers them.
	Async bool
	// Observe, if set, is called after each step.
	Observe func(core.Stamped, []core.Decision)
	// Again, if set, reports whether an event is delivered twice.
	Again func(core.Event) bool
	// Veto, if set, returns why a member's scheduling cycle rejects a node.
	Veto func(m *core.Member, node string) string
	// Missing, if set, returns why the filters reject a member before they look at any node.
	Missing func(m *core.Member) string
	// Conflict, if set, reports whether a filter keeps two members from running on these nodes together.
	Conflict func(a, b *core.Member, nodeOfA, nodeOfB string) bool
	// Passing marks all node rejections (vetoes) as transient, like the rejections from Muster's capacity check.
	Passing bool
	// Absent, if set, reports whether kube-scheduler's cache lacks the capacity that a node holds for expected members.
	Absent func(node string) bool
	// StoreFails, if set, returns why a reservation cannot be stored.
	StoreFails func(id gang.ID) string
	// Budget, if set, returns why a member cannot be evicted, and whether a retry can succeed.
	Budget func(id gang.PodID) (why string, again bool)
	// Claims, if set, reports whether a member has volumes or resource claims that must be bound before the pod.
	Claims func(m *core.Member) bool
	// Hangs, if set, reports whether a slow step, such as volume binding, blocks the binding of a member. The member
	// stays blocked until the test calls GoOn or the Machine issues a CallBack. If Deaf is set, CallBack has no effect.
	Hangs func(m *core.Member) bool
	Deaf  bool
	// Fate, if set, returns the outcome of a request to bind a pod.
	Fate func(id gang.PodID, node string) Fate

	flights  []flight
	kubelets map[string]*kubelet
	cycles   map[gang.PodID]*cycle
	// assumed holds the pods that belong to no gang and are being bound.
	assumed map[gang.PodID]cluster.Pod
	// evictions holds the ordered evictions of members that still exist.
	evictions map[gang.PodID]*eviction
	open      map[gang.ID]core.Epoch
	shut      map[gang.ID]core.Epoch
	hours     map[string]float64
	// Windows holds the windows of the last call of SetWindows.
	Windows []window.Window
}

// New returns a world whose Machine has not received any event.
func New() *World { return NewWith(core.DefaultOptions()) }

// NewWith is like New, with the given options.
func NewWith(o core.Options) *World {
	w := &World{
		Options: o, Now: gangtest.Epoch0,
		Nodes: map[string]cluster.Node{}, Gangs: map[gang.ID]gang.Gang{}, Refused: map[gang.ID]core.GangRefused{},
		Members: map[gang.PodID]*core.Member{}, Bound: map[gang.PodID]string{}, Dying: map[gang.PodID]bool{},
		Started: map[gang.PodID]bool{}, kubelets: map[string]*kubelet{},
		OnGPUs: map[gang.PodID]map[string]int64{},
		Others: map[gang.PodID]cluster.Pod{}, Stored: map[gang.ID][]core.ReservedSlot{},
		Leaving: map[gang.ID]bool{}, Lost: map[gang.ID]int{}, Since: map[gang.ID]time.Time{},
		Asked: map[gang.ID][]core.Lack{}, Budgets: map[string]int{}, Queues: map[string]queue.Spec{}, Homes: map[string]string{},
		Seen: map[string]int{}, Verdicts: map[gang.ID][]gang.Code{},
	}
	w.start()
	return w
}

// start creates a new Machine and a new fake kube-scheduler.
func (w *World) start() {
	w.Machine = core.NewMachine(w.Options)
	w.Board = &core.Board{}
	w.Synced = false
	w.evictions = map[gang.PodID]*eviction{}
	w.cycles, w.assumed = map[gang.PodID]*cycle{}, map[gang.PodID]cluster.Pod{}
	w.open, w.shut = map[gang.ID]core.Epoch{}, map[gang.ID]core.Epoch{}
}

// Step passes one event to the Machine and starts to execute the resulting decisions.
func (w *World) Step(e core.Event) []core.Decision {
	w.logf("  %T%+v", e, e)
	w.Seen[reflect.TypeOf(e).Name()]++
	if _, ok := e.(core.Synced); ok {
		w.Synced = true
	}
	out := w.Machine.Step(w.Now, e)
	w.Machine.Publish(w.Board)
	for _, d := range out {
		w.logf("→ %T%+v", d, d)
	}
	if w.Observe != nil {
		w.Observe(core.Stamped{At: w.Now, Event: e}, out)
	}
	for _, d := range out {
		w.execute(d)
	}
	if at, due := w.Machine.NextDeadline(); due && w.Synced && !at.After(w.Now) { // the step left work for the next step
		w.send("clock", func() { w.Step(core.Tick{}) })
	}
	return out
}

func (w *World) logf(format string, args ...any) {
	if !w.NoLog {
		w.Log = append(w.Log, fmt.Sprintf(format, args...))
	}
}

func (w *World) fault(format string, args ...any) {
	w.Faults = append(w.Faults, fmt.Sprintf(format, args...))
}

// Send sends events to the Machine and, unless the world is Async, delivers all resulting messages.
func (w *World) Send(events ...core.Event) {
	for _, e := range events {
		w.post("test", e)
	}
}

// Pass advances the clock and sends a Tick.
func (w *World) Pass(d time.Duration) {
	w.Now = w.Now.Add(d)
	w.Send(core.Tick{})
}

// BoundOf counts the bound members of a gang.
func (w *World) BoundOf(id gang.ID) int {
	n := 0
	for pod := range w.Bound {
		if w.Members[pod].Gang == id {
			n++
		}
	}
	return n
}
