package simulation_test

import (
	"testing"
	"time"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/scheduler/core"
)

func TestOnlyAnOverrunCountsAsAMissedPromise(t *testing.T) {
	for runs, missed := range map[time.Duration]int{time.Hour: 0, 2 * time.Hour: 1} {
		options := simulation.Options()
		options.Reclaim.MaxPods = 0
		s, used := simulation.New(1, options, time.Second), time.Duration(0)
		s.Tell(core.Synced{})
		s.Submit(&simulation.Job{Queue: "default", Pods: 1, GPUs: 4, Runs: runs, Declares: time.Hour})
		s.Submit(&simulation.Job{Queue: "default", Pods: 2, GPUs: 4, Runs: time.Hour})
		s.RunUntil(simulation.Epoch.Add(5*time.Hour), func(d time.Duration) { used += d * time.Duration(s.Used["default"]) })
		if b := s.Bookings; b.Booked != 1 || b.Promised != 1 || b.Missed != missed {
			t.Errorf("after a run of %s: got %+v, want one promise and %d missed", runs, b, missed)
		}
		if want := 4*runs + 8*time.Hour; used != want || s.Lost != 0 {
			t.Errorf("got a GPU time of %s with %s lost, want %s with none lost", used, s.Lost, want)
		}
	}
}
