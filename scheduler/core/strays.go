package core

import (
	"fmt"
	"time"

	"muster.sh/muster/scheduler/cluster"
)

// A member that loses its placement leaves kube-scheduler when its scheduling cycle ends, and the next start of the
// gang waits for that member to return. The member usually returns immediately, but can take minutes, for example while
// a volume is provisioned. After a short delay the Machine therefore cancels the member's cycle, and treats the member
// as a stray until it returns. A stray does not count as an available member, and a gang waits for a stray only if the
// gang cannot start without it. The stray's capacity counts as used in the meantime, because kube-scheduler still
// assumes the pod on its node.

// expectReturns starts the short timeout within which members that lost their placement must return from
// kube-scheduler.
func (m *Machine) expectReturns(g *group) {
	if g.returnBy.IsZero() && g.inFlight() {
		g.returnBy = m.now.Add(m.opts.RetryAfter)
		m.alarmAt(g, g.returnBy)
	}
}

// callBackStrays cancels the binding cycles of members that have not returned from kube-scheduler in time, and marks
// those members as strays.
func (m *Machine) callBackStrays(g *group) {
	g.returnBy = time.Time{}
	for _, mem := range g.order {
		if !mem.isOut() || !mem.isPresent() || m.book.ClaimedBy(mem.ID) != nil {
			continue
		}
		g.setStray(mem, true)
		g.attempt.invalidate() // another member replaces this member in the plan
		// If the capacity was given to other pods in the meantime, kube-scheduler rejects those pods.
		if free, known := m.book.Free(mem.sentTo); known && mem.Shape.Request.Fits(free) {
			m.book.SetPod(cluster.Pod{
				ID: mem.ID, Namespace: mem.Namespace, Name: mem.Name, Node: mem.sentTo,
				Request: mem.Shape.Request, HostPorts: mem.Shape.HostPorts, GPUs: mem.Shape.GPUs, Gang: mem.Gang,
			})
		}
		m.decide(CallBack{Gang: mem.Gang, Pod: mem.ID, Reason: "its place was taken back"})
	}
}

// memberReturned records that a member has returned from kube-scheduler, or never will.
func (g *group) memberReturned(mem *member) {
	if mem.stray {
		g.setStray(mem, false)
		g.attempt.invalidate() // the member can be planned again
		g.book.RemovePod(mem.ID)
	}
	if !g.inFlight() {
		g.returnBy = time.Time{}
	}
}

// describeStrays returns a note on the members that have not returned from kube-scheduler yet, or nil if there are
// none.
func (g *group) describeStrays() []string {
	n, example := 0, (*member)(nil)
	for _, mem := range g.order {
		if mem.stray && !mem.terminating {
			n, example = n+1, mem
		}
	}
	if n == 0 {
		return nil
	}
	note := fmt.Sprintf("%s is still returning from %s.", example.Name, example.sentTo)
	if n > 1 {
		note = fmt.Sprintf("%d pods are still returning from an earlier start, such as %s from %s.", n, example.Name, example.sentTo)
	}
	return []string{note}
}
