package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// grace is the time that processes in other process groups get before SIGTERM, and then again before SIGKILL. Such a process, for
// example a local cluster, stops in its own order when the test that started it has ended. Tests shorten the time.
var grace = 20 * time.Second

// reap waits for all children, including adopted ones. It reports the exit code of one child, and the end of the last.
func reap(child int) (exited <-chan int, allEnded <-chan struct{}) {
	code, done := make(chan int, 1), make(chan struct{})
	go func() {
		defer close(done)
		for {
			var status syscall.WaitStatus
			switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
			case err == syscall.ECHILD:
				return
			case pid != child:
			case status.Signaled():
				code <- 128 + int(status.Signal())
				child = 0 // The kernel may reuse the ID.
			default:
				code <- status.ExitStatus()
				child = 0
			}
		}
	}()
	return code, done
}

// stopDescendants signals each descendant, parents first, and returns when all have ended.
func stopDescendants(child *os.Process, allEnded <-chan struct{}) {
	_ = child.Signal(syscall.SIGTERM) // It may have ended already.
	terminated := map[int]bool{child.Pid: true}
	notice, tick := time.After(grace/4), time.Tick(pollInterval)
	for start := time.Now(); ; {
		var names []string
		for _, p := range descendants() {
			names = append(names, p.Comm)
			switch waited := time.Since(start); {
			case waited > 2*grace:
				_ = syscall.Kill(p.PID, syscall.SIGKILL)
			case !terminated[p.PID] && (waited > grace || p.PGRP == syscall.Getpgrp()):
				terminated[p.PID] = true
				_ = syscall.Kill(p.PID, syscall.SIGTERM)
			}
		}
		select {
		case <-allEnded:
			return
		case <-notice:
			slices.Sort(names)
			fmt.Fprintln(os.Stderr, "waiting for these processes to stop:", strings.Join(slices.Compact(names), ", "))
		case <-tick:
		}
	}
}

// descendants returns the descendants of this process, parents first.
func descendants() []procfs.ProcStat {
	processes, _ := procfs.AllProcs() // Only Linux has /proc.
	children := map[int][]procfs.ProcStat{}
	for _, p := range processes {
		if stat, err := p.Stat(); err == nil {
			children[stat.PPID] = append(children[stat.PPID], stat)
		}
	}
	found := children[os.Getpid()]
	for i := 0; i < len(found); i++ {
		found = append(found, children[found[i].PID]...)
	}
	return found
}
