// Package simulation runs the scheduler's state machine on a simulated clock. It also simulates the machine's
// environment: a kube-scheduler that accepts every placement, kubelets, and controllers that create pods. Weeks take
// minutes to simulate, and the result depends only on the submitted jobs.
package simulation

import (
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/estimate"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

const (
	gpu = "nvidia.com/gpu"
	// GPUsPerNode is the number of GPUs in each node.
	GPUsPerNode = 8
)

// Job is a simulated gang. An evicted job restarts from the beginning or from its last checkpoint.
type Job struct {
	Queue, User string
	Pods        int
	GPUs        int // per pod
	// Request is each pod's resource request. Defaults to one CPU, 4 GiB and the job's GPUs.
	Request resource.Vector
	// Nodes, if set, lists the only nodes on which the job can run.
	Nodes []string
	// Affinity, if set, selects those nodes by their labels.
	Affinity gang.Term
	// Runs is the job's runtime. If Forever is true, the job runs until it is stopped.
	Runs    time.Duration
	Forever bool
	// Replaces is true if the job keeps running after a node failure, and only replaces the lost pod. Other jobs
	// restart.
	Replaces bool
	// Declares is the expected run time that the job reports to the scheduler, or zero if the job reports no run time.
	Declares time.Duration
	// Application, if set, links the job to earlier runs of the same application.
	Application string
	// Priority is the priority of the job's pods.
	Priority int64
	// Saves is the interval at which the job writes a checkpoint and reports the checkpoint to the scheduler. Zero
	// means no checkpoints. An evicted job resumes from its last checkpoint.
	Saves time.Duration
	// SaveTime is how long each checkpoint interrupts the job. A job also writes a checkpoint on a preemption notice.
	SaveTime time.Duration

	Submitted time.Time
	// Attempt is the number of the current attempt, starting at 1.
	Attempt int

	id gang.ID
	// bound counts the bound pods of this attempt.
	bound   int
	members []gang.PodID
	evicted bool
	// running is true once all pods of this attempt have been bound. lacks is the time at which the job last lost a
	// pod.
	running bool
	lacks   time.Time
	// done is the amount of checkpointed work, and savedAt is the time of the last checkpoint.
	done    time.Duration
	savedAt time.Time
	// workingSince is the start of the job's unsaved work. It is zero during a checkpoint.
	workingSince time.Time
}

// Simulation is a cluster with its scheduler.
type Simulation struct {
	Now time.Time
	// Started is called when all pods of a job are bound, Restarts when a job restarts after an eviction or a node
	// failure, and Ended when a job completes.
	Started, Restarts, Ended func(*Job)
	// Used is the number of GPUs of bound pods, by queue.
	Used map[string]int
	// Lost and LostCPU are the GPU time and CPU time that evicted and lost pods used since their last checkpoint.
	Lost, LostCPU time.Duration
	// PeriodicSaves and NoticeSaves are the GPU time of completed checkpoints. An interrupted checkpoint counts in Lost.
	PeriodicSaves, NoticeSaves time.Duration
	// Pods counts the bound pods, and MilliCPU is the sum of their CPU requests.
	Pods     int
	MilliCPU int64
	// Lacked is the longest time for which a running job was missing a pod.
	Lacked   time.Duration
	Bookings Bookings

	// grace is the time that an evicted pod takes to terminate.
	grace   time.Duration
	machine *core.Machine
	board   core.Board
	due     agenda
	jobs    map[gang.ID]*Job
	members map[gang.PodID]*core.Member
	latched map[gang.ID][]gang.PodID
	open    map[gang.ID]core.Epoch
	placed  map[gang.PodID]place
	podsOn  map[string][]gang.PodID
	inbox   []core.Event
}

// place is a pod's node and bind time.
type place struct {
	node  string
	since time.Time
}

// Epoch is the start time of every simulation.
var Epoch = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// Options returns the scheduler's default options with reclaim enabled.
func Options() core.Options {
	options := core.DefaultOptions()
	options.Reclaim = preemption.Limits{
		MaxPods: 5000, MaxTries: 2000, After: time.Second, Cooldown: time.Minute, Timeout: 5 * time.Minute, AtOnce: 16,
		MaxDelay: 30 * time.Minute,
	}
	options.RunningGangsReclaim = true
	return options
}

// GPUNode is the capacity of a simulated node with GPUs.
var GPUNode = resource.Vector{MilliCPU: 64_000, Memory: 512 << 30, Pods: 110}.With(gpu, GPUsPerNode*resource.WholeGPU)

// New returns a simulation with the given number of nodes. The caller must still send core.Synced. Evicted pods
// terminate after grace.
func New(nodes int, options core.Options, grace time.Duration) *Simulation {
	return NewOf(nodes, GPUNode, options, grace)
}

// NewOf is like New, but each node has the given resources.
func NewOf(nodes int, each resource.Vector, options core.Options, grace time.Duration) *Simulation {
	s := &Simulation{
		due: newAgenda(), machine: core.NewMachine(options), Now: Epoch, Used: map[string]int{}, grace: grace,
		Started: func(*Job) {}, Restarts: func(*Job) {}, Ended: func(*Job) {},
		jobs: map[gang.ID]*Job{}, members: map[gang.PodID]*core.Member{}, placed: map[gang.PodID]place{},
		latched: map[gang.ID][]gang.PodID{}, open: map[gang.ID]core.Epoch{}, podsOn: map[string][]gang.PodID{},
	}
	for i := range nodes {
		s.AddNode(NodeName(i), each)
	}
	return s
}

// NodeName returns the name of a node that New has created.
func NodeName(i int) string { return fmt.Sprintf("node-%04d", i) }

// Jobs returns the number of submitted jobs.
func (s *Simulation) Jobs() int { return len(s.jobs) }

// Tell sends an event to the state machine and applies the resulting decisions.
func (s *Simulation) Tell(e core.Event) {
	s.inbox = append(s.inbox, e)
	if len(s.inbox) > 1 {
		return // an outer call of Tell is already processing the queued events
	}
	for ; len(s.inbox) > 0; s.inbox = s.inbox[1:] {
		out := s.machine.Step(s.Now, s.inbox[0])
		s.machine.Publish(&s.board)
		s.Bookings.note(s.machine, s.Now, out)
		for _, d := range out {
			s.apply(d)
		}
	}
}

func (s *Simulation) apply(d core.Decision) {
	switch d := d.(type) {
	case core.Release:
		if s.open[d.Gang] == d.Epoch {
			s.bind(d.Pod)
			return
		}
		s.latched[d.Gang] = append(s.latched[d.Gang], d.Pod)
		s.Tell(core.AtLatch{ID: d.Pod, Epoch: d.Epoch})
	case core.OpenLatch:
		s.open[d.Gang] = d.Epoch
		for _, pod := range s.latched[d.Gang] {
			s.bind(pod)
		}
		delete(s.latched, d.Gang)
	case core.ShutLatch:
		for _, pod := range s.latched[d.Gang] {
			s.Tell(core.Parked{ID: pod, Epoch: d.Epoch, Reason: d.Reason})
		}
		delete(s.latched, d.Gang)
	case core.StoreReservation:
		if d.Epoch != 0 {
			s.Tell(core.ReservationStored{Gang: d.Gang, Epoch: d.Epoch})
		}
	case core.Evict:
		s.evict(d)
	case core.SetNotice:
		s.saveOnNotice(d)
	}
}

func (s *Simulation) bind(pod gang.PodID) {
	m := s.members[pod]
	p, _ := s.board.Placement(pod)
	j := s.jobs[m.Gang]
	s.count(j, m, 1)
	s.placed[pod] = place{p.Node, s.Now}
	s.podsOn[p.Node] = append(s.podsOn[p.Node], pod)
	s.Tell(s.podSet(m, p.Node, false))
	switch {
	case j.bound < j.Pods:
	case j.running:
		s.Lacked = max(s.Lacked, s.Now.Sub(j.lacks))
	default:
		j.running = true
		s.work(j)
		s.Started(j)
	}
}

// count adds a pod to the totals of bound pods, or removes it if n is -1.
func (s *Simulation) count(j *Job, m *core.Member, n int) {
	s.Used[j.Queue] += n * j.GPUs
	s.Pods += n
	s.MilliCPU += int64(n) * m.Shape.Request.MilliCPU
	j.bound += n
}

func (s *Simulation) podSet(m *core.Member, node string, terminating bool) core.PodSet {
	return core.PodSet{
		Pod: cluster.Pod{ID: m.ID, Name: m.Name, Node: node, Request: m.Shape.Request, Gang: m.Gang}, Member: m, Terminating: terminating,
	}
}

func (s *Simulation) evict(d core.Evict) {
	j := s.jobs[d.Gang]
	j.evicted = true
	s.lose(j, d.Pod)
	s.Tell(core.Evicted{ID: d.Pod})
	s.Tell(s.podSet(s.members[d.Pod], s.placed[d.Pod].node, true))
	s.At(s.Now.Add(s.grace), func() {
		if s.members[d.Pod] == nil {
			return // the pod's node has failed
		}
		s.gone(j, d.Pod, core.Failed)
		if j.bound == 0 {
			s.Restarts(j)
			s.createPods(j)
		}
	})
}

// lose adds a pod's unsaved work to the totals. Jobs that run forever lose no work.
func (s *Simulation) lose(j *Job, pod gang.PodID) {
	if j.Forever {
		return
	}
	since := s.placed[pod].since
	if j.savedAt.After(since) {
		since = j.savedAt
	}
	s.Lost += time.Duration(j.GPUs) * s.Now.Sub(since)
	s.LostCPU += time.Duration(float64(s.members[pod].Shape.Request.MilliCPU) / 1000 * float64(s.Now.Sub(since)))
}

// gone removes a pod and reports that to the state machine.
func (s *Simulation) gone(j *Job, pod gang.PodID, how core.End) {
	if at, bound := s.placed[pod]; bound {
		s.podsOn[at.node] = slices.DeleteFunc(s.podsOn[at.node], func(other gang.PodID) bool { return other == pod })
		s.count(j, s.members[pod], -1)
	}
	delete(s.members, pod)
	delete(s.placed, pod)
	s.Tell(core.PodGone{ID: pod, End: how})
}

// Submit sends a job's gang to the scheduler's state machine, and creates the job's pods.
func (s *Simulation) Submit(j *Job) {
	name := fmt.Sprintf("job-%06d", len(s.jobs))
	j.id = gang.NewID("podgroup", "default", name)
	s.jobs[j.id], j.Submitted = j, s.Now
	s.Tell(core.GangSet{Gang: gang.Gang{
		ID: j.id, Owner: gang.Object{Kind: "PodGroup", Namespace: "default", Name: name, UID: name},
		Queue: j.Queue, User: j.User, Created: s.Now, MinMember: j.Pods,
		Runtime: j.Declares, Application: j.Application, RunsForever: j.Forever,
	}})
	s.createPods(j)
}

func (s *Simulation) createPods(j *Job) {
	s.deletePods(j)
	j.Attempt, j.bound, j.evicted, j.running, j.members = j.Attempt+1, 0, false, false, make([]gang.PodID, j.Pods)
	for k := range j.Pods {
		s.createPod(j, k, fmt.Sprintf("%s-%d-%d", j.id, j.Attempt, k))
	}
}

// deletePods deletes the remaining pods of an attempt.
func (s *Simulation) deletePods(j *Job) {
	for _, pod := range j.members {
		if s.members[pod] != nil {
			s.gone(j, pod, core.Deleted)
		}
	}
}

func (s *Simulation) createPod(j *Job, k int, name string) {
	request := j.Request
	if request.IsZero() {
		request = resource.Vector{MilliCPU: 1000, Memory: 4 << 30, Pods: 1}.With(gpu, int64(j.GPUs)*resource.WholeGPU)
	}
	m := &core.Member{ID: gang.PodID(name), Name: name, Gang: j.id, Shape: gang.Shape{Request: request}, Created: s.Now, Priority: j.Priority}
	if j.Nodes != nil {
		m.Shape.Affinity = []gang.Term{{{Key: "metadata.name", Field: true, Operator: gang.In, Values: j.Nodes}}}
	} else if j.Affinity != nil {
		m.Shape.Affinity = []gang.Term{j.Affinity}
	}
	s.members[m.ID], j.members[k] = m, m.ID
	s.Tell(s.podSet(m, "", false))
}

// Verdict returns the scheduler's reason for the state of a job.
func (s *Simulation) Verdict(j *Job) gang.Verdict {
	r, _ := s.machine.Record(j.id)
	return r.Verdict
}

// ID returns the gang of a submitted job.
func (j *Job) ID() gang.ID { return j.id }

// Waits reports whether a submitted job has not started yet.
func (j *Job) Waits() bool { return j.Attempt == 1 && !j.running }

// Snapshot returns the input for estimating the starts of the waiting jobs, or nil.
func (s *Simulation) Snapshot() *estimate.Snapshot { return core.EstimateInput(s.machine, s.Now) }

// Stop stops a job, even if it has not finished.
func (s *Simulation) Stop(j *Job) {
	j.evicted = true
	s.deletePods(j)
	s.Tell(core.GangGone{ID: j.id})
	delete(s.open, j.id)
}

func (s *Simulation) end(j *Job) {
	for _, pod := range j.members {
		s.gone(j, pod, core.Succeeded)
	}
	s.Tell(core.GangGone{ID: j.id})
	delete(s.open, j.id)
	s.Ended(j)
}

// At schedules do to run at time t.
func (s *Simulation) At(t time.Time, do func()) { s.due.add(t, do) }

// RunUntil advances the simulated clock to the time end, from event to event. Before each advance, it calls observe
// with the length of the interval.
func (s *Simulation) RunUntil(end time.Time, observe func(time.Duration)) {
	for s.Now.Before(end) {
		next, do := end, func() {}
		if alarm, set := s.machine.NextDeadline(); set && alarm.Before(next) {
			next, do = alarm, func() { s.Tell(core.Tick{}) }
		}
		if s.due.entries.Len() > 0 && !s.due.entries.Items()[0].at.After(next) {
			e := s.due.entries.Pop()
			next, do = e.at, e.do
		}
		if next.After(s.Now) {
			observe(next.Sub(s.Now))
			s.Now = next
		}
		do()
	}
}
