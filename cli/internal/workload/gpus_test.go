package workload

import "testing"

func TestIsGPU(t *testing.T) {
	for name, want := range map[string]bool{
		"nvidia.com/gpu": true, "nvidia.com/gpu.shared": true, "nvidia.com/mig-1g.5gb": true, "amd.com/gpu": true,
		"cpu": false, "nvidia.com/hostdev": false, "example.com/gpu-memory": false,
	} {
		if got := IsGPU(name); got != want {
			t.Errorf("IsGPU(%q) = %t, want %t", name, got, want)
		}
	}
}
