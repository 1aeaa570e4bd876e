package badnodes

import (
	"testing"
	"time"
)

func TestQuarantineFindsOnlyBadNodesAndSavesJobs(t *testing.T) {
	s := Scenario{Nodes: 60, Bad: 2, Load: 0.9, Duration: 8 * time.Hour, Seed: 1}
	var off, on Outcome
	off.Simulate(s, Off)
	on.Simulate(s, ExactProbe)
	if on.Jobs != off.Jobs || on.Failed >= off.Failed/2 || on.BadQuarantines == 0 || on.HealthyQuarantines > 0 {
		t.Errorf("got %+v with quarantine, and %+v without", on, off)
	}
}
