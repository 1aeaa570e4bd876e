package core_test

import (
	"fmt"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/estimate"
)

// minSteps is the minimum number of events in each history.
const minSteps = 200

// TestHistories runs random histories, checks every invariant after every event, and then ends all workloads.
func TestHistories(t *testing.T) {
	seen, passed, booked := map[string]int{}, 0, 0
	rapid.Check(t, func(rt *rapid.T) {
		h := newHistory(rt)
		h.before = h.Machine.Snap()
		for i := range rapid.IntRange(1, 4).Draw(rt, "nodes") {
			h.Node(fmt.Sprintf("n%d", i), int64(h.number("cores", 2, 6)), 16)
		}
		h.SetHours(map[string]float64{"a": 100}) // For restarts and replays. The guarantees' properties have real policies and windows.
		h.SetWindows()
		h.SendNodes()
		h.DeliverAll()
		h.Step(core.Synced{})
		for h.steps < minSteps {
			h.act()
		}
		if s := core.EstimateInput(h.Machine, h.Now); s != nil && h.steps%4 == 0 { // The replay shows that an estimate changes nothing.
			estimate.Simulate(s)
		}
		h.windDown()
		h.checkReplay()
		passed, booked = passed+h.passed, booked+h.booked
		for kind, n := range h.Seen {
			seen[kind] += n
		}
	})
	for _, e := range core.Kinds() {
		kind := reflect.TypeOf(e).Name()
		if seen[kind] == 0 && enough() {
			t.Errorf("no event of kind %s has occurred", kind)
		}
	}
	if enough() && (passed == 0 || booked == 0) {
		t.Errorf("%d gangs have passed others, and in %d steps one was booked", passed, booked)
	}
	t.Log(seen, "passed:", passed, "steps with a booking:", booked)
}
