package explain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/metrics"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/internal/resource"
)

// NewStatusCommand returns the command "muster status".
func NewStatusCommand(c *apiclient.Caller) *cobra.Command {
	format := ""
	cmd := &cobra.Command{
		Use: "status [KIND/]NAME", Short: "Show the status, pods and events of a workload", Args: cobra.ExactArgs(1),
		Long: `Show a workload with its pods, the reason why it waits or has failed, and up to ten recent events, preferably warnings.

For a Job or a TFJob that runs again after an eviction, the headline shows the cause for ten minutes, and the
list includes the events of the deleted pods.

After "muster login", the command prints the last status of a deleted job, and exits with an error.`,
		Example: "  muster status pi\n  muster status tf/train\n  muster status service/shop -o json",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, j, pods, err := workload.Open(cmd.Context(), c, args[0])
			if errors.As(err, &workload.NoJobError{}) && format == "" {
				return showDeleted(cmd, conn, args[0], err)
			} else if err != nil {
				return err
			}
			s := workload.StatusOf(cmd.Context(), conn, j, pods)
			if s.Report = j.Report(time.Now()); format != "" {
				return output.PrintAs(cmd.OutOrStdout(), format, s)
			}
			return showStatus(cmd.Context(), conn, cmd.OutOrStdout(), j, pods, &s, schedulingHints(cmd.Context(), c, j, &s))
		},
	}
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	return cmd
}

// schedulingHints returns the details on the future of a workload. It omits what the scheduler does not report in time.
func schedulingHints(ctx context.Context, c *apiclient.Caller, j *workload.Job, s *jobview.Status) *output.Details {
	const schedulerTimeout = 2 * time.Second
	hints, namespace := &output.Details{}, j.Object.GetNamespace()
	switch {
	case j.Ended:
	case slices.ContainsFunc(s.Pods, func(p jobview.PodStatus) bool { return p.Node == "" && p.Cause != "" }):
		hints.Add("Start", "for details and any estimate, run: muster explain "+j.Name()+" -n "+namespace)
	default:
		ctx, cancel := context.WithTimeout(ctx, schedulerTimeout)
		defer cancel()
		if g, err := (&apiclient.Scheduler{Caller: c}).GangOf(ctx, namespace, j.Name()); err == nil && g.EvictingWindow != "" {
			hints.Add("Window", "unless it ends before, its pods are evicted shortly before "+g.EvictingWindow)
		}
	}
	return hints
}

// showStatus prints the status, pods and events of a workload. The workload's details are printed after the details
// that the caller passes in about.
func showStatus(
	ctx context.Context, c *apiclient.Cluster, out io.Writer, j *workload.Job, pods []corev1.Pod, s *jobview.Status, about *output.Details,
) error {
	t := output.TerminalOf(out)
	text, color := j.Headline(s)
	if text == "" || text == j.Progress {
		text = strings.ToLower(string(s.State))
	}
	describeJob(j, about, s)
	metrics.AddPeaks(ctx, c, j, about)
	if logged := failureFromLog(ctx, c, j, pods); !strings.Contains(text, logged) {
		about.Add("Log", logged)
	}
	lines := append(t.Sentence(color, text), "")
	lines = append(lines, withReport(t, about, s)...)
	if len(pods) > 0 {
		lines = append(lines, "")
		lines = append(lines, t.Lines(podTable(s.Pods))...)
	}
	if _, err := fmt.Fprintln(out, strings.Join(lines, "\n")); err != nil {
		return err
	}
	events, err := eventsOf(ctx, c, j, pods)
	if err != nil || len(events) == 0 {
		return err
	}
	_, err = fmt.Fprintln(out, "\n"+strings.Join(t.Lines(&output.Table{Headings: []string{"WHEN", "EVENT", "MESSAGE"}, Rows: events}), "\n"))
	return err
}

// describeJob adds the details that are printed below the headline.
func describeJob(j *workload.Job, f *output.Details, s *jobview.Status) {
	label := "Job"
	if j.Kind.Class == jobview.ServerClass {
		label = "Kind"
	}
	queue := "queue " + s.Queue
	if s.Queue == "" {
		queue = "no queue of its own"
	}
	f.Add(label, fmt.Sprintf("%s, namespace %s, %s, %s, %s old",
		j.Kind.API, j.Object.GetNamespace(), queue, s.State, duration.HumanDuration(j.Age())))
	if t := s.Schedule; t != nil {
		f.Add("Schedule", strings.TrimSuffix(t.Expression+", "+t.TimeZone, ", "))
		f.Add("Runs", "to list them, run: muster jobs --schedule "+j.Object.GetName()+" -n "+j.Object.GetNamespace())
	}
	if run := s.RunOf; run != nil {
		f.Add("Run of", run.Name+", scheduled for "+workload.FormatTime(run.Scheduled, "UTC"))
	}
	f.Add("After", j.Object.GetAnnotations()[v1alpha1.AfterAnnotation])
	f.Add("Cause", causeText(s))
	f.Add("Progress", j.Progress)
	if x := j.Indexes; x != nil && x.Total > 1 {
		f.Add("Indexes", strings.TrimSuffix(fmt.Sprintf("%d succeeded, %d running, %d waiting, %d failed: %.200s",
			x.Succeeded, x.Running, x.Waiting(), x.Failed, x.FailedOnes), ": "))
	}
	var requests, lent []string
	for _, name := range slices.Sorted(maps.Keys(s.Requests)) {
		switch amount := s.Requests[name]; {
		case resource.IsLent(string(name)):
			lent = append(lent, resource.Describe(string(name), amount.Value()))
		case name == gpuclaim.TotalMemory:
			requests = append(requests, resource.Number(resource.Memory, amount.Value())+" of GPU memory")
		case !amount.IsZero():
			requests = append(requests, string(name)+"="+amount.String())
		}
	}
	slices.Reverse(lent) // CPU comes first.
	f.Add("Requests", strings.Join(append(requests, lent...), ", "))
}

// causeText returns the codes of a status, such as "OOMKilled (OutOfMemory)".
func causeText(s *jobview.Status) string {
	if s.Reason == "" || s.Reason == jobview.Starting || string(s.Reason) == string(s.Cause) {
		return string(s.Cause)
	}
	return fmt.Sprintf("%s (%s)", s.Cause, s.Reason)
}

// podTable returns a table of pods by role. Consecutively numbered pods with the same status share a row. The last two
// columns appear only if a pod has restarted or exited with an error.
func podTable(pods []jobview.PodStatus) *output.Table {
	l := &output.Table{Headings: []string{"ROLE", "PODS", "PHASE", "NODE"}, Numbers: 1}
	troubled := slices.ContainsFunc(pods, func(p jobview.PodStatus) bool { return p.Restarts > 0 || p.ExitCode != nil && *p.ExitCode != 0 })
	if troubled {
		l.Headings = append(l.Headings, "RESTARTS", "LAST EXIT")
	}
	cells := func(p *jobview.PodStatus) []string {
		return []string{string(p.Phase), output.OrDash(p.Node), strconv.Itoa(int(p.Restarts)), exitText(p)}[:len(l.Headings)-2]
	}
	for i := 0; i < len(pods); {
		name, first := jobview.SplitRole(pods[i].Role)
		n := 1
		for ; i+n < len(pods); n++ {
			next, number := jobview.SplitRole(pods[i+n].Role)
			if next != name || first < 0 || number != first+n || !slices.Equal(cells(&pods[i]), cells(&pods[i+n])) {
				break
			}
		}
		role := pods[i].Role
		if n > 1 {
			role += ".." + strconv.Itoa(first+n-1)
		}
		l.Rows = append(l.Rows, output.Row{Cells: append([]string{role, strconv.Itoa(n)}, cells(&pods[i])...)})
		i += n
	}
	return l
}

func exitText(p *jobview.PodStatus) string {
	switch {
	case p.ExitCode == nil:
		return "-"
	case p.OOMKilled:
		return fmt.Sprintf("%d (OOMKilled)", *p.ExitCode)
	}
	return strconv.Itoa(int(*p.ExitCode))
}
