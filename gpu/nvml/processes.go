//go:build cgo && linux

package nvml

import (
	"fmt"
	"math"
	"os"
	"slices"

	"github.com/NVIDIA/go-nvml/pkg/nvml"

	"muster.sh/muster/internal/host/gpureport"
)

// memoryByPod returns the bytes of a GPU's memory that each pod uses, keyed by the UID that podOf returns for a process.
func memoryByPod(device nvml.Device, podOf func(pid uint32) string) map[string]uint64 {
	compute, _ := device.GetComputeRunningProcesses() // a failed query returns no processes
	graphics, _ := device.GetGraphicsRunningProcesses()
	byProcess := map[uint32]uint64{} // a process can be in both lists, each time with all of its memory
	for _, process := range slices.Concat(compute, graphics) {
		if process.UsedGpuMemory != math.MaxUint64 { // NVML_VALUE_NOT_AVAILABLE
			byProcess[process.Pid] = max(byProcess[process.Pid], process.UsedGpuMemory)
		}
	}
	byPod := map[string]uint64{}
	for pid, used := range byProcess {
		if pod := podOf(pid); pod != "" {
			byPod[pod] += used
		}
	}
	return byPod
}

// podOfProcess returns the UID of a process's pod, or "". The caller must run in the host's PID namespace.
func podOfProcess(pid uint32) string {
	cgroups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid)) // the process might have exited
	return gpureport.PodOfCgroups(string(cgroups))
}
