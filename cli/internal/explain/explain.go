// Package explain implements the commands that show why a workload is waiting or has failed, and when it will
// start: status, explain and whatif.
package explain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

// NewCommand returns the command "muster explain".
func NewCommand(c *apiclient.Caller) *cobra.Command {
	a, format := &apiclient.Scheduler{Caller: c}, ""
	cmd := &cobra.Command{
		Use: "explain [KIND/]NAME", Short: "Explain why a workload is waiting", Args: cobra.ExactArgs(1),
		Long: explainLong, Example: "  muster explain train\n  muster explain spark/pi -o json",
		RunE: func(cmd *cobra.Command, args []string) error { return explainWorkload(cmd, a, args[0], format) },
	}
	a.AddFlags(cmd)
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	return cmd
}

func explainWorkload(cmd *cobra.Command, a *apiclient.Scheduler, name, format string) error {
	g, err := a.FindGang(cmd, name)
	if format == "" && (err == nil || errors.As(err, &apiclient.NoGangError{})) {
		if shown, err := explainStatus(cmd, a, name, g); shown {
			return err
		}
	}
	if err != nil {
		return err
	}
	if g.Phase == "Waiting" {
		a.AddAlternatives(cmd.Context(), g)
	}
	if format != "" {
		// Continue on an error, because the scheduler also handles kinds that workload.Open does not support, such as
		// Deployments.
		if conn, j, pods, err := workload.Open(cmd.Context(), a.Caller, name); err == nil {
			s := workload.StatusOf(cmd.Context(), conn, j, pods)
			g.Workload = &explainv1.WorkloadStatus{
				State: string(s.State), Reason: string(s.Reason), Cause: string(s.Cause), Message: s.Message, NeedsAction: s.NeedsAction,
			}
		}
		return output.PrintAs(cmd.OutOrStdout(), format, g)
	}
	return showGang(cmd.OutOrStdout(), g)
}

// explainStatus prints a workload's status in the cases that the scheduler cannot explain: the workload has no gang, or
// its pods are bound to nodes but are not running. g is the scheduler's record of the gang and may be nil.
// explainStatus reports whether it printed the status.
func explainStatus(cmd *cobra.Command, a *apiclient.Scheduler, name string, g *explainv1.Gang) (bool, error) {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	conn, j, pods, err := workload.Open(ctx, a.Caller, name)
	if err != nil { // The scheduler also handles other kinds, such as Deployments.
		if conn, err = a.Connect(); err != nil || g == nil || g.Verdict.Code != codeRunning {
			return false, nil //nolint:nilerr // The caller shows the scheduler's record.
		}
		return explainPods(ctx, conn, out, g)
	}
	if j.Kind.IsSchedule() {
		return true, explainSchedule(cmd, a, conn, j)
	}
	seen := workload.SurroundingsOf(ctx, conn, conn.Namespace).Observed(j, pods)
	if g != nil {
		seen.Verdict = &g.Verdict
	}
	s := j.Status(seen)
	// The gang of a RayJob still exists after the job's pods are gone.
	active := s.State == jobview.Queued || s.State == jobview.PhaseRunning
	// The scheduler reports a gang as running as soon as the gang's pods are bound to nodes, even if they have not
	// started.
	starting := g != nil && g.Verdict.Code == codeRunning && s.State == jobview.Queued && slices.ContainsFunc(s.Pods, isStarting)
	// The scheduler does not know about failed probes.
	unhealthy := s.State == jobview.PhaseRunning && s.Message != j.Message && slices.ContainsFunc(s.Pods, mayFailProbes)
	if g != nil && active && !starting && !unhealthy && (s.Cause == "" || s.Cause == cause.Starting || explains(g, s.Cause)) {
		return false, nil
	}
	return true, showStatus(ctx, conn, out, j, pods, &s, &output.Details{})
}

// explains reports whether the scheduler gives a cause for a gang or for its pods above the minimum.
func explains(g *explainv1.Gang, c cause.Code) bool {
	return string(c) == g.Verdict.Cause || g.Extra != nil && g.Extra.Verdict != nil && string(c) == g.Extra.Verdict.Cause
}

func isStarting(p jobview.PodStatus) bool { return p.Node != "" && p.Phase == corev1.PodPending }

func mayFailProbes(p jobview.PodStatus) bool {
	return p.Phase == corev1.PodRunning && p.MayHaveWarnings()
}

// explainSchedule shows the status of a schedule, and then explains its latest run.
func explainSchedule(cmd *cobra.Command, a *apiclient.Scheduler, conn *apiclient.Cluster, j *workload.Job) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	run, err := workload.LatestRun(ctx, conn, j)
	if err != nil {
		return err
	}
	s := workload.StatusOf(ctx, conn, j, nil)
	j.Progress = "" // Progress would count every active run as running.
	if err := showStatus(ctx, conn, out, j, nil, &s, &output.Details{}); err != nil {
		return err
	}
	if run == nil {
		_, err := fmt.Fprintln(out, "\nThe schedule has no runs.")
		return err
	}
	fmt.Fprintf(out, "\nLatest run: %s\n\n", run.Name())
	return explainWorkload(cmd, a, run.Name(), "")
}

// explainPods prints why pods of a gang are bound to nodes but are not running. It is used for workload kinds that the
// CLI does not support directly. It reports whether it found such pods.
func explainPods(ctx context.Context, c *apiclient.Cluster, out io.Writer, g *explainv1.Gang) (bool, error) {
	var list corev1.PodList
	_ = c.List(ctx, &list, client.InNamespace(g.Namespace)) // The user may lack the permission.
	pods := slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return p.Spec.NodeName == "" || !belongsToGang(&p, g) })
	seen := jobview.Observed{Pods: jobview.BatchJob.InspectAll(pods), Warnings: workload.SurroundingsOf(ctx, c, g.Namespace).Warnings}
	f := seen.Obstacle()
	if f.Cause == "" {
		return false, nil
	}
	var about output.Details
	about.Add("Cause", string(f.Cause))
	about.Add("Queue", g.Queue)
	t := output.TerminalOf(out)
	lines := slices.Concat(t.Sentence(output.ToneAction, f.Message), []string{""}, t.Lines(&about.Table))
	_, err := fmt.Fprintln(out, strings.Join(lines, "\n"))
	return true, err
}

func belongsToGang(pod *corev1.Pod, g *explainv1.Gang) bool {
	switch g.Owner.Kind {
	case "Pod":
		return pod.Name == g.Owner.Name
	case "PodGroup":
		return jobview.PodGroupName(pod) == g.Owner.Name
	}
	return slices.ContainsFunc(pod.OwnerReferences, func(o metav1.OwnerReference) bool {
		return o.Kind == g.Owner.Kind && o.Name == g.Owner.Name
	})
}

const explainLong = `Explain why a workload is waiting, cannot start or has failed, and estimate when it will start.

NAME is a job, notebook, service or VM, or any other object that pods belong to, such as a PodGroup or a
Deployment. If several objects have that name, add the kind: spark/pi, tf/train, job/train, vm/dev, deploy/web.
For a schedule, the command also explains the latest run.
For a running job, it warns of evictions by other queues, by windows and for an exceeded runtime.`
