package vm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"muster.sh/muster/internal/pod/logfollow"
	"muster.sh/muster/internal/vm/vmpod"
)

// logsUnit is the systemd unit that sends the VM's logs to the pod's sidecars, which cannot see the VM's files. Without
// default dependencies, it runs until all other units have stopped.
const logsUnit = `[Unit]
Description=Journal and log files for muster logs
DefaultDependencies=no
IgnoreOnIsolate=yes
StartLimitIntervalSec=0
After=systemd-journal-flush.service

[Service]
ExecStart=` + program + ` send-logs --since=%d %s %s %s
Restart=always
RestartSec=1
`

// enableLogs enables the unit that sends the logs. Its positions are on the disk, but not among the VM's files, so they
// survive a stop and are not saved in an image.
func (m *machine) enableLogs() error {
	sources := os.Getenv(vmpod.LogSources)
	if sources == "" {
		return nil
	}
	pipes, positions := vmpod.LogPipes, filepath.Join(m.disk, state, "logs")
	if err := os.MkdirAll(pipes, 0o700); err != nil {
		return err
	}
	_ = os.MkdirAll(positions, 0o700) // A VM with a full disk must still boot.
	if m.root != "/" {
		const pipesInside, positionsInside = vmpod.Inside + "/log-pipes", vmpod.Inside + "/log-positions"
		if err := errors.Join(m.bind(pipes, pipesInside), m.bind(positions, positionsInside)); err != nil {
			return err
		}
		pipes, positions = pipesInside, positionsInside
	}
	// The CRD allows no characters in names and paths that systemd would interpret.
	unit := fmt.Sprintf(logsUnit, time.Now().Unix(), pipes, positions, sources)
	return m.enable("muster-logs.service", unit, "sysinit.target")
}

// SendLogs writes the sources, given as in vmpod.LogSources, to their pipes until ctx is done. At the first start
// of a disk, the journal begins at since.
func SendLogs(ctx context.Context, since time.Time, pipes, positions string, sources []string) error {
	var followers []func(context.Context)
	for _, source := range sources {
		name, path, isFile := strings.Cut(source, "=")
		pipe, err := logfollow.OpenPipe(filepath.Join(pipes, name))
		if err != nil {
			return err
		}
		position := filepath.Join(positions, name)
		if isFile {
			followers = append(followers, (&logfollow.File{Path: path, State: position, Out: pipe, Errors: pipe}).Run)
		} else {
			followers = append(followers, (&logfollow.Journal{State: position, Since: since, Out: pipe}).Run)
		}
	}
	var running sync.WaitGroup
	for _, follow := range followers {
		running.Go(func() { follow(ctx) })
	}
	running.Wait()
	return nil
}
