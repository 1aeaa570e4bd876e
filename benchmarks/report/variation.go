package report

import (
	"fmt"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/trial"
)

// variation returns two cells for a time in seconds: its range over the successful rounds, and the range of its ratio
// to Muster's time. A ratio compares runs of the same round, because a machine's speed changes between rounds.
func (s series) variation(list []series, seconds func(trial.Result) float64) []string {
	var ratios []float64
	for _, muster := range list {
		if muster.scenario != s.scenario || muster.contender != contender.Muster || s.contender == contender.Muster {
			continue
		}
		for _, base := range muster.good {
			for _, r := range s.good {
				if r.Round == base.Round && seconds(base) > 0 {
					ratios = append(ratios, seconds(r)/seconds(base))
				}
			}
		}
	}
	cells := []string{s.of(seconds).bounds() + " s", "–"}
	if len(ratios) > 0 {
		cells[1] = spread(ratios).bounds()
	}
	return cells
}

// bounds formats the minimum and the maximum, or one number if they round to the same value.
func (s Spread) bounds() string {
	low, high := fmt.Sprintf("%.1f", s.Min), fmt.Sprintf("%.1f", s.Max)
	if low == high {
		return low
	}
	return low + "–" + high
}
