package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/fsnotify/fsnotify"
	"golang.org/x/sync/errgroup"

	"muster.sh/muster/gpu"
	"muster.sh/muster/internal/host/deviceplugin"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/dra"
	"muster.sh/muster/internal/host/gpureport"
	"muster.sh/muster/netd/networks"
)

// rescanInterval is the default interval for full rescans, which detect changes that cause no event.
const rescanInterval = time.Minute

// state is a snapshot of the node's hardware.
type state struct {
	machine *devices.Inventory
	gpus    *gpureport.Report // nil if GPUs are disabled or not reported yet
}

// inventory tracks the node's hardware and advertises its devices to the kubelet. It does not block on other
// components, so that the kubelet sees an unhealthy GPU immediately.
type inventory struct {
	Options
	now atomic.Pointer[state] // nil until the first scan
	// changed is signaled after each scan, and when devices are allocated to a container.
	changed chan struct{}

	gpus      *gpu.GPUs
	offer     offer // advertises the GPUs
	functions functions
	errorLog  errorLogger
	warned    string
}

// wake signals a loop without blocking.
func wake(loop chan<- struct{}) {
	select {
	case loop <- struct{}{}:
	default:
	}
}

// run rescans the hardware after each change until ctx is cancelled.
func (i *inventory) run(ctx context.Context, group *errgroup.Group) error {
	events := make(chan struct{}, 1)
	i.watchKernel(ctx, group, events)
	if i.GPUs != "" {
		stop, err := watchDir(filepath.Dir(i.GPUs), events, func(name string) bool { return name == filepath.Clean(i.GPUs) })
		if err != nil {
			return fmt.Errorf("watch the GPU report of muster-nvml: %w", err)
		}
		defer stop()
	}
	if i.VFs != "" {
		stop, err := watchDir(i.VFs, events, func(string) bool { return true })
		if err != nil {
			return fmt.Errorf("watch the virtual function configuration: %w", err)
		}
		defer stop()
	}
	if i.Networks != "" {
		linkFile := filepath.Join(filepath.Dir(i.Networks), networks.LinkChangeFile)
		stop, err := watchDir(filepath.Dir(linkFile), events, func(name string) bool { return name == linkFile })
		if err != nil {
			return fmt.Errorf("watch for interface changes: %w", err)
		}
		defer stop()
	}
	for {
		err := i.scan(ctx, group)
		i.errorLog.observe(i.Log, err)
		again := time.NewTimer(cmp.Or(i.LookAgain, rescanInterval))
		if err != nil {
			again.Reset(i.Interval)
		}
		select {
		case <-events:
		case <-again.C:
		case <-ctx.Done():
			return nil
		}
		again.Stop()
	}
}

// watchKernel subscribes to the Linux kernel's device events. A process in a pod's network namespace receives no events
// for host interfaces, so the container that installs muster-cni also watches for these events.
func (i *inventory) watchKernel(ctx context.Context, group *errgroup.Group, events chan<- struct{}) {
	for _, listen := range []func() error{
		func() error { return devices.Watch(ctx, func() { wake(events) }) },
		func() error {
			return devices.WatchLinks(ctx, func(real bool) {
				if real {
					wake(events)
				}
			})
		},
	} {
		group.Go(func() error {
			if err := listen(); err != nil {
				i.Log.Warn("cannot watch devices; changes are detected only once a minute", "error", err)
			}
			return nil
		})
	}
}

// watchDir signals events whenever a matching file in a directory changes.
func watchDir(dir string, events chan<- struct{}, match func(file string) bool) (stop func(), err error) {
	files, err := fsnotify.NewWatcher()
	if err != nil {
		return nil, err
	}
	_ = os.MkdirAll(dir, 0o755) // the writer of the file might start later
	if err := files.Add(dir); err != nil {
		_ = files.Close()
		return nil, err
	}
	go func() {
		for event := range files.Events {
			if match(event.Name) {
				wake(events)
			}
		}
	}()
	go func() {
		for range files.Errors { // the event queue overflowed
			wake(events)
		}
	}()
	return func() { _ = files.Close() }, nil
}

// scan reads the current hardware and advertises its devices.
func (i *inventory) scan(ctx context.Context, group *errgroup.Group) error {
	report, problem := i.readGPUs()
	if report == nil {
		if before := i.now.Load(); before != nil {
			report = before.gpus
		}
	}
	found, err := i.Machine.Look(report)
	if err != nil {
		return errors.Join(problem, err)
	}
	i.now.Store(&state{found, report})
	wake(i.changed)
	problem = errors.Join(problem, i.functions.replace(ctx, group, found))
	if report == nil {
		return problem
	}
	if err := gpu.Describe(report, i.CDI); err != nil {
		return errors.Join(problem, err)
	}
	refused, err := i.offer.replace(ctx, group, supply{
		plugins: func() (map[string][]deviceplugin.Device, error) { return i.gpus.Update(found.GPUs) },
		claims: func() []dra.Device {
			offered := gpu.Claimable(report, found.GPUs)
			if i.GPUShares {
				gpu.AllowShares(offered)
			}
			return offered
		},
	})
	i.warn(report, refused)
	return errors.Join(problem, err)
}

// readGPUs reads the report of muster-nvml.
func (i *inventory) readGPUs() (*gpureport.Report, error) {
	if i.GPUs == "" {
		return nil, nil
	}
	return readReport(i.GPUs)
}

// warn logs once why GPUs cannot be advertised, because retrying cannot fix the problem.
func (i *inventory) warn(report *gpureport.Report, refused error) {
	text := report.Problem
	if refused != nil {
		text = refused.Error()
	}
	if text != "" && text != i.warned {
		i.Log.Warn("not all GPUs can be offered", "problem", text)
	}
	i.warned = text
}

// errorLogger logs an error once, and only if the error occurs twice in a row. A single error is ignored because the
// kubelet and muster-nvml might not be ready at startup.
type errorLogger struct{ seen, logged string }

func (c *errorLogger) observe(log *slog.Logger, err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	lasts := text == c.seen
	c.seen = text
	switch {
	case !lasts || text == c.logged:
		return
	case text != "":
		log.Error("trying again", "error", text)
	default:
		log.Info("recovered from the previous error")
	}
	c.logged = text
}
