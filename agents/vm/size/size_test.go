package size

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"muster.sh/muster/internal/vm/vmpod"
)

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func put(t *testing.T, dir, name, text string) {
	t.Helper()
	path := filepath.Join(dir, name)
	must(0, os.MkdirAll(filepath.Dir(path), 0o755))(t)
	must(0, os.WriteFile(path, []byte(text), 0o644))(t)
}

// machine returns a Reporter for a VM with 1.5 CPUs and 1 GiB on a node with 4 CPUs and 8 GiB, and a procfs reader for
// its files. The VM has one process with 1,000 pages and three threads: one is running and one is waiting for disk I/O.
func machine(t *testing.T) (*Reporter, procfs.FS) {
	r := &Reporter{Limits: t.TempDir(), Group: t.TempDir(), Proc: t.TempDir(), To: t.TempDir()}
	var cpus string
	for i := range 4 {
		cpus += fmt.Sprintf("processor\t: %d\nmodel name\t: some\n\n", i)
	}
	put(t, r.Proc, "cpuinfo", cpus)
	put(t, r.Proc, "meminfo", "MemTotal:        8388608 kB\nMemFree:            1000 kB\nHugepagesize:       2048 kB\n")
	const pid = 1 << 23 // larger than any real PID, so it cannot be the test's
	for i, state := range []string{"R", "D", "S"} {
		put(t, r.Proc, fmt.Sprintf("%d/task/%d/stat", pid, pid+i), fmt.Sprintf("%d (a b) %s %s1000%s\n", pid+i, state, strings.Repeat("0 ", 20), strings.Repeat(" 0", 28)))
	}
	put(t, r.Limits, vmpod.LimitOfCPU, "1500")
	put(t, r.Limits, vmpod.LimitOfMemory, "1073741824")
	must(0, r.Begin())(t)
	return r, must(procfs.NewFS(r.To))(t)
}

func TestMeminfo(t *testing.T) {
	r, fs := machine(t)
	if m := must(fs.Meminfo())(t); *m.MemTotalBytes-*m.MemFreeBytes != uint64(1000*os.Getpagesize()) {
		t.Errorf("without a memory controller, %d of %d kB are free", *m.MemFree, *m.MemTotal)
	}
	put(t, r.Group, "memory.current", fmt.Sprintln(600<<20))
	put(t, r.Group, "memory.stat", fmt.Sprintf("anon %d\nfile %d\nshmem %d\nactive_file %d\ninactive_file %d\n", 300<<20, 300<<20, 100<<20, 50<<20, 150<<20))
	for limit, want := range map[int64][3]uint64{1 << 30: {1024, 424, 624}, 512 << 20: {512, 0, 200}, 1 << 40: {8192, 7592, 7792}} {
		put(t, r.Limits, vmpod.LimitOfMemory, fmt.Sprint(limit))
		must(0, r.write(time.Now(), time.Second))(t)
		m := must(fs.Meminfo())(t)
		if got := [3]uint64{*m.MemTotal >> 10, *m.MemFree >> 10, *m.MemAvailable >> 10}; got != want || *m.Cached != 300<<10 || *m.Hugepagesize != 2048 {
			t.Errorf("with a limit of %d MiB: total, free and available are %v MiB, want %v", limit>>20, got, want)
		}
	}
}

func TestTheGrantedSizeIsShownDuringAResize(t *testing.T) {
	r, fs := machine(t)
	put(t, r.Limits, vmpod.LimitOfMemory, "536870912") // The VM has booted with 1024 MiB.
	for granted, want := range map[string]uint64{"": 512, "268435456": 256, vmpod.Unlimited: 1024} {
		put(t, r.Limits, vmpod.Granted+vmpod.LimitOfMemory, granted)
		must(0, r.write(time.Now(), time.Second))(t)
		if got := *must(fs.Meminfo())(t).MemTotal >> 10; got != want {
			t.Errorf("with %q granted, the total is %d MiB, want %d", granted, got, want)
		}
	}
}

func TestCPUInfoAndStat(t *testing.T) {
	r, fs := machine(t)
	put(t, r.Group, "cpu.stat", "usage_usec 40000000\nuser_usec 30000000\nsystem_usec 10000000\n")
	now := time.Unix(2_000_000_000, 0)
	for _, c := range []struct{ milli, cpus int }{{64000, 4}, {2000, 2}, {1500, 2}, {100, 1}} {
		put(t, r.Limits, vmpod.LimitOfCPU, fmt.Sprint(c.milli))
		must(0, r.write(now, 100*time.Second))(t)
		s := must(fs.Stat())(t)
		described := strings.Count(string(must(os.ReadFile(filepath.Join(r.To, "cpuinfo")))(t)), "processor")
		if len(s.CPU) != c.cpus || described != c.cpus {
			t.Errorf("%dm are %d CPUs, of which %d are described; want %d", c.milli, len(s.CPU), described, c.cpus)
		}
		if all := s.CPUTotal; all.User != 30 || all.System != 10 || all.Idle != float64(100*c.cpus-40) || s.BootTime != 2_000_000_000-100 {
			t.Errorf("%d CPUs have spent %+v since %d", c.cpus, all, s.BootTime)
		}
	}
}

func TestLoadIsTheMeanOfThreadsThatRunOrWaitForADisk(t *testing.T) {
	r, fs := machine(t)
	for up := time.Second; up < time.Minute; up += time.Second {
		must(0, r.write(time.Now(), up))(t)
	}
	load := must(fs.LoadAvg())(t)
	for minutes, got := range map[float64]float64{1: load.Load1, 5: load.Load5, 15: load.Load15} {
		if want := 2 * (1 - math.Exp(-1/minutes)); math.Abs(got-want) > 0.01 {
			t.Errorf("after one minute with two active threads, the %v-minute average is %v, want %.2f", minutes, got, want)
		}
	}
}
