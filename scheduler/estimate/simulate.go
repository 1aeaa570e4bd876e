package estimate

import (
	"math"
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/window"
)

// The work of a simulation is bounded. Its unit is about a microsecond. The first future may use maxWork. The others share
// usualWork, and may cover only the first gangs, for which chance matters most.
const (
	minFutures, maxFutures = 7, 24
	usualWork, maxWork     = 300_000, 6_000_000
)

// Missing is the reason why a gang has no estimate.
type Missing string

// The reasons.
const (
	// NoRuntimes means that the gang waits for gangs whose runtime cannot be predicted yet.
	NoRuntimes Missing = "NoRuntimes"
	// NoEnd means that the gang waits for workloads or windows that do not end.
	NoEnd Missing = "NoEnd"
	// TooFarBack means that the gang is not among the first MaxWaiters.
	TooFarBack Missing = "TooFarBack"
	// OutOfWork means that the simulation reached its limit before the gang's start.
	OutOfWork Missing = "OutOfWork"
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
	// floor is a lower limit for the range, or zero. Chance cannot start a gang before the end of a window.
	floor float64
	// isBound is true if the gang can start at any time before high, because some runtimes are unknown.
	isBound bool
	missing Missing
}

// Simulate plays several futures of a Snapshot. The result depends only on the Snapshot.
func Simulate(s *Snapshot) *Simulation {
	runtimes := s.History.Runtimes(s.Running, s.Now)
	lacksRuntimes := slices.ContainsFunc(s.Running, func(r booking.Run) bool { return !runtimes.CanPredict(&r, s.Now) })
	missing, limit := NoEnd, maxWork
	if lacksRuntimes || slices.ContainsFunc(s.Waiters, func(w Waiter) bool { return !runtimes.CanPredict(&w.Run, w.Run.Launched) }) {
		missing = NoRuntimes
	}
	if s.Only != "" { // A caller waits for the result.
		limit = 2 * usualWork
	}
	first := newFuture(s, runtimes, 0)
	setup := first.work
	if !first.play(limit) {
		missing = OutOfWork
	}
	futures, each := []map[gang.ID]time.Time{first.starts}, usualWork/(minFutures-1)
	for work := 0; len(futures) < maxFutures && work < usualWork && setup < each; {
		f := newFuture(s, runtimes, uint64(len(futures)))
		f.play(each)
		futures, work = append(futures, f.starts), work+f.work
	}
	result := &Simulation{At: s.Now, waits: make(map[gang.ID]wait, len(s.Waiters))}
	for i := range s.Waiters {
		r := &s.Waiters[i].Rank
		if s.Only != "" && r.Gang != s.Only {
			continue
		}
		w := wait{since: r.WaitsSince, missing: missing}
		if samples := samplesOf(r.Gang, futures, s.Now); samples != nil {
			w.low, w.median, w.high = quantile(samples, tail), quantile(samples, .5), quantile(samples, 1-tail)
			if w.isBound, w.missing = lacksRuntimes, ""; s.Waiters[i].AwaitsWindow || followsWindow(s, samples[0]) {
				w.floor = samples[0]
			}
		}
		result.waits[r.Gang] = w
	}
	return result
}

// followsWindow reports whether a wait ends with a window. No margin of error allows a start within that window.
func followsWindow(s *Snapshot, log float64) bool {
	start := s.Now.Add(durationOf(log))
	return slices.ContainsFunc(s.Windows, func(w window.Window) bool { return w.Applies() && start.Sub(w.End).Abs() < time.Minute })
}

// samplesOf returns the logarithms of a gang's waits, sorted. The longest wait stands in for the futures that end before the gang's
// start. If those are the majority, only the first future counts.
func samplesOf(id gang.ID, futures []map[gang.ID]time.Time, now time.Time) (samples []float64) {
	for _, starts := range futures {
		if at, hasStarted := starts[id]; hasStarted {
			samples = append(samples, logOf(at.Sub(now)))
		}
	}
	if 2*len(samples) > len(futures) {
		slices.Sort(samples)
		return append(samples, slices.Repeat(samples[len(samples)-1:], len(futures)-len(samples))...)
	}
	if _, hasStarted := futures[0][id]; hasStarted {
		return samples[:1]
	}
	return nil
}

// shortWait is added to a wait before its logarithm is taken, because differences of a few seconds do not matter.
const shortWait = 5 * time.Second

func logOf(d time.Duration) float64 { return math.Log((max(d, 0) + shortWait).Seconds()) }

func durationOf(log float64) time.Duration {
	seconds := min(math.Exp(log), horizon.Seconds()) + 1e-6 // A rounding error must not put a start into the previous minute.
	return max(time.Duration(seconds*float64(time.Second))-shortWait, 0)
}

// quantile interpolates in a sorted list that is not empty.
func quantile(sorted []float64, q float64) float64 {
	at, part := math.Modf(q * float64(len(sorted)-1))
	return sorted[int(at)]*(1-part) + sorted[min(int(at)+1, len(sorted)-1)]*part
}
