package gpupacking

import (
	"math/bits"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// fitsSomehow tries every set of GPUs for every share.
func fitsSomehow(free []int64, shares []Share) bool {
	if slices.Min(free) < 0 || len(shares) == 0 {
		return slices.Min(free) >= 0
	}
	for set := range uint(1) << len(free) {
		left := slices.Clone(free)
		for i := range left {
			left[i] -= int64(set>>i&1) * shares[0].Memory
		}
		if bits.OnesCount(set) == shares[0].Count && fitsSomehow(left, shares[1:]) {
			return true
		}
	}
	return false
}

func TestTimesAgreesWithAnExhaustiveSearch(t *testing.T) {
	const size, limit = 12, 2
	share := rapid.Custom(func(t *rapid.T) Share {
		return Share{rapid.IntRange(1, 2).Draw(t, "count"), rapid.Int64Range(1, size+1).Draw(t, "memory")}
	})
	rapid.Check(t, func(t *rapid.T) {
		free, s := rapid.SliceOfN(rapid.SampledFrom([]int64{size, size, 0, 3, 5, 8, 11}), 1, 3).Draw(t, "free"), &State{Memory: size}
		slices.Sort(free)
		used, _ := slices.BinarySearch(free, size)
		s.Partial, s.Empty, s.Arriving = free[:used], len(free)-used, rapid.SliceOfN(share, 0, 2).Draw(t, "arriving")
		d := Demand{Whole: rapid.IntRange(0, 1).Draw(t, "whole"), Shares: rapid.SliceOfN(share, 0, 1).Draw(t, "shares")}
		each, want := append([]Share{{d.Whole, size}}, d.Shares...), 0
		for want < limit && (d.IsZero() || fitsSomehow(free, slices.Concat(s.Arriving, slices.Repeat(each, want+1)))) {
			want++
		}
		if got := s.Times(d, limit); got != want {
			t.Fatalf("%d pods fit, want %d", got, want)
		}
	})
}

func TestChooseLeavesRoomForOtherPods(t *testing.T) {
	own, free := Demand{Shares: []Share{{1, 15}}}, []int64{40, 30, 20}
	for want, other := range map[int]Demand{2: {}, 1: {Whole: 1, Shares: []Share{{1, 20}, {1, 15}}}} {
		if got := Choose(40, free, own, Demand{Whole: 2}, other); !slices.Equal(got, []int{want}) {
			t.Errorf("beside %v the pod gets GPUs %v, want %d", other, got, want)
		}
	}
}

func TestSharesOfSeveralGPUsFillANode(t *testing.T) {
	if got := (&State{Memory: 40, Empty: 8}).Times(Demand{Shares: []Share{{3, 5}}}, 100); got != 8*8/3 {
		t.Errorf("%d pods fit, want %d", got, 8*8/3)
	}
}
