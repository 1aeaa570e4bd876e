package trial

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/audit"
)

// Replay holds the results of a Trace scenario.
type Replay struct {
	// All covers all gangs, and Large covers the gangs that need several nodes.
	All   Waits `json:"all"`
	Large Waits `json:"large"`
	// Finished counts the gangs that completed.
	Finished int `json:"finished"`
	// Utilisation is the fraction of all GPUs that pods used until the last gang arrived.
	Utilisation float64 `json:"utilisation"`
	// Makespan is the end time of the last gang that ended, in seconds.
	Makespan float64 `json:"makespan"`
}

// SmallMean returns the mean wait of the gangs that fit on one node, or 0 if there are none.
func (r *Replay) SmallMean() float64 {
	small := r.All.Gangs - r.Large.Gangs
	if small == 0 {
		return 0
	}
	return max(r.All.Mean*float64(r.All.Gangs)-r.Large.Mean*float64(r.Large.Gangs), 0) / float64(small)
}

// Waits summarizes the time from the creation of a gang's last pod until all its pods were bound, in seconds. A gang
// that never started counts as waiting until the end of the run.
type Waits struct {
	Gangs   int     `json:"gangs"`
	Started int     `json:"started"`
	Mean    float64 `json:"mean"`
	Distribution
}

// judgeReplay computes the results of a Trace scenario.
func (m *measured) judgeReplay(tl *audit.Timeline, gangs []audit.Gang) {
	arrivals := map[string]scenario.Arrival{}
	var last time.Duration
	for _, a := range m.Scenario.Arrivals() {
		arrivals[a.Name] = a
		last = max(last, a.At)
	}
	r := &Replay{Utilisation: audit.Utilisation(tl, scenario.GPU, audit.Span{From: m.began, Until: m.began.Add(last)})}
	var all, large []audit.GangTimes
	for _, t := range audit.Times(gangs) {
		if len(t.Gang.Members) == t.Gang.Min && !slices.ContainsFunc(t.Gang.Members, hasNotSucceeded) {
			r.Finished++
		}
		if !t.Ended.IsZero() {
			r.Makespan = max(r.Makespan, t.Ended.Sub(m.began).Seconds())
		}
		all = append(all, t)
		if arrivals[t.Gang.Name].Large() {
			large = append(large, t)
		}
	}
	r.All, r.Large = waits(all, tl.End), waits(large, tl.End)
	m.result.Replay = r
}

// waits returns the wait times of gangs in a run that ended at end.
func waits(gangs []audit.GangTimes, end time.Time) Waits {
	w := Waits{Gangs: len(gangs)}
	var seconds []float64
	sum := 0.0
	for _, t := range gangs {
		if t.Whole.IsZero() {
			continue // the run ended before all pods of the gang existed
		}
		until := end
		if !t.MinBound.IsZero() {
			w.Started++
			until = t.MinBound
		}
		wait := max(until.Sub(t.Whole), 0).Seconds()
		seconds, sum = append(seconds, wait), sum+wait
	}
	if len(seconds) > 0 {
		slices.Sort(seconds)
		w.Mean, w.Distribution = sum/float64(len(seconds)), distribution(seconds)
	}
	return w
}

// writeHistory writes the gangs that have ended as a CSV file, which "muster-bench evaluate" can replay.
func (m *measured) writeHistory(gangs []audit.Gang) error {
	arrivals := map[string]scenario.Arrival{}
	for _, a := range m.Scenario.Arrivals() {
		arrivals[a.Name] = a
	}
	text := []byte("submit,start,end,pods,gpus,time_limit\n")
	format := func(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
	for _, t := range audit.Times(gangs) {
		if a := arrivals[t.Gang.Name]; !t.MinBound.IsZero() && !t.Ended.IsZero() {
			text = fmt.Appendf(text, "%s,%s,%s,%d,%d,%g\n", format(t.Whole), format(t.MinBound), format(t.Ended),
				a.Size, a.Size*a.GPUs, a.Says.Seconds())
		}
	}
	if err := os.MkdirAll(m.Logs, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(m.Logs, m.Name()+".csv"), text, 0o600)
}
