package main

import (
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

func toolsCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "tools",
		Short: `Build the tools that "make test" needs, so that no compiler competes with a running cluster`,
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			tools := []string{toolchain.Helm, toolchain.Monitoring}
			if os.Getuid() == 0 { // Only root can run real nodes.
				tools = append(tools, toolchain.All()...)
			}
			_, err := toolchain.Build(cmd.Context(), printBuild, tools...)
			return err
		},
	}
}

func printBuild(e toolchain.Event) {
	switch {
	case e.Cached:
	case e.Finished:
		fmt.Printf("built %s in %s\n", e.Tool, e.Took.Round(time.Second))
	case e.Done == 0:
		fmt.Printf("building %s (once)\n", e.Tool)
	case e.Done%200 == 0:
		fmt.Printf("  compiled %d of at most %d packages\n", e.Done, e.Total)
	}
}
