// Package windows has the commands for maintenance windows and advance reservations.
package windows

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
)

// NewCommand returns the command "muster window".
func NewCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{
		Use: "window", Aliases: []string{"windows"}, Short: "Manage maintenance windows and advance reservations",
		Example: "  muster window list",
	}
	cmd.AddCommand(newCreateCommand(c), newListCommand(c), newShowCommand(c), newDeleteCommand(c))
	return cmd
}

func newListCommand(c *apiclient.Caller) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use: "list", Short: "List the windows with their current or next occurrence", Args: cobra.NoArgs, Example: "  muster window list",
		RunE: func(cmd *cobra.Command, _ []string) error {
			scheduler, err := (&apiclient.Scheduler{Caller: c}).Client()
			if err != nil {
				return err
			}
			list, err := scheduler.Windows(cmd.Context())
			switch {
			case err != nil:
				return err
			case format != "":
				return output.PrintAs(cmd.OutOrStdout(), format, list)
			case len(list.Items) == 0:
				return show(cmd, []string{`There are no windows. To create one, use "muster drain" or "muster window create".`})
			}
			return show(cmd, output.TerminalOf(cmd.OutOrStdout()).Lines(tableOf(list.Items)))
		},
	}
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	return cmd
}

func tableOf(all []explainv1.Window) *output.Table {
	t := &output.Table{Headings: []string{"NAME", "STATE", "START", "END", "REPEATS", "NODES", "FOR", "CONFLICTS"}}
	for i := range all {
		w := &all[i]
		conflicts := w.Conflicts
		if w.Staying > 0 {
			conflicts = append(conflicts, output.Count(w.Staying, "workload")+" will not leave in time")
		}
		t.Rows = append(t.Rows, output.Row{Cells: []string{
			w.Name, w.State, formatTime(w.Start), formatTime(w.End), output.OrDash(w.Schedule), strconv.Itoa(w.Nodes), purposeOf(w),
			output.OrDash(strings.Join(conflicts, "; ")),
		}})
	}
	return t
}

func newShowCommand(c *apiclient.Caller) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Show the conflicts of a window, and the workloads on its nodes", Args: cobra.ExactArgs(1),
		Example: "  muster window show patching",
		RunE: func(cmd *cobra.Command, args []string) error {
			scheduler, err := (&apiclient.Scheduler{Caller: c}).Client()
			if err != nil {
				return err
			}
			w, err := scheduler.Window(cmd.Context(), nameOf(args[0]))
			if err != nil {
				return err
			}
			if format != "" {
				return output.PrintAs(cmd.OutOrStdout(), format, w)
			}
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			outcomes, err := outcomesOf(cmd.Context(), conn, w)
			return cmp.Or(show(cmd, describe(output.TerminalOf(cmd.OutOrStdout()), w, outcomes)), err)
		},
	}
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	return cmd
}

func newDeleteCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME...", Short: "End windows, and withdraw their notices", Args: cobra.MinimumNArgs(1),
		Example: "  muster window delete drain-node-1",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := connectAsAdministrator(c)
			if err != nil {
				return err
			}
			var failures []error
			for _, argument := range args {
				o := &v1alpha1.NodeWindow{}
				o.Name = nameOf(argument)
				switch err := conn.Delete(cmd.Context(), o); {
				case apierrors.IsNotFound(err):
					failures = append(failures, fmt.Errorf(`there is no window %s; see "muster window list"`, o.Name))
				case err != nil:
					return withoutCRD(err)
				default:
					failures = append(failures, show(cmd, []string{"window/" + o.Name + " deleted"}))
				}
			}
			return errors.Join(failures...)
		},
	}
}

func nameOf(argument string) string { return strings.TrimPrefix(argument, "window/") }

// connectAsAdministrator returns a connection that can write cluster-scoped objects, which Muster's server does not forward.
func connectAsAdministrator(c *apiclient.Caller) (*apiclient.Cluster, error) {
	conn, err := c.Connect()
	if err == nil && conn.Server != nil {
		return nil, errors.New("changing windows needs an administrator's kubeconfig: add --kubeconfig or --context")
	}
	return conn, err
}

func withoutCRD(err error) error {
	if meta.IsNoMatchError(err) {
		return errors.New("the cluster has no CRD for NodeWindow; upgrade Muster's chart")
	}
	return err
}

// maxShown limits the nodes and the workloads that a description names.
const maxShown = 20

// describe returns the lines that show a window, its conflicts and its workloads.
func describe(t output.Terminal, w *explainv1.Window, outcomes []outcome) []string {
	d := &output.Details{}
	d.Add("Window", w.Name+", "+strings.ToLower(w.State))
	if w.State != "Invalid" {
		end := "until it is deleted"
		if !w.End.IsZero() {
			end = "to " + formatTime(w.End)
		}
		d.Add("Time", formatTime(w.Start)+" "+end)
		d.Add("Repeats", w.Schedule)
		d.Add("For", purposeOf(w))
	}
	nodes := strings.Join(w.NodeNames[:min(len(w.NodeNames), maxShown)], ", ")
	if more := len(w.NodeNames) - maxShown; more > 0 {
		nodes += fmt.Sprintf(" and %d more", more)
	}
	d.Add("Nodes", nodes)
	switch {
	case w.Nodes == 0:
	case w.State == "Active" && w.Occupied == 0:
		d.Add("Free", "now"+caveatOf(outcomes))
	case w.EmptyAt.IsZero():
		d.Add("Free", "only after you have stopped or moved the workloads that stay")
	default:
		d.Add("Free", "by "+formatTime(w.EmptyAt)+caveatOf(outcomes))
	}
	for _, conflict := range w.Conflicts {
		d.Add("Conflict", conflict)
	}
	lines := t.Lines(&d.Table)
	if len(outcomes) > 0 {
		lines = append(append(lines, ""), t.Lines(tableOfOutcomes(outcomes))...)
	}
	if more := w.Occupied - len(w.Workloads) + max(len(outcomes)-maxShown, 0); more > 0 {
		lines = append(lines, output.CountWithVerb(more, "other workload")+" on the nodes.")
	}
	if slices.ContainsFunc(outcomes, func(o outcome) bool { return o.isEvicted() && !o.fails() }) {
		lines = append(lines, "An evicted job keeps its priority and its queue's share, so it can in turn evict jobs on other nodes.")
	}
	return lines
}

func purposeOf(w *explainv1.Window) string {
	switch {
	case w.State == "Invalid":
		return "-"
	case len(w.Queues) == 0:
		return "maintenance"
	}
	return "queue " + strings.Join(w.Queues, ", ")
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return workload.FormatTime(t.Truncate(time.Second), "UTC")
}

func show(cmd *cobra.Command, lines []string) error {
	_, err := fmt.Fprintln(cmd.OutOrStdout(), strings.Join(lines, "\n"))
	return err
}
