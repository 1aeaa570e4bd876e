package output

import (
	"time"

	explainv1 "muster.sh/muster/api/explain/v1"
)

// Clock formats a time in the local zone, with the date unless it is today.
func Clock(at time.Time) string {
	if at = at.Local(); at.Format(time.DateOnly) == time.Now().Format(time.DateOnly) {
		return at.Format("15:04")
	}
	return at.Format("Mon 2 Jan 15:04")
}

// ClockAfter is like Clock, for an upper bound, which must not be rounded down.
func ClockAfter(at time.Time) string { return Clock(at.Add(time.Minute - 1)) }

// LikelyStart formats a likely start with its range.
func LikelyStart(l *explainv1.Likely) string {
	if time.Until(l.At) < time.Minute { // The current minute would look like the past.
		return "soon (" + LikelyRange(l) + ")"
	}
	return Clock(l.At) + " (" + LikelyRange(l) + ")"
}

// LikelyRange formats the range of a likely start.
func LikelyRange(l *explainv1.Likely) string {
	return Clock(l.Earliest) + " to " + ClockAfter(l.Latest)
}
