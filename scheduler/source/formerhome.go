package source

import (
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/pod/podcharge"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// A gang that names no queue starts in the queue of its namespace. If the namespace gets another queue, the gang stays in its former
// home while it runs. Its pods store that queue for the next leader.

// namespaceChanged is the reason of a pod condition that stores a former home. No tenant has chosen that queue, so it needs no
// access check.
const namespaceChanged = "NamespaceChanged"

// formerHome is the queue of a gang, and the running pods that keep the gang there.
type formerHome struct {
	queue, namespace string
	pods             map[types.UID]bool
	// unverified is true if the queue comes from an annotation, which tenants could write under an earlier release.
	unverified bool
}

// keepHome keeps the running gangs of a namespace in the queue that the namespace is about to leave.
func (c *collector) keepHome(namespace string) {
	stays := func(p *pod) bool {
		return p.obj.Namespace == namespace && p.runsInGang() && c.queueNamedBy(p.gang) == ""
	}
	for _, p := range c.pods {
		if p.emitted != nil && stays(p) && c.formerHomes[p.gang] == nil {
			c.formerHomes[p.gang] = &formerHome{c.resolveQueue("", namespace), namespace, map[types.UID]bool{}, false}
		}
	}
	c.emitAgain(stays)
}

// replaceHome moves the gangs whose former home was deleted to the queues of their namespaces.
func (c *collector) replaceHome(deleted string) {
	moved := map[gang.ID]bool{}
	for id, home := range c.formerHomes {
		if home.queue == deleted && deleted != queue.Default {
			home.queue, moved[id] = c.resolveQueue("", home.namespace), true
		}
	}
	if len(moved) > 0 {
		c.emitAgain(func(p *pod) bool { return moved[p.gang] })
	}
}

func (p *pod) runsInGang() bool { return p.gang != "" && p.isBound() && !p.deletion }

// trackHome returns the former home of a running pod, or "". It makes sure that the pod stores it.
func (c *collector) trackHome(p *pod) string {
	if !p.runsInGang() {
		c.leaveHome(p)
		return ""
	}
	if stored := storedQueue(p.obj); stored != nil && stored.Reason == namespaceChanged && c.formerHomes[p.gang] == nil {
		c.formerHomes[p.gang] = &formerHome{stored.Message, p.obj.Namespace, map[types.UID]bool{}, false}
	}
	if published := podcharge.Of(p.obj); c.formerHomes[p.gang] == nil && c.hasMovedFrom(p, published) {
		c.formerHomes[p.gang], p.keptIn = &formerHome{published, p.obj.Namespace, map[types.UID]bool{}, true}, published
	}
	home := c.formerHomes[p.gang]
	if home == nil {
		return ""
	}
	if home.unverified && !home.pods[p.obj.UID] {
		c.doubtful = append(c.doubtful, p.obj)
	}
	if home.pods[p.obj.UID] = true; !home.unverified { // The condition would make the next leader trust the queue.
		c.storeQueue(p)
	}
	return home.queue
}

// hasMovedFrom reports whether a running pod names another queue than the existing queue in which it was bound. That happens if
// the pod, its PodGroup or its namespace is edited while no scheduler leads.
func (c *collector) hasMovedFrom(p *pod, published string) bool {
	_, exists := c.queues[published]
	if g := c.groups[p.gang]; g != nil && !g.hasQueue || storedQueue(p.obj) != nil {
		return false
	}
	return (exists || published == queue.Default) && published != c.queueOf(p)
}

func (c *collector) leaveHome(p *pod) {
	if home := c.formerHomes[p.gang]; home != nil {
		if delete(home.pods, p.obj.UID); len(home.pods) == 0 {
			delete(c.formerHomes, p.gang)
			if kindOf(p.gang) != kindPod {
				c.queuesChanged() // The waiting members need the node groups of the new queue.
			}
		}
	}
}

// queueOfGang returns the former home of a gang if that queue still exists, and otherwise the queue that the gang names, or "".
func (c *collector) queueOfGang(id gang.ID) string {
	if home := c.formerHomes[id]; home != nil {
		if _, exists := c.queues[home.queue]; exists || home.queue == queue.Default {
			return home.queue
		}
	}
	return c.queueNamedBy(id)
}
