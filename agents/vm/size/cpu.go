package size

import (
	"fmt"
	"strings"
	"time"
)

// Tick is the unit of the CPU times in /proc.
const Tick = 10 * time.Millisecond

// cpuinfo returns /proc/cpuinfo for a VM with the given millicores, and the number of CPUs, rounded up.
func cpuinfo(node string, milli int64) (string, int64) {
	var text strings.Builder
	var cpus int64
	for _, part := range strings.SplitAfter(node, "\n\n") {
		if strings.HasPrefix(part, "processor") {
			if cpus > 0 && cpus*1000 >= milli {
				continue
			}
			cpus++
		}
		text.WriteString(part)
	}
	return text.String(), max(1, cpus)
}

// stat returns /proc/stat for a VM, given the counters from its cgroup's cpu.stat. The cgroup has no per-CPU counters,
// so the usage is divided evenly.
func stat(cpus int64, use map[string]int64, threads census, now time.Time, up time.Duration) string {
	user, system := use["user_usec"]/Tick.Microseconds(), use["system_usec"]/Tick.Microseconds()
	idle := max(0, cpus*int64(up/Tick)-user-system)
	var text strings.Builder
	fmt.Fprintf(&text, "cpu  %d 0 %d %d 0 0 0 0 0 0\n", user, system, idle)
	for i := range cpus {
		fmt.Fprintf(&text, "cpu%d %d 0 %d %d 0 0 0 0 0 0\n", i, user/cpus, system/cpus, idle/cpus)
	}
	fmt.Fprintf(&text, "intr 0\nctxt 0\nbtime %d\nprocesses %d\nprocs_running %d\nprocs_blocked %d\n",
		now.Add(-up).Unix(), threads.newest, threads.running, threads.blocked)
	return text.String()
}
