package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/agents/vm"
	"muster.sh/muster/internal/pod/logfollow"
)

// logCommands returns the commands that produce the log sources of LightVMs and Microservices.
func logCommands() []*cobra.Command {
	var since int64
	send := &cobra.Command{
		Use: "send-logs PIPES POSITIONS [journal|NAME=PATH]...", Short: "Write the VM's journal and log files to pipes",
		Args: cobra.MinimumNArgs(2),
		RunE: untilSignal(func(ctx context.Context, args []string) error {
			return vm.SendLogs(ctx, time.Unix(since, 0), args[0], args[1], args[2:])
		}),
	}
	send.Flags().Int64Var(&since, "since", 0, "Unix time at which the journal begins if no position is stored")
	return []*cobra.Command{send, {
		Use: "relay-log PIPE", Short: "Print the lines that the VM writes to a pipe", Args: cobra.ExactArgs(1),
		RunE: untilSignal(func(ctx context.Context, args []string) error { return logfollow.Relay(ctx, args[0], os.Stdout) }),
	}, {
		Use: "follow-log FILE POSITION", Short: "Print a service's log file as it grows", Args: cobra.ExactArgs(2),
		RunE: untilSignal(func(ctx context.Context, args []string) error {
			(&logfollow.File{Path: args[0], State: args[1], Out: os.Stdout, Errors: os.Stderr}).Run(ctx)
			return nil
		}),
	}, {
		Use: "copy-log-dir FROM TO [LOGFILE...]", Short: "Copy a log directory of a service's image to a volume", Args: cobra.MinimumNArgs(2),
		RunE: func(_ *cobra.Command, args []string) error { return logfollow.CopyDir(args[0], args[1], args[2:]) },
	}}
}

// untilSignal runs a command with a context that ends at a stop signal. A sidecar gets the stop signal of its image,
// such as SIGQUIT for nginx, SIGWINCH for Apache, or SIGRTMIN+3 and SIGRTMIN+4 for systemd.
func untilSignal(run func(context.Context, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGHUP, syscall.SIGUSR1,
			syscall.SIGUSR2, syscall.SIGWINCH, syscall.Signal(34+3), syscall.Signal(34+4))
		defer stop()
		return run(ctx, args)
	}
}
