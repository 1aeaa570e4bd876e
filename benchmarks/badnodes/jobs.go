package badnodes

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/operators/quarantine/plan"
)

const (
	namespaces = 20
	maxRetries = 3
	// A broken job fails on every attempt. A flaky job fails on its first attempt.
	brokenFraction, flakyFraction = 0.03, 0.02
	gangFraction                  = 0.3
	// firstBackoff doubles with each retry, as it does for a Job.
	firstBackoff = 10 * time.Second
)

type job struct {
	simulation.Job
	name, namespace   string
	retries           int
	isBroken, isFlaky bool
	// A failing attempt loses its first pod after failsAfter, and the other pods after a further peerDelay.
	failsAfter, peerDelay time.Duration
	current               []*plan.Run
}

// scheduleArrivals submits jobs at random times until they add up to the load.
func (w *world) scheduleArrivals(s Scenario, random *rand.Rand) {
	tenants := rand.NewZipf(random, 1.1, 1, namespaces-1)
	for gpuHours := s.Load * float64(s.Nodes*simulation.GPUsPerNode) * s.Duration.Hours(); gpuHours > 0; {
		j := &job{
			Job:  simulation.Job{Pods: 1, GPUs: 1 << random.IntN(4), Runs: time.Duration(float64(10*time.Minute) * math.Pow(24, random.Float64()))},
			name: strconv.Itoa(len(w.jobs)), namespace: strconv.FormatUint(tenants.Uint64(), 10), retries: random.IntN(maxRetries + 1),
			isBroken: random.Float64() < brokenFraction, isFlaky: random.Float64() < flakyFraction,
			failsAfter: time.Duration(10+random.IntN(111)) * time.Second, peerDelay: time.Duration(random.IntN(11)) * time.Second,
		}
		if random.Float64() < gangFraction {
			j.Pods, j.GPUs = 2+random.IntN(7), simulation.GPUsPerNode
		}
		gpuHours -= float64(j.Pods*j.GPUs) * j.Runs.Hours()
		w.jobs[&j.Job] = j
		w.outcome.Jobs++
		w.At(simulation.Epoch.Add(time.Duration(random.Int64N(int64(s.Duration)))), func() { w.Submit(&j.Job) })
	}
}

func (w *world) started(simulated *simulation.Job) {
	j := w.jobs[simulated]
	j.current = nil
	var failing []*plan.Run
	for i, node := range w.NodesOf(simulated) {
		r := &plan.Run{Node: node, Namespace: j.namespace, Job: j.name, Member: strconv.Itoa(i), Start: w.Now, Outcome: plan.Running}
		j.current, w.runs = append(j.current, r), append(w.runs, r)
		if w.isBad[node] || i == 0 && (j.isBroken || j.isFlaky && j.Attempt == 1) {
			failing = append(failing, r)
		}
	}
	if len(failing) > 0 {
		w.At(w.Now.Add(j.failsAfter), func() { w.end(failing, plan.Failed) })
		w.At(w.Now.Add(j.failsAfter+j.peerDelay), func() { w.failed(j) })
	}
}

func (w *world) succeeded(simulated *simulation.Job) {
	w.end(w.jobs[simulated].current, plan.Succeeded)
}

func (w *world) failed(j *job) {
	w.end(slices.DeleteFunc(j.current, func(r *plan.Run) bool { return r.Outcome == plan.Failed }), plan.Failed)
	w.Stop(&j.Job)
	switch {
	case j.Attempt <= j.retries:
		w.At(w.Now.Add(firstBackoff<<(j.Attempt-1)), func() { w.Submit(&j.Job) })
	case j.isBroken:
		w.outcome.Broken++
	default:
		w.outcome.Failed++
	}
}

func (w *world) end(runs []*plan.Run, outcome plan.Outcome) {
	for _, r := range runs {
		r.Outcome, r.End = outcome, w.Now
	}
}
