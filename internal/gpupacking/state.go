package gpupacking

import "slices"

// State is the free memory of the GPUs of one node. A nil State stands for a node that does not share its GPUs. A State
// is never modified in place.
type State struct {
	// Memory is the size of each GPU.
	Memory int64
	// Empty counts the unused GPUs. It is negative if the node is overcommitted.
	Empty int
	// Partial holds the free memory of the GPUs with allocated shares, in ascending order.
	Partial []int64
	// Arriving holds the shares that have no device yet.
	Arriving []Share
}

// With returns the state after count pods with a demand have arrived.
func (s *State) With(d Demand, count int) *State {
	if s == nil || d.IsZero() {
		return s
	}
	all := Demand{Shares: s.Arriving}.Plus(d, count)
	return &State{s.Memory, s.Empty - all.Whole, s.Partial, all.Shares}
}

// Fits reports whether all pods can get their GPUs.
func (s *State) Fits() bool {
	if s == nil {
		return true
	}
	_, fits := s.Settled()
	return fits
}

// Settled returns the state after the arriving shares have been allocated. It returns false and a full node if they do
// not fit.
func (s *State) Settled() (*State, bool) {
	if s.Empty < 0 {
		return &State{Memory: s.Memory}, false
	}
	if len(s.Arriving) == 0 {
		return s, true
	}
	free, settled := slices.Concat(s.Partial, slices.Repeat([]int64{s.Memory}, s.Empty)), &State{Memory: s.Memory}
	if _, fits := Assign(free, s.Arriving); !fits {
		return settled, false
	}
	slices.Sort(free)
	used, _ := slices.BinarySearch(free, s.Memory)
	settled.Partial, settled.Empty = free[:used], len(free)-used
	return settled, true
}

// Times returns how many more pods with a demand fit, up to limit.
func (s *State) Times(d Demand, limit int) int {
	switch {
	case d.IsZero(), s == nil:
		return limit
	case s.Empty < 0:
		return 0
	case len(s.Arriving)+len(d.Shares) == 0:
		return min(limit, s.Empty/d.Whole)
	case s.hasOneSize(d):
		each := d.Shares[0].Memory
		sum := int64(s.Empty)*(s.Memory/each) - int64(len(s.Arriving))
		for _, free := range s.Partial {
			sum += free / each
		}
		return int(max(min(int64(limit), sum), 0))
	}
	count := 0
	for count < limit && s.With(d, count+1).Fits() {
		count++
	}
	return count
}

// hasOneSize reports whether a demand is one share of one GPU, which equals all arriving shares.
func (s *State) hasOneSize(d Demand) bool {
	return d.Whole == 0 && len(d.Shares) == 1 && d.Shares[0].Count == 1 &&
		!slices.ContainsFunc(s.Arriving, func(a Share) bool { return a != d.Shares[0] })
}
