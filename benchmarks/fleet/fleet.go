// Package fleet simulates one day of a large cluster in memory, using the scheduler's state machine. The workload
// consists of services that scale with the time of day, notebooks, training jobs and nightly Spark applications. Nodes
// fail throughout the day.
package fleet

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
)

// Day holds the parameters of the simulation.
type Day struct {
	Nodes int
	// Speed is the factor by which simulated workloads and node failures are accelerated. The scheduler's own timing is
	// not accelerated.
	Speed float64
}

// Outcome is the result of the simulation. Durations are converted back to normal speed.
type Outcome struct {
	// MostPods is the peak number of running pods.
	MostPods int
	// Burst is the time from the mass submission of Spark applications in the evening until their last pod is bound.
	// Waiting is the number of those applications that never started.
	Burst   time.Duration
	Waiting int
	// Used is the fraction of all CPU time that pods used. Lost is the fraction that was lost to evictions and node
	// failures, counted from the last checkpoint. Services lose no work.
	Used, Lost float64
	// Evicted counts the jobs that restarted after an eviction or a node failure. LostNodes counts node failures.
	Evicted, LostNodes int
	// Lacked is the longest time for which a running application was missing a pod.
	Lacked time.Duration
}

const (
	cpus = 46
	// fullSize is the cluster size, in nodes, for which the workload counts below are given.
	fullSize = 5000
	// Pod counts of the workloads. Notebooks run during the day.
	servicesByDay, servicesByNight, notebooks = 30_000, 12_000, 4000
	training, trainingPods                    = 300, 16
	// sparkBurst is the number of Spark applications that arrive at once in the evening. sparkByMinute is the number
	// that arrive in each minute of the night.
	sparkBurst, sparkByMinute, sparkPods = 1500, 6, 25
	evening, morning                     = 20 * time.Hour, 6 * time.Hour
	day                                  = 24 * time.Hour
)

// Priorities of the workloads. User-facing workloads rank highest.
const batch, interactive, serving = 100, 200, 300

type run struct {
	Day
	*simulation.Simulation
	random   *rand.Rand
	services []*simulation.Job
	// begun is the time at which the evening burst of Spark applications was submitted, and awaited holds the
	// applications of that burst that have not started.
	begun   time.Time
	awaited map[*simulation.Job]bool
	used    float64
	Outcome
}

// Simulate simulates one day.
func Simulate(d Day, options core.Options) Outcome {
	each := resource.Vector{MilliCPU: cpus * 1000, Memory: 160 << 30, Pods: 110}
	r := &run{
		Day: d, Simulation: simulation.NewOf(d.Nodes, each, options, d.in(30*time.Second)),
		random: rand.New(rand.NewPCG(1, 0)), awaited: map[*simulation.Job]bool{}, //nolint:gosec // all days are the same
	}
	r.Started = r.started
	r.Restarts = func(*simulation.Job) { r.Evicted++ }
	r.Ended = func(j *simulation.Job) {
		if j.Saves > 0 {
			r.train()
		}
	}
	r.Tell(core.Synced{})
	r.scale()
	for range r.scaled(training) {
		r.train()
	}
	r.each(time.Minute, func(minute int) {
		if minute%10 == 0 {
			r.scale()
		}
		for range minute*d.Nodes/fullSize - (minute-1)*d.Nodes/fullSize {
			r.loseNode(each)
		}
		r.night(minute)
	})
	r.RunUntil(r.at(day), r.observe)
	r.Outcome.Used, r.Outcome.Lost = r.used, r.LostCPU.Seconds()/r.in(day).Seconds()/float64(d.Nodes*cpus)
	r.Outcome.Lacked, r.Waiting = r.out(r.Simulation.Lacked), len(r.awaited)
	return r.Outcome
}

// in converts a duration to accelerated time, out converts it back, and at returns the simulated time for a time of
// day.
func (d Day) in(t time.Duration) time.Duration  { return time.Duration(float64(t) / d.Speed) }
func (d Day) out(t time.Duration) time.Duration { return time.Duration(float64(t) * d.Speed) }
func (d Day) at(t time.Duration) time.Time      { return simulation.Epoch.Add(d.in(t)) }

// scaled scales n from fullSize to the size of this fleet. It returns at least 1.
func (d Day) scaled(n int) int { return max(n*d.Nodes/fullSize, 1) }

// scaledRandom scales n to the size of this fleet and rounds it randomly.
func (r *run) scaledRandom(n float64) int {
	return int(n*float64(r.Nodes)/fullSize + r.random.Float64())
}

func (r *run) each(every time.Duration, do func(int)) {
	for i := 1; time.Duration(i)*every < day; i++ {
		r.At(r.at(time.Duration(i)*every), func() { do(i) })
	}
}

func (r *run) between(least, most time.Duration) time.Duration {
	return r.in(least + time.Duration(r.random.Int64N(int64(most-least))))
}

func pod(cpus, gib int64) resource.Vector {
	return resource.Vector{MilliCPU: cpus * 1000, Memory: gib << 30, Pods: 1}
}

// scale adjusts the number of service pods to the time of day. The peak is at 14:00.
func (r *run) scale() {
	hour := r.out(r.Now.Sub(simulation.Epoch)).Hours()
	part := (1 + math.Cos((hour-14)/24*2*math.Pi)) / 2
	want := r.scaled(servicesByNight + int(part*(servicesByDay-servicesByNight)))
	for len(r.services) > want {
		last := len(r.services) - 1
		r.Stop(r.services[last])
		r.services = r.services[:last]
	}
	for len(r.services) < want {
		j := &simulation.Job{Pods: 1, Request: pod(2, 6), Forever: true, Priority: serving}
		r.services = append(r.services, j)
		r.Submit(j)
	}
}

// train submits a training gang that checkpoints every 30 minutes.
func (r *run) train() {
	r.Submit(&simulation.Job{
		Pods: trainingPods, Request: pod(8, 24), Runs: r.between(2*time.Hour, 12*time.Hour), Saves: r.in(30 * time.Minute), Priority: batch,
	})
}

// night submits the jobs for one minute: a burst of Spark applications in the evening, more applications through the
// night, and notebooks during the day.
func (r *run) night(minute int) {
	now := time.Duration(minute) * time.Minute
	spark := func(n int) {
		for range n {
			j := &simulation.Job{Pods: sparkPods, Request: pod(4, 12), Runs: r.between(30*time.Minute, 3*time.Hour), Replaces: true, Priority: batch}
			if now == evening {
				r.awaited[j] = true
			}
			r.Submit(j)
		}
	}
	switch {
	case now == evening:
		r.begun = r.Now
		spark(r.scaled(sparkBurst))
	case now > evening || now < morning:
		spark(r.scaledRandom(sparkByMinute))
	default:
		const stays = 4 * time.Hour
		for range r.scaledRandom(notebooks / stays.Minutes()) {
			r.Submit(&simulation.Job{Pods: 1, Request: pod(2, 8), Runs: r.between(stays/2, 3*stays/2), Priority: interactive})
		}
	}
}

// loseNode fails a node and replaces it 30 minutes later.
func (r *run) loseNode(each resource.Vector) {
	r.LostNodes++
	name := fmt.Sprintf("node-%04d", r.random.IntN(r.Nodes))
	r.LoseNode(name)
	r.At(r.Now.Add(r.in(30*time.Minute)), func() { r.AddNode(name, each) })
}

func (r *run) started(j *simulation.Job) {
	if !r.awaited[j] {
		return
	}
	if delete(r.awaited, j); len(r.awaited) == 0 {
		r.Burst = r.out(r.Now.Sub(r.begun))
	}
}

func (r *run) observe(d time.Duration) {
	r.MostPods = max(r.MostPods, r.Simulation.Pods)
	r.used += float64(r.MilliCPU) / 1000 / float64(r.Nodes*cpus) * d.Seconds() / r.in(day).Seconds()
}
