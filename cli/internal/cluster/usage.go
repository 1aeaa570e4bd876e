package cluster

import (
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
)

// usageReport holds the fields of the server's usage report that the table shows.
type usageReport struct {
	By           string
	Since, Until time.Time
	Items        []struct {
		Name                               string
		Since                              time.Time
		Pods                               int64
		CPUHours, MemoryGiBHours, GPUHours float64
		LentCPUHours, LentMemoryGiBHours   float64
		IdleGPUHours                       *float64
	}
}

// NewUsageCommand returns the command "muster usage".
func NewUsageCommand(c *apiclient.Caller) *cobra.Command {
	var by, per, since, until, queue, flavor, format string
	cmd := &cobra.Command{
		Use: "usage", Short: "Show resource usage by namespace, queue, user or flavor", Args: cobra.NoArgs,
		Long: `Show CPU, memory and GPU hours: the requests of each pod, multiplied by the hours that it was on a node.

By default, the report covers the current month and all namespaces in which you may list pods. Days are in
UTC. The command needs Muster's server, which keeps records of deleted pods. Hours on lent capacity have
separate columns.`,
		Example: `  muster usage --by queue
  muster usage --by queue --flavor h100
  muster usage --by user --since 2026-01-01 --until 2026-01-31 --namespace team-a
  muster usage --per month --since 2026-01-01 -o csv > usage.csv`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			query := url.Values{"by": {by}}
			for name, value := range map[string]string{"per": per, "since": since, "until": until, "queue": queue, "flavor": flavor} {
				if value != "" {
					query.Set(name, value)
				}
			}
			if named := cmd.Flag("namespace"); named != nil && named.Changed {
				query.Set("namespace", named.Value.String())
			}
			if flavor != "" {
				if known := declaredFlavors(cmd.Context(), c); len(known) > 0 && !slices.Contains(known, flavor) {
					output.PrintNotes(cmd, fmt.Sprintf("flavor %.63q does not exist now; the flavors are %s", flavor, strings.Join(known, ", ")))
				}
			}
			return showUsage(cmd, c, query, format)
		},
	}
	f := cmd.Flags()
	f.StringVar(&by, "by", "namespace", "group by namespace, queue, user or flavor")
	f.StringVar(&per, "per", "", "break usage down by day or month")
	f.StringVar(&since, "since", "", "first day, such as 2026-01-01, or a duration before now, such as 7d (default: the start of "+
		"this month)")
	f.StringVar(&until, "until", "", "last day, inclusive (default: now)")
	f.StringVar(&queue, "queue", "", "show only usage that was charged to this queue")
	f.StringVar(&flavor, "flavor", "", "show only usage on nodes of this flavor")
	f.StringVarP(&format, "output", "o", "", "output format: json, yaml, csv or excel (CSV for Excel)")
	return cmd
}

func showUsage(cmd *cobra.Command, c *apiclient.Caller, query url.Values, format string) error {
	s, err := c.RequireServer()
	if err != nil {
		return err
	}
	isCSV := format == "csv" || format == "excel"
	if isCSV {
		query.Set("format", format)
	}
	resp, err := s.Usage(cmd.Context(), query)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Close() }()
	if isCSV {
		_, err := io.Copy(cmd.OutOrStdout(), resp)
		return err
	}
	text, err := io.ReadAll(resp)
	if err != nil {
		return err
	}
	if format != "" {
		return output.PrintAs(cmd.OutOrStdout(), format, json.RawMessage(text), "csv", "excel")
	}
	var report usageReport
	if err := json.Unmarshal(text, &report); err != nil {
		return err
	}
	if len(report.Items) == 0 && query.Has("queue") {
		output.PrintNotes(cmd, fmt.Sprintf(`nothing was charged to queue %.63q; check its name with "muster queues"`, query.Get("queue")))
	}
	lines := output.TerminalOf(cmd.OutOrStdout()).Lines(usageTable(&report, query.Get("per")))
	_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(lines, "\n"))
	return err
}

// usageTable returns a table with a row for each name, or for each name and period if per is set.
func usageTable(r *usageReport, per string) *output.Table {
	l := &output.Table{Numbers: 4, Headings: []string{strings.ToUpper(r.By), "PODS", "CPU HOURS", "GIB HOURS", "GPU HOURS"}}
	l.Summary = fmt.Sprintf("used from %s to %s UTC", r.Since.UTC().Format(shortTime), r.Until.UTC().Format(shortTime))
	if len(r.Items) == 0 {
		l.Summary = "nothing " + l.Summary
	}
	hours := func(value float64) string {
		if value > 0 && value < 0.05 {
			return "<0.1"
		}
		return strings.TrimSuffix(strconv.FormatFloat(value, 'f', 1, 64), ".0")
	}
	knowsIdle, hasLent := false, false
	for i := range r.Items {
		knowsIdle = knowsIdle || r.Items[i].IdleGPUHours != nil
		hasLent = hasLent || r.Items[i].LentCPUHours > 0 || r.Items[i].LentMemoryGiBHours > 0
	}
	if knowsIdle {
		l.Numbers, l.Headings = l.Numbers+1, append(l.Headings, "IDLE GPU HOURS")
	}
	if hasLent {
		l.Numbers, l.Headings = l.Numbers+2, append(l.Headings, "LENT CPU HOURS", "LENT GIB HOURS")
	}
	for i := range r.Items {
		item := &r.Items[i]
		name := item.Name
		if name == "" {
			name = "(none)"
		}
		if layout := map[string]string{"day": time.DateOnly, "month": "2006-01"}[per]; layout != "" {
			name = item.Since.UTC().Format(layout) + " " + name
		}
		cells := []string{name, strconv.FormatInt(item.Pods, 10), hours(item.CPUHours), hours(item.MemoryGiBHours), hours(item.GPUHours)}
		if item.IdleGPUHours != nil {
			cells = append(cells, hours(*item.IdleGPUHours))
		} else if knowsIdle {
			cells = append(cells, "")
		}
		if hasLent {
			cells = append(cells, hours(item.LentCPUHours), hours(item.LentMemoryGiBHours))
		}
		l.Rows = append(l.Rows, output.Row{Cells: cells})
	}
	return l
}

const shortTime = "2006-01-02 15:04"
