package estimate

import (
	"slices"
	"unique"

	"muster.sh/muster/scheduler/planner"
)

// Like the scheduler, a future skips the gangs that no end of other gangs helps. They take no room under a limit, and no user's turn.

// isAdmissible reports whether a gang would start in the empty cluster, now or at the end of a window that it can book.
func (f *future) isAdmissible(w *waiter) bool {
	f.work += len(w.Options) * (3 + len(f.Nodes)/10)
	return slices.ContainsFunc(w.Options, func(o Option) bool {
		_, v := planner.Plan(f.book.Empty(), f.claimOf(w, &o).Request.Eventually())
		lacks := f.queues.CheckLimits(w.rank.Queue, o.Demand)
		return v.Code == "" && (lacks == nil || !lacks.Never)
	})
}

// skipIfInadmissible checks a gang for whose booking no start was found, and reports whether it is skipped from now on.
func (f *future) skipIfInadmissible(w *waiter) bool {
	if h := f.holds.Of(w.rank.Gang); h == nil || h.Found || h.Class.IsQuota() || f.isAdmissible(w) {
		return false
	}
	f.skip(w)
	return true
}

func (f *future) skip(w *waiter) {
	f.holds.Drop(w.rank.Gang)
	f.queues.MarkInadmissible(w.rank.Gang)
	f.inadmissible = append(f.inadmissible, w)
}

// requeueAdmissible checks the skipped gangs again, after the windows have changed.
func (f *future) requeueAdmissible() {
	results := map[unique.Handle[string]]bool{}
	f.inadmissible = slices.DeleteFunc(f.inadmissible, func(w *waiter) bool {
		isAdmissible, isKnown := results[w.Kind]
		hasVolumes := slices.ContainsFunc(w.Options[0].Request.Wants, func(want planner.Want) bool { return len(want.Shape.Volumes) > 0 })
		if !isKnown || hasVolumes { // A kind omits them.
			if isAdmissible = f.isAdmissible(w); !hasVolumes {
				results[w.Kind] = isAdmissible
			}
		}
		if isAdmissible {
			f.queues.Requeue(w.rank.Gang)
		}
		return isAdmissible
	})
}
