package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

// Jobs with one core and an hour's runtime keep two nodes full, and a gang needs both nodes.
func TestACostlyDrainIsDeferredOnce(t *testing.T) {
	for _, c := range []struct {
		cores    int64
		pods     int
		backfill bool
		deferred bool
	}{{8, 2, true, true}, {4, 2, true, false}, {8, 2, false, false}, {8, 16, true, false}} {
		s := newSteady(t.Fatalf)
		s.nodes(2, c.cores, 0)
		s.SetQueue(queue.Spec{Name: "a", Weight: 1, Backfill: c.backfill})
		var small []*workload
		stream := func(hours int) {
			for range hours * 2 * int(c.cores) {
				small = append(small, s.submit(workload{
					name: fmt.Sprint("s", len(small)), queue: "a", minimum: 1, replicas: 1, shape: one, runtime: time.Hour, undeclared: true,
				}))
				s.run(time.Hour / time.Duration(2*c.cores))
			}
		}
		stream(3)
		submitted, before := s.Now, len(small)
		large := s.submit(workload{name: "large", queue: "a", minimum: c.pods, replicas: c.pods, shape: gangtest.Shape(2*c.cores/int64(c.pods), 1), runtime: time.Hour})
		s.run(time.Second)
		explained := strings.Contains(fmt.Sprint(core.DescribeOutlook(s.Machine, large.id(), core.Estimate{})), "can use them until")
		stream(6)
		passed := 0
		for _, w := range small[before:] {
			if !w.started.IsZero() && w.started.Before(large.started) {
				passed++
			}
		}
		waited := large.started.Sub(submitted)
		if isDeferred := passed > 2*int(c.cores); isDeferred != c.deferred || explained != c.deferred || waited < 0 || waited > 5*time.Hour {
			t.Errorf("%+v: %d jobs passed the gang, which waited for %s; explained: %t", c, passed, waited, explained)
		}
	}
}
