package estimate

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"muster.sh/muster/scheduler/gang"
)

var now = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func simulated(id gang.ID, at, since time.Time) *Simulation {
	median := logOf(time.Hour)
	return &Simulation{At: at, waits: map[gang.ID]wait{id: {since: since, low: median - .5, median: median, high: median + .5}}}
}

func TestRangesHoldFourOfFiveStartsWhateverTheSimulatedSpread(t *testing.T) {
	for _, sigma := range []float64{.1, .5, 2} {
		var c Calibration
		random, within := rand.New(rand.NewPCG(1, 0)), 0
		const warmUp, counted = maxScores, 2000
		for i := range warmUp + counted {
			id := gang.ID(fmt.Sprint(i))
			s := simulated(id, now, now)
			c.Remember(s, c.Apply(s))
			start := now.Add(time.Duration(float64(time.Hour) * math.Exp(sigma*random.NormFloat64())))
			if e, _ := c.Score(id, start); i >= warmUp && e.Outcome(start) == Within {
				within++
			}
		}
		if within < counted*75/100 || within > counted*88/100 {
			t.Errorf("with a deviation of %g, %d of %d starts are in their range", sigma, within, counted)
		}
	}
}

func TestOnlyTheFirstEstimateOfAWaitIsScored(t *testing.T) {
	var c Calibration
	later := now.Add(time.Hour)
	remember := func(s *Simulation) Estimate {
		estimates := c.Apply(s)
		c.Retain(s)
		c.Remember(s, estimates)
		return estimates["a"]
	}
	first := remember(simulated("a", now, now))
	remember(simulated("a", later, now))
	if got, _ := c.Score("a", later); got != first {
		t.Errorf("scored %+v, want %+v", got, first)
	}
	remember(simulated("a", now, now))
	again := remember(simulated("a", later, later))
	if got, _ := c.Score("a", later); got != again {
		t.Errorf("after an eviction, scored %+v, want %+v", got, again)
	}
	remember(simulated("a", now, now))
	remember(simulated("b", now, now))
	if _, known := c.Score("a", later); known {
		t.Error("the estimate of a gang that has left its queue is kept")
	}
}
