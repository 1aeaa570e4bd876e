package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/resource"
)

// NewFlavorsCommand returns the command "muster flavors".
func NewFlavorsCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "flavors", Short: "Show the flavors of nodes and their free capacity", Args: cobra.NoArgs,
		Long: `Show the flavors and their nodes. Only ready nodes count as free capacity.

To see the quotas of the queues in each flavor, run "muster queues".`,
		Example: "  muster flavors",
		RunE: func(cmd *cobra.Command, _ []string) error {
			nodes, err := listSchedulerNodes(cmd.Context(), &apiclient.Scheduler{Caller: c})
			if err != nil {
				return err
			}
			tab := flavorsTable(nodes, declaredFlavors(cmd.Context(), c)...)
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(output.TerminalOf(cmd.OutOrStdout()).Lines(tab), "\n"))
			return err
		},
	}
}

// declaredFlavors returns the names of the Flavors, or nil if the user cannot list them.
func declaredFlavors(ctx context.Context, c *apiclient.Caller) (names []string) {
	var list v1alpha1.FlavorList
	if conn, err := c.Connect(); err == nil && conn.List(ctx, &list) == nil {
		for i := range list.Items {
			names = append(names, list.Items[i].Name)
		}
	}
	return names
}

func flavorsTable(nodes map[string]explainv1.Node, declared ...string) *output.Table {
	byFlavor := map[string][]explainv1.Node{}
	for _, name := range declared {
		byFlavor[name] = nil
	}
	for _, n := range nodes {
		byFlavor[n.Flavor] = append(byFlavor[n.Flavor], n)
	}
	tab := &output.Table{Headings: []string{"FLAVOR", "NODES", "GPUs", "FREE GPUs", "CPUs", "FREE CPUs", "GPU MODELS"}, Numbers: 5}
	for _, flavor := range slices.Sorted(maps.Keys(byFlavor)) {
		nodes, models := byFlavor[flavor], map[string]bool{}
		for i := range nodes {
			models[nodes[i].GPU] = true
		}
		delete(models, "")
		if flavor == "" {
			flavor = "(none)"
		}
		tab.Rows = append(tab.Rows, output.Row{Cells: slices.Concat(
			[]string{flavor, strconv.Itoa(len(nodes))}, totalAndFree(nodes, resource.IsGPU),
			totalAndFree(nodes, func(name string) bool { return name == resource.CPU }),
			[]string{output.OrDash(strings.Join(slices.Sorted(maps.Keys(models)), ", "))},
		)})
	}
	return tab
}

// totalAndFree returns the allocatable and the free amount of the matching resources.
func totalAndFree(nodes []explainv1.Node, matches func(name string) bool) []string {
	var total, free float64
	var u unit
	for i := range nodes {
		n := &nodes[i]
		for name := range n.Allocatable {
			if !matches(name) {
				continue
			}
			u = unitOf(name)
			if total += amountOf(n.Allocatable, name); n.State == explainv1.NodeReady {
				free += max(amountOf(n.Free, name), 0)
			}
		}
	}
	if total > 0 && free == 0 {
		return []string{u.number(total), "0"}
	}
	return []string{u.number(total), u.number(free)}
}

// flavorUnits returns the resources in flavors that at least one queue uses or has a quota for. A pending request is not
// enough, because a job can list a flavor that does not exist.
func flavorUnits(queues []branch) (units []unit) {
	for _, name := range resourceNames(queues) {
		if resource.HasFlavor(name) && slices.ContainsFunc(queues, func(q branch) bool {
			return q.Used[name]+q.Guaranteed[name]+q.Deserved[name]+q.Capability[name] != ""
		}) {
			units = append(units, unitOf(name))
		}
	}
	return units
}

// flavorUnit returns the unit of a resource in a flavor, and false for any other resource.
func flavorUnit(name string) (unit, bool) {
	plain, flavor := resource.CutFlavor(name)
	if flavor == "" {
		return unit{}, false
	}
	u := unitOf(plain)
	return unit{name, flavor + " " + u.noun, u.heading + " in " + flavor, u.size}, true
}
