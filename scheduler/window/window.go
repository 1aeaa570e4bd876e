// Package window decides when maintenance windows and advance reservations close nodes to a gang.
//
// Two times follow from a window and a gang. From Stay.ClosesAt, the gang's pods are not placed on the window's nodes. From
// Stay.LeavesAt, its remaining pods there get their notice. The first time is never later than the second, so a window evicts a
// gang at most once.
package window

import (
	"slices"
	"strings"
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
	// Schedule is the cron expression of a recurring window, with its time zone.
	Schedule string `json:"schedule,omitempty"`
	// Period is the time from Start to the start of the next occurrence, or zero. Later occurrences are assumed to keep that distance.
	Period time.Duration `json:"period,omitempty"`
	// LongestPeriod is the longest such time in an irregular schedule, or zero.
	LongestPeriod time.Duration `json:"longestPeriod,omitempty"`
	// EndsSoon is true if End is within the Horizon.
	EndsSoon bool `json:"endsSoon,omitempty"`
	// Queues lists the queues that may use the nodes, with their descendants.
	Queues []string `json:"queues,omitempty"`
	// Lead is the runtime that is assumed for a gang whose runtime is unknown.
	Lead time.Duration `json:"lead,omitempty"`
}

// Applies reports whether the window affects scheduling.
func (w *Window) Applies() bool { return w.State == Upcoming || w.State == Active }

// Horizon is how long before the end of a window gangs can book that end. An earlier booking would leave the gangs' other nodes idle
// for days if the later jobs have no runtimes.
const Horizon = 24 * time.Hour

// SetState sets the state of a valid window for a time.
func (w *Window) SetState(now time.Time) {
	w.EndsSoon = !w.End.IsZero() && w.End.Sub(now) <= Horizon
	switch {
	case now.Before(w.Start):
		w.State = Upcoming
	case w.End.IsZero() || now.Before(w.End):
		w.State = Active
	default:
		w.State = Ended
	}
}

// Advance is like SetState, but moves a recurring window that has ended to its next occurrence.
func (w *Window) Advance(now time.Time) {
	if !w.Applies() {
		return
	}
	for w.Period > 0 && !now.Before(w.End) {
		w.Start, w.End = w.Start.Add(w.Period), w.End.Add(w.Period)
	}
	w.SetState(now)
}

// NextChange returns the first time at which the state of a window changes, or the zero time.
func NextChange(all []Window) (next time.Time) {
	note := func(applies bool, at time.Time) {
		if applies && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	for i := range all {
		w := &all[i]
		ends := w.Applies() && !w.End.IsZero()
		note(w.State == Upcoming, w.Start)
		note(ends && !w.EndsSoon, w.End.Add(-Horizon))
		note(ends, w.End)
	}
	return next
}

// Selects reports whether a node belongs to the window.
func (w *Window) Selects(node string, labels map[string]string) bool {
	return !slices.ContainsFunc(w.Nodes, func(r gang.Requirement) bool { return !r.Meets(node, labels) })
}

// String names the window with its times.
func (w *Window) String() string {
	end := "until it is deleted"
	if !w.End.IsZero() {
		end = "to " + FormatTime(w.End)
	}
	return w.Name + " (" + FormatTime(w.Start) + " " + end + ")"
}

// FormatTime formats a time of a window for a message.
func FormatTime(t time.Time) string {
	return strings.TrimSuffix(t.UTC().Format("Jan 2 15:04:05"), ":00") + " UTC"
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
	// Since is the creation time of a waiting gang.
	Since time.Time
	// Notice is the gang's notice period. It is zero for a gang that is not evicted.
	Notice time.Duration
	// GainsQuota is true if unused guarantees leave a waiting gang too little of the open nodes.
	GainsQuota bool
	// Spans is true if a waiting gang needs open nodes, and also closed nodes or the quota that they add.
	Spans bool
}

// Owns reports whether a window admits the gang.
func (s *Stay) Owns(w *Window) bool { return slices.ContainsFunc(w.Queues, s.IsIn) }

// LeavesAt returns the time at which the gang must get its notice, so that it is gone when the window begins.
func (s *Stay) LeavesAt(w *Window) time.Time { return w.Start.Add(-Grace - s.Notice) }

// EndsBefore reports whether the gang is expected to end before it must leave a window's nodes.
func (s *Stay) EndsBefore(w *Window) bool { return !s.End.IsZero() && !s.End.After(s.LeavesAt(w)) }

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

// IsClosed reports whether a window keeps the gang's new pods off its nodes at a time. The result ignores the end of the window.
func (s *Stay) IsClosed(w *Window, at time.Time) bool { return !at.Before(s.ClosesAt(w)) && !s.Owns(w) }

// A gang that needs only closed nodes has no booking, because the window empties them, and the gang keeps its position. Later gangs
// could delay a gang that also needs open nodes, so it books the end of the window, once that is within the Horizon. If a window
// recurs, other gangs could refill the nodes in every cycle, so any gang that has missed a whole gap is booked for a later one.

// reopenDelay is the time that the source gets to report the end of a window.
const reopenDelay = 5 * time.Second

// awaitsGap reports whether the gang may book the time after an occurrence of a window.
func (s *Stay) awaitsGap(w *Window) bool {
	hasMissedGap := w.Period > 0 && !s.Since.IsZero() && s.Since.Before(w.End.Add(-w.Period))
	booksEnd := s.Spans && w.EndsSoon
	return (hasMissedGap || booksEnd) && !s.Owns(w) && !s.exceeds(w, w.Period)
}

// ExceedsGaps reports whether the gang is too long for every gap between the occurrences of a recurring window.
func (s *Stay) ExceedsGaps(w *Window) bool { return s.exceeds(w, max(w.Period, w.LongestPeriod)) }

func (s *Stay) exceeds(w *Window, period time.Duration) bool {
	return period > 0 && !s.ClosesAt(w).Add(period).After(w.End.Add(reopenDelay))
}

// LongestGap returns the longest time between two occurrences of a recurring window.
func (w *Window) LongestGap() time.Duration {
	return max(max(w.Period, w.LongestPeriod)-w.End.Sub(w.Start), 0)
}

// reopensAfter returns the first time after t at which an occurrence of the window is over, or the zero time.
func (w *Window) reopensAfter(t time.Time) time.Time {
	first := w.End.Add(reopenDelay)
	switch {
	case t.Before(first):
		return first
	case w.Period == 0:
		return time.Time{}
	}
	return first.Add((t.Sub(first)/w.Period + 1) * w.Period)
}

// isClosedLater is like IsClosed, for a booking.
func (s *Stay) isClosedLater(w *Window, at time.Time) bool {
	if !s.awaitsGap(w) {
		return s.IsClosed(w, at)
	}
	// The time moves to the corresponding time before the current occurrence.
	reopens := w.reopensAfter(at)
	return !reopens.IsZero() && s.IsClosed(w, at.Add(-reopens.Sub(w.End.Add(reopenDelay))))
}
