//go:build cgo && linux

package nvml

import (
	"maps"
	"os"
	"strconv"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
)

// simulateMemory makes a mock GPU report the memory usage that the fault file assigns to pods.
func (w *faultInjector) simulateMemory(device *faultyDevice) {
	processes := func() []nvml.ProcessInfo {
		w.mu.Lock()
		defer w.mu.Unlock()
		return mockProcesses(device.podMemory)
	}
	device.GetComputeRunningProcessesFunc = func() ([]nvml.ProcessInfo, nvml.Return) { return processes(), nvml.SUCCESS }
	device.GetGraphicsRunningProcessesFunc = func() ([]nvml.ProcessInfo, nvml.Return) { return nil, nvml.SUCCESS }
	device.GetMemoryInfo_v2Func = func() (nvml.Memory_v2, nvml.Return) {
		total, used := device.MemoryInfo.Total, uint64(0)
		for _, process := range processes() {
			used = min(used+process.UsedGpuMemory, total)
		}
		return nvml.Memory_v2{Total: total, Used: used, Free: total - used}, nvml.SUCCESS
	}
}

// mockProcesses assigns the memory of each pod to one real process of the pod, so the usage ends with the pod.
func mockProcesses(podMemory map[string]uint64) []nvml.ProcessInfo {
	if len(podMemory) == 0 {
		return nil
	}
	var processes []nvml.ProcessInfo
	unassigned := maps.Clone(podMemory)
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.ParseUint(entry.Name(), 10, 32)
		if err != nil {
			continue
		}
		if pod := podOfProcess(uint32(pid)); pod != "" && unassigned[pod] > 0 {
			processes = append(processes, nvml.ProcessInfo{Pid: uint32(pid), UsedGpuMemory: unassigned[pod]})
			delete(unassigned, pod)
		}
	}
	return processes
}
