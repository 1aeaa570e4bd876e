package size

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/vm/vmpod"
)

// Files lists the files in /proc that a [Reporter] replaces.
var Files = []string{"cpuinfo", "loadavg", "meminfo", "stat"}

// A Reporter writes the size and resource usage of a VM. Its exported fields are directories.
type Reporter struct {
	// Limits contains the VM's CPU and memory limits, as written by the kubelet.
	Limits string
	// Group is the VM's cgroup, and Proc is its procfs.
	Group, Proc string
	// To is the directory for the generated files, and for copies of the node's files and of the limits at boot.
	To string

	load load
}

// Begin writes the files for the first time. It must be called while Proc still shows the node's files.
func (r *Reporter) Begin() error {
	if err := os.MkdirAll(filepath.Join(r.To, nodeDir), 0o755); err != nil {
		return err
	}
	for name, dir := range map[string]string{"cpuinfo": r.Proc, "meminfo": r.Proc, vmpod.LimitOfCPU: r.Limits, vmpod.LimitOfMemory: r.Limits} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(r.To, nodeDir, name), text, 0o644); err != nil {
			return err
		}
	}
	return r.write(time.Now(), 0)
}

const nodeDir = "node"

// Run rewrites the files every second until the context is done.
func (r *Reporter) Run(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		var up unix.Timespec
		if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &up); err != nil {
			return err
		}
		if err := r.write(time.Now(), time.Duration(up.Nano())); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// write writes all files for a VM with the given uptime.
func (r *Reporter) write(now time.Time, up time.Duration) error {
	milli, errCPU := r.limit(vmpod.LimitOfCPU)
	bytes, errMemory := r.limit(vmpod.LimitOfMemory)
	nodeCPUs, errCPUs := os.ReadFile(filepath.Join(r.To, nodeDir, "cpuinfo"))
	nodeMemory, errNode := os.ReadFile(filepath.Join(r.To, nodeDir, "meminfo"))
	if err := errors.Join(errCPU, errMemory, errCPUs, errNode, r.load.sample(r.Proc, up)); err != nil {
		return fmt.Errorf("read the VM's size: %w", err)
	}
	described, cpus := cpuinfo(string(nodeCPUs), milli)
	return errors.Join(
		r.put("cpuinfo", described),
		r.put("loadavg", r.load.String()),
		r.put("meminfo", meminfo(string(nodeMemory), bytes, r.memoryInUse())),
		r.put("stat", stat(cpus, counters(filepath.Join(r.Group, "cpu.stat")), r.load.last, now, up)),
	)
}

// limit returns the limit that the kubelet has granted or, if that is unknown, the limit in the pod's spec.
func (r *Reporter) limit(name string) (int64, error) {
	file := filepath.Join(r.Limits, vmpod.Granted+name)
	if granted, err := number(file); err == nil {
		return granted, nil
	}
	if text, _ := os.ReadFile(file); string(text) == vmpod.Unlimited { // The spec may have a first limit that is not granted yet.
		return number(filepath.Join(r.To, nodeDir, name))
	}
	return number(filepath.Join(r.Limits, name))
}

// memoryInUse returns the cgroup's memory.stat, plus the total usage under the key "current". Without a memory
// controller, only the resident memory of the processes is available.
func (r *Reporter) memoryInUse() map[string]int64 {
	current, err := number(filepath.Join(r.Group, "memory.current"))
	if err != nil {
		return map[string]int64{"current": r.load.last.resident, "anon": r.load.last.resident}
	}
	use := counters(filepath.Join(r.Group, "memory.stat"))
	use["current"] = current
	return use
}

// put overwrites a file in place, because the file is bind-mounted. It truncates after writing, so that the file is
// never empty.
func (r *Reporter) put(name, text string) error {
	file, err := os.OpenFile(filepath.Join(r.To, name), os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteString(text)
	return errors.Join(err, file.Truncate(int64(len(text))), file.Close())
}

// number reads a file that contains one integer.
func number(path string) (int64, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
}

// counters reads a cgroup file of key-value pairs. Missing keys read as zero.
func counters(path string) map[string]int64 {
	text, _ := os.ReadFile(path)
	all := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		all[name], _ = strconv.ParseInt(value, 10, 64)
	}
	return all
}
