package plugin

import (
	"context"
	"slices"
	"sync"
	"time"

	fwk "k8s.io/kube-scheduler/framework"

	"muster.sh/muster/scheduler/core"
)

// RoomFreed is the cluster event that is sent after a reservation shrinks. The event requeues the pods that were
// rejected because of reserved capacity. An informer cannot deliver this event, because reservations on the Board are
// not API objects. The deletion event of a pod is no substitute, because kube-scheduler's queue receives that event
// before the pod's reservation ends.
var RoomFreed = fwk.ClusterEvent{Resource: "muster.sh/PromisedRoom", ActionType: fwk.Delete}

// Contention tracks the nodes that rejected a pod outside any gang because of reserved capacity, and signals when the
// reservations on those nodes may have changed. Usually no node is tracked, and Contention then has no runtime cost.
type Contention struct {
	board Board

	mu     sync.Mutex
	nodes  map[string]promise // the state at the time of the rejection
	signal chan struct{}
}

// promise is a snapshot of a node: the reserved capacity, the NUMA zone state, and whether the node must first be
// offered to gangs that have lost pods.
type promise struct {
	held    []core.Held
	zones   *core.Zones
	awaited bool
}

// NewContention returns an empty Contention that reads from board.
func NewContention(board Board) *Contention {
	return &Contention{board: board, nodes: map[string]promise{}, signal: make(chan struct{}, 1)}
}

func (c *Contention) promised(node string) promise {
	return promise{c.board.Held(node), c.board.Zones(node), c.board.IsHeldBack(node) || c.board.WindowOn(node) != ""}
}

// Refused records that a pod was rejected on a node because of the node's reserved capacity or NUMA zones.
func (c *Contention) Refused(node string, held []core.Held, zones *core.Zones) {
	c.note(node, promise{held, zones, false})
}

// Awaited records that a pod was rejected because the node has a window, or must first be offered to gangs that have lost pods.
func (c *Contention) Awaited(node string) {
	was := c.promised(node)
	was.awaited = true
	c.note(node, was)
}

func (c *Contention) note(node string, was promise) {
	c.mu.Lock()
	c.nodes[node] = was
	c.mu.Unlock()
	// The reservation may have ended while the pod was being filtered.
	c.Changed()
}

// Changed signals that reserved capacity may have changed on some node. It never blocks.
func (c *Contention) Changed() {
	select {
	case c.signal <- struct{}{}:
	default:
	}
}

// pace is the minimum interval between checks for changed reservations. The interval causes no additional delay,
// because kube-scheduler's backoff for a pod that fails again is longer.
const pace = 100 * time.Millisecond

// Run calls wake whenever the reservations change on a node that has rejected a pod. It runs until ctx is canceled.
func (c *Contention) Run(ctx context.Context, wake func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.signal:
		}
		if c.settle() {
			wake()
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pace):
		}
	}
}

// settle stops tracking the nodes whose reservations have changed, and reports whether there were any such nodes. If a
// node rejects a requeued pod again, the node is tracked again.
func (c *Contention) settle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := false
	for node, was := range c.nodes {
		if now := c.promised(node); was.awaited != now.awaited || was.zones != now.zones || !slices.EqualFunc(was.held, now.held, sameHeld) {
			delete(c.nodes, node)
			changed = true
		}
	}
	return changed
}

func sameHeld(a, b core.Held) bool {
	return a.Gang == b.Gang && a.Role == b.Role && a.Claimant == b.Claimant && a.Request.Equal(b.Request)
}
