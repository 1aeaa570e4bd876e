package core

import (
	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/scheduler/gang"
)

// ChooseGPUs returns the GPUs for a member with shares that leave room for the other reservations on its node, as
// [gpupacking.Choose] does. isOnNode reports the pods that free already accounts for. The result is nil if the member has no
// shares or does not fit.
func ChooseGPUs(pod gang.PodID, held []Held, isOnNode func(gang.PodID) bool, size int64, free []int64) []int {
	var own *gpupacking.Demand
	var reserved, promised gpupacking.Demand
	for _, h := range held {
		switch {
		case h.Claimant == pod:
			own = h.GPUs
		case h.Gang == "": // Capacity for a preemptor fits only after its victims have ended.
			promised = promised.Plus(h.GPUs.Or(&h.Request), 1)
		case !isOnNode(h.Claimant):
			reserved = reserved.Plus(h.GPUs.Or(&h.Request), 1)
		}
	}
	if own == nil {
		return nil
	}
	return gpupacking.Choose(size, free, *own, reserved.Plus(promised, 1), reserved, gpupacking.Demand{})
}
