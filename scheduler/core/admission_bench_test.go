package core_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// crowd is a cluster in which gangs of many queues run and many more gangs wait.
type crowd struct {
	*bench
	random *rand.Rand
	queues []string
	// free is the number of free GPUs on each node. It is valid until the first waiting gang starts.
	free  []int
	gangs map[gang.ID]crowdGang
	made  int
}

type crowdGang struct {
	queue string
	pods  []gang.PodID
}

// newCrowd returns a cluster of 4,000 GPUs in which the running gangs of every queue use each GPUs and other gangs
// wait. If quota is set, every queue is limited to its current usage.
func newCrowd(waiting int, queues []queue.Spec, each int, quota bool) *crowd {
	c := &crowd{bench: unsynced(core.DefaultOptions()), random: rand.New(rand.NewPCG(1, 1)), gangs: map[gang.ID]crowdGang{}}
	c.gpuNodes(500)
	c.free = slices.Repeat([]int{8}, 500)
	above := map[string]bool{}
	for _, q := range queues {
		above[q.Parent] = true
	}
	for _, q := range queues {
		if !above[q.Name] {
			c.queues = append(c.queues, q.Name)
			if quota {
				q.Capability = queue.LimitsOf(map[string]int64{gpus: int64(each)})
			}
		}
		c.send(core.QueueSet{Queue: q})
	}
	for _, q := range c.queues {
		for left := each; left > 0; {
			left -= c.run(q, left)
		}
	}
	for i := range waiting {
		c.add(c.queues[i%len(c.queues)])
	}
	c.send(core.Synced{})
	return c
}

// gpusOfAPod lists the GPU requests that pods are randomly given.
var gpusOfAPod = []int{1, 2, 4, 8}

// add creates a gang of one to four pods.
func (c *crowd) add(queue string) gang.ID {
	return c.submit(queue, 1+c.random.IntN(4), gpusOfAPod[c.random.IntN(4)])
}

func (c *crowd) submit(queue string, size, each int) gang.ID {
	name, g := fmt.Sprintf("g%d", c.made), crowdGang{queue: queue}
	c.made++
	c.user = fmt.Sprint(queue, " ", c.made/len(c.queues)%10)
	for k := range size {
		g.pods = append(g.pods, gang.PodID(fmt.Sprintf("%s-%d", name, k)))
	}
	id := c.gpuGroup(name, queue, size, each)
	c.gangs[id] = g
	return id
}

// run creates a running gang with at most the given number of GPUs, and returns its GPU count.
func (c *crowd) run(queue string, most int) int {
	each := gpusOfAPod[c.random.IntN(4)]
	for each > min(most, slices.Max(c.free)) {
		each /= 2
	}
	var nodes []int
	for range 1 + c.random.IntN(min(4, most/each)) {
		at := slices.IndexFunc(c.free, func(free int) bool { return free >= each })
		if at < 0 {
			break
		}
		c.free[at] -= each
		nodes = append(nodes, at)
	}
	id := c.submit(queue, len(nodes), each)
	for k, at := range nodes {
		c.send(podSet(c.members[c.gangs[id].pods[k]], fmt.Sprintf("n%05d", at)))
	}
	return each * len(nodes)
}

// anyRunning returns one of the running gangs.
func (c *crowd) anyRunning() gang.ID {
	ids := slices.Sorted(maps.Keys(c.open))
	return ids[c.random.IntN(len(ids))]
}

// end ends the pods of a gang one by one.
func (c *crowd) end(id gang.ID) {
	for _, pod := range c.gangs[id].pods {
		c.send(core.PodGone{ID: pod, End: core.Succeeded})
		delete(c.members, pod)
	}
	c.send(core.GangGone{ID: id})
	delete(c.open, id)
	delete(c.gangs, id)
}

// flatQueues returns n sibling queues in which gangs can overtake gangs that lack quota.
func flatQueues(n int) []queue.Spec {
	var out []queue.Spec
	for i := range n {
		out = append(out, queue.Spec{Name: fmt.Sprintf("q%d", i), Weight: int64(1 + i%4), Backfill: true})
	}
	return out
}

// withPolicies turns all policies on. Each queue has ten users.
func withPolicies(queues []queue.Spec) []queue.Spec {
	for i := range queues {
		q := &queues[i]
		q.MaxRunning, q.MaxPerUser, q.UserTurns = 6, queue.LimitsOf(map[string]int64{gpus: 32}), new(true)
		q.UsageHalfLife, q.Budget, q.IdleGPUTimeout = 7*24*time.Hour, 1000, new(time.Hour)
	}
	return queues
}

// addWindows adds 100 windows of five nodes each, one every six hours. The first four are within their lead time, and every other
// window is a reservation.
func (c *crowd) addWindows() {
	all := make([]window.Window, 100)
	for i := range all {
		w := &all[i]
		*w = window.Window{Name: fmt.Sprint(i), State: window.Upcoming, Start: c.now.Add(time.Duration(6*i+3) * time.Hour), Lead: 24 * time.Hour}
		w.End, w.Nodes = w.Start.Add(time.Hour), []gang.Requirement{{Key: "metadata.name", Field: true, Operator: gang.In}}
		for k := range 5 {
			w.Nodes[0].Values = append(w.Nodes[0].Values, fmt.Sprintf("n%05d", 100*k+i))
		}
		w.Queues = c.queues[i : i+i%2]
	}
	c.send(core.WindowsSet{Windows: all})
}

// deepQueues returns three levels of queues: departments, teams and the teams' queues.
func deepQueues(departments, teams, each int) []queue.Spec {
	var out []queue.Spec
	add := func(parent string, n int) (names []string) {
		for i := range n {
			s := queue.Spec{Name: fmt.Sprintf("%s%d", parent+"q", i), Parent: parent, Weight: int64(1 + i%4), Backfill: true}
			out, names = append(out, s), append(names, s.Name)
		}
		return names
	}
	for _, d := range add("", departments) {
		for _, t := range add(d, teams) {
			add(t, each)
		}
	}
	return out
}

// BenchmarkAdmission measures the time from the end of a gang to the start of the next gang, while 10,000 gangs wait in
// 200 queues. It covers a full cluster and queues at their quota. A step is one event.
func BenchmarkAdmission(tb *testing.B) {
	for _, c := range []struct {
		name   string
		queues []queue.Spec
		each   int
		quota  bool
	}{
		{"flat/room", flatQueues(200), 20, false}, {"flat/quota", flatQueues(200), 16, true},
		{"deep/room", deepQueues(8, 5, 5), 20, false}, {"deep/quota", deepQueues(8, 5, 5), 16, true},
		{"flat/room/policies", withPolicies(flatQueues(200)), 20, false}, {"flat/quota/policies", withPolicies(flatQueues(200)), 16, true},
	} {
		tb.Run(c.name, func(tb *testing.B) {
			crowd := newCrowd(10_000, c.queues, c.each, c.quota)
			if c.queues[0].MaxRunning > 0 {
				crowd.addWindows()
			}
			var took, slowest time.Duration
			steps, ended, running := 0, 0, len(crowd.open)
			for tb.Loop() {
				id := crowd.anyRunning()
				queue := crowd.gangs[id].queue
				from := crowd.steps
				crowd.slowest = 0
				began := time.Now()
				crowd.end(id)
				took += time.Since(began)
				slowest = max(slowest, crowd.slowest)
				steps += crowd.steps - from
				ended++
				crowd.add(queue)
			}
			tb.ReportMetric(float64(len(crowd.open)-running+ended)/float64(ended), "started/gang")
			tb.ReportMetric(took.Seconds()*1000/float64(ended), "ms/gang")
			tb.ReportMetric(took.Seconds()*1000/float64(steps), "ms/step")
			tb.ReportMetric(slowest.Seconds()*1000, "ms/slowest")
		})
	}
}

// BenchmarkHeld measures the time from the end of a gang to the start of the next gang, while gangs that fit on no node
// wait ahead in the queue.
func BenchmarkHeld(tb *testing.B) {
	for _, held := range []int{0, 1000} {
		tb.Run(fmt.Sprintf("held=%d", held), func(tb *testing.B) {
			crowd := newCrowd(0, flatQueues(1), 4000, false)
			for range held {
				crowd.submit(crowd.queues[0], 20, 9)
			}
			crowd.add(crowd.queues[0])
			var took time.Duration
			ended := 0
			for tb.Loop() {
				id := crowd.anyRunning()
				began := time.Now()
				crowd.end(id)
				took += time.Since(began)
				ended++
				crowd.add(crowd.queues[0])
			}
			tb.ReportMetric(took.Seconds()*1000/float64(ended), "ms/gang")
		})
	}
}
