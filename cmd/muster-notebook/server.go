package main

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"muster.sh/muster/agents/notebook"
)

// newServer returns the server command, which exits with the exit code of the server that it starts.
func newServer() *cobra.Command {
	cmd := notebook.NewServer()
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		if code, ok := errors.AsType[notebook.Exit](err); ok {
			os.Exit(int(code))
		}
		return err
	}
	return cmd
}
