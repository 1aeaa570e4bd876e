// Package plugin is Muster's kube-scheduler plugin, with one file per extension point. The plugin makes no placement
// decisions itself. It reads placements and reserved capacity from the Board, and reports its observations to the
// scheduler's event loop. Every scheduler profile includes the plugin, so that no pod takes capacity that is reserved
// for another pod.
package plugin

import (
	"context"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/defaultbinder"
	frameworkruntime "k8s.io/kubernetes/pkg/scheduler/framework/runtime"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/numa"
)

// Name is the plugin's name in profiles and messages.
const Name = "Muster"

// Board is the plugin's read-only view of the planned pod placements and the reserved capacity. core.Board implements
// this interface.
type Board interface {
	// Held returns the capacity that is reserved on a node.
	Held(node string) []core.Held
	// Placement returns where a member may run.
	Placement(pod gang.PodID) (core.Placement, bool)
	// Zones returns the state of a node's NUMA zones, or nil.
	Zones(node string) *core.Zones
	// IsHeldBack reports whether a node must first be offered to gangs that have lost members.
	IsHeldBack(node string) bool
	// WindowOn returns the name of a window that is active on a node, or "".
	WindowOn(node string) string
}

// Options holds the plugin's dependencies.
type Options struct {
	Board Board
	// Member reports whether a pod belongs to a gang.
	Member func(*v1.Pod) bool
	// Aligned returns a pod's demand for NUMA-aligned resources, or nil if it has none.
	Aligned func(*v1.Pod) *numa.Demand
	// Post sends an event to the scheduler's event loop. It must not block.
	Post  func(core.Event)
	Latch *Latch
	// Contention records the nodes on which pods were rejected because of reserved capacity.
	Contention *Contention
}

// Plugin is the plugin instance of one profile.
type Plugin struct {
	Options
	handle   fwk.Handle
	arrivals *arrivals
	binder   fwk.BindPlugin // kube-scheduler's default binder, for pods outside gangs
}

var (
	_ fwk.PreEnqueuePlugin  = (*Plugin)(nil)
	_ fwk.PreFilterPlugin   = (*Plugin)(nil)
	_ fwk.FilterPlugin      = (*Plugin)(nil)
	_ fwk.ReservePlugin     = (*Plugin)(nil)
	_ fwk.BindPlugin        = (*Plugin)(nil)
	_ fwk.SignPlugin        = (*Plugin)(nil)
	_ fwk.EnqueueExtensions = (*Plugin)(nil)
)

// Factory returns the factory with which kube-scheduler creates the plugin for each profile.
func Factory(o Options) frameworkruntime.PluginFactory {
	arrived := newArrivals() // shared by all profiles, because they share the nodes
	return func(ctx context.Context, _ runtime.Object, handle fwk.Handle) (fwk.Plugin, error) {
		binder, err := defaultbinder.New(ctx, nil, handle)
		if err != nil {
			return nil, err
		}
		return &Plugin{Options: o, handle: handle, arrivals: arrived, binder: binder.(fwk.BindPlugin)}, nil
	}
}

// Name returns the plugin's name.
func (*Plugin) Name() string { return Name }

// cycle is the plugin's state for one scheduling cycle.
type cycle struct {
	// place is nil if the pod is not a gang member.
	place *core.Placement
	ask   podRequest
	// aligned is the pod's demand for NUMA-aligned resources, or nil if it has none.
	aligned *numa.Demand
	// refused is true if this plugin's PreFilter ended the cycle before the PreFilter of other plugins ran.
	refused bool
}

// Clone returns the cycle itself, because it is immutable.
func (c *cycle) Clone() fwk.StateData { return c }

const cycleKey fwk.StateKey = Name

func cycleOf(state fwk.CycleState) (*cycle, error) {
	data, err := state.Read(cycleKey)
	if err != nil {
		return nil, err
	}
	return data.(*cycle), nil
}

func idOf(pod *v1.Pod) gang.PodID { return gang.PodID(pod.UID) }
