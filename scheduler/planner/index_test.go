package planner_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// changeNode removes a node, or replaces the node and its pod. Little CPU and memory stay free, so that the nodes have equal
// and adjacent levels of emptiness.
func changeNode(book *ledger.Book, random *rand.Rand, i int) {
	n := cluster.Node{
		Name: fmt.Sprintf("n%02d", i), Ready: random.IntN(10) > 0, Labels: map[string]string{"zone": []string{"a", "b"}[random.IntN(2)]},
		Allocatable: resource.Vector{MilliCPU: 128, Memory: 128, Pods: 9},
	}
	if random.IntN(10) == 0 {
		book.RemoveNode(n.Name)
		return
	}
	pod := cluster.Pod{
		ID: gang.PodID(n.Name), Node: n.Name, Request: resource.Vector{MilliCPU: 128 - random.Int64N(7), Memory: 128 - random.Int64N(7)},
	}
	if random.IntN(2) == 0 {
		n.Allocatable, pod.Request = n.Allocatable.With(gpu, 2+random.Int64N(3)), pod.Request.With(gpu, random.Int64N(2))
	}
	if random.IntN(4) == 0 {
		n.Taints = []gang.Taint{{Key: "soft", Effect: gang.PreferNoSchedule}}
	}
	if random.IntN(2) == 0 {
		n.Images = []gang.Image{1}
	}
	if random.IntN(5) == 0 {
		pod.HostPorts = []string{"80"}
	}
	book.SetNode(n)
	book.SetPod(pod)
}

func requireSameWithoutIndex(t *rapid.T, indexed cluster.View, r planner.Request) {
	plain := indexed
	plain.Index = nil
	got, gotVerdict := planner.Plan(indexed, r)
	if want, verdict := planner.Plan(plain, r); !reflect.DeepEqual(got, want) || !reflect.DeepEqual(gotVerdict, verdict) {
		t.Fatalf("Plan returned %v and %#v, want %v and %#v", got, gotVerdict, want, verdict)
	}
	if got, want := planner.Fill(indexed, r), planner.Fill(plain, r); !reflect.DeepEqual(got, want) {
		t.Fatalf("Fill returned %v, want %v", got, want)
	}
}

func TestAnIndexChangesNoPlanWhileNodesChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const nodes = 80
		book, random := ledger.New(), rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		book.SetIndex(&planner.Index{})
		for i := range nodes {
			changeNode(book, random, i)
		}
		wants := []planner.Want{smallWant(t, "a", 0), smallWant(t, "b", 0)}
		for range 100 {
			changeNode(book, random, random.IntN(nodes))
			r := planner.Request{Wants: []planner.Want{wants[random.IntN(len(wants))]}, Unexplained: random.IntN(4) == 0}
			r.Wants[0].Count = 1 + random.IntN(1<<random.IntN(9))
			if random.IntN(3) == 0 {
				r.Excluded = func(_ *gang.Shape, node string) bool { return node[2] < '4' }
			}
			book.Read(func(v cluster.View) { requireSameWithoutIndex(t, v, r) })
		}
	})
}

func TestAnIndexChangesNoPlanOnUnusualNodes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v, r := smallView(t), planner.Request{Wants: []planner.Want{smallWant(t, "a", 0)}}
		v.Index = &planner.Index{}
		for count := 12; count >= 0; count-- {
			r.Wants[0].Count = count
			requireSameWithoutIndex(t, v, r)
		}
	})
}

func TestAnIndexedPlanReadsFewNodes(t *testing.T) {
	v, read := busyCluster(rand.New(rand.NewPCG(1, 0)), 1000), 0
	v.Index = &planner.Index{}
	r := planner.Request{Wants: []planner.Want{want("a", 3, 1)}, Excluded: func(*gang.Shape, string) bool { read++; return false }}
	for range 20 {
		read = 0
		if _, verdict := planner.Plan(v, r); verdict.Code != "" {
			t.Fatal(verdict)
		}
	}
	if read > 10 {
		t.Errorf("the last plan read %d nodes for three pods", read)
	}
}
