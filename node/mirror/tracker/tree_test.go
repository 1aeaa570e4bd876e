package tracker

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestALayerRarelyCrossesRacksAndTheTreeStaysShallow(t *testing.T) {
	members, parents, racks := tree{}, map[string]string{}, map[string]string{}
	crossings, deepest := 0, 0
	for i := range 200 {
		address := fmt.Sprint(i)
		racks[address] = fmt.Sprint(i % 4)
		parent := members.update(&Report{Address: address, State: NeedsParent}, racks[address], time.Time{})
		if (parent == "") != (i == 0) {
			t.Fatalf("node %d has the parent %q", i, parent)
		}
		if parents[address] = parent; parent != "" && racks[parent] != racks[address] {
			crossings++
		}
		depth := 0
		for ; parent != ""; parent = parents[parent] {
			depth++
		}
		deepest = max(deepest, depth)
	}
	// A rack needs a second entry only while other racks occupy all of its slots.
	if crossings >= 2*4 || deepest > 9 {
		t.Errorf("the layer crosses racks %d times, and the tree has the depth %d", crossings, deepest)
	}
}

// The model keeps the parents that nodes were given, also after the tracker has forgotten them.
func TestNodesNeverWaitForEachOther(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		members, parents := tree{}, map[string]string{}
		node := rapid.StringMatching(`[a-h]`)
		t.Repeat(map[string]func(*rapid.T){"report": func(t *rapid.T) {
			r := &Report{
				Address: node.Draw(t, "node"),
				State:   rapid.SampledFrom([]State{NeedsParent, NeedsParent, NeedsParent, UsesRegistry, Complete, Left}).Draw(t, "state"),
			}
			if rapid.Bool().Draw(t, "blames its parent") {
				r.Failed = parents[r.Address]
			}
			parent := members.update(r, rapid.StringMatching(`[12]`).Draw(t, "rack"), time.Time{})
			if parents[r.Address] = parent; parent != "" && (parent == r.Failed || len(members[parent].children) > fanout) {
				t.Fatalf("%+v got the parent %+v", r, members[parent])
			}
			for ; parent != ""; parent = parents[parent] {
				if parent == r.Address {
					t.Fatalf("%s waits for itself: %v", r.Address, parents)
				}
			}
		}})
	})
}

func TestTheTrackerForgetsSurplusHoldersAndOldLayers(t *testing.T) {
	tracker, now := New(func(node string) string { return node }), time.Now()
	for i := range 100 {
		tracker.update(&Report{Key: "a", Node: fmt.Sprint(i % 2), Address: fmt.Sprint(i), State: Complete}, now)
	}
	tracker.update(&Report{Key: "b", Address: "0", State: Complete}, now.Add(time.Hour))
	if got := len(tracker.trees["a"]); got != 2*holdersPerRack {
		t.Errorf("two racks have %d holders", got)
	}
	tracker.update(&Report{Key: "c", Address: "0", State: Complete}, now.Add(2*memberLifetime))
	if len(tracker.trees) != 1 {
		t.Errorf("got the trees %v", tracker.trees)
	}
}
