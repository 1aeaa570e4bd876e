package core_test

import (
	"testing"

	"muster.sh/muster/scheduler/gang"
)

func TestAGangIsBookedOnANodeOutsideTheSample(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(200, 1, 0)
	pinned := one
	pinned.Affinity = []gang.Term{{{Key: "metadata.name", Operator: gang.In, Values: []string{"n99"}, Field: true}}} // The last node by name.
	for _, name := range []string{"first", "second"} {
		s.submit(workload{name: name, minimum: 1, replicas: 1, shape: pinned})
	}
	s.want(1, 0)
	if _, start, booked := s.Machine.FirstBooked(); !booked || start.Nodes != 1 {
		t.Errorf("the booking is %+v, want one node\n%s", start, s.describe())
	}
}
