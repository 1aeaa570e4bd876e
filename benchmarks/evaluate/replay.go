// Package evaluate replays a site's own job history through the scheduler, and compares the waits with the observed ones.
package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/source"
)

// notStarted is the wait of a job that never starts.
const notStarted time.Duration = -1

// series holds the waits of all jobs in the observed history, or in one replay.
type series struct {
	name  string
	waits []time.Duration
	// total is the capacity of the cluster, and gpu the name of its GPU resource.
	total resource.Vector
	gpu   string
	nodes int
	// copies describes the nodes that were added by a count.
	copies []string
	// stuck counts the jobs that never start, and adjusted those that differ from the history.
	stuck, adjusted trace.Tally
	// stuckQueues holds the queue of each job that never starts.
	stuckQueues []string
	// undeclared holds the queues of the history that the file of queues lacks, and unused the reverse.
	undeclared, unused []string
	// unreachable counts the nodes that are in no job's partition.
	unreachable  int
	evictions    int
	lostGPUHours float64
}

func newSeries(name string, s *site) *series {
	return &series{name: name, total: s.total(), gpu: s.gpuName(), nodes: len(s.nodes)}
}

func (s *series) gpus() int64 { return s.total.Get(s.gpu) / resource.FromWhole(s.gpu, 1) }

func observed(h *trace.History, s *site) *series {
	out := newSeries("Observed", s)
	for i := range h.Jobs {
		out.waits = append(out.waits, h.Jobs[i].Waited)
	}
	return out
}

// replayer runs one history on one site.
type replayer struct {
	*series
	sim *simulation.Simulation
	// own holds the site's nodes. first holds the nodes of the first site, by which all replays divide the jobs into pods.
	own, first partitions
	// isLeaf covers the queues that the site declares, and used holds those that the history names.
	isLeaf, used map[string]bool
	// open holds the index of each job that has been submitted and has not ended.
	open map[*simulation.Job]int
}

// replay submits each job at its original time, and runs until no job is left that can start. It calls progress with the number of
// jobs that have ended.
func replay(ctx context.Context, name string, h *trace.History, s, first *site, o core.Options, progress func(int)) (*series, error) {
	r := newReplayer(name, s, o)
	r.first, r.copies = partitionsOf(first), s.copies
	r.waits = slices.Repeat([]time.Duration{notStarted}, len(h.Jobs))
	ended := 0
	r.sim.Restarts = func(*simulation.Job) { r.evictions++ }
	r.sim.Ended = func(j *simulation.Job) {
		r.waits[r.open[j]] = r.sim.Now.Sub(j.Submitted) - j.Runs
		delete(r.open, j)
		ended++
		progress(ended)
	}
	for i := 0; i < len(h.Jobs) && ctx.Err() == nil; i++ {
		r.runUntil(ctx, simulation.Epoch.Add(h.Jobs[i].At))
		j := r.jobOf(&h.Jobs[i])
		r.open[j] = i
		r.sim.Submit(j)
	}
	// The scheduler's longest pause is shorter than an hour, so an empty cluster stays empty.
	for before := -1; len(r.open) > 0 && ctx.Err() == nil && (r.sim.Pods > 0 || ended > before); {
		before = ended
		r.sim.RunUntil(r.sim.Now.Add(time.Hour), func(time.Duration) {})
	}
	for name, isLeaf := range r.isLeaf {
		if isLeaf && name != queue.Default && !r.used[name] {
			r.unused = append(r.unused, name)
		}
	}
	r.countStuck()
	r.unreachable = unreachableNodes(h, s, r.own)
	r.lostGPUHours = r.sim.Lost.Hours()
	return r.series, context.Cause(ctx)
}

// runUntil advances the time in steps, so that an interrupt has a quick effect.
func (r *replayer) runUntil(ctx context.Context, end time.Time) {
	for r.sim.Now.Before(end) && ctx.Err() == nil {
		r.sim.RunUntil(r.sim.Now.Add(min(end.Sub(r.sim.Now), time.Hour)), func(time.Duration) {})
	}
}

func newReplayer(name string, s *site, o core.Options) *replayer {
	r := &replayer{
		series: newSeries(name, s), sim: simulation.New(0, o, 0),
		own: partitionsOf(s), isLeaf: map[string]bool{}, used: map[string]bool{}, open: map[*simulation.Job]int{},
	}
	for i, n := range s.nodes {
		n.Name, n.Ready = simulation.NodeName(i), true
		r.sim.Tell(core.NodeSet{Node: n})
	}
	for i := range s.queues {
		r.isLeaf[s.queues[i].Name] = true
		r.sim.Tell(core.QueueSet{Queue: s.queues[i]})
	}
	for i := range s.queues {
		r.isLeaf[s.queues[i].Parent] = false
	}
	r.sim.Tell(core.Synced{})
	return r
}

// queueOf returns the leaf queue for a name in the history, and creates it if necessary.
func (r *replayer) queueOf(name string) string {
	leaf := queue.Spec{Name: cmp.Or(name, queue.Default), Weight: 1, Backfill: true}
	if _, isDeclared := r.isLeaf[trace.QueueKey(leaf.Name)]; isDeclared {
		leaf.Name = trace.QueueKey(leaf.Name)
	}
	switch isLeaf, isDeclared := r.isLeaf[leaf.Name]; {
	case leaf.Name == queue.Root, isDeclared && !isLeaf:
		leaf.Parent, leaf.Name = leaf.Name, leaf.Name+" (own jobs)"
		r.adjusted.Add("the queue has children, so the job runs in another child with the weight 1", fmt.Sprintf("%.63s", name))
	case isDeclared:
		r.used[leaf.Name] = true
		return leaf.Name
	case len(r.isLeaf) > 0 && !r.used[leaf.Name]:
		r.undeclared = append(r.undeclared, leaf.Name)
	}
	if !r.used[leaf.Name] {
		r.used[leaf.Name] = true
		r.sim.Tell(core.QueueSet{Queue: leaf})
	}
	return leaf.Name
}

// jobOf divides a job into equal pods.
func (r *replayer) jobOf(from *trace.Job) *simulation.Job {
	j := &simulation.Job{Queue: r.queueOf(from.Queue), Runs: from.Runs, Declares: from.Declared, Application: from.Model, Pods: from.Pods}
	// Muster evicts a job that exceeds its declared runtime, so such a job might never end. Slurm needs some time to stop a job.
	const timeToStop = 2 * time.Minute
	if over := j.Runs - j.Declares; j.Declares > 0 && over > timeToStop {
		j.Declares = 0
		r.adjusted.Add("the job ran longer than its time limit, so it declares no runtime", "")
	} else if j.Declares > 0 && over > 0 {
		j.Declares = j.Runs
	}
	if from.User != "" {
		j.User = source.UserNamed(from.User)
	}
	switch _, isKnown := r.own[from.Partition]; {
	case isKnown && from.Partition != "":
		j.Affinity = gang.Term{{Key: from.Partition, Operator: gang.In, Values: []string{inPartition}}}
	case !isKnown:
		r.adjusted.Add("no node is in the partition, so the job can use every node", fmt.Sprintf("%.63s", from.Partition))
	}
	all := resource.Vector{}.With(r.gpu, resource.FromWhole(r.gpu, int64(from.GPUs)))
	for _, a := range []resource.Amount{{Name: resource.CPU, Value: from.MilliCPU}, {Name: resource.Memory, Value: from.Memory}} {
		if r.total.Get(a.Name) > 0 {
			all = all.With(a.Name, a.Value)
		} else if a.Value > 0 {
			r.adjusted.Add("no node has an amount of "+a.Name+", so that request is ignored", "")
		}
	}
	if j.Pods == 0 {
		j.Pods = int(r.countPods(all, from.Partition))
	} else if pods := finerSplit(r.own.kindsFor(from.Partition), all, r.gpu, int64(j.Pods)); pods > 0 {
		j.Pods = int(pods)
		r.adjusted.Add("the job is divided into more pods than it had nodes, because equal parts do not fit", "")
	}
	// A job with more pods than the cluster has never starts, however many they are.
	j.Pods = int(min(max(int64(j.Pods), 1), r.total.Pods+1, maxPodsOfJob))
	j.Request = podOf(all, r.gpu, int64(j.Pods))
	if j.GPUs = int(j.Request.Get(r.gpu) / resource.FromWhole(r.gpu, 1)); j.GPUs*j.Pods > from.GPUs {
		r.adjusted.Add("the job gets more GPUs, so that all its pods have the same size", "")
	}
	return j
}

// countPods returns the number of pods of a job that states none: the first split that fits the nodes, if there is one.
func (r *replayer) countPods(job resource.Vector, partition string) int64 {
	first, own := r.first.kindsFor(partition), r.own.kindsFor(partition)
	original, _ := firstSplit(first, job, r.gpu)
	if fits(own, podOf(job, r.gpu, original), original) {
		return original
	}
	pods, found := firstSplit(own, job, r.gpu)
	if !found {
		return original
	}
	r.adjusted.Add("the job is divided into other pods than in the first replay, because those do not fit", "")
	return pods
}

// maxPodsOfJob limits the memory that one row of a history can need.
const maxPodsOfJob = 100_000

// countStuck counts the jobs that are left by the scheduler's verdict.
func (r *replayer) countStuck() {
	left := slices.SortedFunc(maps.Keys(r.open), func(a, b *simulation.Job) int { return cmp.Compare(r.open[a], r.open[b]) })
	for _, j := range left {
		v := r.sim.Verdict(j)
		r.stuck.Add(string(v.Cause()), v.Describe().Summary)
		r.stuckQueues = append(r.stuckQueues, j.Queue)
	}
}

// unreachableNodes counts the nodes that are in no job's partition.
func unreachableNodes(h *trace.History, s *site, known partitions) (count int) {
	used := map[string]bool{}
	for i := range h.Jobs {
		if partition := h.Jobs[i].Partition; known[partition] != nil {
			used[partition] = true
		}
	}
	if len(used) == 0 || used[""] {
		return 0
	}
	for i := range s.nodes {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(s.nodes[i].Labels)), func(partition string) bool { return used[partition] }) {
			count++
		}
	}
	return count
}
