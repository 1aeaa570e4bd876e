package guard

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"muster.sh/muster/api/v1alpha1"
)

// node has 10 CPUs and 100 bytes of memory, a service, a batch pod and two pods on lent capacity.
type node struct {
	*Guard
	Sample
}

func newNode() *node {
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	batch := func(name types.UID, lent bool, age time.Duration) Pod {
		return Pod{UID: name, Class: v1alpha1.ClassBatch, Lent: lent, Created: start.Add(-age), Request: Amount{2, 10}, Use: Amount{2, 8}}
	}
	return &node{New(Options{Pressure: 0.1, EvictAfter: 30 * time.Second, Margin: 0.2, HalfLife: time.Minute}), Sample{
		Time: start, Interval: time.Second, Allocatable: Amount{10, 100}, Utilization: 0.9, Pods: []Pod{
			{UID: "shop", Class: v1alpha1.ClassLatencySensitive, Request: Amount{5, 50}, Use: Amount{1, 10}},
			batch("job", false, 0), batch("old", true, time.Hour), batch("new", true, time.Minute),
		},
	}}
}

func (n *node) after(seconds int) (d Decision) {
	for range seconds {
		n.Time = n.Time.Add(time.Second)
		d = n.Step(n.Sample)
	}
	return d
}

func evicted(d Decision) string { return fmt.Sprint(slices.Sorted(maps.Keys(d.Evictions))) }

func TestLentCapacityGrowsSlowlyAndShrinksAtOnce(t *testing.T) {
	n := newNode()
	require := func(d Decision, want Amount) {
		t.Helper()
		if math.Abs(d.Lendable.CPU-want.CPU)+math.Abs(d.Lendable.Memory-want.Memory) > 0.01 {
			t.Errorf("got %v, want %v", d.Lendable, want)
		}
	}
	require(n.after(1), Amount{})
	require(n.after(60), Amount{1.5, 15})
	require(n.after(1000), Amount{3, 30})
	n.Pods[0].Use.Memory = 20
	require(n.after(1), Amount{3, 20})
	n.Pods[1].Use.Memory = 50 // Another pod takes the memory that the service leaves.
	require(n.after(1), Amount{3, 10})
}

func TestPressureThrottlesBeforeItEvicts(t *testing.T) {
	n := newNode()
	n.Pods[0].Stalled, n.Utilization = Amount{0.5, 0.5}, 0.3
	if d := n.after(100); len(d.CPU)+len(d.Memory)+len(d.Evictions) > 0 {
		t.Fatalf("the service's own pressure on an idle node causes %+v", d)
	}
	n.Utilization = 1
	n.Pods = append(n.Pods, Pod{UID: "idle", Lent: true, Created: n.Time})
	for _, step := range []struct {
		seconds int
		cores   float64
		evicted string
	}{{1, 1, "[]"}, {1, 0.5, "[]"}, {28, minCPU, "[]"}, {1, minCPU, "[new]"}, {4, minCPU, "[new]"}, {1, minCPU, "[new old]"}} {
		if d := n.after(step.seconds); d.CPU["job"] != step.cores || evicted(d) != step.evicted {
			t.Fatalf("got %+v, want %+v", d, step)
		}
	}
}

func TestANodeThatRunsOutOfMemoryEvictsOnlyEnough(t *testing.T) {
	n := newNode()
	n.Pods[0].Use.Memory, n.Pods[0].Stalled.Memory = 60, 0.5
	n.after(1)
	n.Pods[2].Use.Memory = 20
	if d := n.after(1); evicted(d) != "[old]" || d.Memory["old"] != 8 || d.Memory["job"] != 10 {
		t.Errorf("got %+v", d)
	}
	if n.Pods[2].Terminating = true; evicted(n.after(10)) != "[]" {
		t.Error("a second pod is evicted while the first pod exits")
	}
}

func TestAnyHistoryAffectsOnlyBatchPodsAndEnds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := newNode()
		draw := func(most float64) float64 { return rapid.Float64Range(0, most).Draw(t, "amount") }
		for range 10 {
			for i := range n.Pods {
				n.Pods[i].Use, n.Pods[i].Stalled = Amount{draw(5), draw(50)}, Amount{draw(1), draw(1)}
			}
			d := n.after(rapid.IntRange(1, 40).Draw(t, "seconds"))
			if d.Evictions["shop"]+d.Evictions["job"] != "" || d.CPU["shop"]+d.Memory["shop"] != 0 || len(d.CPU) > 0 && d.CPU["job"] < minCPU ||
				d.Lendable.CPU > 4 || d.Lendable.Memory > max(40-n.Pods[0].Use.Memory, 0) || len(d.Evictions) > 0 && d.Lendable != (Amount{}) {
				t.Fatalf("got %+v", d)
			}
		}
		n.Pods = newNode().Pods
		if d := n.after(25); len(d.CPU)+len(d.Memory)+len(d.Evictions) > 0 {
			t.Fatalf("a calm node has %+v", d)
		}
	})
}
