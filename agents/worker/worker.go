// Package worker runs the command of a script job inside its pod. It unpacks the job's folder, and restarts the commands of all
// workers together if one of them fails.
package worker

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"time"

	"muster.sh/muster/internal/pod/reaper"
)

// Options configure one worker. Package script sets the corresponding flags.
type Options struct {
	Command []string
	// Folder is the URL of an archive to unpack in the working directory.
	Folder string
	// Rows holds the variables of each index of an array, as NAME=VALUE.
	Rows [][]string
	// Hold replaces the command: the worker waits until no client has called KeepAlive for this long.
	Hold time.Duration
	Gang
}

// Run runs the job, and returns its exit code. When ctx ends, Run terminates the command.
func Run(ctx context.Context, o *Options) int {
	if o.Folder != "" {
		if err := unpack(ctx, o.Folder, "."); err != nil {
			return report(&Outcome{Code: 1, Error: "cannot download the job's folder: " + err.Error()})
		}
	}
	children := reaper.New()
	if o.Hold > 0 {
		return report(hold(ctx, aliveFile(), o.Hold))
	}
	run := func(ctx context.Context, restarts int) Outcome {
		cmd := exec.Command(o.Command[0], o.Command[1:]...)
		cmd.Env = append(os.Environ(), fmt.Sprintf("MUSTER_RESTARTS=%d", restarts))
		if o.Rank < len(o.Rows) {
			cmd.Env = append(cmd.Env, o.Rows[o.Rank]...)
		}
		return runProgram(ctx, children, cmd)
	}
	if o.Coordinator != "" {
		return report(o.Gang.Run(ctx, run, os.Stderr))
	}
	if outcome := run(ctx, 0); !outcome.Stopped {
		return report(&outcome)
	}
	return terminated
}

// report stores the error of an outcome where the kubelet reads it, and returns the exit code.
func report(o *Outcome) int {
	if o.Code != 0 && o.Error != "" {
		fmt.Fprintln(os.Stderr, "muster:", o.Error)
		_ = os.WriteFile("/dev/termination-log", []byte(o.Error), 0o600) // Otherwise the kubelet takes the end of the log.
	}
	return o.Code
}
