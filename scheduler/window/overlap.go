package window

import (
	"time"

	"muster.sh/muster/internal/job/timetable"
)

// timing identifies the occurrences of a window.
type timing struct {
	start, end time.Time
	schedule   string
}

const (
	// maxCompared limits the occurrences that are compared. It covers two weekly windows for two years.
	maxCompared = 200
	// maxRemembered limits the cache of a calendar, which dry runs fill.
	maxRemembered = 20_000
)

// Overlap reports whether two windows have a moment in common.
func (c *Calendar) Overlap(a, b *Window) bool {
	pair := [2]timing{{a.Start, a.End, a.Schedule}, {b.Start, b.End, b.Schedule}}
	if a.Schedule == "" && b.Schedule == "" {
		return overlap(pair[0], pair[1])
	}
	if c.overlaps == nil || len(c.overlaps) > maxRemembered {
		c.overlaps = map[[2]timing]bool{}
	}
	if _, known := c.overlaps[pair]; !known {
		c.overlaps[pair] = overlap(pair[0], pair[1])
	}
	return c.overlaps[pair]
}

// overlap moves the window that ends first to its first occurrence that ends after the start of the other, until they meet.
func overlap(a, b timing) bool {
	var timesOfA, timesOfB timetable.Times
	for range maxCompared {
		if b.endsBy(a.start) {
			a, b, timesOfA, timesOfB = b, a, timesOfB, timesOfA
		}
		if !a.endsBy(b.start) {
			return true
		}
		if timesOfA == nil && a.schedule != "" {
			timesOfA, _ = timetable.Parse(a.schedule, "UTC", a.start) // The source has checked the schedule.
		}
		if timesOfA == nil {
			return false
		}
		length := a.end.Sub(a.start)
		if a.start = timesOfA.Next(b.start.Add(-length)); a.start.IsZero() {
			return false
		}
		a.end = a.start.Add(length)
	}
	return false
}

func (t *timing) endsBy(at time.Time) bool { return !t.end.IsZero() && !t.end.After(at) }
