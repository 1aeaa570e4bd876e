package coretest

import (
	"fmt"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/ordered"
)

// NodeEvent returns the event for a ready node with the given cores and GiB of memory.
func NodeEvent(name string, cores, gib int64) core.NodeSet {
	return core.NodeSet{Node: cluster.Node{
		Name: name, Ready: true,
		Allocatable: resource.Vector{MilliCPU: cores * 1000, Memory: gib << 30, Pods: 110},
	}}
}

// Cluster returns a world with the given number of identical nodes, each with 64 GiB. The world's Machine has already
// received Synced.
func Cluster(nodes int, cores int64) *World {
	w := New()
	for i := range nodes {
		w.Node(fmt.Sprintf("n%d", i), cores, 64)
	}
	w.Send(core.Synced{})
	return w
}

// Node adds a node with the given cores and GiB of memory.
func (w *World) Node(name string, cores, gib int64) { w.SetNode(NodeEvent(name, cores, gib).Node) }

// SetNode adds or changes a node.
func (w *World) SetNode(n cluster.Node) {
	w.Nodes[n.Name] = n
	w.post("node/"+n.Name, core.NodeSet{Node: n})
}

// SendNodes reports all nodes again, in one event.
func (w *World) SendNodes() {
	w.DeliverAll()
	var e core.NodesSet
	for _, name := range ordered.Keys(w.Nodes) {
		e.Nodes = append(e.Nodes, w.Nodes[name])
	}
	w.Step(e)
}

// RemoveNode removes a node. The node's pods stay until the test ends them.
func (w *World) RemoveNode(name string) {
	delete(w.Nodes, name)
	w.post("node/"+name, core.NodeGone{Name: name})
}

// Declare creates or updates a gang.
func (w *World) Declare(g gang.Gang) {
	w.Gangs[g.ID] = g
	delete(w.Refused, g.ID)
	w.post("gang/"+string(g.ID), core.GangSet{Gang: g})
}

// Refuse reports that a gang's current declaration is invalid.
func (w *World) Refuse(g gang.Gang, why string) {
	delete(w.Gangs, g.ID)
	w.Refused[g.ID] = core.GangRefused{
		ID: g.ID, Owner: g.Owner, Created: g.Created,
		Verdict: gang.Verdict{Code: gang.Refused, Detail: why},
	}
	w.post("gang/"+string(g.ID), w.Refused[g.ID])
}

// Replace creates a gang that is the successor of another gang.
func (w *World) Replace(id gang.ID, g gang.Gang) {
	w.Gangs[g.ID] = g
	delete(w.Gangs, id)
	w.post("gang/"+string(id), core.GangSet{Gang: g, Replaces: id})
}

// Remove deletes a gang. The gang's pods stay until the test ends them.
func (w *World) Remove(id gang.ID) {
	delete(w.Gangs, id)
	delete(w.Refused, id)
	w.post("gang/"+string(id), core.GangGone{ID: id})
}

// App advances the clock by one second, declares a Spark application and creates its driver.
func (w *World) App(name string, executors int, shape gang.Shape) gang.ID {
	g := gangtest.Spark(name, executors, shape)
	w.Now = w.Now.Add(time.Second)
	g.Created = w.Now
	w.Declare(g)
	w.Pod(g.ID, "driver", name+"-driver", shape)
	return g.ID
}

// Group declares a PodGroup and creates its members at the current time.
func (w *World) Group(name string, members int, shape gang.Shape) gang.ID {
	g := gangtest.Group(name, members)
	g.Created = w.Now
	w.Declare(g)
	for i := range members {
		w.Pod(g.ID, "", fmt.Sprintf("%s-%d", name, i), shape)
	}
	return g.ID
}

// Pod creates a member; its name is its UID.
func (w *World) Pod(id gang.ID, role, name string, shape gang.Shape) {
	pod := gang.PodID(name)
	w.Members[pod] = &core.Member{
		ID: pod, Namespace: "default", Name: name, Gang: id, Role: role, Shape: shape, Created: w.Now,
	}
	w.post("pod/"+name, w.PodEvent(pod))
}

// SendPod sends the current state of a member after the test has changed it.
func (w *World) SendPod(id gang.PodID) { w.post("pod/"+string(id), w.PodEvent(id)) }

// Other adds a bound pod that belongs to no gang.
func (w *World) Other(name, node string, request resource.Vector) {
	pod := cluster.Pod{ID: gang.PodID(name), Namespace: "default", Name: name, Node: node, Request: request}
	w.Others[pod.ID] = pod
	w.post("pod/"+name, core.PodSet{Pod: pod})
}

// Terminate starts the deletion of a member. If the member is unbound, it is ignored from then on.
func (w *World) Terminate(name string) {
	w.Dying[gang.PodID(name)] = true
	w.post("pod/"+name, w.PodEvent(gang.PodID(name)))
}

// BindOutside binds a member without involving the Machine.
func (w *World) BindOutside(id gang.PodID, node string) {
	delete(w.cycles, id)
	w.Bound[id], w.Members[id].Bound = node, w.Now
	w.post("pod/"+string(id), w.PodEvent(id))
}

// End ends a pod.
func (w *World) End(name string, end core.End) {
	id := gang.PodID(name)
	delete(w.Members, id)
	delete(w.Bound, id)
	delete(w.Dying, id)
	delete(w.Started, id)
	delete(w.Others, id)
	delete(w.cycles, id)
	delete(w.assumed, id)
	delete(w.evictions, id)
	w.post("pod/"+name, core.PodGone{ID: id, End: end})
}

// PodEvent returns the event that the source would send for a member's current state.
func (w *World) PodEvent(id gang.PodID) core.PodSet {
	mem := *w.Members[id]
	return core.PodSet{
		Pod: cluster.Pod{
			ID: id, Namespace: mem.Namespace, Name: mem.Name, Node: w.Bound[id],
			Request: mem.Shape.Request, HostPorts: mem.Shape.HostPorts, Gang: mem.Gang,
			Aligned: mem.Shape.Aligned, Started: w.Started[id], GPUs: mem.Shape.GPUs, OnGPUs: w.OnGPUs[id],
		},
		Member:      &mem,
		Terminating: w.Dying[id],
	}
}

// Crash kills and restarts the scheduler. All messages in transit are lost, except the API server calls for which keep
// returns true. The test must then send the existing objects to the new Machine.
func (w *World) Crash(keep func(line string) bool) {
	old, cycles, assumed, evictions := w.flights, w.cycles, w.assumed, w.evictions
	w.Learned, _ = w.Machine.Learned(0)
	w.flights = nil
	w.start()
	for _, f := range old {
		if isCall(f.line) && keep(f.line) {
			f.land()
		}
	}
	w.flights = nil
	for _, id := range ordered.Keys(cycles) {
		if c := cycles[id]; c.binding && keep("late/"+string(id)) {
			w.send("late/"+string(id), func() { w.bindLate(id, c.node) })
		}
	}
	for _, id := range ordered.Keys(evictions) {
		if !evictions[id].refused && keep("late/"+string(id)) {
			w.send("late/"+string(id), func() { w.evictLate(id) })
		}
	}
	for _, id := range ordered.Keys(assumed) {
		if keep("late/" + string(id)) {
			w.send("late/"+string(id), func() { w.Other(string(id), assumed[id].Node, assumed[id].Request) })
		}
	}
}

// Restart crashes the scheduler, drops all messages in transit, and sends the existing objects to the new Machine,
// ordered by kind and name.
func (w *World) Restart() {
	learned, _ := w.Machine.Learned(0)
	w.RestartWith(learned)
	w.DeliverAll()
}

// RestartWith is like Restart, but the new Machine finds the given state instead of the latest one, and its first messages
// stay in transit.
func (w *World) RestartWith(stored core.RunsLearned) {
	w.Crash(func(string) bool { return false })
	w.Learned = stored
	for _, e := range append(w.Existing(), core.Synced{}) {
		w.Step(e)
	}
}

// Existing returns the events that the sources send at startup.
func (w *World) Existing() []core.Event {
	var out []core.Event
	for _, name := range ordered.Keys(w.Nodes) {
		out = append(out, core.NodeSet{Node: w.Nodes[name]})
	}
	for _, name := range ordered.Keys(w.Budgets) {
		out = append(out, core.BudgetSet{Name: name, Allowed: w.Budgets[name]})
	}
	for _, name := range ordered.Keys(w.Queues) {
		out = append(out, core.QueueSet{Queue: w.Queues[name]})
	}
	for _, name := range ordered.Keys(w.Homes) {
		out = append(out, core.NamespaceSet{Name: name, Queue: w.Homes[name]})
	}
	if w.Windows != nil {
		out = append(out, core.WindowsSet{Windows: w.Windows})
	}
	if w.hours != nil {
		out = append(out, core.HoursSpent{ByQueue: w.hours})
	}
	if !w.Learned.IsEmpty() {
		out = append(out, w.Learned)
	}
	for _, r := range w.Ran {
		out = append(out, r)
	}
	for _, id := range ordered.Keys(w.Gangs) {
		out = append(out, core.GangSet{Gang: w.Gangs[id]})
	}
	for _, id := range ordered.Keys(w.Refused) {
		out = append(out, w.Refused[id])
	}
	for _, id := range ordered.Keys(w.Members) {
		out = append(out, w.PodEvent(id))
	}
	for _, id := range ordered.Keys(w.Others) {
		out = append(out, core.PodSet{Pod: w.Others[id]})
	}
	for _, name := range ordered.Keys(w.Nodes) {
		if w.Nodes[name].NUMA != nil {
			out = append(out, core.ZonesReported{Node: name, Report: w.report(name)})
		}
	}
	for _, id := range ordered.Keys(w.Stored) {
		g, declared := w.Gangs[id]
		if !declared {
			delete(w.Stored, id) // its owner is gone
			delete(w.Leaving, id)
			delete(w.Lost, id)
			delete(w.Since, id)
			continue
		}
		out = append(out, core.ReservationFound{
			Gang: id, Owner: g.Owner, Slots: w.Stored[id], Leaving: w.Leaving[id], Lost: w.Lost[id], Since: w.Since[id],
		})
	}
	for _, id := range ordered.Keys(w.Asked) {
		out = append(out, core.CapacityRequestFound{Gang: id})
	}
	return out
}
