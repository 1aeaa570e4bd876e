package coretest

import (
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/numa"
	"muster.sh/muster/scheduler/ordered"
)

// cycle is the kube-scheduler cycle of a released member. A member without a cycle is still held outside
// kube-scheduler's queue.
type cycle struct {
	epoch core.Epoch
	// node is the node on which the member is assumed, once the cycle has chosen one.
	node    string
	binding bool
	// waits is true while the member waits for permission to bind its volumes.
	waits bool
	// hangs is true while a slow step delays the binding of the pod: see World.Hangs.
	hangs bool
}

// Fate is the outcome of a request to bind a pod.
type Fate int

// The outcomes of a request to bind a pod.
const (
	Binds Fate = iota
	// Fails means that the API server rejects the binding.
	Fails
	// seemsToFail means that the pod is bound but the API server's response is lost.
	seemsToFail
)

// isCall reports whether a line (a message channel) carries API server calls.
func isCall(line string) bool { return len(line) > 4 && line[:4] == "api/" }

func (w *World) execute(d core.Decision) {
	switch d := d.(type) {
	case core.Release:
		w.release(d)
	case core.OpenPreBind:
		w.leave(d.Gang, d.Epoch, w.preBind)
	case core.OpenLatch:
		w.open[d.Gang] = max(w.open[d.Gang], d.Epoch)
		w.leave(d.Gang, d.Epoch, w.bind)
	case core.ShutLatch:
		w.shut[d.Gang] = max(w.shut[d.Gang], d.Epoch)
		w.leave(d.Gang, d.Epoch, func(id gang.PodID) { w.park(id, core.Parked{Reason: d.Reason}) })
	case core.CallBack:
		if c := w.cycles[d.Pod]; c != nil && c.hangs && !w.Deaf {
			w.park(d.Pod, core.Parked{Veto: true, Node: c.node, Plugin: "Test", Reason: d.Reason})
		}
	case core.StoreReservation:
		w.send("api/"+string(d.Gang), func() { w.store(d) })
	case core.DropReservation:
		w.send("api/"+string(d.Gang), func() {
			delete(w.Stored, d.Gang)
			delete(w.Leaving, d.Gang)
			delete(w.Lost, d.Gang)
			delete(w.Since, d.Gang)
		})
	case core.CheckPlan:
		w.check(d)
	case core.Evict:
		w.evict(d)
	case core.SetNotice:
		w.setNotice(d)
	case core.CancelEviction:
		delete(w.evictions, d.Pod)
	case core.RequestCapacity:
		w.send("api/ask/"+string(d.Gang), func() { w.Asked[d.Gang] = d.Lacks })
	case core.WithdrawCapacityRequest:
		w.send("api/ask/"+string(d.Gang), func() { delete(w.Asked, d.Gang) })
	case core.Explain:
		w.Verdicts[d.Gang] = append(w.Verdicts[d.Gang], d.Verdict.Code)
	}
}

func (w *World) release(d core.Release) {
	switch {
	case w.Members[d.Pod] == nil || w.Bound[d.Pod] != "":
		return // the Machine will receive an event about the pod
	case w.cycles[d.Pod] != nil:
		w.fault("%s is released, but it is not in the hold", d.Pod)
	default:
		w.cycles[d.Pod] = &cycle{epoch: d.Epoch}
		w.send("cycle/"+string(d.Pod), func() { w.schedule(d.Pod, d.Epoch) })
	}
}

// schedule simulates the kube-scheduler cycle of one released member.
func (w *World) schedule(id gang.PodID, epoch core.Epoch) {
	c, mem := w.cycles[id], w.Members[id]
	if c == nil || c.epoch != epoch || w.Dying[id] {
		return // kube-scheduler has dropped the pod
	}
	place, ok := w.Board.Placement(mem.ID)
	if !ok || place.Epoch != epoch {
		w.park(mem.ID, core.Parked{Reason: "no placement"})
		return
	}
	if place.Roams {
		place.Node = w.choose(mem, place)
	}
	if node, why := w.refuses(mem, place); why != "" {
		if place.Roams && node == place.Node {
			node = ""
		}
		w.park(mem.ID, core.Parked{
			Veto: true, Node: node, Plugin: "Test", Reason: why, Passing: w.Passing || strings.HasPrefix(why, noRoom),
			Everywhere: w.Missing != nil && w.Missing(mem) != "",
		})
		return
	}
	w.OnGPUs[id], _ = w.allocateGPUs(mem, place.Node)
	c.node = place.Node
	if place.Roams {
		w.send("ack/"+string(mem.ID), func() { w.Step(core.NodeChosen{ID: mem.ID, Epoch: epoch, Node: place.Node}) })
	}
	switch {
	case w.Claims == nil || !w.Claims(mem) || w.open[mem.Gang] == epoch:
		w.preBind(id)
	case w.shut[mem.Gang] >= epoch:
		w.park(id, core.Parked{Reason: "the latch is shut"})
	default:
		c.waits = true
		w.send("ack/"+string(id), func() { w.Step(core.AtPreBind{ID: id, Epoch: epoch}) })
	}
}

// preBind binds the volumes and resource claims of a member, if it has any. Other pods might already have taken those
// volumes or claims.
func (w *World) preBind(id gang.PodID) {
	c, mem := w.cycles[id], w.Members[id]
	if c.waits {
		c.waits = false
		w.checkAllHaveNodes(mem.Gang, c.epoch)
		if why := w.Veto; why != nil && why(mem, c.node) != "" {
			w.park(id, core.Parked{Veto: true, Node: c.node, Plugin: "Test", Reason: why(mem, c.node)})
			return
		}
	}
	if c.hangs = w.Hangs != nil && w.Hangs(mem); !c.hangs {
		w.arriveAtLatch(mem, c.epoch)
	}
}

// checkAllHaveNodes records a fault if a gang binds volumes before all of its members have a node.
func (w *World) checkAllHaveNodes(id gang.ID, epoch core.Epoch) {
	for pod, c := range w.cycles {
		if mem := w.Members[pod]; mem.Gang == id && c.epoch == epoch && c.node == "" {
			w.fault("volumes of %s are bound before %s has a node", id, pod)
		}
	}
}

// GoOn resumes the cycles that Hangs has blocked.
func (w *World) GoOn() {
	for _, id := range ordered.Keys(w.cycles) {
		if c := w.cycles[id]; c.hangs {
			c.hangs = false
			w.arriveAtLatch(w.Members[id], c.epoch)
		}
	}
	if !w.Async {
		w.DeliverAll()
	}
}

func (w *World) arriveAtLatch(mem *core.Member, epoch core.Epoch) {
	if place, ok := w.Board.Placement(mem.ID); !ok || place.Epoch != epoch {
		w.park(mem.ID, core.Parked{Reason: "the placement was taken back"})
		return
	}
	w.send("ack/"+string(mem.ID), func() { w.Step(core.AtLatch{ID: mem.ID, Epoch: epoch}) })
	switch {
	case w.open[mem.Gang] == epoch:
		w.bind(mem.ID)
	case w.shut[mem.Gang] >= epoch:
		w.park(mem.ID, core.Parked{Reason: "the latch is shut"})
	}
}

// noRoom is the prefix of the rejection reason of Muster's capacity check.
const noRoom = "no room on "

// refuses returns the node that kube-scheduler's checks reject, and the reason. The rejected node is either the
// member's planned node or a node that holds capacity for future pods of the gang.
func (w *World) refuses(mem *core.Member, place core.Placement) (node, why string) {
	if w.Missing != nil && w.Missing(mem) != "" {
		return place.Node, w.Missing(mem)
	}
	if w.Veto != nil {
		if why := w.Veto(mem, place.Node); why != "" {
			return place.Node, why
		}
	}
	if w.Conflict != nil && w.conflicts(mem, place.Node, w.placed()) {
		return place.Node, conflict
	}
	for _, name := range place.Check {
		if free, ok := w.Free(name, mem.ID); !ok || w.overdrawn(name, free) || (w.Absent != nil && w.Absent(name)) {
			return name, noRoom + name + " for members to come"
		}
	}
	return place.Node, w.refusesPlanned(mem, place.Node)
}

func (w *World) refusesPlanned(mem *core.Member, name string) string {
	node, ok := w.Nodes[name]
	if !ok || !cluster.Takes(&node, &mem.Shape) {
		return "the node does not suit"
	}
	if free, _ := w.Free(name, mem.ID); !mem.Shape.Request.Fits(free) {
		return noRoom + name
	}
	if _, fits := w.allocateGPUs(mem, name); !fits {
		return noRoom + name + " on any GPU"
	}
	if place, _ := w.Board.Placement(mem.ID); place.Roams && w.unaligned(mem, name) {
		return noRoom + name + " in any zone"
	}
	for _, p := range w.On(name) {
		if p.ID != mem.ID && slices.ContainsFunc(p.HostPorts, func(port string) bool { return slices.Contains(mem.Shape.HostPorts, port) }) {
			return "a host port is in use"
		}
	}
	return ""
}

// choose returns the first node that accepts a member that may choose its own node. If all nodes reject the member,
// choose returns the planned node.
func (w *World) choose(mem *core.Member, place core.Placement) string {
	for _, name := range ordered.Keys(w.Nodes) {
		at := place
		at.Node = name
		if slices.Contains(place.Except, name) || place.Within != nil && !slices.Contains(place.Within, name) {
			continue
		}
		if _, why := w.refuses(mem, at); why == "" {
			return name
		}
	}
	return place.Node
}

// unaligned reports whether Muster's NUMA check predicts that a node's kubelet would reject a member that chooses its
// own node.
func (w *World) unaligned(mem *core.Member, node string) bool {
	z := w.Board.Zones(node)
	if z == nil || mem.Shape.Aligned == nil {
		return false
	}
	var beside []*numa.Demand
	here := map[gang.PodID]bool{}
	for _, p := range w.On(node) {
		here[p.ID] = true
		if _, known := slices.BinarySearch(z.Pods, p.ID); p.Aligned != nil && p.ID != mem.ID && !known && z.Held[p.ID] == nil {
			beside = append(beside, p.Aligned)
		}
	}
	place, _ := w.Board.Placement(mem.ID)
	return !z.Takes(mem.Shape.Aligned, beside, func(id gang.PodID) bool {
		other, _ := w.Board.Placement(id)
		return id == mem.ID || !here[id] && other.Roams && other.Gang == place.Gang
	})
}

// overdrawn reports whether a node is overcommitted in a resource that is reserved on it.
func (w *World) overdrawn(node string, free resource.Vector) bool {
	on := w.On(node)
	return slices.ContainsFunc(w.Board.Held(node), func(h core.Held) bool {
		less := false
		if slices.ContainsFunc(on, func(p cluster.Pod) bool { return p.ID == h.Claimant }) {
			return false
		}
		h.Request.Each(func(name string, _ int64) { less = less || free.Get(name) < 0 })
		return less
	})
}

// Free returns the capacity that kube-scheduler sees on a node for a pod: allocatable minus bound pods, assumed pods
// and the slots of other pods.
func (w *World) Free(node string, pod gang.PodID) (resource.Vector, bool) {
	n, ok := w.Nodes[node]
	if !ok {
		return resource.Vector{}, false
	}
	free, here := n.Allocatable, map[gang.PodID]bool{pod: true}
	for _, p := range w.On(node) {
		free, here[p.ID] = free.Sub(p.Request), true
	}
	place, _ := w.Board.Placement(pod)
	for _, h := range w.Board.Held(node) {
		if !here[h.Claimant] && !w.yields(h, place) {
			free = free.Sub(h.Request)
		}
	}
	return free, true
}

// yields reports whether capacity is held for a member that may choose another node and belongs to the same gang as
// place.
func (w *World) yields(h core.Held, place core.Placement) bool {
	other, _ := w.Board.Placement(h.Claimant)
	return other.Roams && h.Gang == place.Gang
}

// On returns the pods that are bound or assumed on a node, in no order.
func (w *World) On(node string) []cluster.Pod {
	var out []cluster.Pod
	for id, mem := range w.Members {
		on := w.Bound[id]
		if c := w.cycles[id]; on == "" && c != nil {
			on = c.node
		}
		if on == node {
			out = append(out, cluster.Pod{
				ID: id, Node: node, Request: mem.Shape.Request, HostPorts: mem.Shape.HostPorts, Aligned: mem.Shape.Aligned, Gang: mem.Gang,
				GPUs: mem.Shape.GPUs,
			})
		}
	}
	for _, others := range []map[gang.PodID]cluster.Pod{w.Others, w.assumed} {
		for _, p := range others {
			if p.Node == node {
				out = append(out, p)
			}
		}
	}
	return out
}

// leave calls f for each member of a gang that waits for permission to be bound.
func (w *World) leave(id gang.ID, epoch core.Epoch, f func(gang.PodID)) {
	for _, pod := range ordered.Keys(w.cycles) {
		if c := w.cycles[pod]; c.node != "" && !c.hangs && !c.binding && c.epoch == epoch && w.Members[pod].Gang == id {
			f(pod)
		}
	}
}

// park takes a member out of kube-scheduler and holds it until it is released again.
func (w *World) park(id gang.PodID, p core.Parked) {
	p.ID, p.Epoch = id, w.cycles[id].epoch
	delete(w.cycles, id)
	w.send("ack/"+string(id), func() { w.Step(p) })
}

// bind sends the request to bind a member to the API server.
func (w *World) bind(id gang.PodID) {
	c := w.cycles[id]
	if c.binding = true; c.waits {
		w.fault("%s is bound before its volumes", id)
	}
	w.send("bind/"+string(id), func() {
		if w.cycles[id] != c {
			return // the pod was bound or deleted in the meantime
		}
		fate := Binds
		if w.Fate != nil {
			fate = w.Fate(id, c.node)
		}
		switch p, ok := w.Board.Placement(id); {
		case !ok || (p.Node != c.node && !p.Roams) || p.Epoch != c.epoch:
			w.park(id, core.Parked{Reason: "the placement was taken back"})
		case fate == Fails || w.Dying[id]:
			w.park(id, core.Parked{BindFailed: true, Node: c.node, Plugin: "Bind", Reason: "conflict"})
		case fate == seemsToFail:
			w.park(id, core.Parked{BindFailed: true, Node: c.node, Plugin: "Bind", Reason: "timeout"})
			w.BindOutside(id, c.node)
		default:
			w.BindOutside(id, c.node)
		}
	})
}

// bindLate applies a binding that a previous scheduler process requested.
func (w *World) bindLate(id gang.PodID, node string) {
	if w.Members[id] != nil && w.Bound[id] == "" && !w.Dying[id] {
		w.BindOutside(id, node)
	}
}

func (w *World) store(d core.StoreReservation) {
	err := ""
	if w.StoreFails != nil {
		err = w.StoreFails(d.Gang)
	}
	if err == "" {
		w.Stored[d.Gang], w.Leaving[d.Gang], w.Lost[d.Gang], w.Since[d.Gang] = d.Slots, d.Leaving, d.Lost, d.Since
	}
	if d.Epoch != 0 {
		w.send("store/"+string(d.Gang), func() { w.Step(core.ReservationStored{Gang: d.Gang, Epoch: d.Epoch, Err: err}) })
	}
}

// Single schedules a Muster pod that belongs to no gang onto a node that currently has capacity for it. The pod is
// first assumed on the node, and is bound later with the given outcome.
func (w *World) Single(name, node string, request resource.Vector, fate Fate) {
	pod := cluster.Pod{ID: gang.PodID(name), Namespace: "default", Name: name, Node: node, Request: request}
	w.assumed[pod.ID] = pod
	w.send("single/"+name, func() {
		w.Step(core.Assumed{Pod: pod})
		w.send("bind/"+name, func() { w.bindSingle(pod, fate) })
	})
	if !w.Async {
		w.DeliverAll()
	}
}

func (w *World) bindSingle(pod cluster.Pod, fate Fate) {
	if _, exists := w.assumed[pod.ID]; !exists {
		fate = Fails // the pod was deleted in the meantime
	}
	delete(w.assumed, pod.ID)
	if fate != Binds {
		w.send("ack/"+string(pod.ID), func() { w.Step(core.AssumeReverted{ID: pod.ID}) })
	}
	if fate != Fails {
		w.Others[pod.ID] = pod
		w.send("pod/"+string(pod.ID), func() { w.Step(core.PodSet{Pod: pod}) })
	}
}
