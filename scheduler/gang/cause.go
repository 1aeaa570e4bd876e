package gang

import (
	"strings"

	"muster.sh/muster/internal/job/cause"
)

var causes = map[Code]cause.Code{
	Collecting: cause.WaitingForPods, Refused: cause.InvalidSetting, TooBig: cause.NeverFits, Barred: cause.QueueNotAllowed,
	BackedOff: cause.Waiting, NeverInQueue: cause.ExceedsQueueLimit, OverQuota: cause.OverQuota, AtLimit: cause.OverQuota,
	Behind: cause.WaitingForTurn, InWindow: cause.WaitingForWindow,
	NoRoom: cause.InsufficientCapacity, MakingRoom: cause.WaitingForPreemption, Vetoed: cause.ConstraintsNotMet,
	NotStored: cause.Waiting, Short: cause.InsufficientCapacity, Leaving: cause.Evicted, Kept: cause.Blocked,
}

// Cause returns the reason code that a workload's status shows for this scheduling verdict, or "" if the gang is not
// waiting.
func (v Verdict) Cause() cause.Code {
	switch {
	case v.Closed:
		return cause.QueueClosed
	case (v.Code == Vetoed || v.Code == TooBig || v.Unplaceable) && strings.HasPrefix(v.Veto.Check, "Volume"): // kube-scheduler's plugins
		return cause.VolumeUnavailable
	case v.Code == TooBig && (v.Temporary || v.LacksLent()):
		return cause.InsufficientCapacity
	case v.Unplaceable:
		return cause.ConstraintsCannotBeMet
	}
	return causes[v.Code]
}
