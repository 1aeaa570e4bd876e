package trial

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/internal/dev/localcluster"
)

// quiet is the minimum share of the host's used CPU time that must belong to the benchmark. With a lower share, other
// processes were busy and the timings are unreliable.
const quiet = .9

// measureStart measures the CPU time that the scheduler needs to start and read all nodes. It leaves the scheduler
// stopped.
func (m *measured) measureStart(ctx context.Context) error {
	if err := m.each((*localcluster.Cluster).Kill); err != nil {
		return err
	}
	err := m.each(func(c *localcluster.Cluster, name string) error { return c.Start(ctx, name) })
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, m.Timeout)
	defer cancel()
	if m.result.Start, err = m.pollCPU(limited, hasStarted); err != nil {
		return fmt.Errorf("wait until the scheduler has read all nodes (--timeout %s): %w", m.Timeout, err)
	}
	return m.each((*localcluster.Cluster).Kill)
}

const (
	idlePoll = 500 * time.Millisecond
	// idlePart is the fraction of a CPU below which a process counts as idle.
	idlePart = .05
	// A scheduler with periodic cycles, such as Volcano, is never idle in a large cluster. Its startup has ended when it
	// has used less than periodicPart of a CPU for periodicPolls polls.
	periodicPart, periodicPolls = .3, 6
)

// A cpuCondition examines the scheduler's cumulative CPU times at intervals of idlePoll. If the condition holds, it returns the
// CPU time at which the awaited state began.
type cpuCondition func(samples []time.Duration) (time.Duration, bool)

// usesLess returns the condition that the scheduler has used at most a part of a CPU during each of the last polls.
func usesLess(part float64, polls int) cpuCondition {
	return func(samples []time.Duration) (time.Duration, bool) {
		first := len(samples) - 1 - polls
		if first < 0 {
			return 0, false
		}
		for i := first; i < len(samples)-1; i++ {
			if (samples[i+1] - samples[i]).Seconds() > part*idlePoll.Seconds() {
				return 0, false
			}
		}
		return samples[first+1], true
	}
}

func isIdle(samples []time.Duration) (time.Duration, bool) { return usesLess(idlePart, 1)(samples) }

func hasStarted(samples []time.Duration) (time.Duration, bool) {
	if used, idle := isIdle(samples); idle {
		return used, true
	}
	return usesLess(periodicPart, periodicPolls)(samples)
}

// pollCPU waits until a condition holds, and returns the condition's CPU time.
func (m *measured) pollCPU(ctx context.Context, holds cpuCondition) (used time.Duration, err error) {
	var samples []time.Duration
	err = wait.PollUntilContextCancel(ctx, idlePoll, true, func(context.Context) (done bool, err error) {
		if used, err = m.used(); err == nil {
			samples = append(samples, used)
			used, done = holds(samples)
		}
		return done, err
	})
	return used, err
}

// used returns the CPU time of the scheduler's processes since they started.
func (m *measured) used() (time.Duration, error) {
	var sum time.Duration
	for _, name := range m.Contender.Components {
		pid, err := m.cluster.PID(name)
		if err != nil {
			return 0, err
		}
		cost, err := meter.Process(pid)
		if err != nil {
			return 0, err
		}
		sum += cost.CPU
	}
	return sum, nil
}

// costs returns the resource usage of all running components.
func (m *measured) costs() (map[string]meter.Cost, error) {
	costs := map[string]meter.Cost{}
	for _, name := range m.cluster.Components() {
		pid, err := m.cluster.PID(name)
		if err != nil {
			return nil, err
		}
		if pid == 0 {
			continue
		}
		if costs[name], err = meter.Process(pid); err != nil {
			return nil, err
		}
	}
	return costs, nil
}

// spending is a snapshot of cumulative resource usage.
type spending struct {
	components    map[string]meter.Cost
	load, machine time.Duration // CPU time of this process and of the host
}

func (m *measured) spent() (s spending, err error) {
	if s.components, err = m.costs(); err != nil {
		return s, err
	}
	own, err := meter.Process(os.Getpid())
	if err != nil {
		return s, err
	}
	s.load = own.CPU
	s.machine, err = meter.Machine()
	return s, err
}

// count records the resource usage since the snapshot "before" was taken.
func (m *measured) count(before spending) error {
	after, err := m.spent()
	if err != nil {
		return err
	}
	sum := after.load - before.load
	for name, cost := range after.components {
		cost.CPU -= before.components[name].CPU
		m.result.Costs[name] = cost
		sum += cost.CPU
		if slices.Contains(m.Contender.Components, name) {
			m.result.Scheduler.CPU += cost.CPU
			m.result.Scheduler.PeakMemory += cost.PeakMemory
		}
	}
	m.result.takeShare(sum, after.machine-before.machine)
	return nil
}

// takeShare records the run's share of the host's CPU time.
func (r *Result) takeShare(own, machine time.Duration) {
	if machine > 0 {
		r.Share = own.Seconds() / machine.Seconds()
	}
	if r.Share < quiet {
		r.Unfit = fmt.Sprintf("only %.0f %% of the machine's work was the run's own", 100*r.Share)
	}
}
