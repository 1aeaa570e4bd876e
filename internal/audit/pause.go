package audit

import (
	"fmt"
	"slices"
	"time"
)

// pause is a period in which a partially bound gang got no bind. Its length proves nothing, because an overloaded
// machine delays even a correct scheduler.
type pause struct {
	Span
	tl    *Timeline
	stays map[string][]stay
	gang  Gang
	// replanned reports whether the scheduler restarted since the gang's last bind, and so may have chosen other nodes.
	replanned bool
}

// evidence describes the order of events that shows that the gang was stranded. It returns an empty string if a slow
// machine explains the pause.
func (p pause) evidence() string {
	bound := slices.DeleteFunc(slices.Clone(p.gang.Members), func(pod *Pod) bool { return !pod.Bound.Known() })
	if len(bound) < p.gang.Min {
		return "it never reached its minimum"
	}
	slices.SortStableFunc(bound, func(a, b *Pod) int { return receivedAt(a.Bound).Compare(receivedAt(b.Bound)) })
	missing := slices.DeleteFunc(bound[:p.gang.Min], func(pod *Pod) bool { return !receivedAt(pod.Bound).After(p.From) })

	// Free capacity is lowest at the start of the pause, or after another pod's bind.
	instants, others := []time.Time{p.From}, p.boundMeanwhile()
	for _, other := range others {
		instants = append(instants, other.Bound.By)
	}
	for _, at := range instants {
		if pod := p.withoutCapacity(missing, at); pod != nil {
			return fmt.Sprintf("%s had to wait for capacity", pod)
		}
	}
	// The first bind shows that the scheduler was working. A pod that was created later cannot have been ahead in a queue.
	others = slices.DeleteFunc(others, func(pod *Pod) bool { return pod.Scheduler != p.gang.Members[0].Scheduler })
	for _, other := range others {
		if other.Created.After.After(others[0].Bound.By) {
			return fmt.Sprintf("the scheduler bound the newer pod %s first", other)
		}
	}
	return ""
}

// boundMeanwhile returns the pods that were bound during the pause, in the order of their binds.
func (p pause) boundMeanwhile() []*Pod {
	var pods []*Pod
	for _, pod := range p.tl.Pods {
		if receivedAt(pod.Bound).After(p.From) && pod.Bound.By.Before(p.Until) {
			pods = append(pods, pod)
		}
	}
	slices.SortStableFunc(pods, func(a, b *Pod) int { return a.Bound.By.Compare(b.Bound.By) })
	return pods
}

// withoutCapacity returns one of the missing members that did not fit at the given time, or nil if all of them fit. A
// member must fit on the node that it got later, because the log does not show which other nodes it could use. After a
// restart of the scheduler, any node counts.
func (p pause) withoutCapacity(missing []*Pod, at time.Time) *Pod {
	free := map[string]amounts{}
	place := func(pod *Pod, node *Node) bool {
		if free[node.Name] == nil {
			free[node.Name] = p.free(node, at)
		}
		demand := pod.demand()
		for name, n := range demand {
			if n > max(free[node.Name][name], 0) {
				return false
			}
		}
		free[node.Name].add(demand, -1)
		return true
	}
	var displaced []*Pod
	for _, pod := range missing {
		node := p.tl.nodes[pod.Node]
		if node == nil || !node.known() {
			if p.followedAnotherPod(pod, at) {
				return pod
			}
		} else if !place(pod, node) {
			displaced = append(displaced, pod)
		}
	}
	for _, pod := range displaced {
		if !p.replanned || !slices.ContainsFunc(p.tl.Nodes, func(node *Node) bool { return place(pod, node) }) {
			return pod
		}
	}
	return nil
}

// free returns the most capacity that may have been unused on a node at the given time.
func (p pause) free(node *Node, at time.Time) amounts {
	free := amounts{}
	if node.known() && !node.steps[0].at.After.After(at) {
		free.add(node.capacity(at), 1)
	}
	for _, s := range p.stays[node.Name] {
		if !s.from.After(at) && (s.until.IsZero() || s.until.After(at)) {
			free.add(s.demand, -1)
		}
	}
	return free
}

// followedAnotherPod reports whether a pod left the member's node between the given time and the member's bind. It
// replaces the capacity check for logs without nodes.
func (p pause) followedAnotherPod(member *Pod, at time.Time) bool {
	return slices.ContainsFunc(p.stays[member.Node], func(s stay) bool {
		return s.until.After(at) && s.until.Before(receivedAt(member.Bound))
	})
}
