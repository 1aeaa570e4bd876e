package evaluate

import (
	"cmp"
	"maps"
	"slices"

	"muster.sh/muster/internal/resource"
)

// nodeKind counts the nodes with equal CPUs and GPUs. size is the smallest of them.
type nodeKind struct {
	size  resource.Vector
	count int64
}

// partitions holds the kinds of nodes in each partition, and under "" in the whole cluster.
type partitions map[string][]nodeKind

func partitionsOf(s *site) partitions {
	all, gpu := partitions{}, s.gpuName()
	for i := range s.nodes {
		size := s.nodes[i].Allocatable
		for _, name := range append(slices.Collect(maps.Keys(s.nodes[i].Labels)), "") {
			k := slices.IndexFunc(all[name], func(k nodeKind) bool { return k.size.MilliCPU == size.MilliCPU && k.size.Get(gpu) == size.Get(gpu) })
			if k < 0 {
				k, all[name] = len(all[name]), append(all[name], nodeKind{size: size})
			}
			kind := &all[name][k]
			kind.size.Memory, kind.count = min(kind.size.Memory, size.Memory), kind.count+1
		}
	}
	return all
}

// kindsFor returns the kinds of nodes in a partition, or in the whole cluster if no node is in it.
func (p partitions) kindsFor(partition string) []nodeKind {
	if kinds, isKnown := p[partition]; isKnown {
		return kinds
	}
	return p[""]
}

// splits returns, for each kind of node, the fewest pods of a job that fit such nodes. The kind with the most GPUs in total comes first,
// or for a job without GPUs the kind with the most CPUs, so that a few large nodes do not confine the job. Splits with more
// pods than GPUs come last, because each pod gets a GPU.
func splits(kinds []nodeKind, job resource.Vector, gpu string) (pods []int64) {
	main := resource.CPU
	if job.Get(gpu) > 0 {
		main = gpu
	}
	var wasteful []int64
	byCapacity := func(a, b nodeKind) int { return cmp.Compare(b.count*b.size.Get(main), a.count*a.size.Get(main)) }
	for _, kind := range slices.SortedStableFunc(slices.Values(kinds), byCapacity) {
		n := int64(1)
		job.Each(func(name string, amount int64) {
			if most := kind.size.Get(name); most > 0 {
				n = max(n, divideUp(amount, most))
			}
		})
		if main == gpu && resource.FromWhole(gpu, n) > job.Get(gpu) {
			wasteful = append(wasteful, n)
		} else {
			pods = append(pods, n)
		}
	}
	return append(pods, wasteful...)
}

// firstSplit returns the first split of a job that fits empty nodes. If none fits, it returns the first split and false.
func firstSplit(kinds []nodeKind, job resource.Vector, gpu string) (int64, bool) {
	choices := splits(kinds, job, gpu)
	i := slices.IndexFunc(choices, func(pods int64) bool { return fits(kinds, podOf(job, gpu, pods), pods) })
	return choices[max(i, 0)], i >= 0
}

// finerSplit returns the fewest equal pods that fit empty nodes, for a job that ran on several nodes of unequal size. It returns 0 if
// the job needs no other split, or if none fits.
func finerSplit(kinds []nodeKind, job resource.Vector, gpu string, nodes int64) int64 {
	const maxPodsPerNode = 8
	if nodes < 2 || nodes > maxPodsOfJob/maxPodsPerNode || len(kinds) < 2 || fits(kinds, podOf(job, gpu, nodes), nodes) {
		return 0
	}
	for pods := nodes + 1; pods <= maxPodsPerNode*nodes; pods++ {
		if job.Get(gpu)%resource.FromWhole(gpu, pods) == 0 && fits(kinds, podOf(job, gpu, pods), pods) {
			return pods
		}
	}
	return 0
}

// podOf returns one of the equal pods of a job. It rounds up to whole GPUs.
func podOf(job resource.Vector, gpu string, pods int64) resource.Vector {
	whole := resource.FromWhole(gpu, 1)
	pod := resource.Vector{MilliCPU: job.MilliCPU / pods, Memory: job.Memory / pods, Pods: 1}
	return pod.With(gpu, divideUp(job.Get(gpu), pods*whole)*whole)
}

// fits reports whether the pods of a job fit empty nodes.
func fits(kinds []nodeKind, pod resource.Vector, pods int64) bool {
	left := pods
	for i := range kinds {
		left -= kinds[i].count * pod.Times(&kinds[i].size, pods)
	}
	return left <= 0
}

func divideUp(a, b int64) int64 { return (a + b - 1) / b }
