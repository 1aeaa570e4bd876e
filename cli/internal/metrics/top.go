// Package metrics shows the current and peak use of a workload, and sizing advice.
package metrics

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
)

// AddWorkloads extends the command "muster top" with an optional argument that names a workload.
func AddWorkloads(c *apiclient.Caller, cmd *cobra.Command) *cobra.Command {
	cmd.Use, cmd.Args = "top [[KIND/]NAME]", cobra.MaximumNArgs(1)
	cmd.Short = "Show the resource use of each queue, or of a workload's pods"
	cmd.Long += `

With a name, show the current and peak use of a workload's pods beside their requests and limits, also
for a finished or deleted job. A schedule shows its latest run. A recurring job also gets sizing advice.
This form needs Muster's server ("muster login") and a metrics store.`
	cmd.Example += "\n  muster top train\n  muster top service/shop -o json"
	showQueues := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return showQueues(cmd, args)
		}
		if cmd.Flags().Changed("resource") {
			return errors.New("--resource applies only to queues: omit it to show a workload")
		}
		top, err := fetch(cmd.Context(), c, args[0])
		if err != nil {
			return err
		}
		if format := cmd.Flag("output").Value.String(); format != "" {
			return output.PrintAs(cmd.OutOrStdout(), format, top)
		}
		_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(render(output.TerminalOf(cmd.OutOrStdout()), top), "\n"))
		return err
	}
	return cmd
}

// fetch returns the use of the workload that a [KIND/]NAME argument selects.
func fetch(ctx context.Context, c *apiclient.Caller, named string) (*metricsapi.WorkloadTop, error) {
	server, err := c.RequireServer()
	if err != nil {
		return nil, err
	}
	conn, err := c.Connect()
	if err != nil {
		return nil, err
	}
	j, err := workload.Find(ctx, conn, named, jobview.All)
	if err == nil {
		return server.Top(ctx, apiclient.WorkloadOf(&j.Job))
	}
	if id := workload.FindDeleted(ctx, conn, named, err); id != "" {
		top, err := server.Top(ctx, apiclient.JobByID(id))
		if err == nil && id != named {
			c.Note.Printf("%s does not exist; showing the deleted job %s", named, id)
		}
		return top, err
	}
	return nil, err
}

// AddPeaks adds the peak use and the sizing advice of a finished job to its details, if they are available at once.
func AddPeaks(ctx context.Context, conn *apiclient.Cluster, j *workload.Job, details *output.Details) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if conn.Server == nil || !j.IsFinished() {
		return
	}
	top, err := conn.Server.Top(ctx, apiclient.WorkloadOf(&j.Job))
	if err != nil {
		return
	}
	for i := range top.Roles {
		if r := &top.Roles[i]; r.Memory.Peak != nil && !r.TooShort {
			details.Add("Peak use", fmt.Sprintf("%s: memory %s (request %s), CPU %s (request %s)", r.Role,
				bytes(r.Memory.Peak), bytes(r.Memory.Request), number(r.CPU.Peak), number(r.CPU.Request)))
		}
	}
	for i := range top.Advice {
		if a := &top.Advice[i]; a.Recommended > 0 {
			details.Add("Advice", a.Message)
		}
	}
}

func render(t output.Terminal, top *metricsapi.WorkloadTop) []string {
	lines := []string{output.Sanitize(top.Workload) + ", peaks since " + workload.FormatTime(top.Since, "UTC")}
	if top.Missing != nil {
		lines = t.Sentence(output.ToneWaiting, "no values for "+top.Workload+": "+top.Missing.Message)
	}
	layout := columns{current: !top.Finished}
	layout.gpus = slices.ContainsFunc(top.Roles, func(r metricsapi.RoleUse) bool { return r.GPU != metricsapi.ResourceUse{} })
	if len(top.Pods) > 0 {
		pods := layout.table("POD")
		for i := range top.Pods {
			pods.Rows = append(pods.Rows, layout.row(&top.Pods[i].ResourceUses, top.Pods[i].Name))
		}
		lines = slices.Concat(lines, []string{""}, t.Lines(pods))
	}
	if top.Omitted > 0 {
		lines = append(lines, output.CountWithVerb(top.Omitted, "other pod")+" not listed.")
	}
	if layout.current = false; len(top.Pods)+top.Omitted > len(top.Roles) {
		roles := layout.table("ROLE", "PODS")
		for i := range top.Roles {
			roles.Rows = append(roles.Rows, layout.row(&top.Roles[i].ResourceUses, top.Roles[i].Role, strconv.Itoa(top.Roles[i].Pods)))
		}
		lines = slices.Concat(lines, []string{""}, t.Lines(roles))
	}
	if notes := notesOf(top); len(notes.Rows) > 0 {
		lines = slices.Concat(lines, []string{""}, t.Lines(&notes.Table))
	}
	return lines
}

func notesOf(top *metricsapi.WorkloadTop) *output.Details {
	notes := &output.Details{}
	for i := range top.Roles {
		r, pods := &top.Roles[i], "pod"
		if len(top.Roles) > 1 {
			pods += " with the role " + r.Role
		}
		switch {
		case r.OOMKilled:
			notes.Add("Note", "a "+pods+" ran out of memory (OOMKilled), so it needs more than its peak shows")
		case r.TooShort && top.Finished && top.Missing == nil:
			notes.Add("Note", "every "+pods+" has too few samples (it was short, or the store was down), so the peaks can be far too low")
		}
	}
	unmeasured := func(p metricsapi.PodUse) bool { return p.CPU.Current == nil && p.Memory.Current == nil }
	switch {
	case top.Finished || top.Missing != nil || !slices.ContainsFunc(top.Pods, unmeasured):
	case !slices.ContainsFunc(top.Pods, func(p metricsapi.PodUse) bool { return p.Running }):
		notes.Add("Note", "the workload has no pods now; the listed pods have ended")
	default:
		notes.Add("Note", "a pod without current values has no running container, has just started, or is beyond the namespace's limit of series")
	}
	for i := range top.Advice {
		notes.Add("Advice", top.Advice[i].Message)
	}
	return notes
}

// columns selects the optional columns of a table.
type columns struct{ current, gpus bool }

// arrange returns the cells of the selected columns. Each resource has its current value first.
func (c columns) arrange(first []string, resources ...[]string) []string {
	if !c.gpus {
		resources = resources[:2]
	}
	for _, cells := range resources {
		if !c.current {
			cells = cells[1:]
		}
		first = append(first, cells...)
	}
	return first
}

func (c columns) table(first ...string) *output.Table {
	headings := func(resource string, more ...string) []string {
		if c.current {
			return append([]string{resource, "PEAK"}, more...)
		}
		return append([]string{"", "PEAK " + resource}, more...)
	}
	all := c.arrange(first,
		headings("CPU", "REQUEST", "LIMIT"), headings("MEMORY", "REQUEST", "LIMIT"), headings("GPU", "REQUEST"), headings("GPU MEMORY"))
	return &output.Table{Headings: all, Numbers: len(all) - 1}
}

func (c columns) row(u *metricsapi.ResourceUses, first ...string) output.Row {
	return output.Row{Cells: c.arrange(first,
		[]string{number(u.CPU.Current), number(u.CPU.Peak), number(u.CPU.Request), number(u.CPU.Limit)},
		[]string{bytes(u.Memory.Current), bytes(u.Memory.Peak), bytes(u.Memory.Request), bytes(u.Memory.Limit)},
		[]string{cell(wm.Percent, u.GPU.Current), cell(wm.Percent, u.GPU.Peak), number(u.GPU.Request)},
		[]string{bytes(u.GPUMemory.Current), bytes(u.GPUMemory.Peak)})}
}

// cell formats a value without spaces, so that scripts can split rows.
func cell(unit wm.Unit, value *float64) string {
	if value == nil {
		return "-"
	}
	return strings.NewReplacer(" ", "", "iB", "i").Replace(unit.Format(*value))
}

func number(value *float64) string { return cell(wm.Count, value) }
func bytes(value *float64) string  { return cell(wm.Bytes, value) }
