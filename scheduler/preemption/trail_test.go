package preemption

import (
	"testing"

	"muster.sh/muster/scheduler/queue"
)

func TestAReclaimThatWasWastedTwiceIsNotRepeated(t *testing.T) {
	var trail Trail
	for attempt, want := range []bool{false, true} {
		trail.Add("claimant", "victim", queue.Grievance{})
		if len(trail.Protected("claimant", queue.Grievance{})) > 0 {
			t.Errorf("attempt %d protects its victim before it has failed", attempt)
		}
		trail.NoteWasted("claimant")
		if got := trail.Protected("claimant", queue.Grievance{})["victim"]; got != want {
			t.Errorf("after attempt %d, protected is %t", attempt, got)
		}
	}
}
