package core_test

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// TestHistoriesOfFlavors runs random histories in which nodes have flavors, gangs list flavors, and queues have quotas
// for flavors.
func TestHistoriesOfFlavors(t *testing.T) {
	staged{
		limits: func(h *history) {
			h.tenants, h.flavors = true, true
			h.Options.Reclaim = preemption.Limits{MaxPods: 8, MaxTries: 100, After: 2 * time.Second, Cooldown: 20 * time.Second, Timeout: time.Minute, AtOnce: 2}
		},
		scene: (*history).fillFlavors, soonest: 1, latest: 20, steps: 120,
	}.check(t)
}

func (h *history) fillFlavors() {
	for i := range 3 {
		n := h.Nodes[fmt.Sprintf("n%d", i)]
		n.Allocatable = n.Allocatable.With(gpu, 2)
		h.SetNode(n)
	}
	for _, s := range []queue.Spec{{Name: "a"}, {Name: "b"}, {Name: "c", Parent: "b"}} {
		s.Backfill = h.chance("backfill", 1)
		h.SetQueue(s)
	}
	h.arrive()
	for range h.number("gangs", 3, 5) {
		g := gangtest.Group(h.name("group"), h.number("minimum", 1, 2))
		g.Created, g.Queue = h.Now, rapid.SampledFrom([]string{"a", "c"}).Draw(h.t, "queue")
		h.Declare(g)
		for range g.MinMember + h.number("elastic", 0, 1) {
			h.Pod(g.ID, "", h.name("pod"), withGPUs(1, 1))
		}
		h.arrive()
		h.Now = h.Now.Add(time.Second)
	}
}

// SetNode also gives the node a random flavor or shared GPUs, in histories with these features.
func (h *history) SetNode(n cluster.Node) {
	if h.flavors {
		n.Flavor = rapid.SampledFrom([]string{"x", "y", ""}).Draw(h.t, "flavor")
		n.GPUModel = rapid.SampledFrom([]string{"m", "", "n"}).Draw(h.t, "model")
		if n.Counted = nil; n.Flavor == "y" {
			n.Counted = []string{resource.CPU}
		}
	}
	if index := int64(n.Name[1] - '0'); h.gpuShares {
		n = withSharedGPUs(n, int64(3-h.number("shared GPUs", 1, 2)), 40+index%2*40)
	}
	h.World.SetNode(n)
}

// Declare also gives the gang random lists of flavors, in histories with flavors.
func (h *history) Declare(g gang.Gang) {
	if h.flavors {
		g.Flavors = rapid.SampledFrom([][]string{nil, {"y", "x"}, {"x", "y"}, {"x"}, {"z", "y"}}).Draw(h.t, "flavors")
		g.ElasticFlavors = rapid.SampledFrom([][]string{nil, {"y"}}).Draw(h.t, "elastic flavors")
	}
	h.World.Declare(g)
}

// SetQueue also gives the queue random quotas for flavors or GPUs and a notice period, in histories with these features.
func (h *history) SetQueue(s queue.Spec) {
	if h.flavors {
		limits := map[string]int64{}
		for _, a := range []resource.Amount{{Name: gpu + "@x", Value: 1}, {Name: gpu + "@y", Value: 1}, {Name: "cpu@y", Value: 1000}} {
			if h.chance("limits "+a.Name, 1) {
				limits[a.Name] = a.Value * int64(3-h.number("limit", 0, 3))
			}
		}
		s.Capability = append(s.Capability, queue.LimitsOf(limits)...)
		if h.chance("deserves a flavor", 2) {
			s.Deserved = append(s.Deserved, resource.Amount{Name: gpu + "@x", Value: 1})
		}
		if h.chance("is guaranteed a flavor", 4) {
			s.Guarantee = s.Guarantee.With(gpu+"@y", 1)
		}
	}
	if h.gpuShares && h.chance("limits GPUs", 1) {
		s.Capability = append(s.Capability, resource.Amount{Name: resource.GPU, Value: int64(6-h.number("halves", 0, 5)) * 500})
	}
	if h.notices && !h.chance("no notice", 4) {
		period := time.Duration(h.number("notice", 1, 10)) * 30 * time.Second
		s.Notice = &period
	}
	h.World.SetQueue(s)
}
