package admission

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// spare returns the capacity that a hold leaves free on each of its nodes.
func (t *Table) spare(h *Hold) map[string]resource.Vector {
	if future := t.Future(h); h.spare == nil {
		h.spare = future.Spare(&h.Booking)
	}
	return h.spare
}

// planOnSpare places a request on the capacity that the holds leave free at their starts, and on other nodes. It returns nil
// if the request does not fit, or if no pod fits on a booked node. Packing alone would fill one booked node after another.
func (t *Table) planOnSpare(j *Job, r planner.Request, holds Holds) []planner.Share {
	book, spare, helps := t.cluster.Book, map[string]resource.Vector{}, false
	for _, h := range holds {
		for node, left := range t.spare(h) {
			if other, isShared := spare[node]; isShared {
				left = left.Sub(left.Short(other))
			}
			spare[node] = left.Positive()
		}
	}
	for node, left := range spare {
		helps = helps || slices.ContainsFunc(r.Wants, func(w planner.Want) bool {
			free, _ := book.Free(node)
			return w.Shape.Request.Fits(left) && (len(j.Kept) > 0 || w.Shape.Request.Fits(free))
		})
	}
	if !helps {
		return nil
	}
	simulation := book.Suppose()
	simulation.Release(j.Kept...)
	for node, left := range spare {
		row, _ := simulation.Row(node)
		simulation.Hold(ledger.Slot{Node: node, Shape: gang.Shape{Request: row.Free.Short(left)}})
	}
	shares, v := planner.Plan(simulation.View(), holds.avoidDomains(r))
	delays := func(h *Hold) bool { return !t.KeepsNodes(h, planner.Layout{Wants: r.Wants, Shares: shares}) }
	if v.Code != "" || slices.ContainsFunc(holds, delays) {
		return nil
	}
	return shares
}
