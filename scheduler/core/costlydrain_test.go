package core_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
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

// Another queue has a backlog, and keeps its half of the cluster. A gang needs more than the other half.
func TestAGangThatCannotStartDoesNotKeepItsQueuesShareIdle(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		guarantee    int64
		pods         int
		isUndeclared bool
	}{{0, 3, true}, {8, 4, true}, {0, 4, false}, {8, 3, false}} {
		s := newSteady(t.Fatalf)
		s.nodes(4, 32, 8)
		own := queue.Spec{Name: "own", Weight: 1, Backfill: true, Guarantee: withGPUs(0, c.guarantee).Request}
		s.queues(own, queue.Spec{Name: "other", Weight: 1, Backfill: true})
		count := 0
		submit := func(name string, jobs int) (all []*workload) {
			for range jobs {
				count++
				w := onePod(fmt.Sprint("job", count), name, 8, time.Duration(600+random.IntN(600))*time.Second)
				w.undeclared = c.isUndeclared
				all = append(all, s.submit(w))
			}
			return all
		}
		submit("own", 2)
		rivals := submit("other", 30)
		large := s.submit(workload{name: "large", queue: "own", minimum: c.pods, replicas: c.pods, shape: withGPUs(1, 8), runtime: time.Hour})
		small := submit("own", 60)
		s.run(2 * time.Hour)
		// In the 100 minutes after the first jobs, two nodes start about ten jobs.
		if started := len(slices.DeleteFunc(small, func(w *workload) bool { return w.started.IsZero() })); started < 8 {
			t.Fatalf("%+v: only %d small jobs have started\n%s", c, started, s.describe())
		}
		s.run(6 * time.Hour)
		// The last rival ends, and then the small jobs that started beside it.
		last := slices.MaxFunc(rivals, func(a, b *workload) int { return a.started.Compare(b.started) }).started
		if large.started.IsZero() || large.started.Sub(last) > 45*time.Minute {
			t.Errorf("%+v: the last job of the other queue started at %s, and the gang at %s", c, last, large.started)
		}
	}
}

// The other queue's backlog can use only the pool that the gang needs whole, and exceeds that queue's share.
func TestNodesAreNotIdleForAGangThatOtherQueuesKeepPassing(t *testing.T) {
	pool := []string{"n0", "n1", "n2", "n3", "n4", "n5"}
	for _, isUndeclared := range []bool{true, false} {
		random, s := rand.New(rand.NewPCG(1, 2)), newSteady(t.Fatalf)
		s.nodes(8, 32, 8)
		s.queues(queue.Spec{Name: "own", Weight: 1, Backfill: true}, queue.Spec{Name: "other", Weight: 1, Backfill: true})
		var rivals []*workload
		submit := func(nodes ...string) *workload {
			w := onePod(fmt.Sprint("job", len(s.workloads)), "other", 8, time.Duration(600+random.IntN(600))*time.Second, nodes...)
			w.undeclared = isUndeclared
			return s.submit(w)
		}
		for range 60 {
			rivals = append(rivals, submit(pool...))
		}
		large := s.submit(workload{name: "large", queue: "own", minimum: 6, replicas: 6, shape: onNodes(withGPUs(1, 8), pool...), runtime: time.Hour})
		s.run(time.Hour)
		if running := len(slices.DeleteFunc(slices.Clone(rivals), func(w *workload) bool { return s.running(w) == 0 })); running != len(pool) {
			t.Fatalf("undeclared %t: %d jobs run on %d nodes\n%s", isUndeclared, running, len(pool), s.describe())
		}
		flexible := submit()
		if s.run(time.Minute); s.running(flexible) == 0 {
			t.Fatalf("undeclared %t: a job waits beside an idle pool\n%s", isUndeclared, s.describe())
		}
		s.run(4 * time.Hour)
		last := slices.MaxFunc(rivals, func(a, b *workload) int { return a.started.Compare(b.started) }).started
		if large.started.IsZero() || large.started.Sub(last) > 21*time.Minute {
			t.Errorf("undeclared %t: the last job of the other queue started at %s, and the gang at %s", isUndeclared, last, large.started)
		}
	}
}

// A queue's first gang waits behind the booking of another queue, and needs its queue's whole share.
func TestAJobLeavesItsShareOnlyOnTheNodesOfAnEarlierGang(t *testing.T) {
	pool := []string{"n0", "n1", "n2", "n3"}
	s := newSteady(t.Fatalf)
	s.nodes(6, 32, 8)
	s.queues(queue.Spec{Name: "own", Weight: 1, Backfill: true}, queue.Spec{Name: "other", Weight: 1, Backfill: true})
	inPool := func(name, of string, pods int, runtime time.Duration) *workload {
		return s.submit(workload{name: name, queue: of, minimum: pods, replicas: pods, shape: onNodes(withGPUs(1, 8), pool...), runtime: runtime})
	}
	inPool("running", "own", 2, time.Hour)
	inPool("booked", "other", 3, time.Hour)
	s.run(time.Minute)
	inPool("first", "own", 3, time.Hour)
	s.run(time.Minute)
	flexible := s.submit(onePod("flexible", "own", 8, 5*time.Hour))
	s.run(time.Minute)
	if pods := s.pods(flexible, true); len(pods) != 1 || slices.Contains(pool, s.Bound[pods[0]]) {
		t.Fatalf("the job does not run in the idle pool\n%s", s.describe())
	}
}

// Jobs with one core fill two nodes, and an earlier gang has the third. A gang needs that node and the two idle ones.
func TestIdleNodesAreNotKeptFromManyTinyJobs(t *testing.T) {
	for _, hasOwnPool := range []bool{false, true} {
		s := newSteady(t.Fatalf)
		s.nodes(5, 16, 0)
		s.SetQueue(queue.Spec{Name: "a", Weight: 1, Backfill: true})
		tiny := func(jobs int, runtime time.Duration, nodes ...string) (last *workload) {
			for range jobs {
				last = s.submit(workload{
					name: fmt.Sprint("s", len(s.workloads)), queue: "a", minimum: 1, replicas: 1, shape: onNodes(one, nodes...),
					runtime: runtime, undeclared: true,
				})
			}
			return last
		}
		whole := func(name string, pods int, nodes ...string) *workload {
			return s.submit(workload{
				name: name, queue: "a", minimum: pods, replicas: pods, shape: onNodes(gangtest.Shape(16, 1), nodes...),
				runtime: 10 * time.Hour, undeclared: true,
			})
		}
		tiny(4, time.Hour)
		s.run(2 * time.Hour)
		tiny(32, 50*time.Minute, "n0", "n1")
		whole("earlier", 1, "n2")
		s.run(time.Minute)
		var pool []string
		if hasOwnPool { // The tiny jobs are in another pool, so they do not count.
			pool = []string{"n2", "n3", "n4"}
		}
		large := whole("large", 3, pool...)
		s.run(time.Minute)
		later := tiny(1, time.Hour)
		if s.run(time.Minute); (s.running(later) == 0) != hasOwnPool {
			t.Fatalf("own pool %t: the later job has %d running pods\n%s", hasOwnPool, s.running(later), s.describe())
		}
		if s.run(11 * time.Hour); large.started.IsZero() {
			t.Errorf("own pool %t: the gang has not started\n%s", hasOwnPool, s.describe())
		}
	}
}
