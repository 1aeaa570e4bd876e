package gpupacking

import (
	"cmp"
	"slices"
)

// maxBacktracks bounds a search, because bin packing is NP-hard.
const maxBacktracks = 256

// Assign chooses GPUs for shares, and subtracts the shares from the free memory of each GPU. It returns the indexes of each
// share's GPUs, or false if it finds no assignment. Whether it succeeds does not depend on the order of the shares.
//
// Large shares go first, each to the fullest GPU that has room, so that whole GPUs stay free. Assign backtracks if a later
// share does not fit. Equal shares on several GPUs each often fit only if they are spread, so it also tries that.
func Assign(free []int64, shares []Share) ([][]int, bool) {
	s := search{free: free, shares: shares, devices: make([][]int, len(shares))}
	var spare int64
	for _, memory := range free {
		spare += memory
	}
	for i, share := range shares {
		if spare -= int64(share.Count) * share.Memory; spare < 0 || share.Count > len(free) {
			return nil, false
		}
		s.order = append(s.order, slices.Repeat([]int{i}, share.Count)...)
	}
	slices.SortStableFunc(s.order, func(a, b int) int {
		return cmp.Or(cmp.Compare(shares[b].Memory, shares[a].Memory), shares[b].Count-shares[a].Count)
	})
	for _, s.direction = range []int{1, -1} {
		if s.backtracks = maxBacktracks; s.place(s.order) {
			return s.devices, true
		}
		if s.backtracks > 0 {
			break // The search was exhaustive.
		}
	}
	return nil, false
}

type search struct {
	free    []int64
	shares  []Share
	devices [][]int
	// order has the index of a share once for each of its GPUs.
	order []int
	// direction is 1 to try the fullest GPU first, and -1 to try the emptiest.
	direction  int
	backtracks int
}

func (s *search) place(rest []int) bool {
	if len(rest) == 0 {
		return true
	}
	i := rest[0]
	memory, has := s.shares[i].Memory, s.devices[i]
	for gpu := s.next(i, -1); gpu >= 0 && s.backtracks > 0; gpu = s.next(i, gpu) {
		s.free[gpu], s.devices[i] = s.free[gpu]-memory, append(has, gpu)
		if s.place(rest[1:]) {
			return true
		}
		s.free[gpu], s.devices[i] = s.free[gpu]+memory, has
		s.backtracks--
	}
	return false
}

// next returns the best GPU for a share after the one that was tried, or -1. It skips GPUs with equal free memory.
func (s *search) next(i, tried int) int {
	before := func(a, b int) bool { return s.direction*cmp.Compare(s.free[a], s.free[b]) < 0 }
	best := -1
	for gpu, free := range s.free {
		if free >= s.shares[i].Memory && (tried < 0 || before(tried, gpu)) && (best < 0 || before(gpu, best)) &&
			!slices.Contains(s.devices[i], gpu) {
			best = gpu
		}
	}
	return best
}

// Choose returns the indexes of the GPUs for one pod, in the order of its shares and followed by its whole GPUs. It leaves
// room for the first of the other demands that fits too, and returns nil if none does. size is the memory of an empty GPU.
func Choose(size int64, free []int64, own Demand, others ...Demand) []int {
	for _, other := range others {
		shares := slices.Concat(own.Shares, []Share{{own.Whole, size}, {other.Whole, size}}, other.Shares)
		if devices, fits := Assign(slices.Clone(free), shares); fits {
			return slices.Concat(devices[:len(own.Shares)+1]...)
		}
	}
	return nil
}
