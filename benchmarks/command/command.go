// Package command is the command line of muster-bench.
package command

import (
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"muster.sh/muster/benchmarks/alerts"
	"muster.sh/muster/benchmarks/badnodes"
	"muster.sh/muster/benchmarks/colocation"
	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/evaluate"
	"muster.sh/muster/benchmarks/fairness"
	"muster.sh/muster/benchmarks/flavors"
	"muster.sh/muster/benchmarks/fleet"
	"muster.sh/muster/benchmarks/floor"
	"muster.sh/muster/benchmarks/fragmentation"
	"muster.sh/muster/benchmarks/gateway"
	"muster.sh/muster/benchmarks/longlog"
	"muster.sh/muster/benchmarks/loop"
	"muster.sh/muster/benchmarks/loop/process"
	"muster.sh/muster/benchmarks/losses"
	"muster.sh/muster/benchmarks/mirror"
	"muster.sh/muster/benchmarks/operator"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/benchmarks/sparkjobs"
	"muster.sh/muster/benchmarks/waits"
	"muster.sh/muster/internal/version"
)

// New returns the root command with all subcommands.
func New() *cobra.Command {
	root := &cobra.Command{
		Use:   "muster-bench",
		Short: "Benchmark schedulers and operators on local clusters",
		Long: `muster-bench runs the same workload with each scheduler in turn, each time on a
new cluster with simulated nodes. It measures the schedulers from outside, using
the API server's audit log and the CPU time of every process.

To replay your own job history without a cluster, see "muster-bench evaluate --help".`,
		SilenceUsage: true,
	}
	version.AddFlag(root)
	root.AddCommand(newRun(), newReport(), newList(), newFloor(), newLoop(), fragmentation.NewCommand(), fairness.NewCommand(),
		flavors.NewCommand(), evaluate.NewCommand(), waits.NewMaintenanceCommand(), waits.NewEstimatesCommand(),
		waits.NewCommand(), losses.NewCommand(), fleet.NewCommand(), operator.NewCommand(), longlog.NewCommand(), gateway.NewCommand(),
		alerts.NewCommand(), mirror.NewCommand(), colocation.NewCommand(), badnodes.NewCommand(), sparkjobs.NewCommand())
	return root
}

func newList() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the scenarios and schedulers", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			w := tabwriter.NewWriter(c.OutOrStdout(), 0, 0, 2, ' ', 0)
			fmt.Fprintln(w, "SCENARIO\tDESCRIPTION")
			for _, s := range scenario.All() {
				fmt.Fprintf(w, "%s\t%s (%d nodes)\n", s.Name, s.What(), s.Nodes)
			}
			fmt.Fprintln(w, "\nSCHEDULER\tDESCRIPTION")
			for _, s := range contender.All(contender.Folders{}) {
				about := s.About
				if s.Lacks != "" {
					about += " (requires " + s.Lacks + ")"
				}
				fmt.Fprintf(w, "%s\t%s\n", s.Name, about)
			}
			return w.Flush()
		},
	}
}

// newFloor returns the hidden command that runs the baseline ("floor") scheduler as a cluster component.
func newFloor() *cobra.Command {
	return &cobra.Command{
		Use: floor.Command, Hidden: true, DisableFlagParsing: true,
		RunE: func(c *cobra.Command, args []string) error { return floor.Run(c.Context(), args) },
	}
}

// newLoop returns the hidden command that measures the scheduling loop in a separate process.
func newLoop() *cobra.Command {
	return &cobra.Command{
		Use: loop.Command, Hidden: true, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return process.Run(c.Context(), c.InOrStdin(), c.OutOrStdout())
		},
	}
}
