package trial

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
)

// measured is the state of a run in progress.
type measured struct {
	Trial
	cluster *localcluster.Cluster
	result  *Result
	began   time.Time
	// repeated is the number of repeated API writes for unschedulable gangs before the measurement began.
	repeated int
}

func (m *measured) run(ctx context.Context) error {
	load, err := newLoad(m.cluster, m.Scenario, m.Contender)
	if err != nil {
		return err
	}
	if err := load.makeNamespace(ctx, scenario.Namespace); err != nil {
		return err
	}
	if err := m.before(ctx, load); err != nil {
		return err
	}
	before, err := m.spent()
	if err != nil {
		return err
	}
	m.began = time.Now()
	limited, cancel := context.WithTimeout(ctx, m.Timeout)
	defer cancel()
	if err := m.work(limited, load); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		m.result.Failed = err.Error()
		if limited.Err() != nil {
			m.result.Failed = fmt.Sprintf("the run exceeded --timeout %s: %v", m.Timeout, err)
		}
	}
	return m.count(before)
}

// before performs the setup that is not measured.
func (m *measured) before(ctx context.Context, load *load) error {
	switch m.Scenario.Mode {
	case scenario.PreCreated, scenario.Restart:
		if m.Scenario.Running > 0 {
			if err := load.runGangs(ctx); err != nil {
				return err
			}
		}
		if err := load.declare(ctx, load.gangs()...); err != nil {
			return err
		}
		if err := m.measureStart(ctx); err != nil {
			return err
		}
		return load.create(ctx, load.pods(load.gangs()...)...)
	case scenario.Concurrent:
		return load.declare(ctx, load.gangs()...)
	case scenario.Stream:
		return m.hold(ctx, load)
	case scenario.Contention:
		return m.createQueuesAndClasses(ctx)
	}
	return nil
}

// work runs the measured part of the scenario.
func (m *measured) work(ctx context.Context, load *load) error {
	switch m.Scenario.Mode {
	case scenario.Burst:
		return m.burst(ctx, load)
	case scenario.Stream:
		return m.stream(ctx, load)
	case scenario.Contention, scenario.Trace:
		return m.contend(ctx, load)
	}
	bound := make(chan error, 1)
	go func() { bound <- m.awaitBound(ctx, load.client) }()
	var err error
	if m.Scenario.Mode == scenario.Concurrent {
		err = load.create(ctx, load.pods(load.gangs()...)...)
	} else {
		err = m.start(ctx)
	}
	return errors.Join(err, <-bound)
}

// start starts the scheduler, and records the elapsed time and the CPU time until the scheduler is ready.
func (m *measured) start(ctx context.Context) error {
	if err := m.each(func(c *localcluster.Cluster, name string) error { return c.Start(ctx, name) }); err != nil {
		return err
	}
	m.result.Ready = time.Since(m.began).Seconds()
	var err error
	m.result.ReadyCPU, err = m.used()
	return err
}

// each calls the function "do" concurrently for each component of the scheduler under test.
func (m *measured) each(do func(*localcluster.Cluster, string) error) error {
	var group errgroup.Group
	for _, name := range m.Contender.Components {
		group.Go(func() error { return do(m.cluster, name) })
	}
	return group.Wait()
}
