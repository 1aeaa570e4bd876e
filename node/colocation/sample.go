package colocation

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/prometheus/procfs"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/node/colocation/cgroup"
	"muster.sh/muster/node/colocation/guard"
)

// counters holds the total times of a pod.
type counters struct{ cpu, cpuStalled, throttled, memoryStalled time.Duration }

// sampler converts the kernel's counters to rates.
type sampler struct {
	fs   cgroup.FS
	proc procfs.FS

	at         time.Time
	busy, idle float64
	pods       map[types.UID]counters
}

// sample returns the state of the node since the last call. It also returns an error if it cannot observe pressure.
func (s *sampler) sample(pods []*pod, allocatable corev1.ResourceList) (guard.Sample, error) {
	now := time.Now()
	stat, problem := s.proc.Stat()
	t := stat.CPUTotal
	busy, idle := t.User+t.Nice+t.System+t.IRQ+t.SoftIRQ+t.Steal, t.Idle+t.Iowait
	out := guard.Sample{
		Time: now, Interval: now.Sub(s.at), Allocatable: amountOf(allocatable), Utilization: (busy - s.busy) / (busy - s.busy + idle - s.idle),
	}
	rate := func(d time.Duration) float64 { return max(d.Seconds(), 0) / out.Interval.Seconds() }
	totals := map[types.UID]counters{}
	for _, p := range pods {
		c, workingSet, err := s.read(p)
		if err != nil {
			continue // The pod has just ended.
		}
		before := cmp.Or(s.pods[p.UID], c)
		totals[p.UID] = c
		stalled := rate(c.cpuStalled - before.cpuStalled - max(c.throttled-before.throttled, 0))
		out.Pods = append(out.Pods, guard.Pod{
			UID: p.UID, Class: p.class, Lent: podclass.IsLent(&p.Spec), Terminating: p.DeletionTimestamp != nil, Created: p.CreationTimestamp.Time,
			Request: amountOf(p.requests), Use: guard.Amount{CPU: rate(c.cpu - before.cpu), Memory: float64(workingSet)},
			Stalled: guard.Amount{CPU: stalled, Memory: rate(c.memoryStalled - before.memoryStalled)},
		})
	}
	s.at, s.busy, s.idle, s.pods = now, busy, idle, totals
	if len(pods) > 0 {
		if _, err := s.fs.Stalled(path.Dir(pods[0].cgroup), "cpu"); err != nil {
			problem = fmt.Errorf("cannot read cpu.pressure (%w), so the node neither throttles nor lends: use cgroup v2, and boot with psi=1",
				errors.Unwrap(err))
		}
	}
	return out, problem
}

func (s *sampler) read(p *pod) (c counters, workingSet int64, err error) {
	if c.cpu, workingSet, err = s.fs.Usage(p.cgroup); err != nil {
		return c, workingSet, err
	}
	c.cpuStalled, _ = s.fs.Stalled(p.cgroup, "cpu") // sample reports if the node has no PSI.
	c.memoryStalled, _ = s.fs.Stalled(p.cgroup, "memory")
	c.throttled = s.fs.Throttled(p.cgroup)
	for _, container := range p.containers {
		c.throttled += s.fs.Throttled(container.cgroup)
	}
	return c, workingSet, nil
}

// amountOf returns the CPU and the memory in a list, including lent capacity.
func amountOf(list corev1.ResourceList) guard.Amount {
	cpu, memory := list[v1alpha1.ResourceLentMilliCPU], list[v1alpha1.ResourceLentMemory]
	return guard.Amount{CPU: float64(list.Cpu().MilliValue()+cpu.Value()) / 1000, Memory: float64(list.Memory().Value() + memory.Value())}
}
