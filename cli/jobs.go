package cli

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
)

func newJobs(c *caller) *cobra.Command {
	all, watch, how := false, false, ""
	cmd := &cobra.Command{
		Use: "jobs", Short: "List jobs of all kinds", Args: cobra.NoArgs,
		Long: `Lists jobs and schedules of all kinds, with the progress of each job or the reason why it waits or has
failed. An application that spark-submit has started is named after its driver pod. Notebooks, services
and VMs have their own commands.`,
		Example: "  muster jobs\n  muster jobs -A -o wide\n  muster jobs --watch",
		RunE: func(cmd *cobra.Command, _ []string) error {
			on, err := c.connect()
			if err != nil {
				return err
			}
			if all {
				on.namespace = ""
			}
			if watch {
				return on.watchJobs(cmd.Context(), cmd.OutOrStdout(), how)
			}
			return on.showJobs(cmd.Context(), cmd.OutOrStdout(), how)
		},
	}
	cmd.Flags().BoolVarP(&all, "all-namespaces", "A", false, "of all namespaces")
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "go on to show what changes, until it is interrupted")
	cmd.Flags().StringVarP(&how, "output", "o", "", "wide, which has a line for each job whatever its length, or json or yaml")
	return cmd
}

// wide is the table of which no line wraps.
const wide = "wide"

// showJobs prints jobs, the youngest last.
func (c *cluster) showJobs(ctx context.Context, out io.Writer, how string) error {
	if how == "" || how == wide {
		l, err := c.list(ctx)
		if err != nil {
			return err
		}
		t := terminalOf(out)
		if how == wide {
			t.width = 0
		}
		_, err = fmt.Fprintln(out, strings.Join(t.lines(l), "\n"))
		return err
	}
	jobs, err := c.jobsByAge(ctx)
	if err != nil {
		return err
	}
	return printAs(out, how, listOf(jobs))
}

// jobsByAge are all jobs, the youngest last.
func (c *cluster) jobsByAge(ctx context.Context) ([]job, error) {
	jobs, err := c.jobsIn(ctx, c.namespace)
	slices.SortStableFunc(jobs, func(a, b job) int {
		at, bt := a.Object.GetCreationTimestamp(), b.Object.GetCreationTimestamp()
		return at.Compare(bt.Time)
	})
	return jobs, err
}

// listOf is a List of jobs as the API has them.
func listOf(jobs []job) *corev1.List {
	list := &corev1.List{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "List"}, Items: []runtime.RawExtension{}}
	for i := range jobs {
		o := jobs[i].Object
		o.GetObjectKind().SetGroupVersionKind(jobs[i].Kind.Object().GroupVersionKind()) // a typed list leaves it out
		list.Items = append(list.Items, runtime.RawExtension{Object: o})
	}
	return list
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// short is the first line of a text of others, if it is not too long.
func short(s string) string {
	const most = 120
	s, _, _ = strings.Cut(strings.TrimSpace(s), "\n")
	s = plain(s)
	if r := []rune(s); len(r) > most {
		return string(r[:most]) + "…"
	}
	return s
}
