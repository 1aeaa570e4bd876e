package colocation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"text/tabwriter"
	"time"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/benchmarks/meter"
)

// setup is one of the compared situations.
type setup struct {
	name string
	// threads is the number of busy threads of each batch pod for each CPU.
	threads int
	classes bool
	// yield is a restriction that the batch threads apply to themselves.
	yield string
}

var setups = []setup{{"alone", 0, false, ""}, {"without classes", 1, false, ""}, {"with classes", 1, true, ""}}

// alternatives are settings that classes do not apply.
var alternatives = []setup{{"with classes and SCHED_IDLE", 1, true, "idle"}, {"with classes and one CPU less", 1, true, "cpuset"}}

// The figures of a run. Times are in milliseconds for each request, and CPU use is in cores.
const (
	p50 = iota
	p99
	queueDelay
	batchCPU
	idleCPU
	figures
)

func (b *bench) measureLatency(ctx context.Context) error {
	setups := setups
	if b.alternatives {
		setups = slices.Concat(setups, alternatives)
	}
	all := make([][figures][]float64, len(setups))
	for round := range b.rounds {
		for i, s := range setups {
			run, err := b.measure(ctx, s)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			fmt.Fprintf(b.progress, "round %d, %s: p99 %.2f ms, batch work %.2f cores\n", round+1, s.name, run[p99], run[batchCPU])
			for figure, value := range run {
				all[i][figure] = append(all[i][figure], value)
			}
		}
	}
	table := tabwriter.NewWriter(b.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SETUP\tP50 MS\tP99 MS\tRUN QUEUE MS\tBATCH CORES\tIDLE CORES")
	for i, s := range setups {
		fmt.Fprint(table, s.name)
		for _, values := range all[i] {
			fmt.Fprintf(table, "\t%.2f", meter.Median(values))
		}
		fmt.Fprintln(table)
	}
	alone, without := &all[0], &all[1]
	for i := 2; i < len(setups); i++ {
		fmt.Fprintf(table, "%s: %.0f %% of the increase of p99 remains, and batch work uses %.0f %% of the otherwise idle CPU\n", setups[i].name,
			100*(meter.Median(all[i][p99])-meter.Median(alone[p99]))/(meter.Median(without[p99])-meter.Median(alone[p99])),
			100*meter.Median(all[i][batchCPU])/meter.Median(alone[idleCPU]))
	}
	return table.Flush()
}

func (b *bench) measure(ctx context.Context, s setup) (run [figures]float64, err error) {
	if err := b.arrange(ctx, s); err != nil {
		return run, err
	}
	totals := func() (t [figures]float64) {
		var unused, other float64
		err = errors.Join(err, b.call(ctx, server, "times", 0, &unused, &t[queueDelay], &t[idleCPU]),
			b.call(ctx, batchA, "times", 0, &t[batchCPU]), b.call(ctx, batchB, "times", 0, &other))
		t[batchCPU] += other
		return t
	}
	var requests float64
	started, before := time.Now(), totals()
	err = errors.Join(err, b.call(ctx, generator, "load", b.seconds, &run[p50], &run[p99], &requests))
	after, seconds := totals(), time.Since(started).Seconds()
	return [figures]float64{
		p50: run[p50] * 1000, p99: run[p99] * 1000, queueDelay: (after[queueDelay] - before[queueDelay]) * 1000 / requests,
		batchCPU: (after[batchCPU] - before[batchCPU]) / seconds, idleCPU: (after[idleCPU] - before[idleCPU]) / seconds,
	}, err
}

// measureSpikes gives the service two busy threads for each CPU, and waits until the node reports throttled batch work.
func (b *bench) measureSpikes(ctx context.Context) error {
	var delays []float64
	for round := range b.rounds {
		// The setup without batch pods ends the throttling of the previous round.
		if err := errors.Join(b.arrange(ctx, setups[0]), b.arrange(ctx, setups[2])); err != nil {
			return err
		}
		time.Sleep(time.Second * time.Duration(round) / time.Duration(b.rounds)) // Spread the spikes over the guard's interval.
		started := time.Now()
		err := errors.Join(b.call(ctx, server, "burn", 2),
			b.await(ctx, 50*time.Millisecond, func(s *v1alpha1.ColocationState) bool { return len(s.Throttled) > 0 }))
		if err != nil {
			return err
		}
		delays = append(delays, time.Since(started).Seconds())
	}
	_, err := fmt.Fprintf(b.out, "from a load spike to reported throttling: median %.1f s, longest %.1f s\n",
		meter.Median(delays), slices.Max(delays))
	return err
}
