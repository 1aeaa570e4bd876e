package core_test

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// TestHistoriesOfGPUShares runs random histories in which pods share GPUs of two sizes, and queues have fractional limits.
func TestHistoriesOfGPUShares(t *testing.T) {
	staged{
		limits: func(h *history) {
			h.tenants, h.gpuShares = true, true
			h.Options.Reclaim = preemption.Limits{MaxPods: 8, MaxTries: 100, After: 2 * time.Second, Cooldown: 20 * time.Second, Timeout: time.Minute, AtOnce: 2}
		},
		scene: (*history).fillGPUs, soonest: 1, latest: 20, steps: 120,
	}.check(t)
}

func (h *history) fillGPUs() {
	for i := range 3 {
		h.SetNode(h.Nodes[fmt.Sprintf("n%d", i)])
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
		s := h.withSomeGPUs(gangtest.Shape(1, 1))
		for range g.MinMember + h.number("elastic", 0, 1) {
			h.Pod(g.ID, "", h.name("pod"), s)
		}
		h.arrive()
		h.Now = h.Now.Add(time.Second)
	}
}

func (h *history) withSomeGPUs(s gang.Shape) gang.Shape {
	if h.chance("a whole GPU", 3) {
		s.Request = s.Request.With(resource.GPU, resource.WholeGPU)
		return s
	}
	return withShares(s, h.number("shared GPUs", 1, 2), rapid.SampledFrom([]int64{24, 16, 10, 30, 50}).Draw(h.t, "share"))
}
