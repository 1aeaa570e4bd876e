// Package window decides when maintenance windows and advance reservations close nodes to a gang.
//
// Two times follow from a window and a gang. From Stay.ClosesAt, the gang's pods are not placed on the window's nodes. From
// Stay.LeavesAt, its remaining pods there get their notice. The first time is never later than the second, so a window evicts a
// gang at most once.
package window

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
)

// State is the state of a window. Its source reports each change, so no decision compares the current time with the end.
type State string

// The states. Only upcoming and active windows have an effect.
const (
	Upcoming State = "Upcoming"
	Active   State = "Active"
	Ended    State = "Ended"
	Invalid  State = "Invalid"
)

// Window is the current or next occurrence of a maintenance window or an advance reservation.
type Window struct {
	Name  string `json:"name"`
	State State  `json:"state"`
	// Problem describes the error in an invalid window.
	Problem string `json:"problem,omitempty"`
	// Nodes holds the requirements that a node must all meet.
	Nodes []gang.Requirement `json:"nodes,omitempty"`
	Start time.Time          `json:"start,omitzero"`
	// End is zero if the window lasts until it is deleted.
	End time.Time `json:"end,omitzero"`
	// Queues lists the queues that may use the nodes, with their descendants.
	Queues []string `json:"queues,omitempty"`
	// Lead is the runtime that is assumed for a gang whose runtime is unknown.
	Lead time.Duration `json:"lead,omitempty"`
}

// Applies reports whether the window affects scheduling.
func (w *Window) Applies() bool { return w.State == Upcoming || w.State == Active }

// SetState sets the state of a valid window for a time.
func (w *Window) SetState(now time.Time) {
	switch {
	case now.Before(w.Start):
		w.State = Upcoming
	case w.End.IsZero() || now.Before(w.End):
		w.State = Active
	default:
		w.State = Ended
	}
}

// NextChange returns the first time at which the state of a window changes, or the zero time.
func NextChange(all []Window) (next time.Time) {
	for i := range all {
		at := all[i].End
		if all[i].State == Upcoming {
			at = all[i].Start
		}
		if all[i].Applies() && !at.IsZero() && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	return next
}

// Selects reports whether a node belongs to the window.
func (w *Window) Selects(node string, labels map[string]string) bool {
	return !slices.ContainsFunc(w.Nodes, func(r gang.Requirement) bool { return !r.Meets(node, labels) })
}

// Overlaps reports whether two windows have a moment in common.
func (w *Window) Overlaps(other *Window) bool {
	return (w.End.IsZero() || other.Start.Before(w.End)) && (other.End.IsZero() || w.Start.Before(other.End))
}

// String names the window with its times.
func (w *Window) String() string {
	const layout = "Jan 2 15:04 UTC"
	end := "until it is deleted"
	if !w.End.IsZero() {
		end = "to " + w.End.UTC().Format(layout)
	}
	return w.Name + " (" + w.Start.UTC().Format(layout) + " " + end + ")"
}

// Grace is the time that evicted pods get to terminate before a window begins.
const Grace = 30 * time.Second

// Stay describes how a gang would occupy a node.
type Stay struct {
	// IsIn reports whether the gang belongs to a queue or to one of its descendants.
	IsIn func(queue string) bool
	// Runtime is the time for which the gang needs a node from its start, or zero if that is unknown. End replaces it for a running gang.
	Runtime time.Duration
	End     time.Time
	// Notice is the gang's notice period. It is zero for a gang that is not evicted.
	Notice time.Duration
}

// Owns reports whether a window admits the gang.
func (s *Stay) Owns(w *Window) bool { return slices.ContainsFunc(w.Queues, s.IsIn) }

// LeavesAt returns the time at which the gang must get its notice, so that it is gone when the window begins.
func (s *Stay) LeavesAt(w *Window) time.Time { return w.Start.Add(-Grace - s.Notice) }

// OutlastsFrom returns the time from which the gang's new pods are not expected to end before they must leave.
func (s *Stay) OutlastsFrom(w *Window) time.Time {
	switch leaves := s.LeavesAt(w); {
	case s.End.After(leaves):
		return time.Time{}
	case !s.End.IsZero():
		return leaves
	case s.Runtime > 0:
		return leaves.Add(-booking.Startup - s.Runtime)
	default:
		return leaves.Add(-w.Lead)
	}
}

// ClosesAt returns the time from which a window that the gang does not own takes no new pods of the gang. A gang with a notice
// period can save its work, so it may start as long as it can run for that period before its notice.
func (s *Stay) ClosesAt(w *Window) time.Time {
	at := s.OutlastsFrom(w)
	if last := s.LeavesAt(w).Add(-booking.Startup - s.Notice); s.Notice > 0 && last.After(at) {
		return last
	}
	return at
}

// IsClosed reports whether a window keeps the gang's new pods off its nodes at a time. The result ignores the end of the window,
// because the next occurrence is not known yet.
func (s *Stay) IsClosed(w *Window, at time.Time) bool { return !at.Before(s.ClosesAt(w)) && !s.Owns(w) }
