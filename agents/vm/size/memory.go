package size

import (
	"fmt"
	"strings"
)

// meminfo returns /proc/meminfo for a VM, given the node's meminfo, the VM's limit, and the usage in bytes under the
// keys of the cgroup's memory.stat.
func meminfo(node string, limit int64, use map[string]int64) string {
	total, huge := limit, ""
	for line := range strings.Lines(node) {
		var kB int64
		if _, err := fmt.Sscanf(line, "MemTotal: %d kB", &kB); err == nil {
			total = min(total, kB<<10)
		}
		if strings.HasPrefix(line, "Huge") { // Databases read the huge page size.
			huge += line
		}
	}
	free := max(0, total-use["current"])
	var text strings.Builder
	for _, line := range []struct {
		name  string
		bytes int64
	}{
		{"MemTotal", total},
		{"MemFree", free},
		{"MemAvailable", min(total, free+use["active_file"]+use["inactive_file"]+use["slab_reclaimable"])},
		{"Buffers", 0},
		{"Cached", use["file"]},
		{"SwapCached", 0},
		{"Active", use["active_anon"] + use["active_file"]},
		{"Inactive", use["inactive_anon"] + use["inactive_file"]},
		{"Active(anon)", use["active_anon"]},
		{"Inactive(anon)", use["inactive_anon"]},
		{"Active(file)", use["active_file"]},
		{"Inactive(file)", use["inactive_file"]},
		{"Unevictable", use["unevictable"]},
		{"SwapTotal", 0},
		{"SwapFree", 0},
		{"Dirty", use["file_dirty"]},
		{"Writeback", use["file_writeback"]},
		{"AnonPages", use["anon"]},
		{"Mapped", use["file_mapped"]},
		{"Shmem", use["shmem"]},
		{"Slab", use["slab_reclaimable"] + use["slab_unreclaimable"]},
		{"SReclaimable", use["slab_reclaimable"]},
		{"SUnreclaim", use["slab_unreclaimable"]},
		{"KernelStack", use["kernel_stack"]},
		{"PageTables", use["pagetables"]},
	} {
		fmt.Fprintf(&text, "%-15s %10d kB\n", line.name+":", line.bytes>>10)
	}
	return text.String() + huge
}
