package waits

import (
	"context"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// NewMaintenanceCommand returns the command that compares ways to empty nodes.
func NewMaintenanceCommand() *cobra.Command {
	traces := trace.Clusters()
	c := &cobra.Command{
		Use:   "maintenance",
		Short: "Compare the GPU time that cordoning, draining and a window waste before maintenance",
		Long: `The traces are replayed as by "waits", in real time and with declared runtimes. Maintenance begins after
six days. The table shows the GPU hours that are idle or lost until then, compared with a replay without
maintenance. Nodes are cordoned at the last moment that lets all their jobs end, which needs hindsight.
Draining evicts the jobs at the start. With a notice, jobs save their work in one minute.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			out := tabwriter.NewWriter(c.OutOrStdout(), 0, 0, 2, ' ', tabwriter.AlignRight)
			fmt.Fprintln(out, "trace\tnodes\tcordon\tdrain\twindow\tratio\twindow with notice\tratio\t")
			workloads, err := loadWorkloads(c.OutOrStdout(), traces, trace.Options{})
			if err != nil {
				return err
			}
			for _, w := range workloads {
				fmt.Fprintf(c.ErrOrStderr(), "replaying %s\n", w.name)
				compareMaintenance(c.Context(), out, &w)
			}
			if err := context.Cause(c.Context()); err != nil {
				return err
			}
			return out.Flush()
		},
	}
	c.Flags().StringSliceVar(&traces, "trace", traces, `traces, as for "waits"`)
	return c
}

func compareMaintenance(ctx context.Context, out io.Writer, w *workload) {
	for _, part := range []int{4, 2, 1} {
		var sum waste
		for _, jobs := range windows(w.Jobs, 1) {
			if ctx.Err() == nil {
				all := nodes(jobs, 1)
				sum.add(measureWaste(jobs, all, all/part))
			}
		}
		best := min(sum.cordon, sum.drain)
		fmt.Fprintf(out, "%s\t%d%%\t%.0f\t%.0f\t%.0f\t%.2f\t%.0f\t%.2f\t\n", w.name, 100/part,
			sum.cordon, sum.drain, sum.window, sum.window/best, sum.notice, sum.notice/best)
	}
}

// waste holds the GPU hours that each way to empty the nodes costs.
type waste struct{ cordon, drain, window, notice float64 }

func (w *waste) add(other waste) {
	*w = waste{w.cordon + other.cordon, w.drain + other.drain, w.window + other.window, w.notice + other.notice}
}

var maintenanceStart = simulation.Epoch.Add(6 * 24 * time.Hour)

// measureWaste empties the first nodes of a cluster in each way.
func measureWaste(jobs []trace.Job, all, emptied int) (w waste) {
	var names []string
	for i := range emptied {
		names = append(names, simulation.NodeName(i))
	}
	started := map[*simulation.Job]time.Time{}
	s, undisturbed := usefulHours(jobs, all, func(s *simulation.Simulation) {
		s.Started, s.Ended = func(j *simulation.Job) { started[j] = s.Now }, func(j *simulation.Job) { delete(started, j) }
	})
	cordonAt := maintenanceStart
	for j, at := range started {
		if slices.ContainsFunc(s.NodesOf(j), func(node string) bool { return slices.Contains(names, node) }) {
			w.drain += float64(j.Pods*j.GPUs) * maintenanceStart.Sub(at).Hours()
			cordonAt = slices.MinFunc([]time.Time{cordonAt, at}, time.Time.Compare)
		}
	}
	cost := func(prepare func(*simulation.Simulation)) float64 {
		_, useful := usefulHours(jobs, all, prepare)
		return undisturbed - useful
	}
	w.cordon = cost(func(s *simulation.Simulation) {
		s.At(cordonAt.Add(-time.Millisecond), func() {
			for _, name := range names {
				s.Tell(core.NodeSet{Node: cluster.Node{Name: name, Ready: true, Unschedulable: true, Allocatable: simulation.GPUNode}})
			}
		})
	})
	announced := core.WindowsSet{Windows: []window.Window{{
		Name: "maintenance", State: window.Upcoming, Start: maintenanceStart,
		Nodes: []gang.Requirement{{Key: "metadata.name", Field: true, Operator: gang.In, Values: names}},
	}}}
	w.window = cost(func(s *simulation.Simulation) { s.Tell(announced) })
	w.notice = cost(func(s *simulation.Simulation) {
		s.Tell(core.QueueSet{Queue: queue.Spec{Name: queue.Default, Weight: 1, Backfill: true, Notice: new(5 * time.Minute)}})
		s.Tell(announced)
	})
	return w
}

// usefulHours replays jobs until the maintenance, and returns the GPU hours of their work that is not lost.
func usefulHours(jobs []trace.Job, nodes int, prepare func(*simulation.Simulation)) (s *simulation.Simulation, hours float64) {
	s = simulation.New(nodes, simulation.Options(), 0)
	prepare(s)
	s.Tell(core.Synced{})
	for _, j := range jobs {
		job := &simulation.Job{Runs: j.Runs, Declares: j.Runs, SaveTime: time.Minute}
		job.Pods, job.GPUs = trace.Pods(j.GPUs, simulation.GPUsPerNode)
		s.At(simulation.Epoch.Add(j.At), func() { s.Submit(job) })
	}
	s.RunUntil(maintenanceStart, func(d time.Duration) { hours += float64(s.Used[""]) * d.Hours() })
	return s, hours - (s.Lost + s.NoticeSaves).Hours()
}
