// muster submits, monitors and cancels jobs. When it is linked as kubectl-muster, it works as a kubectl plugin.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/kube/apistatus"
)

func main() {
	klog.SetLogger(logr.Discard()) // client-go logs the requests that a command cancels.
	signals := []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // Closing the terminal ends an interactive job, and nohup keeps working.
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	err := cli.NewRoot(os.Args[0]).ExecuteContext(ctx)
	interrupted := ctx.Err() != nil
	stop()
	if err == nil {
		return
	}
	if status := cli.ExitStatus(0); errors.As(err, &status) {
		os.Exit(int(status))
	}
	if !interrupted || !errors.Is(err, context.Canceled) {
		fmt.Fprintln(os.Stderr, "muster:", apistatus.Advise(err))
	}
	if interrupted {
		os.Exit(128 + int(syscall.SIGINT)) // the status that a shell reports for an interrupted kubectl
	}
	if errors.Is(err, cli.ErrUnknownResult) {
		os.Exit(3) // Scripts must not take this for a failed job.
	}
	os.Exit(1)
}
