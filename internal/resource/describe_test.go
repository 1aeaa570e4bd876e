package resource_test

import (
	"testing"

	"muster.sh/muster/internal/resource"
)

func TestDescribe(t *testing.T) {
	for _, c := range []struct {
		name  string
		value int64
		want  string
	}{
		{"cpu", 6000, "6 CPUs"},
		{"cpu", 1000, "1 CPU"},
		{"cpu", 500, "0.5 CPU"},
		{"cpu", 1250, "1.25 CPUs"},
		{"cpu", 100_000, "100 CPUs"},
		{"memory", 40 << 30, "40 GiB of memory"},
		{"memory", 896 << 20, "896 MiB of memory"},
		{"memory", 6871947673, "6.4 GiB of memory"},
		{"memory", 12, "12 bytes of memory"},
		{"ephemeral-storage", 10 << 30, "10 GiB of ephemeral storage"},
		{"pods", 1, "1 pod"},
		{"pods", 110, "110 pods"},
		{"hugepages-2Mi", 4 << 20, "4 MiB of hugepages-2Mi"},
		{gpu, 250, "0.25 GPU"},
		{gpu, 1000, "1 GPU"},
		{gpu, 12_000, "12 GPUs"},
		{"amd.com/gpu", 2, "2 GPUs"},
		{"example.com/fpga", 2, "2 of example.com/fpga"},
	} {
		if got := resource.Describe(c.name, c.value); got != c.want {
			t.Errorf("%d of %s: got %q, want %q", c.value, c.name, got, c.want)
		}
	}
	all := v(map[string]int64{gpu: 12_000, "cpu": 500, "memory": 40 << 30, "pods": 3})
	if got, want := all.Describe(), "12 GPUs, 40 GiB of memory, 0.5 CPU"; got != want {
		t.Errorf("%s: got %q, want %q", all, got, want)
	}
	if got := (resource.Vector{}).Describe(); got != "nothing" {
		t.Errorf("empty vector: got %q", got)
	}
}
