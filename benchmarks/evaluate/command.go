package evaluate

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/scheduler/preemption"
)

type options struct {
	jobs, queues, otherQueues, out string
	nodes, otherNodes, addedNodes  []string
	evicts                         bool
	reading                        trace.Options
}

// oneFile is the value of a flag that must not be repeated, because only the last file would count.
type oneFile string

func (f *oneFile) String() string { return string(*f) }

// Type implements pflag.Value.
func (*oneFile) Type() string { return "string" }

// Set implements pflag.Value.
func (f *oneFile) Set(path string) error {
	if *f != "" {
		return errors.New("the flag takes one file: join the files, which must have the same format")
	}
	*f = oneFile(path)
	return nil
}

// NewCommand returns the command that replays a site's history.
func NewCommand() *cobra.Command {
	var o options
	c := &cobra.Command{
		Use: "evaluate --jobs FILE --nodes NODES", Short: "Replay your own job history through Muster's scheduler", Args: cobra.NoArgs,
		Long: `Replay a job history on a simulated copy of your cluster, and write a report that compares the waits with the
observed ones. It needs no cluster. The history is the output of Slurm's sacct, all pages of Muster's GET /v1/jobs,
or a CSV file with columns such as submit, start, end, gpus, cpus, memory, nodes, queue, user and time_limit.

NODES is the output of "kubectl get nodes -o yaml", or a count with resources. Repeat the flag for each kind of node.
Without --queues, each queue or Slurm account of the history gets an equal share. With --queues or
--compare-queues, all replays evict jobs to reclaim shares: see --reclaim.`,
		Example: `  sacct -a -X -P -S now-30days -o JobID,JobName,Account,User,Partition,Submit,Eligible,Start,End,Timelimit,AllocTRES > jobs.txt
  muster-bench evaluate --jobs jobs.txt --nodes 16:cpu=64,memory=512Gi,gpu=8,partition=gpu --nodes 40:cpu=96,mem=1Ti,partition=cpu
  muster-bench evaluate --jobs jobs.csv --nodes nodes.yaml --queues queues.yaml --add-nodes 8`,
		RunE: func(c *cobra.Command, _ []string) error { return o.run(c) },
	}
	f := c.Flags()
	f.Var((*oneFile)(&o.jobs), "jobs", "file with the job history")
	f.StringArrayVar(&o.nodes, "nodes", nil, "file with Nodes, or a value such as 16:cpu=64,memory=512Gi,gpu=8")
	f.Var((*oneFile)(&o.queues), "queues", "file with Queues")
	f.StringArrayVar(&o.addedNodes, "add-nodes", nil, "compare with more nodes: like --nodes, or a count of the most common GPU node")
	f.StringArrayVar(&o.otherNodes, "compare-nodes", nil, "compare with these nodes instead of --nodes")
	f.Var((*oneFile)(&o.otherQueues), "compare-queues", "compare with this file instead of --queues")
	f.BoolVar(&o.evicts, "reclaim", false, "evict jobs that borrow the share of another queue (default: true with a file of queues)")
	f.StringVar(&o.out, "out", "evaluation.html", "file for the report")
	o.reading.AddFlags(f)
	return c
}

// sites returns the configuration, followed by the alternative if there is one.
func (o *options) sites() ([]*site, error) {
	if o.jobs == "" || len(o.nodes) == 0 {
		return nil, errors.New("--jobs and --nodes are required, as in: --jobs jobs.csv --nodes 16:cpu=64,memory=512Gi,gpu=8")
	}
	first, other := &site{}, &site{}
	var failure error
	read := func(flag string, into func(string) error, values ...string) {
		for _, value := range values {
			if value == "" || failure != nil {
				continue
			}
			if err := into(value); err != nil {
				failure = fmt.Errorf("--%s: %w", flag, err)
			}
		}
	}
	read("nodes", first.addNodes, o.nodes...)
	read("queues", first.setQueues, o.queues)
	if other.queues = first.queues; len(o.otherNodes) == 0 {
		other.nodes = slices.Clone(first.nodes)
	}
	read("compare-nodes", other.addNodes, o.otherNodes...)
	read("add-nodes", other.addNodes, o.addedNodes...)
	read("compare-queues", other.setQueues, o.otherQueues)
	if failure == nil && (len(first.nodes) == 0 || len(other.nodes) == 0) {
		failure = errors.New("the list of nodes is empty")
	}
	failure = cmp.Or(failure, first.checkAmounts(), other.checkAmounts())
	if len(o.otherNodes)+len(o.addedNodes)+len(o.otherQueues) == 0 {
		return []*site{first}, failure
	}
	return []*site{first, other}, failure
}

// checkOutput fails before the replay if the report cannot be written, or would replace an input.
func (o *options) checkOutput() error {
	if dir, err := os.Stat(filepath.Dir(o.out)); err != nil || !dir.IsDir() {
		return fmt.Errorf("--out: the directory %s does not exist", filepath.Dir(o.out))
	}
	if extension := strings.ToLower(filepath.Ext(o.out)); extension != ".html" && extension != ".htm" {
		return fmt.Errorf("--out: invalid name %q: use a name that ends with .html", o.out)
	}
	return nil
}

func (o *options) run(c *cobra.Command) error {
	sites, err := o.sites()
	if err = cmp.Or(err, o.checkOutput()); err != nil {
		return err
	}
	h, err := trace.ReadFile(o.jobs, o.reading)
	if err != nil {
		return err
	}
	scheduler := simulation.Options()
	if !c.Flags().Changed("reclaim") {
		o.evicts = o.queues+o.otherQueues != ""
	}
	var notes []string
	if !o.evicts {
		notes = append(notes, "reclaim, which Muster enables by default; to simulate it, add --reclaim")
		scheduler.Reclaim = preemption.Limits{}
	}
	if os.Getenv("GOGC") == "" { // A replay has a small heap and much garbage.
		defer debug.SetGCPercent(debug.SetGCPercent(300))
	}
	var all []*series
	if h.HasWaits {
		all = append(all, observed(h, sites[0]))
	}
	for i, s := range sites {
		name := []string{"Muster", "Alternative"}[i]
		bar := newProgressBar(c.ErrOrStderr(), name, len(h.Jobs))
		result, err := replay(c.Context(), name, h, s, sites[0], scheduler, bar.set)
		if bar.end(); err != nil {
			return err
		}
		if !slices.ContainsFunc(result.waits, func(wait time.Duration) bool { return wait != notStarted }) {
			return fmt.Errorf("no job can start in the run %s: %s", name, strings.Join(result.stuck.Lines("%s", "job"), "; "))
		}
		all, notes = append(all, result), append(notes, s.allNotes()...)
	}
	r := newReport(filepath.Base(o.jobs), h, all, notes)
	if r.All.Jobs == 0 {
		return errors.New("no job can start in both runs: evaluate each configuration by itself")
	}
	var html bytes.Buffer
	if err := cmp.Or(r.addPlots(usageOf(h), all), r.writeText(c.OutOrStdout())); err != nil {
		return err
	}
	if err := page.Execute(&html, r); err != nil {
		return err
	}
	if err := os.WriteFile(o.out, html.Bytes(), 0o644); err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "\nThe report is in %s. It also lists what the model ignores.\n", o.out)
	return err
}

// progressBar redraws a bar on a terminal. Elsewhere, it prints a line for each tenth of a long replay.
type progressBar struct {
	out          io.Writer
	name         string
	total, shown int
	isTerminal   bool
}

func newProgressBar(out io.Writer, name string, total int) *progressBar {
	file, isFile := out.(*os.File)
	return &progressBar{out: out, name: name, total: total, isTerminal: isFile && term.IsTerminal(int(file.Fd()))}
}

func (b *progressBar) set(done int) {
	const width, manyJobs = 25, 5000
	switch percent := 100 * done / b.total; {
	case b.isTerminal && percent > b.shown:
		fmt.Fprintf(b.out, "\r%-11s [%-*s] %d of %d jobs", b.name, width, strings.Repeat("=", percent*width/100), done, b.total)
		b.shown = percent
	case b.total >= manyJobs && percent >= b.shown+10:
		fmt.Fprintf(b.out, "%s: %d of %d jobs\n", b.name, done, b.total)
		b.shown = percent
	}
}

func (b *progressBar) end() {
	if b.isTerminal && b.shown > 0 {
		fmt.Fprint(b.out, "\r\x1b[K")
	}
}
