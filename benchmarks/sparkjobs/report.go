package sparkjobs

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"muster.sh/muster/benchmarks/meter"
)

// outcome holds the rounds of one stack in one scenario.
type outcome struct {
	stack string
	// rounds holds the figures of each round that finished. timedOut counts the rounds that exceeded the time limit.
	rounds   [][]figure
	timedOut int
}

// cell formats the median of figure i, and its range if several rounds finished.
func (o outcome) cell(i int) string {
	values := column(o.rounds, i)
	switch len(values) {
	case 0:
		return "-"
	case 1:
		return fmt.Sprintf("%.2f", values[0].Seconds())
	}
	return fmt.Sprintf("%.2f (%.2f to %.2f)", meter.Median(values).Seconds(), slices.Min(values).Seconds(), slices.Max(values).Seconds())
}

// writeReport prints the table of a scenario, with one column for each stack.
func writeReport(out io.Writer, sc scenario, outcomes []outcome) error {
	fmt.Fprintf(out, "\n%s: %s\n\n", sc.name, sc.about)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	row := func(name string, cell func(outcome) string) {
		fmt.Fprint(table, name)
		for _, o := range outcomes {
			fmt.Fprint(table, "\t", cell(o))
		}
		fmt.Fprintln(table)
	}
	row("SECONDS", func(o outcome) string { return o.stack })
	if i := slices.IndexFunc(outcomes, func(o outcome) bool { return len(o.rounds) > 0 }); i >= 0 {
		for j, f := range outcomes[i].rounds[0] {
			row(f.name, func(o outcome) string { return o.cell(j) })
		}
	}
	row("rounds that exceeded the time limit", func(o outcome) string { return fmt.Sprintf("%d of %d", o.timedOut, o.timedOut+len(o.rounds)) })
	return table.Flush()
}
