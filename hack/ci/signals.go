package main

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"muster.sh/muster/hack/ci/snapshot"
)

// ownerInterval is the interval at which the runner checks that its owner still runs.
const ownerInterval = 200 * time.Millisecond

// stopWithOwner terminates the runner when a process has ended. A terminated make signals only its own children, and the shell
// of a recipe does not forward the signal.
func stopWithOwner(pid int) {
	for syscall.Kill(pid, 0) != syscall.ESRCH {
		time.Sleep(ownerInterval)
	}
	_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
}

// stopOnSignals makes the runner stop its descendants and exit when it is interrupted or terminated.
func stopOnSignals() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		s := <-signals
		snapshot.SignalDescendants(os.Getpid(), s.(syscall.Signal))
		fmt.Fprintf(os.Stderr, "stopped by the signal %q: unfinished tests count as failures, and run again next time\n", s)
		os.Exit(1)
	}()
}
