package estimate

import (
	"cmp"
	"slices"
	"time"
	"unique"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/queue"
)

// pass considers each waiting gang at most once, in the order of the scheduler's own pass.
type pass struct {
	*future
	turn       *queue.Turn
	considered map[*waiter]bool
	// failed holds the requests and kinds that cannot start, and failures counts them by queue.
	failed   map[unique.Handle[string]]bool
	failures map[string]int
	// noRoom holds the pods that do not fit, whatever their queue.
	noRoom map[pods]bool
	// led holds the lines whose first gang waits.
	led map[line]bool
}

// pods identifies equal requests to which the same windows are closed.
type pods struct {
	request unique.Handle[string]
	windows string
}

// line identifies the gangs of one queue that wait for the same nodes or limit.
type line struct {
	queue string
	class admission.Class
}

// offer starts all gangs that can start now.
func (f *future) offer() {
	f.holds.BeginStep()
	f.holds.ForgetShares()
	p := &pass{
		future: f, turn: f.queues.Turn(), considered: map[*waiter]bool{}, failed: map[unique.Handle[string]]bool{},
		failures: map[string]int{}, noRoom: map[pods]bool{}, led: map[line]bool{},
	}
	f.work += len(f.waiting) / 10
	booked := f.holds.Bookings()
	for f.Depth > 0 || len(p.led) == 0 {
		e, more := p.turn.Peek()
		i := slices.IndexFunc(booked, func(h *admission.Hold) bool {
			return p.turn.IsNext(h.Entry) && (!more || !f.holds.Outranks(&f.waiting[e.Gang].rank, h))
		})
		switch {
		case i >= 0:
			p.consider(f.waiting[booked[i].Gang])
			booked = slices.Delete(booked, i, i+1)
		case more:
			p.turn.Take(e, func(next queue.Entry) bool { return p.skips(f.waiting[next.Gang]) })
			p.considerFrom(e)
		default:
			return
		}
	}
}

func (p *pass) skips(w *waiter) bool {
	return w == nil || p.considered[w] || p.queues.Backfills(w.rank.Queue) && (p.failed[w.Request] || p.failed[w.Kind])
}

// considerFrom considers a gang. Behind the first gang of its line, it considers the gangs of its priority, cheapest first.
func (p *pass) considerFrom(e queue.Entry) {
	w := p.waiting[e.Gang]
	if p.skips(w) {
		return
	}
	class := w.Options[0].Class
	if !p.led[line{e.Queue, class}] || !p.queues.Backfills(e.Queue) {
		p.consider(w)
		return
	}
	var equals []*waiter
	for _, next := range p.queues.Equals(e, p.Depth) {
		if other := p.waiting[next.Gang]; other.Options[0].Class == class && !p.skips(other) {
			equals = append(equals, other)
		}
	}
	slices.SortStableFunc(equals, func(a, b *waiter) int { return cmp.Compare(a.cost, b.cost) })
	for _, other := range equals {
		p.consider(other)
	}
}

// consider starts a gang if it is admitted with any of its options. Otherwise the first gang of a line gets a hold.
func (p *pass) consider(w *waiter) {
	if p.skips(w) {
		return
	}
	p.considered[w], w.rank.Turn = true, p.queues.TurnOf(w.rank.Entry) // The turns of users change.
	name, awaited := w.rank.Queue, &w.Options[0]
	run, obstacle := p.runOf(w), admission.None
	var end time.Time
	if at, isKnown := run.End(); isKnown {
		end = at
	}
	if w.NotBefore.After(p.now) || p.queues.CheckCaps(w.rank.Entry, awaited.Demand, end) != nil {
		p.holds.Drop(w.rank.Gang)
		return
	}
	closed, _ := p.calendar.Key(w.stay, p.now)
	p.work += 2 + len(p.Windows)/10
	for i := range w.Options {
		key := pods{w.Options[i].Pods, string(closed)}
		if p.noRoom[key] {
			continue
		}
		p.work += 3 + len(p.Nodes)/40
		j := &admission.Job{
			Claim: *p.claimOf(w, &w.Options[i]), End: p.History.Ending(&run, p.now), RunsForever: run.RunsForever, Evictable: w.Evictable,
		}
		d := p.holds.RenewAndDecide(j, p.renew)
		if d.Obstacle == admission.None {
			p.start(w, j, &d)
			return
		}
		obstacle, p.noRoom[key] = max(obstacle, d.Obstacle), d.Obstacle == admission.Capacity
	}
	if p.await(w); p.skipIfInadmissible(w) {
		return
	}
	p.failed[w.Kind], p.failed[w.Request] = true, obstacle <= admission.Quota && len(p.Windows) == 0
	if p.failures[name]++; p.failures[name] > p.Depth {
		p.turn.End(name)
	}
	p.turn.Stop(name)
}

// await gives a gang a hold if it is the first of its class.
func (p *pass) await(w *waiter) {
	c := p.claimOf(w, &w.Options[0])
	request := c.Request
	if lacks := p.queues.CheckLimits(c.Queue, c.Demand); lacks != nil && !lacks.OfCluster() {
		c.Class, c.Request.Wants = admission.Class{Queue: lacks.Queue, Resource: lacks.Resource}, nil
		c.Request.MinFree, request.MinFree = resource.Vector{}, resource.Vector{}
	}
	key := line{c.Queue, c.Class}
	if p.led[key] && p.holds.Of(c.Gang) == nil || c.Asks.HasLent() {
		return
	}
	w.rank.FirstSince = cmp.Or(w.rank.FirstSince, p.now)
	w.rank.Entitled = w.rank.Entitled || p.queues.IsEntitled(c.Queue, c.Asks, resource.Vector{})
	c.FirstSince, c.Entitled = w.rank.FirstSince, w.rank.Entitled
	switch {
	case !p.holds.CanHold(&c.Rank, c.Class):
		if p.holds.Drop(c.Gang); !c.Class.IsQuota() {
			p.holds.AwaitShare(c)
		}
	case c.Class.IsQuota():
		p.holds.Hold(c).Pods = request
	default:
		h := p.holds.Hold(c)
		if p.renew(h); !h.Found {
			return // A smaller gang might find a start.
		}
	}
	p.led[key] = true
}

func (f *future) renew(h *admission.Hold) {
	if why := h.WhyStale(f.now); why != "" {
		f.holds.Renew(h, why)
	}
}

func (f *future) claimOf(w *waiter, o *Option) *admission.Claim {
	c := &admission.Claim{Rank: w.rank, Class: o.Class, Request: o.Request, Demand: o.Demand, Runtime: w.Run.Runtime}
	c.Asks = o.Demand.All
	if len(f.calendar.Current) > 0 {
		if f.calendar.Close(&c.Request, new(*w.stay), f.now, f.book, true); c.Request.Closed != nil {
			f.work += len(f.Nodes) / 40
		}
	}
	return c
}
