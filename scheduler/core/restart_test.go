package core_test

import (
	"cmp"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// No job ends or arrives, and no notice expires. A new leader may give further notices, because it has forgotten past reclaims.
func TestGuaranteeAcrossARestart(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newSite(rt).withFlavorShares()
		for range c.number("jobs", 3, 8) {
			c.create(c.anyJob(time.Duration(c.number("days", 1, 3))*24*time.Hour), 1)
		}
		c.settle()
		c.create(c.anyJob(24*time.Hour), 1)
		c.run(2 * time.Minute)
		before, booked, preempted, observe := c.describe(), c.bookedStarts(), len(c.evictions)+c.notices, c.Observe
		started := false // A preemptor that starts elsewhere spares its victims.
		c.Observe = func(e core.Stamped, out []core.Decision) {
			observe(e, out)
			for _, d := range out {
				_, starts := d.(core.Release)
				started = started || starts
				if set, is := d.(core.SetNotice); is && set.Notice.IsZero() && !started {
					c.fail("the notice of %s is withdrawn\nbefore:\n%safter:\n%s", set.Pod, before, c.describe())
				}
			}
		}
		c.Restart()
		for _, pause := range []time.Duration{0, time.Minute} {
			if c.run(pause); len(c.evictions)+c.notices > preempted {
				return
			}
			for _, id := range slices.Sorted(maps.Keys(booked)) {
				r, _ := c.Machine.Record(id)
				if r.Start != nil && (r.Start.Nodes == 0 || cmp.Or(r.Start.At, r.Start.Estimate).After(booked[id].Add(time.Minute))) {
					c.fail("%s lost its start at %s after %s\nbefore:\n%safter:\n%s", id, booked[id], pause, before, c.describe())
				}
			}
		}
	})
}

// bookedStarts returns the promised start times. It includes an estimate if no other gang is booked, waits for quota or
// preempts, because estimates that depend on other holds can change whenever they are computed again.
func (s *steady) bookedStarts() map[gang.ID]time.Time {
	starts := map[gang.ID]time.Time{}
	booked := slices.DeleteFunc(s.Machine.Records(), func(r core.Record) bool { return r.Start == nil || r.Start.Nodes == 0 })
	noticed := slices.ContainsFunc(slices.Collect(maps.Values(s.Members)), func(m *core.Member) bool { return !m.Notice.IsZero() })
	quota := slices.ContainsFunc(s.Machine.Records(), func(r core.Record) bool {
		return r.Verdict.Code == gang.OverQuota && (r.Start == nil || r.Start.Nodes == 0)
	})
	for _, r := range booked {
		if !r.Start.At.IsZero() || len(booked) == 1 && !noticed && !quota && !r.Start.Estimate.IsZero() {
			starts[r.Gang] = cmp.Or(r.Start.At, r.Start.Estimate)
		}
	}
	return starts
}
