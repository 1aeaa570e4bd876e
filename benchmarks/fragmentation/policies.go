package fragmentation

import (
	"math"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// Policy is a way to choose a node for one pod.
type Policy struct {
	Name string
	// place returns the index of the chosen node, or a negative number if the pod does not fit.
	place func(rows []cluster.Row, s *gang.Shape, workload []planner.Sample) int
}

// Policies lists the placement policies to compare: policies from research papers, implemented from their descriptions,
// and the strategies of Muster's planner.
var Policies = []Policy{
	{"first-fit", firstFit},
	{"best-fit", lowest(bestFit)},
	{"dot-product", lowest(dotProduct)},
	{"fgd", lowest(fgd)},
	{"muster-pack", planned(func([]planner.Sample) planner.Strategy { return planner.Pack{} })},
	{"muster-spread", planned(func([]planner.Sample) planner.Strategy { return planner.Spread{} })},
	{"muster-fragmentation", planned(func(w []planner.Sample) planner.Strategy { return planner.Fragmentation{Workload: w} })},
}

func takes(row *cluster.Row, s *gang.Shape) bool {
	return row.Times(s, 1) > 0
}

func firstFit(rows []cluster.Row, s *gang.Shape, _ []planner.Sample) int {
	for i := range rows {
		if takes(&rows[i], s) {
			return i
		}
	}
	return -1
}

// lowest returns a policy that chooses the first node with the lowest score.
func lowest(
	score func(row *cluster.Row, s *gang.Shape, workload []planner.Sample) float64,
) func([]cluster.Row, *gang.Shape, []planner.Sample) int {
	return func(rows []cluster.Row, s *gang.Shape, workload []planner.Sample) int {
		best, least := -1, math.Inf(1)
		for i := range rows {
			if takes(&rows[i], s) {
				if c := score(&rows[i], s, workload); c < least {
					best, least = i, c
				}
			}
		}
		return best
	}
}

// bestFit scores a node by its remaining CPU, memory and GPUs, each relative to the largest node (Protean, OSDI 2020,
// as interpreted by the FGD paper).
func bestFit(row *cluster.Row, s *gang.Shape, _ []planner.Sample) float64 {
	left := with(*row, s).Free
	return parts(left, func(_ int, part float64) float64 { return part })
}

// dotProduct scores a node by the similarity between the request and the node's free resources (Tetris, SIGCOMM 2014,
// as interpreted by the FGD paper).
func dotProduct(row *cluster.Row, s *gang.Shape, _ []planner.Sample) float64 {
	asked := [3]float64{}
	parts(s.Request, func(i int, part float64) float64 { asked[i] = part; return 0 })
	return parts(row.Free, func(i int, part float64) float64 { return part * asked[i] })
}

// parts applies f to CPU, memory and GPUs, each relative to the largest node, and returns the sum.
func parts(v resource.Vector, f func(i int, part float64) float64) float64 {
	return f(0, float64(v.MilliCPU)/128_000) + f(1, float64(v.Memory)/(1024<<30)) + f(2, gpus(v)/8)
}

// fgd is fragmentation gradient descent (Weng et al., USENIX ATC 2023). It scores a node by the increase in the
// expected number of GPUs that a pod of the workload cannot use. A pod that fits on a node can use all of its free
// GPUs, except for pieces of shared GPUs that are too small.
func fgd(row *cluster.Row, s *gang.Shape, workload []planner.Sample) float64 {
	return fragments(with(*row, s), workload) - fragments(*row, workload)
}

func fragments(row cluster.Row, workload []planner.Sample) float64 {
	sum, all := 0.0, gpus(row.Free)
	if all == 0 {
		return 0
	}
	for i := range workload {
		w := &workload[i]
		if len(w.Shape.Request.Extra) == 0 || !takes(&row, &w.Shape) {
			sum += float64(w.Weight) * all
		} else {
			sum += float64(w.Weight) * tooSmall(row.GPUs, &w.Shape)
		}
	}
	return sum
}

// planned returns a policy that calls the planner with a gang of one pod.
func planned(strategy func([]planner.Sample) planner.Strategy) func([]cluster.Row, *gang.Shape, []planner.Sample) int {
	return func(rows []cluster.Row, s *gang.Shape, workload []planner.Sample) int {
		shares, verdict := planner.Plan(cluster.View{Rows: rows}, planner.Request{
			Wants: []planner.Want{{Shape: *s, Count: 1}}, Strategy: strategy(workload),
		})
		if verdict.Code != "" {
			return -1
		}
		for i := range rows {
			if rows[i].Node.Name == shares[0].Node {
				return i
			}
		}
		return -1
	}
}
