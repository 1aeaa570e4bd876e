// Package booking forecasts when and on which nodes a waiting gang will start: at the earliest
// time by which enough running gangs are expected to have ended. It also decides whether other gangs can be backfilled
// without delaying that start. This is EASY backfilling (Lifka, The ANL/IBM SP Scheduling System, JSSPP 1995), applied
// to nodes instead of counts.
//
// History predicts when a Run ends, and Future computes the capacity that is free at that time, using hypothetical
// views of the ledger. A Forecast holds the expected start. Package admission renews the forecasts.
package booking

import (
	"slices"
	"sort"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Future describes the capacity that is expected to become free.
type Future struct {
	Book *ledger.Book
	// Leaving lists the pods that are terminating.
	Leaving []gang.PodID
	// Kept lists the slots that are reserved for the gang being booked. Promised is the capacity that other gangs will
	// get when it becomes free, and that is not reserved for them yet.
	Kept     []ledger.SlotID
	Promised []ledger.Slot
	// Endings lists the expected ends of gangs, in chronological order.
	Endings []Ending
	// Quota is nil if no limit applies to the gang.
	Quota Quota
}

// Quota predicts the quota of a waiting gang.
type Quota interface {
	// Suffices reports whether the gang has quota after other gangs have ended, and the windows that end by a time.
	Suffices(ended []Ending, at time.Time) bool
	// Counts reports whether another gang uses that quota.
	Counts(gang.ID) bool
}

// Booking is the planned start of a waiting gang.
type Booking struct {
	// Found is false for the zero value, which reserves nothing.
	Found bool
	At    time.Time
	// On is the sorted list of nodes on which the gang will fit at time At.
	On []string
	// Layout assigns the gang's pods to the nodes in On.
	Layout planner.Layout
	// After lists the expected ends of the gangs that use the nodes in On. If capacity must be free across the whole
	// cluster, After lists the expected ends of all gangs up to the time At.
	After []Ending
	// Frees lists the expected ends up to the time At that free quota for the gang. After includes them if they are needed.
	Frees []Ending
}

// Earliest returns the first time at which a request fits, assuming that other gangs end as expected. It returns false
// if the request does not fit even after all of them have ended. A request without pods waits only for quota.
//
// If the planner cannot solve the request exactly, the result can be later than the true earliest time, but the request
// always fits at the returned time.
func (f *Future) Earliest(r planner.Request) (Booking, bool) {
	b, found := f.earliestOnOpenNodes(r, time.Time{})
	if r.Gaps == nil {
		return b, found
	}
	const maxGaps = 8
	from := r.Gaps.Next(time.Time{})
	for range maxGaps {
		if from.IsZero() || found && !b.At.After(from) {
			break
		}
		free, fits := f.earliest(r.Eventually(), from)
		if !fits && f.HasQuota(f.Endings, from) {
			break
		} else if !fits { // The end of a later window might add quota.
			from = r.Gaps.Next(from)
			continue
		}
		if later, ok := f.earliestOnOpenNodes(r.At(from), from); ok && (!found || later.At.Before(b.At)) {
			b, found = later, true
		}
		from = r.Gaps.Next(free.At)
	}
	return b, found
}

// earliestOnOpenNodes is like earliest, but avoids the nodes that are closed at the start that it finds.
func (f *Future) earliestOnOpenNodes(r planner.Request, from time.Time) (Booking, bool) {
	for { // Each round excludes more nodes.
		b, found := f.earliest(r, from)
		before, then := r.Closed, r.At(b.At).Closed
		if !found || then == nil || !slices.ContainsFunc(b.On, then) {
			return b, found
		}
		r.Closed = func(node string) bool { return then(node) || before != nil && before(node) }
	}
}

// earliest is like Earliest, but assumes that no nodes close or open. The start is not before from, which can be zero.
func (f *Future) earliest(r planner.Request, from time.Time) (Booking, bool) {
	var shares []planner.Share
	fits := func(ended int) bool {
		found, v := planner.Plan(f.after(ended).View(), r)
		if v.Code != "" {
			return false
		}
		shares = found
		return true
	}
	forQuota := sort.Search(len(f.Endings)+1, func(ended int) bool { return f.HasQuota(f.Endings[:ended], from) })
	before := 0
	if !from.IsZero() {
		before = f.endedBy(from)
	}
	switch {
	case forQuota == 0 && len(r.Wants) == 0:
		return Booking{Found: true}, true
	case !from.IsZero() && forQuota <= before && fits(before):
		return f.book(&r, from, shares), true
	case max(forQuota, before+1) > len(f.Endings):
		return Booking{}, false
	case len(r.Wants) == 0:
		return f.book(&r, f.Endings[forQuota-1].At, nil), true
	}
	// A request usually fits soon after the total free capacity is enough, and an attempt costs more the more gangs have
	// ended. The search therefore starts there, and doubles its step. The last successful attempt uses the smallest number
	// of ended gangs, so shares matches the result.
	low := max(f.least(&r), forQuota, before+1)
	high := low
	for step := 1; !fits(high); step *= 2 {
		if high == len(f.Endings) {
			return Booking{}, false
		}
		low, high = high+1, min(high+step, len(f.Endings))
	}
	ended := low + sort.Search(high-low, func(k int) bool { return fits(low + k) })
	return f.book(&r, f.Endings[ended-1].At, shares), true
}

// HasQuota reports whether the quota suffices after the given gangs have ended, and the windows that end by a time.
func (f *Future) HasQuota(ended []Ending, at time.Time) bool {
	return f.Quota == nil || f.Quota.Suffices(ended, at)
}

// book returns the booking of a placement that is possible at a time.
func (f *Future) book(r *planner.Request, at time.Time, shares []planner.Share) Booking {
	b := Booking{Found: true, At: at, Layout: planner.Layout{Wants: r.Wants, Shares: shares}}
	for _, s := range shares {
		b.On = append(b.On, s.Node)
	}
	slices.Sort(b.On)
	b.On = slices.Compact(b.On)
	f.listEnds(&b, r)
	return b
}

// listEnds sets the After and Frees of a booking.
func (f *Future) listEnds(b *Booking, r *planner.Request) {
	onNodes := f.Book.GangsOn(b.On)
	for _, name := range b.On {
		if n := f.Book.Node(name); n != nil {
			for _, id := range r.Blockers(n) {
				onNodes[id] = true
			}
		}
	}
	b.After, b.Frees = nil, nil
	for _, e := range f.EndedBy(b.At) {
		if !r.MinFree.IsZero() || onNodes[e.Gang] {
			b.After = append(b.After, e)
		}
		if f.Quota != nil && f.Quota.Counts(e.Gang) {
			b.Frees = append(b.Frees, e)
		}
	}
	if r.MinFree.IsZero() && !f.HasQuota(b.After, b.At) {
		b.After = slices.DeleteFunc(slices.Clone(f.EndedBy(b.At)), func(e Ending) bool { return !onNodes[e.Gang] && !f.Quota.Counts(e.Gang) })
	}
}

// least returns how many gangs, at least one, must end before the total free capacity of the cluster covers a request,
// ignoring node boundaries.
func (f *Future) least(r *planner.Request) int {
	var free, asks resource.Vector
	for _, row := range f.after(0).View().Rows {
		free = free.Add(row.Free.Positive())
	}
	for i := range r.Wants {
		asks = asks.Add(r.Wants[i].Shape.Request.Scale(int64(r.Wants[i].Count)))
	}
	supposed := map[gang.ID]resource.Vector{}
	for i := range f.Promised {
		s := &f.Promised[i]
		supposed[s.Gang] = supposed[s.Gang].Add(s.Shape.Request)
	}
	for i, e := range f.Endings {
		if free = free.Add(f.Book.Charge(e.Gang)).Add(supposed[e.Gang]); asks.Fits(free) && r.MinFree.Fits(free) {
			return i + 1
		}
	}
	return len(f.Endings)
}

// IsOn reports whether a node is one of the booked nodes.
func (b *Booking) IsOn(node string) bool {
	_, found := slices.BinarySearch(b.On, node)
	return found
}

// Keeps reports whether a request still fits on the booked nodes at the booked time if the given slots are still held
// then. A request that needs free capacity across the whole cluster may use other nodes.
func (f *Future) Keeps(b *Booking, r planner.Request, held []ledger.Slot) bool {
	txn := f.after(f.endedBy(b.At))
	txn.Hold(held...)
	if r = r.At(b.At); !r.MinFree.IsZero() {
		_, v := planner.Plan(txn.View(), r)
		return v.Code == ""
	}
	if isNearOthers(&r) { // the existing members are on other nodes, which determine the network domain
		_, v := planner.Plan(txn.View(), r.Excluding(func(node string) bool { return !b.IsOn(node) }))
		return v.Code == ""
	}
	rows := make([]cluster.Row, 0, len(b.On))
	for _, node := range b.On {
		if row, ok := txn.Row(node); ok {
			rows = append(rows, row)
		}
	}
	_, v := planner.Plan(cluster.View{Rows: rows, Gone: txn.IsOver}, r)
	return v.Code == ""
}

// Spare returns the capacity that the gang leaves free on each booked node at the booked time.
func (f *Future) Spare(b *Booking) map[string]resource.Vector {
	txn, spare := f.after(f.endedBy(b.At)), map[string]resource.Vector{}
	for _, node := range b.On {
		row, _ := txn.Row(node)
		spare[node] = row.Free
	}
	for _, s := range b.Layout.Shares {
		spare[s.Node] = spare[s.Node].Sub(b.Layout.Wants[s.Want].Shape.Request.Scale(int64(s.Count)))
	}
	return spare
}

// isNearOthers reports whether members must be placed near members that already have capacity.
func isNearOthers(r *planner.Request) bool {
	for _, near := range r.NearByRole {
		if len(near.On) > 0 {
			return true
		}
	}
	return len(r.Near.On) > 0
}

// Present returns a view of the ledger before any gang has ended.
func (f *Future) Present() *ledger.WhatIf { return f.after(0) }

// after returns a view of the ledger after the given number of gangs have ended.
func (f *Future) after(ended int) *ledger.WhatIf {
	txn := f.Book.Suppose()
	txn.Evict(f.Leaving...)
	txn.Release(f.Kept...)
	txn.Hold(f.Promised...)
	for _, e := range f.Endings[:ended] {
		txn.End(e.Gang)
	}
	return txn
}

// endedBy returns the number of gangs that are expected to end at or before a time.
func (f *Future) endedBy(at time.Time) int {
	return sort.Search(len(f.Endings), func(i int) bool { return f.Endings[i].At.After(at) })
}

// EndedBy returns the gangs that are expected to end at or before a time.
func (f *Future) EndedBy(at time.Time) []Ending { return f.Endings[:f.endedBy(at)] }
