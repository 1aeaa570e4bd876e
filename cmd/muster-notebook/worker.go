package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"muster.sh/muster/agents/worker"
)

func newWorker() *cobra.Command {
	var o worker.Options
	var rows string
	cmd := &cobra.Command{
		Use:     "worker [flags] -- COMMAND...",
		Short:   "Run the command of a script job",
		Example: "  muster-notebook worker --size=2 --rank=1 --coordinator=train-0.muster-workers:29499 -- torchrun train.py",
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.Command = args; len(args) == 0 && o.Hold == 0 {
				return errors.New("a command or --hold is required")
			}
			if err := json.Unmarshal([]byte(rows), &o.Rows); err != nil {
				return fmt.Errorf("invalid --rows: %w", err)
			}
			ctx, _ := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			os.Exit(worker.Run(ctx, &o))
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Folder, "folder", "", "URL of a compressed tar archive to unpack in the working directory")
	f.StringVar(&rows, "rows", "[]", "JSON list with a list of variables for each rank")
	f.DurationVar(&o.Hold, "hold", 0, "instead of running a command, wait until keep-alive has not been heard from for this long")
	f.IntVar(&o.Rank, "rank", 0, "index of this worker")
	f.IntVar(&o.Size, "size", 1, "number of workers that run together")
	f.IntVar(&o.Retries, "retries", 0, "how often all workers restart after a failure")
	f.StringVar(&o.Coordinator, "coordinator", "", "host and port of the worker with rank 0")
	f.StringVar(&o.Token, "token", "", "value that identifies the job to the coordinator")
	return cmd
}

func newKeepAlive() *cobra.Command {
	return &cobra.Command{
		Use: "keep-alive", Short: "Keep an interactive job running until the end of standard input", Args: cobra.NoArgs,
		Example: "  muster-notebook keep-alive",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return worker.KeepAlive(cmd.Context(), os.Stdin, os.Stdout)
		},
	}
}
