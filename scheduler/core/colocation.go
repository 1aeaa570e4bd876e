package core

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// ClassGrant is the workload class that a queue grants to a pod. An empty Class is the standard class.
type ClassGrant struct {
	Queue, Class string
	// ChargedTo is the queue that pays for the pod. It differs from Queue if the namespace has lost its access to that queue.
	ChargedTo string
}

// ClassGrants returns the grant of each bound member whose gang is declared. For the other pods, the entry has no Queue.
func (m *Machine) ClassGrants(pods []gang.PodID) []ClassGrant {
	grants := make([]ClassGrant, len(pods))
	for i, id := range pods {
		if mem := m.members[id]; mem != nil && m.groups[mem.Gang] != nil && m.groups[mem.Gang].declared {
			g := m.groups[mem.Gang]
			name := m.queues.Charged(g.queueName(), g.decl.Owner.Namespace)
			grants[i] = ClassGrant{name, m.queues.Class(name), m.queues.ChargedTo(mem.Gang)}
		}
	}
	return grants
}

// withLentCapacity restricts the nodes that a member may choose to those with enough lent capacity, which kube-scheduler
// cannot check. A nil list means all nodes.
func withLentCapacity(book *ledger.Book, s *ledger.Slot, within []string) []string {
	if !s.Shape.Request.HasLent() {
		return within
	}
	nodes := []string{s.Node}
	book.Read(func(v cluster.View) {
		for i := range v.Rows {
			row := &v.Rows[i]
			_, listed := slices.BinarySearch(within, row.Node.Name)
			if (within == nil || listed) && row.Node.Name != s.Node && s.Shape.Request.Fits(row.Free) {
				nodes = append(nodes, row.Node.Name)
			}
		}
	})
	slices.Sort(nodes)
	return nodes
}

// usesLent reports whether a request includes lent capacity.
func usesLent(r planner.Request) bool {
	return slices.ContainsFunc(r.Wants, func(w planner.Want) bool { return w.Shape.Request.HasLent() })
}

// whyNotLent returns the cause for a request that does not fit the empty cluster, if waiting for idle services cannot help.
func whyNotLent(empty cluster.View, r planner.Request) gang.Words {
	if !usesLent(r) || len(empty.Rows) == 0 {
		return gang.Words{}
	}
	for _, w := range r.Wants {
		regular := resource.Vector{MilliCPU: w.Shape.Request.Get(resource.LentCPU), Memory: w.Shape.Request.Get(resource.LentMemory)}
		left := int64(w.Count)
		for i := range empty.Rows {
			left -= regular.Times(&empty.Rows[i].Free, left)
		}
		if left > 0 {
			return gang.Words{Summary: "can't start: it needs more than the nodes could ever lend", Fix: "Ask for fewer or smaller pods."}
		}
	}
	if !slices.ContainsFunc(r.Wants, func(w planner.Want) bool {
		lends := func(row cluster.Row) bool { return row.Free.HasLent() && row.Takes(&w.Shape) }
		return w.Shape.Request.HasLent() && !slices.ContainsFunc(empty.Rows, lends)
	}) {
		return gang.Words{}
	}
	return gang.Words{
		Summary:  "waiting for lent capacity: no suitable node lends any",
		Evidence: []string{"A node lends only while its colocation agent runs, and its latency-sensitive pods use less than they request."},
		Fix:      "If this lasts, ask an administrator to run muster doctor, or submit the job again without muster.sh/lent-capacity.",
	}
}
