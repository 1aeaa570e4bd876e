package core

import (
	"maps"
	"slices"
	"time"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
)

// A node can be Ready and still fail every pod, for example because of a broken device. Replacement pods avoid a node
// on which earlier pods of the same workload failed repeatedly, if another node fits.

const (
	// failuresToAvoid is the number of failures after which a workload avoids a node.
	failuresToAvoid = 2
	// maxAvoided is the maximum number of nodes that a workload avoids. If a workload fails on more nodes, the cause is
	// the workload itself.
	maxAvoided = 4
	// failureMemory is how long a workload's failures are remembered after the most recent failure.
	failureMemory = time.Hour
)

// failures counts the failed pods of each workload by node. The counts outlive the gang, because a gang can end with its
// last pod and be created again for the replacement pod. The zero value is ready to use.
type failures struct {
	of map[string]*failedPods
	// sweptAt is the time at which old entries were last removed.
	sweptAt time.Time
}

type failedPods struct {
	onNode map[string]int
	last   time.Time
}

// workloadOf identifies the workload of a gang. Single pods belong to the workload of their controller.
func workloadOf(g *group) string {
	if len(g.order) > 0 && g.order[0].Controller != "" {
		return g.decl.Owner.Namespace + "/" + g.order[0].Controller
	}
	return string(g.decl.ID)
}

// note records that a member failed on its node.
func (all *failures) note(g *group, mem *member) {
	if all.of == nil {
		all.of = map[string]*failedPods{}
	}
	if g.now.After(all.sweptAt.Add(failureMemory)) {
		all.sweptAt = g.now
		maps.DeleteFunc(all.of, func(_ string, f *failedPods) bool { return !f.isRecent(g.now) })
	}
	key := workloadOf(g)
	if !all.of[key].isRecent(g.now) {
		all.of[key] = &failedPods{onNode: map[string]int{}}
	}
	all.of[key].onNode[mem.node]++
	all.of[key].last = g.now
}

func (f *failedPods) isRecent(now time.Time) bool {
	return f != nil && f.last.Add(failureMemory).After(now)
}

// nodesToAvoid returns the sorted nodes that a gang avoids.
func (all *failures) nodesToAvoid(g *group) []string {
	if len(all.of) == 0 {
		return nil
	}
	f := all.of[workloadOf(g)]
	if !f.isRecent(g.now) {
		return nil
	}
	nodes := slices.DeleteFunc(ordered.Keys(f.onNode), func(node string) bool { return f.onNode[node] < failuresToAvoid })
	if len(nodes) > maxAvoided {
		return nil
	}
	return nodes
}

// avoid returns a request that excludes the failed nodes, and whether there are any such nodes.
func (all *failures) avoid(g *group, r planner.Request) (planner.Request, bool) {
	nodes := all.nodesToAvoid(g)
	if len(nodes) == 0 {
		return r, false
	}
	return r.Excluding(func(node string) bool { return slices.Contains(nodes, node) }), true
}

// moveOffFailedNode moves the slot that a new member is about to take to another node, if the gang's pods have failed
// on the slot's node and another node fits. It returns the slot that the member should take.
func (m *Machine) moveOffFailedNode(g *group, mem *member, s *ledger.Slot) *ledger.Slot {
	if !slices.Contains(m.failures.nodesToAvoid(g), s.Node) {
		return s
	}
	r, _ := m.failures.avoid(g, m.holds.Others(g.decl.ID).Avoid(m.requestBeside(g, mem, s)))
	var shares []planner.Share
	m.book.Read(func(v cluster.View) { shares = planner.Fill(v, r) })
	if len(shares) == 0 {
		return s
	}
	txn := m.book.Begin()
	txn.Release(s.ID)
	txn.Hold(ledger.Slot{Gang: s.Gang, Role: s.Role, Node: shares[0].Node, Shape: r.Wants[0].Shape})
	moved, err := txn.Commit()
	if err != nil {
		return s
	}
	return moved[0]
}
