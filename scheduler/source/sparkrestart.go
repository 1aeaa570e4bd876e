package source

import (
	"time"

	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// When a SparkApplication is edited, the operator marks its driver, deletes it, and creates a new driver. The gang of
// the marked driver keeps its slots, or its turn, until the new driver's gang replaces it.

// restartTimeout limits the time from the end of a marked driver until its gang is replaced.
const restartTimeout = time.Minute

// isRestarting reports whether a gang is a Spark application whose driver is about to be replaced.
func (c *collector) isRestarting(id gang.ID) bool {
	a := c.apps[id]
	return a != nil && a.restarts || c.restarting[id] != nil
}

// noteRestart records whether a pod is a marked driver.
func (c *collector) noteRestart(p *pod) {
	if a := c.apps[p.gang]; a != nil && a.driver.UID == string(p.obj.UID) {
		a.restarts = a.controller != "" && a.declared != nil && p.obj.Annotations[bookkeeping.Restarting] != ""
	}
}

// keepsTurn reports whether a pod is a marked driver that has no node.
func (c *collector) keepsTurn(p *pod) bool {
	a := c.apps[p.gang]
	return a != nil && a.restarts && a.driver.UID == string(p.obj.UID) && p.obj.Spec.NodeName == ""
}

func (c *collector) endStandIn(a *app) {
	if a.standIn != "" {
		c.emit(core.PodGone{ID: a.standIn, End: core.Failed})
	}
}

// awaitSuccessor keeps the gang of a marked driver that has ended.
func (c *collector) awaitSuccessor(a *app) {
	a.remaining = map[types.UID]bool{}
	for uid, p := range c.pods {
		if p.gang == a.id {
			a.remaining[uid] = true
		}
	}
	c.restarting[a.id] = a
	c.request(wake{a.id, c.now.Add(restartTimeout)})
}

// findPredecessor gives a new application the place of the gang that it replaces, if there is one.
func (c *collector) findPredecessor(a *app) {
	c.endRestart(a.id) // The new driver reuses the application ID.
	for _, id := range ordered.Keys(c.restarting) {
		if old := c.restarting[id]; old.controller == a.controller && old.driver.Namespace == a.driver.Namespace && old.successor == "" {
			if a.replaces, old.successor = id, a.id; old.queue == a.queue {
				a.created = old.created
			}
			return
		}
	}
}

// leaveRestart handles the end of an executor of a gang that awaits its successor.
func (c *collector) leaveRestart(p *pod) {
	if old := c.restarting[p.gang]; old != nil {
		delete(old.remaining, p.obj.UID)
		c.declareSuccessor(old)
	}
}

// endRestart frees the capacity of a gang that still awaits its successor.
func (c *collector) endRestart(id gang.ID) {
	if old := c.restarting[id]; old != nil {
		delete(c.restarting, id)
		c.declareSuccessor(old)
		c.emit(core.GangGone{ID: id})
		c.endStandIn(old)
	}
}

func (c *collector) declareSuccessor(old *app) {
	if next := c.apps[old.successor]; next != nil {
		c.declareApp(next)
	}
}
