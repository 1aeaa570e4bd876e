package snapshot

import (
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/prometheus/procfs"
)

// run runs a command, and forwards the signals that end a test. SIGTERM also goes to the command's descendants, because shells
// and "go generate" do not forward it.
func run(cmd *exec.Cmd) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT)
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case err := <-ended:
			return err
		case s := <-signals:
			if s == syscall.SIGTERM {
				for _, pid := range descendants(cmd.Process.Pid) {
					_ = syscall.Kill(pid, syscall.SIGTERM)
				}
			}
			_ = cmd.Process.Signal(s) // it may have exited already
		}
	}
}

// descendants returns the descendants of a process in the caller's process group. A program that starts another group,
// such as a local cluster, stops that group in its own order.
func descendants(pid int) []int {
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
	}
	return found
}
