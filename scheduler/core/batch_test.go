package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
)

func TestShortLargeGangsShareDrainedNodes(t *testing.T) {
	const byAge = "a small b c late"
	for name, c := range map[string]struct {
		declared, runs time.Duration
		// blockers is the number of gangs that fill the cluster at first.
		blockers, depth int
		want            string
	}{
		"short":           {time.Minute, time.Minute, 2, 100, "a b c small late"},
		"two fit a batch": {30 * time.Minute, 30 * time.Minute, 2, 100, "a b small c late"},
		"overrun":         {time.Minute, 2 * time.Hour, 2, 100, "a b small c late"},
		"long":            {time.Hour, time.Hour, 2, 100, byAge},
		"unknown runtime": {0, time.Minute, 2, 100, byAge},
		"no drain":        {time.Minute, time.Minute, 1, 100, byAge},
		"no backfill":     {time.Minute, time.Minute, 2, 0, byAge},
	} {
		t.Run(name, func(t *testing.T) {
			options := core.DefaultOptions()
			options.Backfill = c.depth
			w, ids := coretest.NewWith(options), map[string]gang.ID{}
			w.Node("n0", 4, 64)
			w.Node("n1", 4, 64)
			w.Send(core.Synced{})
			submit := func(name string, pods int, d time.Duration) { ids[name] = job(w, name, pods, lasting(d)) }
			end := func(name string) {
				for i := range w.BoundOf(ids[name]) {
					w.End(fmt.Sprintf("%s-%d", name, i), core.Succeeded)
				}
				w.Pass(2 * time.Second)
			}
			blockers := []string{"x", "y"}[:c.blockers]
			for _, name := range blockers {
				submit(name, 8/c.blockers, 0)
			}
			submit("a", 8, c.declared)
			submit("small", 1, 24*time.Hour)
			submit("b", 8, c.declared)
			submit("c", 8, c.declared)
			w.Pass(10 * time.Minute)
			for _, name := range blockers {
				end(name)
			}
			submit("late", 8, c.declared)
			for name := range strings.FieldsSeq(c.want) {
				if w.BoundOf(ids[name]) == 0 {
					t.Fatalf("%v run, want %s", w.Bound, name)
				}
				w.Pass(c.runs)
				end(name)
			}
		})
	}
}
