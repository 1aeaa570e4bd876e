package admission

import (
	"maps"
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// state identifies the inputs of a hold's future.
type state struct {
	book                ledger.Changes
	queues, holds, step uint64
}

func (t *Table) state() state {
	return state{t.cluster.Book.Changes(), t.cluster.Queues.Version(), t.version, t.step}
}

// Renew recomputes the forecast of a hold. If the start moves later, why is recorded as the cause.
func (t *Table) Renew(h *Hold, why string) {
	earlier, before := t.Against(&h.Rank), h.Booking
	if !h.DrainsFrom.IsZero() { // The gang is not committed to its nodes yet.
		h.Forecast = booking.NewForecast(t.cluster.Now())
	}
	binding := t.forecast(h, earlier, why)
	t.reviewDrain(h)
	h.Promised = h.Promised && h.Known && !h.At.After(before.At)
	h.disturbed, h.extended = false, false
	if h.onNodes = nil; h.Found && len(h.Pods.Wants) > 0 {
		h.onNodes = &Hold{Claim: h.Claim, Forecast: booking.NewForecast(h.Since), book: h.book, precedes: h.precedes}
		h.onNodes.Request = h.Pods
		h.onNodes.Renew(binding.Promised().Avoid(h.Pods), t.outlook(h.onNodes, binding), why)
	}
	t.version++
	for _, other := range slices.Clone(t.holds) {
		if other != h && h.Found && other.Class == h.Class && !slices.Contains(earlier, other) {
			t.Drop(other.Gang)
			h.disturbed = false
		} else if other != h && !slices.Equal(before.On, h.On) && slices.ContainsFunc(h.On, other.IsOn) && !slices.Contains(earlier, other) {
			other.disturbed = true
		}
	}
}

// forecast finds the start of a hold, and returns the earlier holds that limit it. A gang with a known runtime can be booked in the
// gap before an earlier hold, so that a long wait in one pool does not leave it unprotected in another.
func (t *Table) forecast(h *Hold, earlier Holds, why string) (binding Holds) {
	fitsGap := func(start time.Time, e *Hold) bool {
		return e.Known && !start.Add(booking.Startup+h.Runtime).After(e.At)
	}
	h.precedes = earlier.Where(func(e *Hold) bool {
		return h.Runtime > 0 && !h.Promised && fitsGap(t.cluster.Now(), e) && (h.Class.Overlaps(e.Class) || t.shareLimit(&h.Claim, &e.Claim))
	})
	for old := h.Forecast; ; h.Forecast = old {
		binding = earlier.without(h.precedes)
		h.Renew(binding.Promised().Avoid(h.Request), t.outlook(h, binding), why)
		assumed := len(h.precedes)
		if h.precedes = h.precedes.Where(func(e *Hold) bool { return h.Found && fitsGap(h.At, e) }); len(h.precedes) == assumed {
			return binding
		}
	}
}

// RenewQuota renews the holds on the limits that apply to a gang. These forecasts are made on demand, because in most queues
// that are at their limit no later gang has quota either.
func (t *Table) RenewQuota(r *Rank) {
	t.renewQuota(func(h *Hold) bool { return h.Class.IsQuota() && h.Gang != r.Gang && t.countsToward(r, h.Class) })
}

// RenewQuotaUnder is like RenewQuota, for the holds of the gangs in a queue and its descendants.
func (t *Table) RenewQuotaUnder(queue string) {
	t.renewQuota(func(h *Hold) bool { return h.Class.IsQuota() && t.cluster.Queues.IsIn(h.Queue, queue) })
}

func (t *Table) renewQuota(selects func(*Hold) bool) {
	for _, h := range t.holds.Where(selects) {
		now := t.cluster.Now()
		if why := h.WhyStale(now); why != "" && t.byOwner[h.Gang] == h && (!h.FoundAt.Equal(now) || h.FoundIn != h.book.Changes()) {
			t.Renew(h, why)
		}
	}
}

// RenewAndDecide is like Decide, but first updates the forecasts that the job could delay, because an early end might allow an
// earlier start. renew must renew a booking.
func (t *Table) RenewAndDecide(j *Job, renew func(*Hold)) Decision {
	t.RenewQuota(&j.Rank)
	d := t.Decide(j)
	if d.Obstacle != None {
		return d
	}
	old := t.outdate(j, d.Shares)
	if len(old) == 0 {
		return d
	}
	t.RenewQuota(&j.Rank)
	for _, h := range old {
		if t.Booking(h.Gang) == h {
			renew(h)
		}
	}
	return t.Decide(j)
}

// outdate marks the holds as stale that a placement could delay, if capacity has been freed since their forecast. It returns
// them. Such forecasts are otherwise renewed only every few seconds.
func (t *Table) outdate(j *Job, shares []planner.Share) Holds {
	return t.Against(&j.Rank).Where(func(h *Hold) bool {
		isOld := h.Known && h.FoundIn.Freed != h.book.Changes().Freed && !h.IsPassed() && !j.Preempts &&
			(h.Class.IsQuota() || slices.ContainsFunc(shares, func(s planner.Share) bool { return h.suits(s.Node) }))
		h.disturbed = h.disturbed || isOld
		return isOld
	})
}

// BeginStep discards the cached futures, so that no decision depends on an earlier query.
func (t *Table) BeginStep() { t.step++ }

// Future returns the capacity that a hold expects to become free.
func (t *Table) Future(h *Hold) *booking.Future {
	if now := t.state(); h.future == nil || h.futureIn != now {
		h.future, h.spare, h.futureIn = h.Future(t.outlook(h, t.Against(&h.Rank).without(h.precedes))), nil, now
	}
	return h.future
}

// outlook returns the input of a hold's forecast, in which the earlier holds keep their capacity and quota.
func (t *Table) outlook(h *Hold, earlier Holds) *booking.Outlook {
	limit, under := t.cluster.Queues.CommonLimit(h.Queue, &h.Demand, h.Queue, &h.Demand), queue.Root
	if h.Class.IsQuota() && len(h.Request.Wants) == 0 {
		under = limit
	}
	o := t.cluster.Outlook(h.Gang, under)
	if limit != "" && !h.Repairs { // Replacements need no quota.
		o.Quota = &quota{t, h, limit, earlier.Where(func(e *Hold) bool { return e.Found && t.shareLimit(&h.Claim, &e.Claim) })}
	}
	for _, e := range earlier {
		o.Promised = append(o.Promised, slotsOf(e.Layout)...)
	}
	return o
}

func slotsOf(l planner.Layout) (slots []ledger.Slot) {
	for _, s := range l.Shares {
		slots = append(slots, slices.Repeat([]ledger.Slot{{Node: s.Node, Shape: l.Wants[s.Want].Shape}}, s.Count)...)
	}
	return slots
}

// quota implements booking.Quota for a hold. limit is the highest queue that limits the hold.
type quota struct {
	table   *Table
	hold    *Hold
	limit   string
	earlier Holds
}

// Counts implements booking.Quota.
func (q *quota) Counts(id gang.ID) bool {
	queues := q.table.cluster.Queues
	return queues.IsIn(queues.ChargedTo(id), q.limit)
}

// Suffices implements booking.Quota.
func (q *quota) Suffices(ended []booking.Ending, at time.Time) bool {
	return q.sufficesBeside(ended, at, nil)
}

// evicted is the prefix of the hypothetical account that subtracts the quota of a victim.
const evicted = "evicted "

// sufficesBeside reports whether the hold has quota at its start, and still has it when the earlier holds start, while another
// claim runs. That claim can be nil.
func (q *quota) sufficesBeside(ended []booking.Ending, at time.Time, c *Claim) bool {
	future, gone := q.table.cluster.Queues.Future(), map[gang.ID]bool{}
	suffices := func(h *Hold, more []booking.Ending, at time.Time) bool {
		if h.Request.Gaps != nil && at.After(future.WindowsEnded) { // Other holds assume that no window ends.
			future.WindowsEnded = at
		}
		for _, e := range more {
			if q.limit != "" && !q.Counts(e.Gang) {
				continue // A booking of nodes lists the ends of all queues.
			}
			gone[e.Gang] = true
			if c != nil && !c.evicts[e.Gang].IsZero() {
				gone[evicted+e.Gang] = true // The quota must not be freed twice.
			}
		}
		return future.HasQuota(q.hold.Queue, q.hold.Demand, slices.Collect(maps.Keys(gone)))
	}
	if c != nil {
		future.Start("", c.Queue, c.Demand)
		for id, freed := range c.evicts {
			future.Start(evicted+id, q.table.cluster.Queues.ChargedTo(id), queue.Demand{All: freed.Scale(-1)})
		}
	}
	return suffices(q.hold, ended, at) && !slices.ContainsFunc(q.earlier, func(e *Hold) bool {
		future.Start(e.Gang, e.Queue, e.Demand)
		return !suffices(e, e.Frees, e.At)
	})
}

// KeepsQuota reports whether a hold has quota at its start, even if another claim still runs then. That claim can be nil.
func (t *Table) KeepsQuota(h *Hold, c *Claim) bool {
	if c != nil && !t.shareLimit(&h.Claim, c) {
		return true
	}
	future := t.Future(h)
	q, limited := future.Quota.(*quota)
	if !limited {
		q = &quota{table: t, hold: h}
	}
	return q.sufficesBeside(future.EndedBy(t.nodesFrom(h, h.At)), h.At, c)
}
