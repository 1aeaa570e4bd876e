package estimate

import (
	"maps"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// tail is the fraction of the starts that should be before their range, and also the fraction after it.
const tail = 0.1

// Estimate is the likely start of a gang, with the range that should hold 80 % of the starts.
type Estimate struct {
	At, Earliest, Latest time.Time
	// Missing is set instead of the times if there is no estimate.
	Missing Missing
}

// Outcome is the position of an actual start relative to its range.
type Outcome string

// The outcomes.
const (
	Early  Outcome = "early"
	Within Outcome = "within"
	Late   Outcome = "late"
)

// Outcome judges an estimate.
func (e Estimate) Outcome(start time.Time) Outcome {
	switch {
	case start.Before(e.Earliest):
		return Early
	case start.After(e.Latest):
		return Late
	}
	return Within
}

// Calibration scores the first estimate of each gang, and corrects later ranges from the scores. The score of a start is its
// distance from the simulated median, in units of the simulated spread. The quantiles of the recent scores then give the range
// (conformal prediction: Lei, G'Sell, Rinaldo, Tibshirani, Wasserman, JASA 2018). The median stays, because scores arrive too
// late to correct it when the load changes.
//
// The zero value is ready to use. It is not safe for concurrent use.
type Calibration struct {
	first  map[gang.ID]firstEstimate
	scores []float64
}

type firstEstimate struct {
	Estimate
	wait
	madeAt time.Time
}

const (
	// maxScores is the number of recent scores that count.
	maxScores = 300
	// leastSpread is added to the spread of a simulation, in which all futures can agree.
	leastSpread = 0.25
)

// assumedScores stands in for the real scores while there are few. It widens the simulated ranges by 30 %, as the traces of
// "muster-bench estimates" require.
var assumedScores = slices.Repeat([]float64{-2, -1.3, -.8, -.5, -.25, 0, .25, .5, .8, 1.3, 2}, 3)

// Apply returns the estimates of a simulation.
func (c *Calibration) Apply(s *Simulation) map[gang.ID]Estimate {
	scores := slices.Sorted(slices.Values(slices.Concat(c.scores, assumedScores)))
	low, high := min(quantile(scores, tail), 0), max(quantile(scores, 1-tail), 0)
	estimates := make(map[gang.ID]Estimate, len(s.waits))
	for id, w := range s.waits {
		at := func(score float64) time.Time {
			return s.At.Add(durationOf(max(w.median+score*w.spread(score > 0), w.floor)))
		}
		switch {
		case w.missing != "":
			estimates[id] = Estimate{Missing: w.missing}
		case w.isBound:
			estimates[id] = Estimate{At: at(0), Earliest: s.At.Add(durationOf(w.floor)), Latest: at(high)}
		default:
			estimates[id] = Estimate{At: at(0), Earliest: at(low), Latest: at(high)}
		}
	}
	return estimates
}

func (w *wait) spread(isAbove bool) float64 {
	if isAbove {
		return w.high - w.median + leastSpread
	}
	return w.median - w.low + leastSpread
}

// Remember keeps the estimates of the gangs that had none in their current wait, so that Score can judge them.
func (c *Calibration) Remember(s *Simulation, estimates map[gang.ID]Estimate) {
	if c.first == nil {
		c.first = map[gang.ID]firstEstimate{}
	}
	for id, w := range s.waits {
		if old, known := c.first[id]; w.missing == "" && (!known || !old.since.Equal(w.since)) {
			c.first[id] = firstEstimate{estimates[id], w, s.At}
		}
	}
}

// Retain forgets the estimates of all gangs that a simulation does not include.
func (c *Calibration) Retain(s *Simulation) {
	maps.DeleteFunc(c.first, func(id gang.ID, _ firstEstimate) bool { return s.waits[id] == wait{} })
}

// Score records the start of a gang, and returns its first estimate if it had one.
func (c *Calibration) Score(id gang.ID, start time.Time) (Estimate, bool) {
	first, known := c.first[id]
	delete(c.first, id)
	if known && !first.isBound {
		distance := logOf(start.Sub(first.madeAt)) - first.median
		c.scores = append(c.scores[max(len(c.scores)+1-maxScores, 0):], distance/first.spread(distance > 0))
	}
	return first.Estimate, known
}
