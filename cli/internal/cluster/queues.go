package cluster

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/metrics"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/kube/schedulerclient"
)

// NewQueuesCommand returns the command "muster queues".
func NewQueuesCommand(c *apiclient.Caller) *cobra.Command {
	return queuesCommand(c, "queues", "Show the tree of queues and their quotas", queuesTable, deservedGPUs)
}

// NewTopCommand returns the command "muster top".
func NewTopCommand(c *apiclient.Caller) *cobra.Command {
	return metrics.AddWorkloads(c, queuesCommand(c, "top", "Show the usage, borrowed capacity and demand of each queue",
		topTable, borrowedUnits))
}

// queuesCommand returns a command that prints a table of the queues for one resource, such as CPU. If the user omits
// --resource, the command also prints a table for each resource that alsoShown returns, and for lent capacity.
func queuesCommand(
	c *apiclient.Caller, use, short string, tableOf func([]branch, unit) *output.Table, alsoShown func([]branch) []unit,
) *cobra.Command {
	a, format, named := &apiclient.Scheduler{Caller: c}, "", ""
	cmd := &cobra.Command{
		Use: use, Short: short, Args: cobra.NoArgs,
		Long: short + `.

Each table shows one resource: the scarcest, or each resource that --resource lists.
Flavors, lent CPU and lent memory have separate tables.`,
		Example: "  muster " + use + "\n  muster " + use + " --resource cpu\n  muster " + use + " -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := listQueues(cmd, a)
			if err != nil {
				return err
			}
			if format != "" {
				return output.PrintAs(cmd.OutOrStdout(), format, list)
			}
			queues := tree(list)
			units, err := unitsOf(queues, named)
			if err != nil {
				return err
			}
			if named == "" {
				others := slices.Concat(alsoShown(queues), flavorUnits(queues), lentUnits(queues))
				units = append(units, slices.DeleteFunc(others, func(u unit) bool { return u == units[0] })...)
			}
			t := output.TerminalOf(cmd.OutOrStdout())
			lines := t.Lines(tableOf(queues, units[0]))
			for _, other := range units[1:] {
				tab := tableOf(queues, other)
				tab.Summary = ""
				lines = append(append(lines, ""), t.Lines(tab)...)
			}
			if policies := policiesTable(queues, units[0]); use == "queues" && len(policies.Rows) > 0 {
				lines = append(append(lines, ""), t.Lines(policies)...)
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(lines, "\n"))
			return err
		},
	}
	a.AddFlags(cmd)
	cmd.Flags().StringVar(&named, "resource", "", "resources to show, such as cpu,memory or nvidia.com/gpu, or all (default: the scarcest)")
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml; both include all resources")
	return cmd
}

// unitsOf returns at least one unit for the value of --resource.
func unitsOf(queues []branch, list string) (units []unit, err error) {
	names := strings.Split(list, ",")
	if list == "all" {
		if names = resourceNames(queues); len(names) == 0 {
			names = []string{""}
		}
	}
	for _, name := range names {
		u, err := resourceOf(queues, strings.TrimSpace(name))
		if err != nil {
			return nil, err
		}
		units = append(units, u)
	}
	return units, nil
}

// listQueues returns all queues, from all pages of the list.
func listQueues(cmd *cobra.Command, a *apiclient.Scheduler) ([]explainv1.Queue, error) {
	return schedulerclient.AllQueues(func(query url.Values) (*explainv1.QueueList, error) { return a.QueuePage(cmd.Context(), query) })
}
