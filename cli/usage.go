package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// usageReport is what the server tells of usage, as far as it is shown.
type usageReport struct {
	By           string
	Since, Until time.Time
	Items        []struct {
		Name                               string
		Since                              time.Time
		Pods                               int64
		CPUHours, MemoryGiBHours, GPUHours float64
		IdleGPUHours                       *float64
	}
}

func newUsage(c *caller) *cobra.Command {
	var by, per, since, until, queue, how string
	cmd := &cobra.Command{
		Use: "usage", Short: "Show what namespaces, queues or users have used", Args: cobra.NoArgs,
		Long: `Show CPU, memory and GPU hours: what pods request, times the hours for which they hold a node.
Without days it is that of this month, of all namespaces whose pods you may list. Days are
those of UTC. It needs Muster's server, which remembers pods that are gone.`,
		Example: `  muster usage --by queue
  muster usage --by user --since 2030-01-01 --until 2030-01-31 --namespace team-a
  muster usage --per month --since 2030-01-01 -o csv > usage.csv`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			query := url.Values{"by": {by}}
			for name, value := range map[string]string{"per": per, "since": since, "until": until, "queue": queue} {
				if value != "" {
					query.Set(name, value)
				}
			}
			if named := cmd.Flag("namespace"); named != nil && named.Changed {
				query.Set("namespace", named.Value.String())
			}
			return c.usage(cmd, query, how)
		},
	}
	f := cmd.Flags()
	f.StringVar(&by, "by", "namespace", "namespace, queue or user")
	f.StringVar(&per, "per", "", "day or month, to see each alone")
	f.StringVar(&since, "since", "", "the first day, such as 2030-01-01, or a duration before now, such as 7d (default: the first of this month)")
	f.StringVar(&until, "until", "", "the last day, which counts whole (default: now)")
	f.StringVar(&queue, "queue", "", "only what has charged this queue")
	f.StringVarP(&how, "output", "o", "", "json, yaml, csv, or excel (CSV for Excel)")
	return cmd
}

func (c *caller) usage(cmd *cobra.Command, query url.Values, how string) error {
	s, err := c.needServer()
	if err != nil {
		return err
	}
	isCSV := how == "csv" || how == "excel"
	if isCSV {
		query.Set("format", how)
	}
	answer, err := s.open(cmd.Context(), question{path: "/v1/usage", query: query})
	if err != nil {
		return err
	}
	defer func() { _ = answer.Close() }() // it was read
	if isCSV {
		_, err := io.Copy(cmd.OutOrStdout(), answer)
		return err
	}
	text, err := io.ReadAll(io.LimitReader(answer, maxAnswer))
	if err != nil {
		return err
	}
	if how != "" {
		return printAs(cmd.OutOrStdout(), how, json.RawMessage(text))
	}
	var report usageReport
	if err := json.Unmarshal(text, &report); err != nil {
		return err
	}
	_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(terminalOf(cmd.OutOrStdout()).lines(usageTable(&report, query.Get("per"))), "\n"))
	return err
}

// usageTable has a row for each name, and with periods one for each of them.
func usageTable(r *usageReport, per string) *table {
	l := &table{numbers: 4, headings: []string{strings.ToUpper(r.By), "PODS", "CPU HOURS", "GIB HOURS", "GPU HOURS"}}
	l.summary = fmt.Sprintf("used from %s to %s UTC", r.Since.UTC().Format(shortTime), r.Until.UTC().Format(shortTime))
	if len(r.Items) == 0 {
		l.summary = "nothing " + l.summary
	}
	hours := func(of float64) string {
		if of > 0 && of < 0.05 {
			return "<0.1"
		}
		return strings.TrimSuffix(strconv.FormatFloat(of, 'f', 1, 64), ".0")
	}
	knowsIdle := false
	for i := range r.Items {
		knowsIdle = knowsIdle || r.Items[i].IdleGPUHours != nil
	}
	if knowsIdle {
		l.numbers, l.headings = l.numbers+1, append(l.headings, "OF THEM IDLE")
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
		l.rows = append(l.rows, row{cells: cells})
	}
	return l
}

const shortTime = "2006-01-02 15:04"
