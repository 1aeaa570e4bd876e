// Package fairness simulates a day in which tenants share a cluster, and compares each tenant's share with its fair
// share. It runs the scheduler's state machine in memory, with a simulated clock and with reclaim enabled.
package fairness

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/queue"
)

// Day holds the parameters of the simulation.
type Day struct {
	Nodes, Queues int
	Lasts         time.Duration
	// Declared is the fraction of gangs that specify a maximum run time. Overrun is the fraction of those gangs whose
	// specified maximum is only half of their actual run time.
	Declared, Overrun float64
	// Depth is the number of gangs behind the first waiting gang that are considered for backfill.
	Depth int
	// Pools, if above 1, is the number of equal node pools. Each gang then selects a random pool.
	Pools int
	// Load, if positive, replaces the constant backlog with Poisson arrivals that request this fraction of all GPU time.
	Load float64
}

const (
	// maxPods is the maximum size of a gang, and maxGPUs is the maximum number of GPUs per pod.
	maxPods = 4
	maxGPUs = 8
	// smallGPUs is the maximum size of a small gang.
	smallGPUs = 4
	// backlog is the number of waiting gangs in a queue while its tenant is submitting.
	backlog = 3
	// maxWeight is the maximum weight of a queue.
	maxWeight = 5
	// grace is the time that an evicted pod takes to terminate.
	grace = 30 * time.Second
)

// Bound returns the allowed mean deviation from a queue's fair share: 1% plus the share of the largest gang, because
// gangs start and stop as a whole.
func (d Day) Bound() float64 { return maxPods*maxGPUs/d.all() + .01 }

func (d Day) options() core.Options {
	options := simulation.Options()
	options.Backfill = d.Depth
	return options
}

func (d Day) all() float64 { return float64(d.Nodes * simulation.GPUsPerNode) }

// tenant is a queue and its simulated user.
type tenant struct {
	name   string
	weight int64
	// submits is true while the tenant has unlimited demand. waiting is the number of the tenant's gangs that have not
	// started, and asks is the number of GPUs that those gangs request.
	submits       bool
	waiting, asks int
	Share
}

// Share holds a queue's actual and fair fractions of all GPUs, averaged over the time in which the queue had waiting
// gangs.
type Share struct {
	Got, Fair float64
	// Waited is the fraction of the day in which the queue had waiting gangs.
	Waited float64
}

// Outcome is the result of one simulated day.
type Outcome struct {
	Weights []int64
	Shares  []Share
	// Busy is the fraction of all GPU time that pods used. Lost is the fraction that evicted pods used.
	Busy, Lost float64
	Gangs      int
	// Wait is the mean time until a gang started. Largest is the same mean for gangs of at least half the maximum size.
	// Smallest is the mean for gangs with at most smallGPUs GPUs.
	Wait, Largest, Smallest time.Duration
	simulation.Bookings
}

// run is the state of one simulated day.
type run struct {
	Day
	*simulation.Simulation
	random  *rand.Rand
	tenants []*tenant
	// number maps a queue's name to its index in tenants.
	number  map[string]int
	weights []float64
	busy    float64
	// Wait times of all started gangs, and of the largest and smallest.
	waited, largest, smallest waits
}

// waits accumulates wait times.
type waits struct {
	sum   time.Duration
	count int
}

func (w *waits) add(d time.Duration) { w.sum, w.count = w.sum+d, w.count+1 }

func (w *waits) mean() time.Duration { return w.sum / time.Duration(max(w.count, 1)) }

// simulate simulates one day. The result is deterministic for a seed, and the queue weights are the same for all seeds.
func simulate(d Day, seed uint64) Outcome {
	r := &run{
		Day: d, Simulation: simulation.New(d.Nodes, d.options(), grace), number: map[string]int{},
		random: rand.New(rand.NewPCG(seed, 0)), //nolint:gosec // equal seeds must give equal days
	}
	weights := rand.New(rand.NewPCG(0, uint64(d.Queues))) //nolint:gosec // all days must have the same
	for i := range d.Queues {
		t := &tenant{name: fmt.Sprintf("queue-%02d", i), weight: 1 + weights.Int64N(maxWeight)}
		r.number[t.name] = i
		r.tenants, r.weights = append(r.tenants, t), append(r.weights, float64(t.weight))
		r.Tell(core.QueueSet{Queue: queue.Spec{Name: t.name, Weight: t.weight, Backfill: true}})
	}
	r.Tell(core.Synced{})
	r.Started = r.begun
	r.Restarts = func(j *simulation.Job) { r.awaits(j, 1) }
	for i := range r.tenants {
		submits := r.random.IntN(2) == 0
		r.At(simulation.Epoch, func() { r.alternate(i, submits) })
	}
	if d.Load > 0 {
		r.At(simulation.Epoch, r.arrive)
	}
	r.RunUntil(simulation.Epoch.Add(d.Lasts), r.observe)
	return r.outcome()
}

// alternate switches a tenant between submitting and idle periods of a few hours.
func (r *run) alternate(i int, submits bool) {
	lasts := r.between(time.Hour, 4*time.Hour)
	if submits {
		lasts = r.between(2*time.Hour, 8*time.Hour)
	}
	r.tenants[i].submits = submits
	r.refill(i)
	r.At(r.Now.Add(lasts), func() { r.alternate(i, !submits) })
}

func (r *run) between(least, most time.Duration) time.Duration {
	return least + time.Duration(r.random.Int64N(int64(most-least)))
}

// refill submits gangs until the tenant's backlog is full.
func (r *run) refill(i int) {
	if t := r.tenants[i]; t.submits && r.Load == 0 {
		for range backlog - t.waiting { // submit at most this many gangs, even if they start immediately, so that other tenants can also submit
			r.submit(t)
		}
	}
}

// meanWork is the mean GPU time of a gang: 2.5 pods with 3.75 GPUs each, for 36.2 minutes.
const meanWork = 339 * time.Minute

// arrive submits a gang for a random tenant that is not idle, and schedules the next arrival.
func (r *run) arrive() {
	if active := slices.DeleteFunc(slices.Clone(r.tenants), func(t *tenant) bool { return !t.submits }); len(active) > 0 {
		r.submit(active[r.random.IntN(len(active))])
	}
	r.At(r.Now.Add(time.Duration(min(r.random.ExpFloat64()*float64(meanWork)/r.all()/r.Load, float64(r.Lasts)))), r.arrive)
}

// submit submits a gang whose runtime is between five minutes and two hours. Options draw random numbers only if they are
// set, so that other results for a seed stay the same.
func (r *run) submit(t *tenant) {
	j := &simulation.Job{
		Queue: t.name, Pods: 1 + r.random.IntN(maxPods), GPUs: 1 << r.random.IntN(4),
		Runs: time.Duration(float64(5*time.Minute) * math.Pow(24, r.random.Float64())),
	}
	if r.Declared > 0 {
		r.declare(j)
	}
	if r.Pools > 1 {
		for node := r.random.IntN(r.Pools); node < r.Day.Nodes; node += r.Pools {
			j.Nodes = append(j.Nodes, simulation.NodeName(node))
		}
	}
	r.awaits(j, 1)
	r.Submit(j)
}

// declare sets the maximum run time that some gangs report to the scheduler, usually between 1 and 1.5 times the actual
// run time.
func (r *run) declare(j *simulation.Job) {
	declares, overruns, more := r.random.Float64(), r.random.Float64(), r.random.Float64()
	switch {
	case declares >= r.Declared:
	case overruns < r.Overrun:
		j.Declares = j.Runs / 2
	default:
		j.Declares = time.Duration(float64(j.Runs) * (1 + more/2))
	}
}

// awaits adds a gang to its tenant's counts of waiting gangs and GPUs, or subtracts the gang if n is -1.
func (r *run) awaits(j *simulation.Job, n int) {
	t := r.tenants[r.number[j.Queue]]
	t.waiting += n
	t.asks += n * j.Pods * j.GPUs
}

// begun records that a gang has started, and submits a replacement.
func (r *run) begun(j *simulation.Job) {
	r.awaits(j, -1)
	if j.Attempt == 1 {
		r.waited.add(r.Now.Sub(j.Submitted))
		if j.Pods*j.GPUs >= maxPods*maxGPUs/2 {
			r.largest.add(r.Now.Sub(j.Submitted))
		} else if j.Pods*j.GPUs <= smallGPUs {
			r.smallest.add(r.Now.Sub(j.Submitted))
		}
	}
	r.At(r.Now, func() { r.refill(r.number[j.Queue]) })
}

// observe accumulates each queue's usage over an interval without events.
func (r *run) observe(d time.Duration) {
	wants := make([]float64, len(r.tenants))
	for i, t := range r.tenants {
		wants[i] = float64(r.Used[t.name]+t.asks) / r.all()
		if t.submits && r.Load == 0 {
			wants[i] = 1
		}
	}
	part := d.Seconds() / r.Lasts.Seconds()
	fair := ideal(r.weights, wants)
	for i, t := range r.tenants {
		got := float64(r.Used[t.name]) / r.all()
		r.busy += got * part
		if t.waiting > 0 {
			t.Got += got * part
			t.Fair += fair[i] * part
			t.Waited += part
		}
	}
}

func (r *run) outcome() Outcome {
	o := Outcome{
		Busy: r.busy, Lost: r.Lost.Seconds() / r.Lasts.Seconds() / r.all(), Gangs: r.Jobs(),
		Wait: r.waited.mean(), Largest: r.largest.mean(), Smallest: r.smallest.mean(), Bookings: r.Bookings,
	}
	for _, t := range r.tenants {
		if t.Waited > 0 {
			t.Got, t.Fair = t.Got/t.Waited, t.Fair/t.Waited
		}
		o.Weights, o.Shares = append(o.Weights, t.weight), append(o.Shares, t.Share)
	}
	return o
}
