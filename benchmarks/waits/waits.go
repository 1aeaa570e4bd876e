// Package waits replays job traces of real clusters in memory with the scheduler's state machine, and measures how long
// jobs wait.
package waits

import (
	"time"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/scheduler/core"
)

// Hint is the information that jobs give the scheduler about their runtime.
type Hint string

const (
	// Nothing means that jobs specify only their resource requests.
	Nothing Hint = "nothing"
	// Model means that each job reports an application name, which is the name of the model that the job trains.
	Model Hint = "application"
	// Runtime means that jobs report their exact run time to the scheduler in advance.
	Runtime Hint = "runtime"
)

// Waits holds the wait times of all gangs and of gangs that need several nodes. A wait is the time from submission to
// completion minus the runtime, so it includes work that was lost to evictions.
type Waits struct {
	All, Large []time.Duration
}

// Replay runs the jobs on the given number of nodes until all have ended.
func Replay(jobs []trace.Job, nodes int, hint Hint, options core.Options) Waits {
	var w Waits
	s := simulation.New(nodes, options, 0)
	s.Ended = func(j *simulation.Job) {
		waited := s.Now.Sub(j.Submitted) - j.Runs
		w.All = append(w.All, waited)
		if j.Pods*j.GPUs > simulation.GPUsPerNode {
			w.Large = append(w.Large, waited)
		}
	}
	s.Tell(core.Synced{})
	for _, j := range jobs {
		job := jobOf(j, hint)
		s.At(simulation.Epoch.Add(j.At), func() { s.Submit(job) })
	}
	for len(w.All) < len(jobs) {
		s.RunUntil(s.Now.Add(time.Hour), func(time.Duration) {})
	}
	return w
}

func jobOf(j trace.Job, hint Hint) *simulation.Job {
	job := &simulation.Job{Runs: j.Runs}
	job.Pods, job.GPUs = trace.Pods(j.GPUs, simulation.GPUsPerNode)
	switch hint {
	case Model:
		job.Application = j.Model
	case Runtime:
		job.Declares = j.Runs
	}
	return job
}

// mean returns the mean of the waits.
func mean(waits []time.Duration) time.Duration {
	var sum time.Duration
	for _, w := range waits {
		sum += w
	}
	return sum / time.Duration(max(len(waits), 1))
}
