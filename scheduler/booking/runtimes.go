package booking

import (
	"cmp"
	"hash/fnv"
	"slices"
	"sort"
	"time"
)

// MinBasis is the number of ended gangs from which a History predicts the runtime of a gang that declares none.
const MinBasis = 5

// Runtimes draws random runtimes that resemble a History.
type Runtimes struct {
	history *History
	// all holds the runtimes of the ended gangs and the ages of the running gangs, sorted. Without the running gangs, long runs
	// would be too rare, because they end last.
	all []observation
}

type observation struct {
	ran   time.Duration
	ended bool
}

// Runtimes returns the source of runtimes for a cluster with the given running gangs.
func (h *History) Runtimes(running []Run, now time.Time) *Runtimes {
	d := &Runtimes{history: h}
	for _, took := range h.took {
		d.all = append(d.all, observation{took, true})
	}
	// A sample of the running gangs is enough, because the history is a sample too.
	for i := range running {
		if r := &running[i]; !r.Launched.IsZero() && i%(len(running)/maxTook+1) == 0 {
			d.all = append(d.all, observation{ran: now.Sub(r.Launched)})
		}
	}
	slices.SortStableFunc(d.all, func(a, b observation) int { return cmp.Compare(a.ran, b.ran) })
	return d
}

// CanPredict reports whether there is a basis for the end of a run, or the run is known to have none.
func (d *Runtimes) CanPredict(r *Run, now time.Time) bool {
	return r.RunsForever || len(d.history.took) >= MinBasis || r.bound() > r.age(now)
}

// DrawEnd returns a possible end of a run after now, or the zero time if it has none or CanPredict is false. The result depends only on
// the arguments.
func (d *Runtimes) DrawEnd(r *Run, now time.Time, sample uint64) time.Time {
	if r.RunsForever || !d.CanPredict(r, now) {
		return time.Time{}
	}
	ran := r.age(now)
	took := d.draw(r, ran, newDice(r, sample))
	if r.TimeLimit > 0 {
		took = min(took, Startup+r.TimeLimit)
	}
	return now.Add(max(took-ran, time.Millisecond))
}

// draw returns a runtime above ran. A declared runtime is scaled by the part that an earlier gang of the same namespace used, so
// that one tenant's failing jobs do not shorten the jobs of others. Otherwise each class is used with a probability that grows with
// its number of longer runs.
func (d *Runtimes) draw(r *Run, ran time.Duration, dice *dice) time.Duration {
	h := d.history
	if r.Declared > 0 {
		scaled := slices.Repeat([]time.Duration{r.Declared}, MinBasis) // A few short runs prove little.
		_, namespace, _ := r.Gang.Split()
		for _, used := range h.used[namespace] {
			scaled = append(scaled, time.Duration(min(float64(used)*float64(r.Declared), float64(longestRun))))
		}
		if took, found := dice.pickLonger(scaled, ran, 0); found {
			return took
		}
	}
	if len(h.took) < MinBasis {
		return r.bound()
	}
	for _, c := range r.Classes {
		if runs := h.runs[c]; runs != nil {
			if took, found := dice.pickLonger(runs.took, ran, doubts); found {
				return took
			}
		}
	}
	// A running gang stands for the runs that are longer than its age (Efron's redistribution to the right).
	for {
		longer := d.all[sort.Search(len(d.all), func(i int) bool { return d.all[i].ran > ran }):]
		i := dice.below(len(longer) + 1)
		switch {
		case i < len(longer) && longer[i].ended:
			return longer[i].ran
		case i < len(longer):
			ran = longer[i].ran
		case len(longer) > 0:
			ran = longer[len(longer)-1].ran
		default: // A gang that outlasts all others needs up to its age once more.
			return min(ran+time.Duration(float64(ran)*float64(1+dice.below(100))/100), longestRun)
		}
	}
}

const (
	// doubts is the number of imaginary runs in each class that refer to the next class.
	doubts = 2
	// longestRun keeps sums of runtimes from overflowing.
	longestRun = 10 * 365 * 24 * time.Hour
)

func (r *Run) age(now time.Time) time.Duration {
	if r.Launched.IsZero() {
		return 0
	}
	return now.Sub(r.Launched)
}

// bound returns the time that a run is expected to need at most, or zero.
func (r *Run) bound() time.Duration {
	if limit := cmp.Or(r.Runtime, r.TimeLimit); limit > 0 {
		return Startup + limit
	}
	return 0
}

// dice is the generator SplitMix64. Its seed depends on the gang, so that an estimate does not jump when other gangs change.
type dice uint64

func newDice(r *Run, sample uint64) *dice {
	h := fnv.New64a()
	h.Write([]byte(r.Gang))
	return new(dice(h.Sum64() + sample<<32))
}

func (d *dice) below(n int) int {
	*d += 0x9e3779b97f4a7c15
	x := uint64(*d)
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return int((x ^ x>>31) % uint64(n))
}

// pickLonger picks one of the runtimes that exceed ran, or one of a number of blanks.
func (d *dice) pickLonger(took []time.Duration, ran time.Duration, blanks int) (time.Duration, bool) {
	_, longer := residual(took, ran)
	i := d.below(max(longer+blanks, 1))
	for _, t := range took {
		if t > ran {
			if i--; i < 0 {
				return t, true
			}
		}
	}
	return 0, false
}
