package core_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

const gpus = "example.com/gpu"

// gangOf draws the number of pods of a gang, and the GPUs per pod.
type gangOf func(*rand.Rand) (size, each int)

// mixed draws gangs of 1 to 32 pods with one to eight GPUs each, which span nodes.
func mixed(random *rand.Rand) (size, each int) {
	each = []int{1, 2, 4, 8}[random.IntN(4)]
	return 1 + random.IntN(32), each
}

func single(*rand.Rand) (size, each int) { return 1, 1 }

// lentOut returns a cluster of eight-GPU nodes that are all used by borrowing gangs.
func lentOut(nodes int, draw gangOf, random *rand.Rand) *bench {
	options := core.DefaultOptions()
	options.Reclaim = preemption.Limits{MaxPods: 5000, MaxTries: 2000, After: time.Second, Cooldown: time.Minute, Timeout: 5 * time.Minute, AtOnce: 16}
	b := unsynced(options)
	b.gpuNodes(nodes)
	b.send(core.Synced{})
	b.send(core.QueueSet{Queue: queue.Spec{Name: "owner", Weight: 1, Deserved: queue.LimitsOf(map[string]int64{gpus: int64(4 * nodes)})}})
	b.send(core.QueueSet{Queue: queue.Spec{Name: "lent", Weight: 1}})
	for free, i := 8*nodes, 0; free > 0; i++ {
		size, each := draw(random)
		each = min(each, free)
		size = min(size, free/each)
		b.gpuGroup(fmt.Sprintf("lent%d", i), "lent", size, each)
		free -= size * each
	}
	return b
}

// gpuNodes adds nodes with eight GPUs.
func (b *bench) gpuNodes(nodes int) {
	for i := range nodes {
		n := coretest.NodeEvent(fmt.Sprintf("n%05d", i), 64, 512)
		n.Node.Allocatable = n.Node.Allocatable.With(gpus, 8)
		b.send(n)
	}
}

// gpuGroup creates a gang in a queue, with the given number of pods and GPUs per pod.
func (b *bench) gpuGroup(name, queue string, size, each int) gang.ID {
	s := gangtest.Shape(1, 4)
	s.Request = s.Request.With(gpus, int64(each))
	g := gangtest.Group(name, size)
	g.Created, g.Queue, g.User = b.now, queue, b.user
	b.send(core.GangSet{Gang: g})
	for k := range size {
		b.create(g.ID, "", fmt.Sprintf("%s-%d", name, k), s)
	}
	return g.ID
}

// BenchmarkReclaim measures the search for victims when a gang of whole nodes reclaims half of the cluster.
func BenchmarkReclaim(tb *testing.B) {
	for _, c := range []struct {
		name  string
		nodes int
		lent  gangOf
	}{{"nodes=50", 50, mixed}, {"nodes=500", 500, mixed}, {"nodes=500/singles", 500, single}} {
		tb.Run(c.name, func(tb *testing.B) {
			nodes := c.nodes
			random := rand.New(rand.NewPCG(1, 1))
			var took time.Duration
			evicted := 0
			for range tb.N {
				b := lentOut(nodes, c.lent, random)
				b.gpuGroup("owner", "owner", nodes/2, 8)
				b.now = b.now.Add(time.Second)
				began := time.Now()
				out := b.Step(b.now, core.Tick{})
				took += time.Since(began)
				gone := 0
				for _, d := range out {
					if _, leaves := d.(core.StoreReservation); leaves {
						gone++
					}
				}
				if gone == 0 {
					tb.Fatal("no pod is preempted")
				}
				evicted += gone
			}
			tb.ReportMetric(float64(took.Milliseconds())/float64(tb.N), "ms/decision")
			tb.ReportMetric(float64(evicted)/float64(tb.N), "gangs")
		})
	}
}
