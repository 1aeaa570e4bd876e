// Package trial runs one scheduler on one scenario in a new cluster. It measures the scheduler from outside, using the
// API server's audit log and the CPU time of each process.
package trial

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
)

// Trial describes one run.
type Trial struct {
	Scenario  scenario.Scenario
	Contender contender.Contender
	Round     int
	// Logs is the directory for the logs of failed runs.
	Logs string
	// Timeout limits the time from the scheduler's start until the last pod is bound.
	Timeout time.Duration
	// Progress receives progress messages, if it is not nil.
	Progress io.Writer
}

// Run runs the trial. A scheduler's failure is recorded in the result. An error means that the trial could not run, for
// example because the cluster did not start.
func (t Trial) Run(ctx context.Context) (Result, error) {
	r := Result{
		Scenario: t.Scenario, Contender: t.Contender.Name, Round: t.Round, At: time.Now(), Timeout: t.Timeout, Costs: map[string]meter.Cost{},
	}
	if t.Scenario.Mode == scenario.Loop {
		return t.loop(ctx, r)
	}
	if err := os.RemoveAll(t.LogDir()); err != nil {
		return r, fmt.Errorf("remove the logs of an earlier attempt: %w", err)
	}
	dir, err := os.MkdirTemp("", "muster-bench-")
	if err != nil {
		return r, err
	}
	defer func() { _ = os.RemoveAll(dir) }() // keepLogs copies the files that are needed
	cluster, err := t.up(ctx, dir)
	if err != nil {
		return r, err
	}
	m := &measured{Trial: t, cluster: cluster, result: &r}
	r.Processes, err = processes(cluster, t.Contender.Components)
	if err == nil {
		err = m.run(ctx)
	}
	if err == nil {
		err = m.judge()
	}
	if ctx.Err() == nil && (err != nil || r.Failed != "") {
		err = errors.Join(err, m.keepLogs())
	}
	return r, errors.Join(err, cluster.Close())
}

func (t Trial) up(ctx context.Context, dir string) (*localcluster.Cluster, error) {
	shape, err := localcluster.ParseShape(t.Scenario.Shape())
	if err != nil {
		return nil, err
	}
	spec := localcluster.Spec{
		Dir: filepath.Join(dir, "cluster"), SimNodes: t.Scenario.Nodes, SimNodeShape: shape,
		Schedulers: []localcluster.SchedulerSpec{}, AuditLog: true, SeparateProcesses: true, Progress: t.Progress,
	}
	if err := t.Contender.Setup(ctx, &spec, t.Scenario, dir); err != nil {
		return nil, fmt.Errorf("set up %s: %w", t.Contender.Name, err)
	}
	return localcluster.Up(ctx, spec)
}

// Name returns the base name of the run's result and logs. It includes the number of nodes, so that runs of different
// sizes are stored separately.
func (t Trial) Name() string {
	return fmt.Sprintf("%s-%d-nodes-%s-%d", strings.ReplaceAll(t.Scenario.Name, "/", "-"), t.Scenario.Nodes, t.Contender.Name, t.Round)
}

// LogDir returns the directory that holds the cluster's logs if the run fails.
func (t Trial) LogDir() string { return filepath.Join(t.Logs, t.Name()) }

// keepLogs copies the logs of the cluster.
func (m *measured) keepLogs() error {
	dir := m.LogDir()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("keep the logs: %w", err)
	}
	files := []string{m.cluster.AuditLogPath()}
	for _, name := range m.cluster.Components() {
		files = append(files, m.cluster.LogPath(name))
	}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, filepath.Base(file)), data, 0o600)
		}
		if err != nil && !os.IsNotExist(err) {
			return fmt.Errorf("keep the logs: %w", err)
		}
	}
	return nil
}
