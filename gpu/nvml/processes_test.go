//go:build cgo && linux

package nvml

import (
	"maps"
	"math"
	"testing"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
	"github.com/NVIDIA/go-nvml/pkg/nvml/mock"
)

func TestEachProcessCountsOnce(t *testing.T) {
	device := &mock.Device{
		GetComputeRunningProcessesFunc: func() ([]nvml.ProcessInfo, nvml.Return) {
			return []nvml.ProcessInfo{{Pid: 1, UsedGpuMemory: 1}, {Pid: 2, UsedGpuMemory: math.MaxUint64}, {Pid: 9, UsedGpuMemory: 8}}, nvml.SUCCESS
		},
		GetGraphicsRunningProcessesFunc: func() ([]nvml.ProcessInfo, nvml.Return) {
			return []nvml.ProcessInfo{{Pid: 1, UsedGpuMemory: 1}, {Pid: 3, UsedGpuMemory: 4}}, nvml.SUCCESS
		},
	}
	got := memoryByPod(device, func(pid uint32) string { return map[uint32]string{1: "a", 2: "b", 3: "a"}[pid] })
	if !maps.Equal(got, map[string]uint64{"a": 5}) {
		t.Errorf("got %v", got)
	}
}
