package run

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/klog/v2"
	fwk "k8s.io/kube-scheduler/framework"
	kubescheduler "k8s.io/kubernetes/pkg/scheduler"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/names"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/hold"
	"muster.sh/muster/scheduler/plugin"
)

// failures handles pods whose scheduling or binding cycle has failed. kube-scheduler's own handler writes an event and
// a status for each pod, in the scheduling goroutine. For a rejected gang, that handler would send dozens of writes for
// a single cause. Gang members therefore return to Muster's hold queue instead, and the reason is reported to the
// decision loop.
type failures struct {
	// running ends when the scheduler stops. The context of a failure ends with its scheduling cycle.
	running   context.Context
	stock     kubescheduler.FailureHandlerFn
	member    func(*v1.Pod) bool
	queue     *hold.Queue
	placement func(gang.PodID) (core.Placement, bool)
	pod       func(gang.PodID) *v1.Pod
	post      func(core.Event)
	vetoed    func(plugin string)
	after     func(time.Duration, func()) *time.Timer
}

func (f *failures) handle(
	ctx context.Context, profile framework.Framework, info *framework.QueuedPodInfo,
	status *fwk.Status, nominating *fwk.NominatingInfo, start time.Time,
) {
	pod := info.Pod
	if !f.member(pod) {
		f.stock(ctx, profile, info, status, nominating, start)
		return
	}
	logger := klog.FromContext(ctx)
	id := gang.PodID(pod.UID)
	place, _ := f.placement(id)
	epoch, parked := f.queue.Park(ctx, pod)
	if !parked {
		logger.V(2).Info("The cycle of a pod that is no longer a member has ended", "pod", klog.KObj(pod), "reason", status.Message())
		return
	}
	e := explainFailure(ctx, status, place)
	e.ID, e.Epoch = id, epoch
	if e.Veto {
		f.vetoed(e.Plugin)
	}
	logger.V(2).Info("A member is back in the hold", "pod", klog.KObj(pod), "gang", place.Gang, "epoch", epoch,
		"node", e.Node, "veto", e.Veto, "bindFailed", e.BindFailed, "plugin", e.Plugin, "reason", e.Reason)
	if fit := (*framework.FitError)(nil); errors.As(status.AsError(), &fit) && fit.Diagnosis.UnschedulablePlugins.Has(names.DynamicResources) {
		go func() {
			claims := profile.SharedDRAManager().ResourceClaims()
			if awaitAllocation(f.running, claims, pod) || f.awaitDeallocation(f.running, claims, place.Node) {
				e.Passing, e.ClaimChanged = true, true
			}
			f.report(e, place)
		}()
		return
	}
	f.report(e, place)
}

func (f *failures) report(e core.Parked, place core.Placement) {
	if place.Roams && e.Passing && !e.ClaimChanged || !place.Roams && slices.Contains(readPodCache, e.Plugin) {
		f.after(cacheLag, func() { f.post(e) })
		return
	}
	f.post(e)
}

// readPodCache lists the plugins that can reject a planned node because kube-scheduler's cache still contains a pod
// that has ended. Such a rejection is reported to the decision loop only after cacheLag, and the pod's capacity stays
// reserved until then. Without that delay, all retries would fail at once, and another gang would get the capacity.
var readPodCache = []string{names.NodeResourcesFit, names.NodePorts, plugin.Name}

const cacheLag = 100 * time.Millisecond

// planned lists the kube-scheduler plugins whose checks Muster's planner also performs. These plugins reject a planned
// node only while kube-scheduler or the planner has not yet seen a change to a pod or a node.
var planned = []string{plugin.Name, names.NodeResourcesFit, names.NodePorts, names.NodeUnschedulable, names.TaintToleration}

// explainFailure converts the failed scheduling status of a gang member into a core.Parked event. The event records the
// plugin, the node, and whether the failure was a rejection by a plugin or another error.
func explainFailure(ctx context.Context, status *fwk.Status, place core.Placement) core.Parked {
	err := status.AsError()
	fit := (*framework.FitError)(nil)
	if errors.As(err, &fit) {
		// A PreFilter rejection applies to all nodes, including the planned node.
		if on := fit.Diagnosis.NodeToStatus.Get(place.Node); on != nil {
			status, err = on, on.AsError()
		}
	}
	e := core.Parked{Veto: true, Node: place.Node, Plugin: status.Plugin(), Reason: status.Message()}
	r := (*plugin.Refusal)(nil)
	switch {
	case errors.As(err, &r):
		e.Plugin, e.Reason, e.BindFailed, e.ClaimChanged = plugin.Name, r.Reason, r.BindFailed, r.ClaimChanged
		e.Veto = !r.Stale && !r.BindFailed
		if r.Node != "" {
			e.Node = r.Node
		}
	case place.Roams && fit != nil:
		// This pod was not restricted to a planned node, so kube-scheduler tried all nodes.
		e.Node, e.Plugin, e.Reason = "", strings.Join(sets.List(fit.Diagnosis.UnschedulablePlugins), ", "), reasonOf(&fit.Diagnosis)
		e.Everywhere = fit.Diagnosis.PreFilterMsg != "" && !fit.Diagnosis.UnschedulablePlugins.Has(plugin.Name)
	}
	if e.Reason == "" && err != nil {
		e.Reason = err.Error()
	}
	if e.Plugin == "" {
		e.Plugin = pluginIn(e.Reason)
	}
	// For a pod that tried all nodes, only status describes the planned node.
	e.Passing = e.Veto && (slices.Contains(planned, e.Plugin) || slices.Contains(planned, status.Plugin()))
	if ctx.Err() != nil {
		// The scheduler is stopping, so the node is not at fault.
		e.Veto = false
	}
	return e
}

// reasonOf returns the reasons why no node accepts a pod, most common first. It omits the result of preemption, which
// does not apply to gang members.
func reasonOf(d *framework.Diagnosis) string {
	if d.PreFilterMsg != "" {
		return d.PreFilterMsg
	}
	nodes := map[string]int{}
	d.NodeToStatus.ForEachExplicitNode(func(_ string, status *fwk.Status) {
		for _, reason := range status.Reasons() {
			nodes[reason]++
		}
	})
	return strings.Join(slices.SortedFunc(maps.Keys(nodes), func(a, b string) int {
		return cmp.Or(nodes[b]-nodes[a], strings.Compare(a, b))
	}), ", ")
}

// inMessage extracts the plugin name from an error message of kube-scheduler's framework. The framework provides the
// name only in the message.
var inMessage = regexp.MustCompile(`^running (?:\w+ plugin )?"([^"]+)"`)

func pluginIn(message string) string {
	if m := inMessage.FindStringSubmatch(message); m != nil {
		return m[1]
	}
	return "kube-scheduler"
}
