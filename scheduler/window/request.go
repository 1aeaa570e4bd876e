package window

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Close closes the nodes of the windows in the request of a gang. It sets s.Spans if the gang waits for its start.
func (c *Calendar) Close(r *planner.Request, s *Stay, now time.Time, book *ledger.Book, isWaiting bool) {
	r.Closed = c.Closed(s, now)
	s.Spans = isWaiting && r.Closed != nil && spansClosedNodes(book, r, s.GainsQuota)
	r.ClosedAt = func(at time.Time) func(string) bool { return c.ClosedLater(s, at) }
	next := func(after time.Time) time.Time {
		if after.Before(now) {
			after = now
		}
		return c.Reopens(s, after)
	}
	if !next(now).IsZero() {
		r.Gaps = &planner.Gaps{Next: next, Closed: c.ClosedForGood(s, now)}
	}
}

// spansClosedNodes reports whether the open nodes could hold some, but not all, of the pods of a role if they were empty. With
// gainsQuota, they may also hold all.
func spansClosedNodes(book *ledger.Book, r *planner.Request, gainsQuota bool) bool {
	rows := book.Empty().Rows
	return slices.ContainsFunc(r.Wants, func(w planner.Want) bool {
		fit := 0
		for i := 0; i < len(rows) && fit < w.Count && (w.Count > 1 || gainsQuota); i++ {
			if !r.Closed(rows[i].Node.Name) {
				fit += rows[i].Times(&w.Shape, w.Count)
			}
		}
		return fit > 0 && (fit < w.Count || gainsQuota)
	})
}
