package booking

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Coming is a waiting gang with its expected runtime, which is zero if unknown.
type Coming struct {
	Gang    gang.ID
	Request planner.Request
	Runtime time.Duration
}

// Suppose simulates the start of a gang at the earliest time at which the gang fits, beginning at from, and returns
// that time. The gang's capacity is then unavailable to other gangs until the gang ends. Suppose returns false if the
// gang does not fit even after all gangs have ended.
func (f *Future) Suppose(c *Coming, from time.Time) (time.Time, bool) {
	b, fits := f.Earliest(c.Request)
	if !fits {
		return from, false
	}
	at := b.At
	if at.Before(from) {
		at = from
	}
	shares, v := planner.Plan(f.after(f.endedBy(at)).View(), c.Request.At(at))
	if v.Code != "" {
		return at, false
	}
	f.Promised = slices.Clip(f.Promised)
	for _, s := range shares {
		slot := ledger.Slot{Gang: c.Gang, Node: s.Node, Shape: c.Request.Wants[s.Want].Shape}
		f.Promised = append(f.Promised, slices.Repeat([]ledger.Slot{slot}, s.Count)...)
	}
	if c.Runtime > 0 {
		ending := Ending{Gang: c.Gang, At: at.Add(Startup + c.Runtime), Known: true}
		f.Endings = slices.Insert(slices.Clone(f.Endings), f.endedBy(ending.At), ending)
	}
	return at, true
}
