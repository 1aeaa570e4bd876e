package source

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// client is a gang of Spark executors whose driver this scheduler does not place. The driver runs in a pod of another
// scheduler, in a standalone pod such as a notebook, or outside the cluster. The scheduler cannot read the desired
// number of executors, so the gang consists of the executors that arrive together.
type client struct {
	id      gang.ID
	owner   gang.Object
	created time.Time
	queue   string
	// arrivals holds the arrival times of the executors that have not ended. Executors that existed at startup use
	// their creation times, which are rounded to seconds. In that case rounded is true.
	arrivals map[gang.PodID]time.Time
	rounded  bool
	declared bool
	moves    gang.Movable
	// min is the number of executors that must start together. minSet is true if min comes from a pod's annotation.
	min    int
	minSet bool
}

// joinClient adds an executor to its application's gang. driver is the pod that owns the executor, or nil.
func (c *collector) joinClient(p *pod, id gang.ID, driver *v1.Pod) {
	p.gang, p.role = id, RoleExecutor
	cl := c.clients[id]
	if cl == nil {
		cl = &client{
			id: id, owner: owner(p.obj), created: p.obj.CreationTimestamp.Time,
			queue: queueNamed(p.obj), arrivals: map[gang.PodID]time.Time{},
		}
		if driver != nil {
			cl.owner = owner(driver)
		}
		c.clients[id] = cl
	}
	cl.arrivals[podID(p.obj)] = c.now
	if c.starting {
		cl.arrivals[podID(p.obj)], cl.rounded = p.obj.CreationTimestamp.Time, true
	}
	if cl.declared {
		return // the executor is above the gang's minimum size
	}
	var err error
	if cl.moves, err = movable(p.obj.Annotations); err != nil {
		c.refuseClient(cl, err.Error())
		return
	}
	if text, ok := p.obj.Annotations[v1alpha1.MinExecutorsAnnotation]; ok && !cl.minSet {
		c.setClientMinimum(cl, text)
		return
	}
	if !c.starting {
		c.settleClient(cl)
	}
}

func (c *collector) setClientMinimum(cl *client, text string) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > sparkconf.MaxExecutors {
		c.refuseClient(cl, fmt.Sprintf(
			"the annotation %s=%.64q of an executor is not a number of executors; set it to a whole number from 1 to %d, or leave it out",
			v1alpha1.MinExecutorsAnnotation, text, sparkconf.MaxExecutors))
		return
	}
	cl.min, cl.minSet = n, true
	c.declareClient(cl)
}

func (c *collector) refuseClient(cl *client, detail string) {
	c.emit(core.GangRefused{
		ID: cl.id, Owner: cl.owner, Created: cl.created, Verdict: gang.Verdict{Code: gang.Refused, Detail: detail},
	})
	cl.declared = true // the refusal is final
}

// settleClient creates the gang of a client-mode Spark application once no new executor has arrived for the duration of
// Config.SettleTime.
func (c *collector) settleClient(cl *client) {
	if cl.declared {
		return
	}
	count, until := c.wave(cl)
	if count == len(cl.arrivals) && c.now.Before(until) {
		c.request(wake{cl.id, until})
		return
	}
	cl.min = count
	c.declareClient(cl)
}

// wave counts the first executors that arrived together, up to the first pause that lasts Config.SettleTime. Later
// executors are elastic, which means that the gang can start without them. wave also returns the time until which more
// executors can be included in the count. After a restart, the scheduler computes the same count from the creation
// times of the executor pods, as long as those pods exist.
func (c *collector) wave(cl *client) (count int, until time.Time) {
	times := make([]time.Time, 0, len(cl.arrivals))
	for _, t := range cl.arrivals {
		times = append(times, t)
	}
	slices.SortFunc(times, time.Time.Compare)
	pause := c.settle
	if cl.rounded {
		pause += time.Second
	}
	latest := times[0].Add(c.settleMax)
	for i, t := range times {
		if i > 0 && (t.After(times[i-1].Add(pause)) || t.After(latest)) {
			break
		}
		count, until = count+1, t.Add(pause)
	}
	if until.After(latest) {
		until = latest
	}
	return count, until
}

// woken runs the delayed work for a gang when the timer that a wake task requested has fired.
func (c *collector) woken(id gang.ID) {
	c.endRestart(id)
	if cl := c.clients[id]; cl != nil {
		c.settleClient(cl)
	} else if g := c.groups[id]; g != nil {
		c.askControllers(id, g)
		c.reportLeftAlone(g)
	}
}

// declareClient emits the event that creates the gang of a client-mode Spark application. The gang's minimum number of
// executors is fixed from then on, and further executors are optional (elastic). Executors that the driver deletes are
// not replaced.
func (c *collector) declareClient(cl *client) {
	cl.declared = true
	c.emit(core.GangSet{Gang: gang.Gang{
		ID: cl.id, Owner: cl.owner, Queue: cl.queue, Created: cl.created,
		Roles: []gang.Role{{Name: RoleExecutor, Min: cl.min, Max: -1, ScalesDown: true}}, Movable: cl.moves, Gates: c.gatesOf(cl.id),
	}})
}

// leaveClient removes an executor that has ended. The gang ends with its last executor, so executors that the driver
// requests later start together again.
func (c *collector) leaveClient(cl *client, p *pod) {
	delete(cl.arrivals, podID(p.obj))
	if len(cl.arrivals) > 0 {
		return
	}
	delete(c.clients, cl.id)
	c.emit(core.GangGone{ID: cl.id})
}
