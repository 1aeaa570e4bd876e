package gpu

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpureport"
)

// server has four GPUs in each of two zones, and NVLinks between 0 and 1, 2 and 3, and so on.
func server() []devices.GPU {
	var all []devices.GPU
	for i := range 8 {
		all = append(all, devices.GPU{
			GPU:   gpureport.GPU{UUID: id(i), Index: i, NVLinks: map[string]int{id(i ^ 1): 4}},
			Place: devices.Place{Zone: new(i / 4)},
		})
	}
	return all
}

func id(i int) string { return fmt.Sprint("GPU-", i) }

func ids(numbers ...int) []string {
	var out []string
	for _, i := range numbers {
		out = append(out, id(i))
	}
	return out
}

func TestConnectedGPUsAreChosen(t *testing.T) {
	for name, c := range map[string]struct {
		left, must []int
		size       int
		want       []int
	}{
		"a pair, although others come first":           {[]int{0, 2, 3}, nil, 2, []int{2, 3}},
		"a single one leaves a pair whole":             {[]int{0, 1, 2, 4, 5, 6, 7}, nil, 1, []int{2}},
		"a single one where fewer are left":            {[]int{1, 2, 4, 5, 6, 7}, nil, 1, []int{1}},
		"one zone, though the pair is across":          {[]int{0, 2, 4, 5}, nil, 2, []int{4, 5}},
		"three of one zone, with a pair":               {[]int{0, 3, 4, 6, 7}, nil, 3, []int{4, 6, 7}},
		"a required GPU attracts its pair":             {[]int{0, 1, 2, 3}, []int{3}, 2, []int{2, 3}},
		"all that are left":                            {[]int{1, 6}, nil, 2, []int{1, 6}},
		"more than are available: the kubelet decides": {[]int{1, 6}, nil, 3, nil},
	} {
		if got := Choose(server(), ids(c.left...), ids(c.must...), c.size); !slices.Equal(got, ids(c.want...)) {
			t.Errorf("%s: got %v, want %v", name, got, ids(c.want...))
		}
	}
}

// TestChoiceSatisfiesKubeletRequest checks Choose on random topologies.
func TestChoiceSatisfiesKubeletRequest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var all []devices.GPU
		for i := range rapid.IntRange(1, 9).Draw(t, "GPUs") {
			gpu := devices.GPU{GPU: gpureport.GPU{UUID: id(i), Index: i, NVLinks: map[string]int{id(rapid.IntRange(0, 9).Draw(t, "linked")): 1}}}
			if zone := rapid.IntRange(-1, 2).Draw(t, "zone"); zone >= 0 {
				gpu.Place.Zone = &zone
			}
			all = append(all, gpu)
		}
		var left, must []string
		for i := range all {
			switch rapid.IntRange(0, 3).Draw(t, "state") {
			case 0: // taken
			case 1:
				must = append(must, id(i))
				left = append(left, id(i))
			default:
				left = append(left, id(i))
			}
		}
		size := rapid.IntRange(0, 9).Draw(t, "size")
		got := Choose(all, left, must, size)
		if size == 0 || size > len(left) || size < len(must) {
			if got != nil {
				t.Fatalf("%v is chosen where nothing fits", got)
			}
			return
		}
		seen := map[string]bool{}
		for _, gpu := range got {
			if seen[gpu] || !slices.Contains(left, gpu) {
				t.Fatalf("%s is chosen twice, or taken: %v of %v", gpu, got, left)
			}
			seen[gpu] = true
		}
		for _, gpu := range must {
			if !seen[gpu] {
				t.Fatalf("%s must be there: %v", gpu, got)
			}
		}
		if len(got) != size {
			t.Fatalf("%d are chosen, not %d", len(got), size)
		}
	})
}
