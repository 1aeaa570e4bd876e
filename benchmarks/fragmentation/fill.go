package fragmentation

import "math/rand/v2"

// offered is the ratio of all requested GPUs to the cluster's GPUs at which the simulation stops submitting pods. At
// that point, almost no further pod fits.
const offered = 1.5

// Result is the result of one pod stream.
type Result struct {
	// Allocated is the fraction of GPUs in use at the end, or of GPU memory in a mix with shares by memory.
	Allocated float64
	// Placed and Refused are the numbers of pods that did and did not fit on a node.
	Placed, Refused int
}

// Fill places a stream of pods from a mix, one at a time, on an empty cluster with the given number of nodes. A seed
// produces the same cluster and stream for every policy.
func Fill(p Policy, m Mix, nodes int, seed uint64) Result {
	random := rand.New(rand.NewPCG(seed, uint64(nodes))) //nolint:gosec // equal seeds must give equal streams
	rows := newCluster(random, nodes, m.byMemory)
	workload := m.draw(random)
	next := stream(random, workload)

	all := 0.0
	for i := range rows {
		all += gpus(rows[i].Free)
	}
	var r Result
	capacity := unallocated(rows)
	for asked := 0.0; asked < offered*all; {
		s := next()
		asked += gpus(s.Request)
		i := p.place(rows, s, workload)
		if i < 0 {
			r.Refused++
			continue
		}
		rows[i] = with(rows[i], s)
		r.Placed++
	}
	r.Allocated = 1 - unallocated(rows)/capacity
	return r
}
