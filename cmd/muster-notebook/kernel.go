package main

import (
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	agent "muster.sh/muster/agents/kernel"
	"muster.sh/muster/internal/input/timespan"
)

func newKernel() *cobra.Command {
	o := agent.Options{Log: slog.New(slog.NewTextHandler(os.Stderr, nil))}
	cmd := &cobra.Command{
		Use:     "kernel [flags] -- COMMAND...",
		Short:   "Run a Jupyter kernel and connect it to muster-api",
		Example: "  muster-notebook kernel --idle-timeout=1h -- python3 -m ipykernel_launcher -f {connection_file}",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.Idle < 0 || o.Start <= 0 {
				return errors.New("--idle-timeout must not be negative and --start-timeout must be positive: use a duration such as 30m")
			}
			o.Command = args
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			err := agent.New(o).Run(ctx)
			if errors.Is(err, agent.ErrStopped) {
				const terminated = 128 + int(syscall.SIGTERM) // shows the Job that the kernel was stopped and did not fail
				os.Exit(terminated)
			}
			return err
		},
	}
	f := cmd.Flags()
	f.IntVar(&o.Port, "port", agent.Port, "port to listen on, on the loopback address")
	f.Var(timespan.NewFlag(&o.Idle, time.Hour), "idle-timeout", "stop the kernel after it has been idle for this long; 0 disables the timeout")
	f.Var(timespan.NewFlag(&o.Start, 2*time.Minute), "start-timeout", "how long the kernel may take to start")
	f.BoolVar(&o.ByMessage, "interrupt-by-message", false, "interrupt the kernel with a message instead of a signal")
	f.StringVar(&o.Elsewhere, "elsewhere", "", "hint to show for a missing file if notebooks run on other machines")
	return cmd
}
