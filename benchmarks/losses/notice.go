package losses

import (
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"muster.sh/muster/benchmarks/simulation"
)

const (
	minSaveTime, maxSaveTime = 30 * time.Second, 300 * time.Second
	// noticePeriod is long enough for every checkpoint.
	noticePeriod = 6 * time.Minute
	// goalPercent is the highest acceptable loss with a notice, relative to the loss without a notice.
	goalPercent = 25
)

// checkpointing describes when training gangs write checkpoints.
type checkpointing struct {
	name     string
	notice   time.Duration
	periodic bool
}

// simulate runs [Training] with checkpoints that take time.
func (c checkpointing) simulate(seed uint64) Outcome {
	random := rand.New(rand.NewPCG(seed, 1)) //nolint:gosec // equal seeds must give equal days
	return playTraining(simulation.Options(), seed, c.notice, func(j *simulation.Job) {
		j.SaveTime = minSaveTime + time.Duration(random.Int64N(int64(maxSaveTime-minSaveTime)))
		if !c.periodic {
			j.Saves = 0
		}
	})
}

// reportNotices writes a tab-separated table that compares the losses with and without a notice.
func reportNotices(w io.Writer, days int) {
	fmt.Fprintf(w, "\nGPU-hours lost. The goal with a notice is at most %d%% of the first row.\n", goalPercent)
	fmt.Fprintln(w, "checkpoints\trepeated\ton notice\tperiodic\tto preemption\ttotal\tevicted gangs\twait of the highest\tadded wait\t")
	var base Outcome
	for _, c := range []checkpointing{
		{"periodic", 0, true}, {"periodic and on notice", noticePeriod, true}, {"only on notice", noticePeriod, false},
	} {
		o := mean(days, c.simulate)
		if c.notice == 0 {
			base = o
		}
		compare := func(loss, without time.Duration) string {
			switch percent := 100 * loss.Hours() / without.Hours(); {
			case c.notice == 0:
				return fmt.Sprintf("%.1f", loss.Hours())
			case percent <= goalPercent:
				return fmt.Sprintf("%.1f (%.0f%%, met)", loss.Hours(), percent)
			default:
				return fmt.Sprintf("%.1f (%.0f%%, missed)", loss.Hours(), percent)
			}
		}
		fmt.Fprintf(w, "%s\t%.1f\t%.1f\t%.1f\t%s\t%s\t%d\t%s\t%s\t\n", c.name, o.Lost.Hours(), o.NoticeSaves.Hours(), o.PeriodicSaves.Hours(),
			compare(o.Lost+o.NoticeSaves, base.Lost), compare(o.Lost+o.NoticeSaves+o.PeriodicSaves, base.Lost+base.PeriodicSaves),
			o.Evicted, o.Wait.Round(time.Second), (o.Wait - base.Wait).Round(time.Second))
	}
}
