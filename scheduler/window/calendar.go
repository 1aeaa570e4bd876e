package window

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/ledger"
)

// Calendar holds the windows, indexed by node. The zero value has no windows.
type Calendar struct {
	// All lists the windows in every state, and Current those that apply.
	All      []Window
	Current  []*Window
	onNode   map[string][]*Window
	overlaps map[[2]timing]bool
}

// NewCalendar returns the calendar of the given windows and nodes.
func NewCalendar(all []Window, nodes []cluster.Row) *Calendar {
	c := &Calendar{All: all, onNode: map[string][]*Window{}}
	for i := range all {
		if all[i].Applies() {
			c.Current = append(c.Current, &all[i])
		}
	}
	for i := range nodes {
		c.SetNode(nodes[i].Node)
	}
	return c
}

// SetNode finds the windows of a new or changed node, and reports whether they have changed.
func (c *Calendar) SetNode(n *cluster.Node) bool {
	var on []*Window
	for _, w := range c.Current {
		if w.Selects(n.Name, n.Labels) {
			on = append(on, w)
		}
	}
	if slices.Equal(on, c.onNode[n.Name]) {
		return false
	}
	c.onNode[n.Name] = on
	return true
}

// On returns the windows that apply to a node.
func (c *Calendar) On(node string) []*Window { return c.onNode[node] }

// ActiveOn returns the name of a window that is active on a node, or "".
func (c *Calendar) ActiveOn(node string) string {
	if i := slices.IndexFunc(c.onNode[node], func(w *Window) bool { return w.State == Active }); i >= 0 {
		return c.onNode[node][i].Name
	}
	return ""
}

// Closure describes the active windows of a node, and reports whether it has any.
func (c *Calendar) Closure(node string) (all ledger.Closure, isActive bool) {
	isInMaintenance, endsSoon := false, true
	for _, w := range c.onNode[node] {
		if w.State != Active {
			continue
		}
		isActive, isInMaintenance, endsSoon = true, isInMaintenance || len(w.Queues) == 0, endsSoon && w.EndsSoon
		if all.Queues = append(all.Queues, w.Queues...); w.End.After(all.Until) {
			all.Until = w.End
		}
	}
	if isInMaintenance {
		all.Queues = nil
	}
	if !endsSoon {
		all.Until = time.Time{}
	}
	return all, isActive
}

// Nodes returns a test for the nodes that have a matching window, or nil if no window matches.
func (c *Calendar) Nodes(matches func(*Window) bool) func(node string) bool {
	if !slices.ContainsFunc(c.Current, matches) {
		return nil
	}
	return func(node string) bool { return slices.ContainsFunc(c.onNode[node], matches) }
}

// Closed returns a test for the nodes that take no new pods of a gang at a time, or nil if there are none.
func (c *Calendar) Closed(s *Stay, at time.Time) func(node string) bool {
	return c.Nodes(func(w *Window) bool { return s.IsClosed(w, at) })
}

// ClosedLater is like Closed, for the start time of a booking.
func (c *Calendar) ClosedLater(s *Stay, at time.Time) func(node string) bool {
	return c.Nodes(func(w *Window) bool { return s.isClosedLater(w, at) })
}

// ClosedForGood is like Closed, but omits the windows whose next gap the gang may book.
func (c *Calendar) ClosedForGood(s *Stay, now time.Time) func(node string) bool {
	return c.Nodes(func(w *Window) bool { return s.IsClosed(w, now) && !s.awaitsGap(w) })
}

// Reopens returns the first time after t at which a gap begins that the gang may book, or the zero time.
func (c *Calendar) Reopens(s *Stay, t time.Time) (first time.Time) {
	for _, w := range c.Current {
		if !s.awaitsGap(w) {
			continue
		}
		if at := w.reopensAfter(t); !at.IsZero() && (first.IsZero() || at.Before(first)) {
			first = at
		}
	}
	return first
}

// Avoided returns a test for the nodes that a gang should use only if it fits nowhere else, or nil if there are none. A gang prefers
// the nodes that are reserved for it now, and otherwise avoids those that it might have to leave.
func (c *Calendar) Avoided(s *Stay, now time.Time) func(node string) bool {
	if own := c.Nodes(func(w *Window) bool { return w.State == Active && s.Owns(w) }); own != nil {
		return func(node string) bool { return !own(node) }
	}
	return c.Nodes(func(w *Window) bool {
		mayOutlast := s.Runtime == 0 && s.End.IsZero() || !now.Before(s.OutlastsFrom(w))
		return mayOutlast && now.Before(s.ClosesAt(w)) && !s.Owns(w)
	})
}

// Key returns a value that is equal for gangs to which the same windows are closed now, and the next time at which it changes, or
// the zero time.
func (c *Calendar) Key(s *Stay, now time.Time) (key []byte, until time.Time) {
	key = make([]byte, (len(c.Current)+3)/4)
	for i, w := range c.Current {
		if s.awaitsGap(w) {
			key[i/4] |= 16 << (i % 4)
		}
		switch at := s.ClosesAt(w); {
		case s.Owns(w):
		case !now.Before(at):
			key[i/4] |= 1 << (i % 4)
		case until.IsZero() || at.Before(until):
			until = at
		}
	}
	return key, until
}
