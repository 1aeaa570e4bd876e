// Package losses measures how much work is lost when gangs are evicted for gangs of higher priority. It runs the
// scheduler's state machine in memory.
package losses

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/queue"
)

// Outcome holds the cost and the benefit of evictions.
type Outcome struct {
	// Lost is the GPU time that evicted pods used since their last checkpoint.
	Lost time.Duration
	// PeriodicSaves and NoticeSaves are the GPU time that checkpoints took.
	PeriodicSaves, NoticeSaves time.Duration
	// Evicted counts evicted gangs. Wait is the mean time until a gang of the highest priority started.
	Evicted int
	Wait    time.Duration
}

// play runs the simulation for the given duration, and measures the wait time of the gangs whose priority equals the
// argument "awaited".
func play(s *simulation.Simulation, awaited int64, duration time.Duration) Outcome {
	var o Outcome
	var sum time.Duration
	n := 0
	started, restarts := s.Started, s.Restarts
	s.Started = func(j *simulation.Job) {
		if started(j); j.Priority == awaited {
			sum, n = sum+s.Now.Sub(j.Submitted), n+1
		}
	}
	s.Restarts = func(j *simulation.Job) {
		restarts(j)
		o.Evicted++
	}
	s.RunUntil(simulation.Epoch.Add(duration), func(time.Duration) {})
	o.Lost, o.Wait = s.Lost, sum/time.Duration(max(n, 1))
	o.PeriodicSaves, o.NoticeSaves = s.PeriodicSaves, s.NoticeSaves
	return o
}

// mean returns the mean outcome of a simulation with the seeds from 1 to days.
func mean(days int, simulate func(seed uint64) Outcome) (o Outcome) {
	n := time.Duration(days)
	for seed := range days {
		day := simulate(uint64(seed + 1))
		o.Lost, o.Evicted, o.Wait = o.Lost+day.Lost/n, o.Evicted+day.Evicted, o.Wait+day.Wait/n
		o.PeriodicSaves, o.NoticeSaves = o.PeriodicSaves+day.PeriodicSaves/n, o.NoticeSaves+day.NoticeSaves/n
	}
	o.Evicted /= days
	return o
}

// tiers returns the scenario contention/tiers. Its pods request one CPU each, which this package simulates as one GPU.
func tiers() (all []scenario.Arrival, capacity int, lasts time.Duration) {
	s := scenario.All()[slices.IndexFunc(scenario.All(), func(s scenario.Scenario) bool { return s.Name == "contention/tiers" })]
	const cpus = 16
	return s.Arrivals(), s.Nodes * cpus, time.Duration(s.Seconds) * time.Second
}

// Tiers simulates gangs of three priorities. The gangs of each priority request 60% of the cluster.
func Tiers(options core.Options) Outcome {
	all, capacity, lasts := tiers()
	s := simulation.New(capacity/simulation.GPUsPerNode, options, 0)
	s.Tell(core.Synced{})
	for _, a := range all {
		j := &simulation.Job{Pods: a.Size, GPUs: 1, Runs: a.Runs, Priority: int64(scenario.Priorities[a.Priority])}
		s.At(simulation.Epoch.Add(a.At), func() { s.Submit(j) })
	}
	return play(s, int64(scenario.Priorities["high"]), lasts)
}

// LeastOfTiers returns the work that an ideal scheduler loses in [Tiers]. That scheduler starts each gang on arrival if
// it can evict enough gangs of lower priority, and evicts the lowest priority and the youngest gang first.
func LeastOfTiers() time.Duration {
	all, free, _ := tiers()
	var lost time.Duration
	var running []scenario.Arrival
	for _, a := range all {
		slices.SortStableFunc(running, func(a, b scenario.Arrival) int {
			return cmp.Or(cmp.Compare(scenario.Priorities[a.Priority], scenario.Priorities[b.Priority]), cmp.Compare(b.At, a.At))
		})
		for free < a.Size && len(running) > 0 && scenario.Priorities[running[0].Priority] < scenario.Priorities[a.Priority] {
			free, lost = free+running[0].Size, lost+time.Duration(running[0].Size)*(a.At-running[0].At)
			running = running[1:]
		}
		if free >= a.Size {
			free, running = free-a.Size, append(running, a)
		}
	}
	return lost
}

const (
	// Training gangs fill the cluster, and urgent gangs arrive every few minutes.
	trainingPriority, urgentPriority = 100, 300
	trainingNodes                    = 40
	// backlog is the number of training gangs that are waiting at any time.
	backlog = 3
	// trainingLasts is the duration of the simulation.
	trainingLasts = 12 * time.Hour
)

// Training simulates half a day in which training gangs fill a cluster and are evicted for urgent gangs. Two thirds of
// the training gangs checkpoint periodically, and half report their expected run time to the scheduler.
func Training(options core.Options, seed uint64) Outcome {
	return playTraining(options, seed, 0, func(*simulation.Job) {})
}

// playTraining is [Training] with a notice period. It calls change on each training gang before the submission.
func playTraining(options core.Options, seed uint64, notice time.Duration, change func(*simulation.Job)) Outcome {
	s := simulation.New(trainingNodes, options, 30*time.Second)
	s.Tell(core.QueueSet{Queue: queue.Spec{Name: queue.Root, Weight: 1, Notice: &notice}})
	random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // equal seeds must give equal days
	s.Tell(core.Synced{})
	between := func(least, most time.Duration) time.Duration {
		return least + time.Duration(random.Int64N(int64(most-least)))
	}
	size := func(j *simulation.Job) *simulation.Job {
		j.Pods, j.GPUs = 1+random.IntN(4), 1<<random.IntN(4)
		return j
	}
	train := func() {
		j := size(&simulation.Job{Priority: trainingPriority, Runs: time.Duration(float64(30*time.Minute) * math.Pow(12, random.Float64()))})
		saves, declared := between(10*time.Minute, time.Hour), between(j.Runs, j.Runs*3/2)
		if random.IntN(3) > 0 {
			j.Saves = saves
		}
		if random.IntN(2) > 0 {
			j.Declares = declared
		}
		change(j)
		s.Submit(j)
	}
	s.Started = func(j *simulation.Job) {
		if j.Priority == trainingPriority && j.Attempt == 1 {
			s.At(s.Now, train)
		}
	}
	for range backlog {
		s.At(simulation.Epoch, train)
	}
	for at := time.Hour; at < trainingLasts; at += between(2*time.Minute, 6*time.Minute) {
		j := size(&simulation.Job{Priority: urgentPriority, Runs: between(5*time.Minute, 20*time.Minute)})
		s.At(simulation.Epoch.Add(at), func() { s.Submit(j) })
	}
	return play(s, urgentPriority, trainingLasts)
}
