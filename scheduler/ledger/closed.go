package ledger

import (
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// closedNodes sums the free capacity of nodes that reject pods without tolerations, grouped by their taints. It includes the
// nodes in active windows.
type closedNodes struct {
	pools map[string]*closedPool
	nodes map[string]closedNode
	// lost holds the nodes that no longer exist but still have pods, each with the quota of its pods outside any gang.
	lost map[string]resource.Vector
	// windows holds the nodes in active windows.
	windows map[string]Closure
	// stale holds the nodes that have changed since the sums of free capacity were last read.
	stale map[string]bool
}

type closedPool struct {
	// taints is nil for nodes that are cordoned or not ready.
	taints          []gang.Taint
	closure         Closure
	isInMaintenance bool
	nodes           int
	free            resource.Vector
}

type closedNode struct {
	pool string
	free resource.Vector
}

func newClosedNodes() closedNodes {
	return closedNodes{
		pools: map[string]*closedPool{}, nodes: map[string]closedNode{}, lost: map[string]resource.Vector{}, stale: map[string]bool{},
		windows: map[string]Closure{},
	}
}

// Closure describes the active windows of a node.
type Closure struct {
	// Queues lists the queues that may use the node, with their descendants. Without any, the node is in maintenance, and counts as
	// cordoned.
	Queues []string
	// Until is the end of the windows if gangs can book it, and otherwise zero.
	Until time.Time
}

// EndsBy reports whether a booking for a time can count on the node.
func (c *Closure) EndsBy(at time.Time) bool { return !c.Until.IsZero() && !c.Until.After(at) }

func (c *Closure) equals(other *Closure) bool {
	return c.Until.Equal(other.Until) && slices.Equal(c.Queues, other.Queues)
}

// SetWindow sets whether a node is in an active window.
func (b *Book) SetWindow(node string, c Closure, isActive bool) {
	if old, was := b.closed.windows[node]; was == isActive && old.equals(&c) {
		return
	}
	if b.closed.windows[node], b.closed.stale[node] = c, true; !isActive {
		delete(b.closed.windows, node)
	}
}

// Reserved is the free capacity of the nodes with the same active windows.
type Reserved struct {
	Closure
	Free resource.Vector
}

// Equal reports whether two values are the same.
func (r Reserved) Equal(other Reserved) bool {
	return r.Free.Equal(other.Free) && r.equals(&other.Closure)
}

// Reserved returns the free capacity of the nodes in active reservations, without the part that Unusable returns.
func (b *Book) Reserved(isTolerated func([]gang.Taint) bool) []Reserved {
	return b.inWindows(func(p *closedPool) bool { return len(p.closure.Queues) > 0 && p.isUsable(isTolerated) })
}

// InMaintenance returns the part of Unusable that is on the nodes of active maintenance windows.
func (b *Book) InMaintenance() []Reserved {
	return b.inWindows(func(p *closedPool) bool { return p.isInMaintenance })
}

func (b *Book) inWindows(selects func(*closedPool) bool) (all []Reserved) {
	if len(b.closed.windows) == 0 {
		return nil
	}
	b.refreshStale()
	for _, key := range ordered.Keys(b.closed.pools) {
		if p := b.closed.pools[key]; selects(p) {
			all = append(all, Reserved{p.closure, p.free})
		}
	}
	return all
}

// NoteNodeRules records that other gangs may use the nodes than before.
func (b *Book) NoteNodeRules() {
	b.changes.Nodes++
	b.changes.Freed++
}

// Unusable returns the free capacity that no gang can use: on nodes that are cordoned or not ready,
// and on nodes whose taints are not tolerated. Capacity that pods use on such nodes is not included.
func (b *Book) Unusable(isTolerated func([]gang.Taint) bool) resource.Vector {
	b.refreshStale()
	var sum resource.Vector
	for _, p := range b.closed.pools {
		if !p.isUsable(isTolerated) {
			sum = sum.Add(p.free)
		}
	}
	return sum
}

// OnLostNodes returns the quota that each gang uses on deleted nodes. Kubernetes deletes such pods about a minute later.
func (b *Book) OnLostNodes() map[gang.ID]resource.Vector {
	if b.refreshStale(); len(b.closed.lost) == 0 {
		return nil
	}
	used := map[gang.ID]resource.Vector{}
	for node := range b.closed.lost {
		for p := range b.table.PodsOn(node) {
			used[p.Gang] = used[p.Gang].Add(b.PodQuota(&p))
		}
	}
	delete(used, "")
	return used
}

func (b *Book) refreshStale() {
	if len(b.closed.stale) > 0 {
		for name := range b.closed.stale {
			b.refreshClosed(name)
		}
		b.closed.stale = map[string]bool{}
	}
}

// IsUnusable reports whether the most recent call to Unusable included the free capacity of the given node, or the node is lost.
func (b *Book) IsUnusable(node string, isTolerated func([]gang.Taint) bool) bool {
	n, closed := b.closed.nodes[node]
	_, lost := b.closed.lost[node]
	return lost || closed && !b.closed.pools[n.pool].isUsable(isTolerated)
}

func (p *closedPool) isUsable(isTolerated func([]gang.Taint) bool) bool {
	return p.taints != nil && (len(p.taints) == 0 || isTolerated(p.taints))
}

func (b *Book) refreshClosed(name string) {
	c := &b.closed
	if old, was := c.nodes[name]; was {
		p := c.pools[old.pool]
		if p.nodes, p.free = p.nodes-1, p.free.Sub(old.free); p.nodes == 0 {
			delete(c.pools, old.pool)
		}
		delete(c.nodes, name)
	}
	row, exists := b.table.Row(name)
	if delete(c.lost, name); !exists {
		var foreign resource.Vector
		for p := range b.table.PodsOn(name) {
			if p.Gang == "" {
				foreign = foreign.Add(b.PodQuota(&p))
			}
			c.lost[name] = foreign
		}
	}
	closure, isInWindow := c.windows[name]
	if !exists || cluster.Takes(row.Node, &gang.Shape{}) && !isInWindow {
		return
	}
	var taints []gang.Taint
	isInMaintenance := isInWindow && len(closure.Queues) == 0
	if row.Node.Ready && !row.Node.Unschedulable && !isInMaintenance {
		taints = append([]gang.Taint{}, row.Node.Taints...)
		taints = slices.DeleteFunc(taints, func(t gang.Taint) bool { return t.Effect == gang.PreferNoSchedule })
	}
	if len(closure.Queues) > 0 { // The queues are charged for the slots.
		row = b.minusSlots(name, row)
	}
	key := fmt.Sprint(taints == nil, taints, closure.Queues, closure.Until.Unix(), isInMaintenance)
	now := closedNode{key, row.Node.Quota(row.Free.Positive())}
	p := c.pools[now.pool]
	if p == nil {
		p = &closedPool{taints: taints, closure: closure, isInMaintenance: isInMaintenance}
		c.pools[now.pool] = p
	}
	p.nodes, p.free, c.nodes[name] = p.nodes+1, p.free.Add(now.free), now
}
