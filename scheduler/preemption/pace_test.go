package preemption_test

import (
	"testing"
	"time"

	"muster.sh/muster/scheduler/preemption"
)

func TestRestartsCannotMakeSearchesContinuous(t *testing.T) {
	var pace preemption.Pace
	start, limits, searches := time.Unix(1e9, 0), &preemption.Limits{After: time.Second}, 0
	for now := start; now.Sub(start) < time.Minute; now = now.Add(time.Millisecond) {
		if pace.IsDue(now, start, time.Millisecond, limits) {
			searches++
			pace.NoteVain(now, time.Time{}, limits)
			pace.Restart(now, time.Second)
		}
	}
	if searches < 60 || searches > 120 {
		t.Errorf("got %d searches in a minute, want one or two in each second", searches)
	}
}
