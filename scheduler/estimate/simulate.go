package estimate

import (
	"math"
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
)

const (
	// maxFutures is the number of futures in a simulation. A simulation begins no further future once it has done usualWork, and
	// stops its first future at maxWork. The unit is about a microsecond.
	maxFutures         = 24
	usualWork, maxWork = 250_000, 4_000_000
)

// Missing is the reason why a gang has no estimate.
type Missing string

// The reasons.
const (
	// NoRuntimes means that the gang waits for gangs whose runtime cannot be predicted yet.
	NoRuntimes Missing = "NoRuntimes"
	// NoEnd means that the gang waits for workloads or windows that do not end.
	NoEnd Missing = "NoEnd"
	// TooFarBack means that the simulation does not reach the gang.
	TooFarBack Missing = "TooFarBack"
)

// Simulation holds the uncalibrated waits of the gangs of a Snapshot.
type Simulation struct {
	// At is the time of the Snapshot.
	At    time.Time
	waits map[gang.ID]wait
}

type wait struct {
	// since is the time at which the gang began to wait.
	since time.Time
	// low, median and high are the quantiles of the logarithm of the wait. They are not set if missing is.
	low, median, high float64
	// isBound is true if the gang can start at any time before high, because some runtimes are unknown.
	isBound bool
	missing Missing
}

// Simulate plays several futures of a Snapshot. The result depends only on the Snapshot.
func Simulate(s *Snapshot) *Simulation {
	runtimes := s.History.Runtimes(s.Running, s.Now)
	lacksRuntimes := slices.ContainsFunc(s.Running, func(r booking.Run) bool { return !runtimes.CanPredict(&r, s.Now) })
	waits, missing, futures := map[gang.ID][]float64{}, NoEnd, 0
	if lacksRuntimes || slices.ContainsFunc(s.Waiters, func(w Waiter) bool { return !runtimes.CanPredict(&w.Run, w.Run.Launched) }) {
		missing = NoRuntimes
	}
	for work := 0; futures < maxFutures && work < usualWork; futures++ {
		f := newFuture(s, runtimes, uint64(futures))
		if !f.play(maxWork) {
			missing = TooFarBack
		}
		for id, at := range f.starts {
			waits[id] = append(waits[id], logOf(at.Sub(s.Now)))
		}
		work += f.work
	}
	result := &Simulation{At: s.Now, waits: make(map[gang.ID]wait, len(s.Waiters))}
	for i := range s.Waiters {
		r := &s.Waiters[i].Rank
		switch samples := waits[r.Gang]; {
		case s.Only != "" && r.Gang != s.Only:
		case 2*len(samples) <= futures:
			result.waits[r.Gang] = wait{since: r.WaitsSince, missing: missing}
		default:
			slices.Sort(samples)
			samples = append(samples, slices.Repeat(samples[len(samples)-1:], futures-len(samples))...)
			result.waits[r.Gang] = wait{
				since: r.WaitsSince, low: quantile(samples, tail), median: quantile(samples, .5), high: quantile(samples, 1-tail),
				isBound: lacksRuntimes,
			}
		}
	}
	return result
}

// shortWait is added to a wait before its logarithm is taken, because differences of a few seconds do not matter.
const shortWait = 5 * time.Second

func logOf(d time.Duration) float64 { return math.Log((max(d, 0) + shortWait).Seconds()) }

func durationOf(log float64) time.Duration {
	return max(time.Duration(min(math.Exp(log), horizon.Seconds())*float64(time.Second))-shortWait, 0)
}

// quantile interpolates in a sorted list that is not empty.
func quantile(sorted []float64, q float64) float64 {
	at, part := math.Modf(q * float64(len(sorted)-1))
	return sorted[int(at)]*(1-part) + sorted[min(int(at)+1, len(sorted)-1)]*part
}
