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
	case (v.Code == Vetoed || v.Code == TooBig || v.Unplaceable || v.AwaitsClaims()) && strings.HasPrefix(v.Veto.Check, "Volume"):
		return cause.VolumeUnavailable // The names of kube-scheduler's plugins for volumes have this prefix.
	case v.AwaitsClaims():
		return cause.Waiting
	case v.Code == TooBig && (v.Temporary || v.LacksLent()):
		return cause.InsufficientCapacity
	case v.Unplaceable:
		return cause.ConstraintsCannotBeMet
	}
	return causes[v.Code]
}

// AwaitsClaims reports whether a gang has nodes, but waits for the volumes or resource claims of the pod in Veto.
func (v Verdict) AwaitsClaims() bool { return v.Code == Reserved && v.Veto.Pod != "" }
