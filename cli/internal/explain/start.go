package explain

import (
	"cmp"
	"context"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
)

// StartFollower reports the expected start of a waiting job whenever it changes. The zero value is ready to use.
type StartFollower struct{ shown *explainv1.Start }

// Next describes when a job will start. It returns "" if nothing is known, or the last description still holds.
func (f *StartFollower) Next(ctx context.Context, c *apiclient.Caller, j *workload.Job) string {
	g, err := (&apiclient.Scheduler{Caller: c}).GangOf(ctx, j.Object.GetNamespace(), j.Name())
	if err != nil || g.Start == nil || f.shown != nil && stillHolds(f.shown, g.Start) {
		return ""
	}
	f.shown = g.Start
	return startOf(g)
}

// stillHolds reports whether a new start is in the range of an old one, or else in the same minute.
func stillHolds(old, s *explainv1.Start) bool {
	switch isPromised := !old.At.IsZero() || !s.At.IsZero(); {
	case isPromised || old.Likely == nil && s.Likely == nil:
		return output.Clock(cmp.Or(old.At, old.Supposed, old.By)) == output.Clock(cmp.Or(s.At, s.Supposed, s.By))
	case old.Likely == nil || s.Likely == nil:
		return false
	}
	return !s.Likely.At.Before(old.Likely.Earliest) && !s.Likely.At.After(old.Likely.Latest)
}
