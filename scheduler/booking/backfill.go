package booking

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// A gang behind the booked gang can be backfilled only if it does not delay the booked start. A backfilled gang
// causes no delay if it ends before that start, if it uses other nodes, or if both gangs fit on the booked nodes
// together: see Future.Keeps.

// EndsBefore reports whether a gang with the expected end e ends before the booked gang starts. If that start
// time is unknown, EndsBefore also returns true when the booked gang must wait anyway for an earlier gang that
// is expected to run longer. launched returns the start time of such an earlier gang, and whether that gang still
// exists.
//
// If the start time is known, the end e must be known too. For a gang that can be preempted if it runs late, a forecast
// from earlier runs of similar gangs is enough.
func (f *Forecast) EndsBefore(e Ending, runsForever, preemptible bool, launched func(gang.ID) (time.Time, bool)) bool {
	if f.Known || runsForever {
		return (e.Known || preemptible && e.Runs > 0 && !runsForever) && !e.At.After(f.At)
	}
	return slices.ContainsFunc(f.After, func(other Ending) bool {
		at, exists := launched(other.Gang)
		return exists && at.Before(f.Since) && !e.At.After(other.At)
	})
}
