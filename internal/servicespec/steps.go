package servicespec

import (
	"slices"
	"time"

	"muster.sh/muster/api/v1alpha1"
)

// FullWeight is the weight of all requests, in percent.
const FullWeight = 100

// Interval returns the duration of each step of a rollout.
func Interval(r *v1alpha1.MicroserviceRollout) time.Duration {
	if r.Interval != nil {
		return max(r.Interval.Duration, 0)
	}
	return time.Minute
}

// Steps returns the percentages of a rollout, in ascending order. If traffic cannot be split, there is only one canary
// step, which gets no requests.
func Steps(r *v1alpha1.MicroserviceRollout, splits bool) []int32 {
	all := slices.Clone(r.Steps)
	if len(all) == 0 {
		all = []int32{5, 25, FullWeight}
	}
	all = append(all, FullWeight)
	slices.Sort(all)
	if all = slices.Compact(all); !splits && len(all) > 1 {
		return []int32{all[0], FullWeight}
	}
	return all
}
