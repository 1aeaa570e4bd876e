// Package jobs implements the commands that list and control jobs: jobs, logs, ui, kill, cancel, suspend and resume.
package jobs

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
)

// NewListCommand returns the command "muster jobs".
func NewListCommand(c *apiclient.Caller) *cobra.Command {
	all, watch, format, schedule := false, false, "", ""
	cmd := &cobra.Command{
		Use: "jobs", Short: "List jobs of all kinds", Args: cobra.NoArgs,
		Long: `List jobs and schedules of all kinds, with the progress of each job or the reason why it is waiting or
has failed. A waiting job also shows its likely start, and the range that holds 80 % of the starts.
An application that spark-submit started is named after its driver pod. Notebooks, services
and VMs have their own commands. For PodGroups and single pods, use "muster explain NAME".
JSON and YAML hold the stored objects. For a start in those formats, use "muster explain NAME -o json".`,
		Example: "  muster jobs\n  muster jobs -A -o wide\n  muster jobs --watch\n  muster jobs --schedule etl",
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			if schedule != "" {
				return showRuns(cmd.Context(), conn, cmd.OutOrStdout(), schedule, format)
			}
			if all {
				conn.Namespace = ""
			}
			if watch {
				return watchJobs(cmd.Context(), conn, cmd.OutOrStdout(), format)
			}
			return showJobs(cmd.Context(), conn, cmd.OutOrStdout(), format)
		},
	}
	cmd.Flags().BoolVarP(&all, "all-namespaces", "A", false, "list jobs in all namespaces")
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "watch for changes after listing the jobs")
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: wide (one line for each job, without wrapping), json or yaml")
	cmd.Flags().StringVar(&schedule, "schedule", "", `list the runs of this schedule; after "muster login", including deleted runs`)
	cmd.MarkFlagsMutuallyExclusive("schedule", "watch")
	cmd.MarkFlagsMutuallyExclusive("schedule", "all-namespaces")
	return cmd
}

// wide is the output format for a table without line wrapping.
const wide = "wide"

// showJobs prints the jobs, oldest first.
func showJobs(ctx context.Context, c *apiclient.Cluster, out io.Writer, format string) error {
	if format == "" || format == wide {
		l, err := jobTable(ctx, c, true)
		if err != nil {
			return err
		}
		return printTable(out, l, format)
	}
	jobs, err := jobsByAge(ctx, c)
	if err != nil {
		return err
	}
	return output.PrintAs(out, format, listOf(jobs), wide)
}

func printTable(out io.Writer, l *output.Table, format string) error {
	t := output.TerminalOf(out)
	if format == wide {
		t.Width = 0
	}
	_, err := fmt.Fprintln(out, strings.Join(t.Lines(l), "\n"))
	return err
}

// jobsByAge returns all jobs, oldest first.
func jobsByAge(ctx context.Context, c *apiclient.Cluster) ([]workload.Job, error) {
	jobs, err := workload.JobsIn(ctx, c, c.Namespace)
	slices.SortStableFunc(jobs, func(a, b workload.Job) int {
		at, bt := a.Object.GetCreationTimestamp(), b.Object.GetCreationTimestamp()
		return at.Compare(bt.Time)
	})
	return jobs, err
}

// listOf returns the objects of the jobs as a Kubernetes List.
func listOf(jobs []workload.Job) *corev1.List {
	list := &corev1.List{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "List"}, Items: []runtime.RawExtension{}}
	for i := range jobs {
		o := jobs[i].Object
		o.GetObjectKind().SetGroupVersionKind(jobs[i].Kind.Object().GroupVersionKind()) // Items of a typed list have no kind.
		list.Items = append(list.Items, runtime.RawExtension{Object: o})
	}
	return list
}
