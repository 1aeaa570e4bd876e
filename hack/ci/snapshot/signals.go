package snapshot

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/prometheus/procfs"
)

// run runs a command, and forwards the signals that end a test. A command that got such a signal has failed, whatever its
// exit code is.
func run(cmd *exec.Cmd) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT)
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return err
	}
	interrupted := make(chan error)
	go func() { interrupted <- forward(signals, cmd.Process) }()
	err := cmd.Wait()
	signal.Stop(signals) // waits for a signal that is being delivered
	close(signals)
	return cmp.Or(<-interrupted, err)
}

// forward sends the signals to a process, and returns an error if there were any. SIGTERM also goes to the descendants, because
// shells and "go generate" do not forward it.
func forward(signals <-chan os.Signal, to *os.Process) (err error) {
	for s := range signals {
		if err = fmt.Errorf("stopped by the signal %q", s); s == syscall.SIGTERM {
			SignalDescendants(to.Pid, syscall.SIGTERM)
		}
		_ = to.Signal(s) // it may have exited already
	}
	return err
}

// SignalDescendants signals the descendants of a process in the caller's process group, parents first. A program that starts
// another group, such as a local cluster, stops that group in its own order.
func SignalDescendants(pid int, s syscall.Signal) {
	processes, _ := procfs.AllProcs() // Only Linux has /proc.
	children := map[int][]int{}
	for _, p := range processes {
		if stat, err := p.Stat(); err == nil && stat.PGRP == syscall.Getpgrp() {
			children[stat.PPID] = append(children[stat.PPID], stat.PID)
		}
	}
	found := children[pid]
	for i := 0; i < len(found); i++ {
		found = append(found, children[found[i]]...)
		_ = syscall.Kill(found[i], s)
	}
}
