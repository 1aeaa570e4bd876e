package evaluate

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"

	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/scheduler/gang"
)

// report holds the results for the terminal and for the page.
type report struct {
	File, Extent, Resource string
	Series                 []seriesReport
	All                    group
	Queues, Sizes          []group
	// Worse describes each group whose waits rise from one series to the next.
	Worse []string
	// Notes describes the rows and jobs that were skipped, changed or never started. Ignored lists what the model omits.
	Notes, Ignored []string
	Plots          []template.HTML
}

type seriesReport struct {
	Name, Cluster, Evictions string
	Utilization              float64
	// Stuck counts the jobs that cannot start.
	Stuck int
}

// ignored lists the omissions of every replay.
var ignored = []string{
	"Node failures, maintenance, reservations and changes of the cluster during the period.",
	"Work that is not in the history: services, DaemonSets, skipped rows, and jobs that were cancelled while they waited.",
	"The time to pull images and to start and stop pods. A job's runtime does not depend on its nodes.",
	"Node selectors, taints, GPU models, flavors, topology, NUMA nodes, volumes and licenses.",
	"Priorities, and limits that are not in the file of queues, such as the limits of a Slurm QOS.",
	"The reactions of users. Each job arrives at its original time, even if it depended on a job that now ends at another time.",
	"Elastic jobs. The pods of a job are equal and start together, which only approximates Spark.",
	"Checkpoints. An evicted job starts again from its beginning, and the lost time counts as waiting.",
}

// newReport summarizes the series. omitted describes the settings that the replays have ignored.
func newReport(file string, h *trace.History, all []*series, omitted []string) *report {
	jobs, u := comparableJobs(all), usageOf(h)
	r := &report{
		File: file, Extent: gang.Plural(len(h.Jobs), "job", "jobs") + " submitted in " + formatWait(u.from+u.period),
		Resource: u.name(), Notes: h.Notes(), Ignored: ignored,
		All: summarize("all jobs", jobs, all), Queues: byQueue(h, jobs, all), Sizes: bySize(h, jobs, all),
	}
	if !h.Began.IsZero() {
		r.Extent += " from " + h.Began.Format(time.DateOnly)
	}
	skipped := -h.Redundant
	for _, c := range h.Skipped {
		skipped += c.N
	}
	if skipped > len(h.Jobs) {
		r.Extent += "; most rows were skipped: see the notes"
	}
	if slices.ContainsFunc(all, func(s *series) bool { return s.unreachable > 0 }) {
		r.Extent += "; no job can use some of the nodes: see the notes"
	}
	if u.from > u.period/10 {
		r.Notes = append(r.Notes, "the utilization covers the last "+formatWait(u.period)+", beginning with the first end of a job")
	}
	if !u.ofGPUs && all[0].gpus() > 0 {
		r.Notes = append(r.Notes, "the nodes have GPUs, but no job requests any")
	}
	for _, s := range all {
		r.addSeries(s, u)
	}
	if !h.HasWaits {
		r.Notes = append(r.Notes, "the history has no column start, so the report has no observed waits")
	}
	if len(h.Unused) > 0 {
		r.Notes = append(r.Notes, "these columns are not read: "+list(h.Unused))
	}
	for _, note := range slices.Compact(slices.Sorted(slices.Values(omitted))) {
		r.Notes = append(r.Notes, "the replay ignores "+note)
	}
	r.addWorse("", r.All)
	r.addWorse("queue ", r.Queues...)
	r.addWorse("jobs with ", r.Sizes...)
	return r
}

func (r *report) addSeries(s *series, u usage) {
	used := u.in(s)
	row := seriesReport{Name: s.name, Cluster: s.describeCluster(), Utilization: used.mean}
	for _, c := range s.stuck {
		row.Stuck += c.N
	}
	if row.Stuck > 0 {
		r.Worse = append(r.Worse, fmt.Sprintf("%s cannot start in the run %s (queue %s); the waits of all runs omit them, and look shorter",
			gang.Plural(row.Stuck, "job", "jobs"), s.name, list(s.stuckQueues)))
	}
	if s.evictions > 0 {
		row.Evictions = fmt.Sprintf("%d, with a loss of %.1f GPU hours", s.evictions, s.lostGPUHours)
		r.Notes = append(r.Notes, s.name+": evictions: "+row.Evictions+"; to see the waits without them, add --reclaim=false")
	}
	for _, nodes := range s.copies {
		r.Notes = append(r.Notes, s.name+": added "+nodes)
	}
	if s.unreachable > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("%s: %s in no job's partition, which only changes the shares of the queues; add partition=NAME",
			s.name, gang.Plural(s.unreachable, "node is", "nodes are")))
	}
	if len(s.undeclared) > 0 {
		r.Notes = append(r.Notes, s.name+": these queues are not in the file of queues, and get the weight 1: "+list(s.undeclared))
	}
	if len(s.unused) > 0 {
		r.Notes = append(r.Notes, s.name+": no job of the history is in these queues: "+list(s.unused))
	}
	r.Series = append(r.Series, row)
	r.Notes = slices.Concat(r.Notes, s.adjusted.Lines(s.name+": adjusted %s", "job"), s.stuck.Lines(s.name+": %s cannot start", "job"))
	const full = 101
	overlap := 2 * float64(len(used.parts)) / u.period.Seconds() // Times are rounded to seconds.
	if slices.Max(used.parts) > full+100*overlap || used.mean > full {
		r.Notes = append(r.Notes, fmt.Sprintf("the observed jobs used up to %.0f %% of the %ss of --nodes: "+
			"the real cluster was larger, jobs were interrupted, or their recorded ends are missing or late",
			slices.Max(used.parts), u.name()))
	}
}

// list joins the first distinct names, and counts the others.
func list(names []string) string {
	const most = 10
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > most {
		names = append(names[:most], fmt.Sprintf("and %d more", len(names)-most))
	}
	return fmt.Sprintf("%.1000s", strings.Join(names, ", "))
}

func (s *series) describeCluster() string {
	text := fmt.Sprintf("%s, %d GPUs", gang.Plural(s.nodes, "node", "nodes"), s.gpus())
	if s.total.MilliCPU > 0 { // Otherwise, the replay ignores CPUs.
		text += fmt.Sprintf(", %d CPUs", s.total.MilliCPU/1000)
	}
	return text
}

func (r *report) addWorse(prefix string, groups ...group) {
	for _, g := range groups {
		for n, w := range g.Waits {
			if w.IsMeanWorse || w.IsP95Worse {
				before := g.Waits[n-1]
				r.Worse = append(r.Worse, fmt.Sprintf("%s%s, from %s to %s: mean %s, p95 %s", prefix, g.Name, r.Series[n-1].Name,
					r.Series[n].Name, formatChange(before.Mean, w.Mean), formatChange(before.P95, w.P95)))
			}
		}
	}
}

// maxPrinted limits the groups that the terminal shows.
const maxPrinted = 10

func (r *report) writeText(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "%s\n\n\tMEAN WAIT\tMEDIAN\tP95\t%sS USED\tCANNOT START\n", r.Extent, r.Resource)
	for n, s := range r.Series {
		waits := r.All.Waits[n]
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%.0f %%\t%d\n",
			s.Name, formatWait(waits.Mean), formatWait(waits.Median), formatWait(waits.P95), s.Utilization, s.Stuck)
	}
	worse := r.Worse
	if len(worse) > maxPrinted {
		worse = append(slices.Clone(worse[:maxPrinted]), fmt.Sprintf("and %d more", len(worse)-maxPrinted))
	}
	for i, lines := range [][]string{worse, r.Notes} {
		if len(lines) > 0 {
			fmt.Fprintln(w, []string{"\nLonger waits:", "\nNotes:"}[i])
		}
		for _, line := range lines {
			fmt.Fprintln(w, "  "+strings.Map(printable, line))
		}
	}
	return w.Flush()
}

// printable keeps the names in a file from controlling the terminal.
func printable(r rune) rune {
	if unicode.IsControl(r) {
		return ' '
	}
	return r
}

//go:embed page.html.tmpl
var pageText string

var page = template.Must(template.New("page").Funcs(template.FuncMap{
	"wait": formatWait,
	"table": func(heading string, series []seriesReport, groups []group) map[string]any {
		return map[string]any{"Heading": heading, "Series": series, "Groups": groups}
	},
}).Parse(pageText))
