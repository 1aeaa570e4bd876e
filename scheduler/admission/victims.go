package admission

import (
	"slices"
	"sort"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// victims avoids the nodes of the holds that a job may not delay, by adding barriers to its query.
func (t *Table) victims(j *Job, q *preemption.Query) Decision {
	if len(t.holds.Promised()) > 0 {
		q.Request = t.PromisesAgainst(j).avoidDomains(q.Request)
	}
	for barred := Holds(nil); ; {
		found, ok := q.Find(t.cluster.Book)
		switch {
		case !ok && barred == nil:
			return Decision{Obstacle: Capacity}
		case !ok:
			return Decision{Obstacle: HeldNodes}
		case !t.KeepsHeldQuota(j, found.Units):
			return Decision{Obstacle: HeldQuota}
		case j.Grows || j.resumesReclaim(found.Shares):
			return Decision{Found: found}
		}
		delayed := t.Against(&j.Rank).withNodes().Where(func(h *Hold) bool {
			return h.Found && (!t.mayDelay(h, j, &found, q.Units) || t.onlyTradesQuota(j, &found, h)) &&
				t.delays(&j.Claim, found.Shares, h)
		})
		if len(delayed) == 0 {
			return Decision{Found: found}
		}
		if slices.Contains(barred, delayed[0]) {
			return Decision{Obstacle: HeldQuota}
		}
		if barred == nil && len(found.Units) == 0 {
			defer t.requireReplacement(j, q, delayed)()
		}
		barred, q.Promised = append(barred, delayed...), append(q.Promised, delayed.Barriers()...)
	}
}

// requireReplacement makes a query count held quota as missing, until undo is called. A job can then take the place of the
// lower priorities in its queue, although it would fit without evictions.
func (t *Table) requireReplacement(j *Job, q *preemption.Query, holds Holds) (undo func()) {
	rights, held := q.Rights, resource.Vector{}
	if rights != nil && slices.ContainsFunc(q.Units, func(u preemption.Unit) bool { return u.Loss.Queue == j.Queue }) {
		j.Asks.Each(func(name string, asked int64) {
			spare := sort.Search(int(asked), func(n int) bool {
				part := &Claim{Rank: j.Rank, Demand: queue.Demand{All: resource.Vector{}.With(name, int64(n)+1)}}
				return slices.ContainsFunc(holds, func(h *Hold) bool { return !t.KeepsQuota(h, part) })
			})
			held = held.With(name, asked-int64(spare))
		})
	}
	if !held.IsZero() {
		q.Rights = preemption.Replacing{Rights: rights, Queue: j.Queue, Quota: held}
	}
	return func() { q.Rights = rights }
}

// BarsVictims reports whether a failed query would find victims without the barriers of the holds.
func (t *Table) BarsVictims(failed *preemption.Query) bool {
	q := *failed
	q.Promised, q.MaxTries = slices.DeleteFunc(slices.Clone(q.Promised), func(s ledger.Slot) bool { return s.KeptFor == "" }), 0
	if len(q.Promised) == len(failed.Promised) {
		return false
	}
	found, ok := q.Find(t.cluster.Book)
	return ok && len(found.Units) > 0
}

// resumesReclaim reports whether a placement uses the victims of a previous leader, which count like the job's own.
func (j *Job) resumesReclaim(shares []planner.Share) bool {
	return slices.ContainsFunc(shares, func(s planner.Share) bool { return slices.Contains(j.Noticed, s.Node) })
}

// delays reports whether a claim would delay a hold by running on the given nodes indefinitely.
func (t *Table) delays(c *Claim, shares []planner.Share, h *Hold) bool {
	return !t.KeepsQuota(h, c) || t.lacksMinFree(&c.Request, Holds{h}) ||
		!t.KeepsNodes(h, planner.Layout{Wants: c.Request.Wants, Shares: shares})
}

// mayDelay reports whether a job's preemption may delay a hold. Only a reclaim passes an earlier gang of the same queue. A job
// that needs no victims must be able to evict a gang that the hold waits for, by a reclaim or by its priority. If it takes the
// hold's nodes, that gang must run on them.
func (t *Table) mayDelay(h *Hold, j *Job, found *preemption.Found, candidates []preemption.Unit) bool {
	if len(found.Units) > 0 {
		return h.Queue != j.Queue || slices.ContainsFunc(found.Units, func(u preemption.Unit) bool { return u.Loss.Queue != j.Queue })
	}
	takesNodes := isPlacedOn(found, h) && h.Request.MinFree.IsZero() // MinFree counts on other nodes too.
	return slices.ContainsFunc(candidates, func(u preemption.Unit) bool {
		mayEvict := u.Loss.Queue != j.Queue || h.Queue != j.Queue && u.Loss.Priority < j.Priority
		return mayEvict && slices.ContainsFunc(h.After, func(e booking.Ending) bool { return e.Gang == u.Gang }) &&
			(!takesNodes || t.runsOn(&u, h))
	})
}

func isPlacedOn(found *preemption.Found, h *Hold) bool {
	return slices.ContainsFunc(found.Shares, func(s planner.Share) bool { return h.IsOn(s.Node) })
}

// runsOn reports whether a victim has a pod on the nodes of a hold.
func (t *Table) runsOn(u *preemption.Unit, h *Hold) bool {
	return slices.ContainsFunc(u.Pods, func(p preemption.Pod) bool {
		pod, _ := t.cluster.Book.Pod(p.ID)
		return h.IsOn(pod.Node)
	})
}

// onlyTradesQuota reports whether a plan takes the free nodes of an entitled hold, with quota from victims elsewhere in the job's own
// branch of the queues. Such evictions give no right against other branches, and they can recur forever.
func (t *Table) onlyTradesQuota(j *Job, found *preemption.Found, h *Hold) bool {
	return h.Entitled && len(found.Units) > 0 && isPlacedOn(found, h) && !slices.ContainsFunc(found.Units, func(u preemption.Unit) bool {
		return !t.cluster.Queues.IsCloser(j.Queue, u.Loss.Queue, h.Queue) || t.runsOn(&u, h)
	})
}

// Outlasted returns the holds that a job must not delay, and that begin before it ends.
func (t *Table) Outlasted(j *Job) Holds {
	return t.Against(&j.Rank).Where(func(h *Hold) bool { return h.Found && !t.EndsBefore(j, h) })
}

// PromisesAgainst returns the promises that a job must keep, and could break.
func (t *Table) PromisesAgainst(j *Job) Holds {
	return t.Outlasted(j).Promised()
}

// KeepsHeldQuota reports whether a job that replaces its victims leaves their quota to all promised gangs, and to the earlier
// gangs of its queue that own it.
func (t *Table) KeepsHeldQuota(j *Job, victims []preemption.Unit) bool {
	evicts := map[gang.ID]resource.Vector{}
	for i := range victims {
		evicts[victims[i].Gang] = evicts[victims[i].Gang].Add(victims[i].Loss.Of)
	}
	return !slices.ContainsFunc(t.Against(&j.Rank), func(h *Hold) bool {
		c := j.Claim
		if !j.VictimsEnd.After(h.At) { // Until then, both the job and its victims are charged.
			c.evicts = evicts
		}
		return (h.Promised || t.ownsQuota(h, j, victims)) && !t.EndsBefore(j, h) &&
			(!t.KeepsQuota(h, &c) || t.reclaimsPromisedShare(h, j, victims))
	})
}

// reclaimsPromisedShare reports whether a job reclaims the share that a promised gang of its queue needs. That gang starts
// regardless of the share, and keeps its nodes, so the queue would get its share twice.
func (t *Table) reclaimsPromisedShare(h *Hold, j *Job, victims []preemption.Unit) bool {
	if !h.Promised || h.Queue != j.Queue || !slices.ContainsFunc(victims, func(u preemption.Unit) bool { return u.Loss.Queue != j.Queue }) {
		return false
	}
	queues, needs := t.cluster.Queues, h.Asks
	for _, e := range h.After {
		if queues.ChargedTo(e.Gang) == h.Queue {
			needs = needs.Short(t.cluster.Book.Charge(e.Gang))
		}
	}
	return queues.IsWithinShare(j.Queue, j.Asks) && !queues.IsWithinShare(j.Queue, j.Asks.Add(needs))
}

// ownsQuota reports whether a hold keeps its quota from a preempting job of the same queue. A gang that waits for a limit does,
// unless the job reclaims from another queue under that limit. So does a gang within its static share that the job would make
// wait for a limit, because it would lose its nodes in the meantime, and the next job could pass it in the same way.
func (t *Table) ownsQuota(h *Hold, j *Job, victims []preemption.Unit) bool {
	switch queues := t.cluster.Queues; {
	case !h.Found || h.Queue != j.Queue:
		return false
	case h.Class.IsQuota():
		return !slices.ContainsFunc(victims, func(u preemption.Unit) bool {
			return u.Loss.Queue != j.Queue && queues.IsIn(u.Loss.Queue, h.Class.Queue)
		})
	default:
		return h.Entitled && queues.Exceeds(j.Queue, h.Asks.Add(j.Asks))
	}
}
