package explain

import (
	"testing"
	"time"
)

func TestABusySchedulerPausesLongerBetweenSimulations(t *testing.T) {
	for changesPerSecond, want := range map[uint64]uint64{0: 5, 100: 5, 101: 41} {
		began := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
		e, seconds := &Estimates{allowance: allowance{left: -time.Second, at: began}}, uint64(1)
		for !e.refill(began.Add(time.Duration(seconds)*time.Second), seconds*changesPerSecond) {
			seconds++
		}
		if seconds != want {
			t.Errorf("with %d changes per second, a simulation of a second is repeated after %d s, want %d", changesPerSecond, seconds, want)
		}
	}
}
