package core_test

import (
	"strings"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

func TestGPUsAreAwaitedOnlyByAGangThatTheirReleaseWouldHelp(t *testing.T) {
	for name, test := range map[string]struct {
		team, other queue.Spec
		waiter      workload
		isAwaited   bool
	}{
		"lacks the node":            {waiter: onePod("waiter", "other", 8, 0, "n0"), isAwaited: true},
		"lacks any node":            {waiter: onePod("waiter", "other", 8, 0), isAwaited: true},
		"lacks another node":        {waiter: onePod("waiter", "other", 8, 0, "n1")},
		"fits no node":              {waiter: onePod("waiter", "other", 9, 0)},
		"lacks the queue's quota":   {team: queue.Spec{Capability: gpusOf(4)}, waiter: onePod("waiter", "team", 2, 0), isAwaited: true},
		"lacks another queue's":     {other: queue.Spec{Capability: gpusOf(4)}, waiter: onePod("waiter", "other", 4, 0)},
		"is at the limit of a user": {team: queue.Spec{MaxPerUser: gpusOf(4)}, waiter: onePod("waiter", "team", 2, 0), isAwaited: true},
	} {
		c := &site{steady: newSteady(t.Fatalf)}
		c.nodes(2, 32, 8)
		test.team.Name, test.other.Name, test.team.IdleGPUTimeout = "team", "other", new(time.Hour)
		c.queues(test.team, test.other)
		holder := c.submit(onePod("holder", "team", 4, 0, "n0"))
		c.submit(onePod("neighbor", "other", 4, 0, "n1"))
		waiter := c.submit(test.waiter)
		c.want(1, 1, 0)
		want := core.HeldGPUs{Whole: 4, AreAwaited: test.isAwaited, WouldSuffice: test.isAwaited, Idle: queue.IdleGPUs{Timeout: time.Hour}}
		want.WouldStartAtOnce = test.isAwaited
		if got := core.GPUsOf(c.Machine, holder.id()); got != want {
			t.Errorf("a gang that %s: got %+v, want %+v", name, got, want)
		}
		got := core.DescribeOutlook(c.Machine, waiter.id(), core.Estimate{})
		if test.isAwaited && len(got) != 1 || name == "lacks another node" && len(got) > 0 {
			t.Errorf("a gang that %s is told %q", name, got)
		}
	}
}

func TestIdleGPUsSufficeOnlyIfTheWaitingGangCouldStart(t *testing.T) {
	for _, runtime := range []time.Duration{0, time.Hour} {
		c := &site{steady: newSteady(t.Fatalf)}
		c.nodes(1, 32, 8)
		c.queues(queue.Spec{Name: "team"})
		first, second := c.submit(onePod("first", "team", 2, 0)), c.submit(onePod("second", "team", 2, runtime))
		c.submit(onePod("waiter", "team", 8, 0))
		alone, together := core.GPUsOf(c.Machine, first.id()), core.GPUsOf(c.Machine, first.id(), second.id())
		if !alone.AreAwaited || alone.WouldSuffice != (runtime > 0) || alone.WouldStartAtOnce || !together.WouldStartAtOnce {
			t.Errorf("beside a gang with the runtime %s: got %+v alone and %+v together", runtime, alone, together)
		}
	}
}

func TestGPUsAreNotAwaitedIfTerminatingPodsFreeEnough(t *testing.T) {
	c := &site{steady: newSteady(t.Fatalf)}
	c.nodes(1, 32, 8)
	c.queues(queue.Spec{Name: "team"})
	first := c.submit(onePod("first", "team", 4, 0))
	second := c.submit(onePod("second", "team", 4, 0))
	c.submit(onePod("waiter", "team", 4, 0))
	before := core.GPUsOf(c.Machine, second.id())
	first.replicas = 0
	c.Terminate("first-001")
	c.settle()
	if after := core.GPUsOf(c.Machine, second.id()); !before.WouldSuffice || after.AreAwaited {
		t.Errorf("got %+v, and then %+v\n%s", before, after, c.describe())
	}
}

func TestAWaitingGangIsToldOfAnAnnouncedRelease(t *testing.T) {
	c := &site{steady: newSteady(t.Fatalf)}
	c.nodes(1, 32, 8)
	c.queues(queue.Spec{Name: "team", IdleGPUTimeout: new(time.Hour)})
	c.submit(onePod("busy", "team", 4, 0))
	idle, waiter := c.submit(onePod("idle", "team", 4, 0)), c.submit(onePod("waiter", "team", 4, 0))
	c.want(1, 1, 0)
	for deadline, isNamed := range map[time.Time]bool{c.Now.Add(time.Minute): true, {}: false, c.Now.AddDate(1, 0, 0): false} {
		for id, mem := range c.Members {
			if mem.Gang == idle.id() {
				mem.IdleDeadline = deadline
				c.SendPod(id)
			}
		}
		got := core.DescribeOutlook(c.Machine, waiter.id(), core.Estimate{})
		if len(got) != 1 || strings.Contains(got[0], gang.ExactClock(deadline)) != isNamed {
			t.Errorf("with the deadline %s, got %q", deadline, got)
		}
	}
}
