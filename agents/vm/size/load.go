package size

import (
	"fmt"
	"math"
	"os"
	"time"

	"github.com/prometheus/procfs"
)

// census is a snapshot of the threads in a VM.
type census struct {
	threads, running, blocked int
	// newest is the highest process ID.
	newest int
	// resident is the resident memory of all processes, in bytes.
	resident int64
}

// count returns a snapshot of all threads in the VM. It excludes the current process, which is always running while it
// counts.
func count(proc string) (census, error) {
	var c census
	fs, err := procfs.NewFS(proc)
	if err != nil {
		return c, err
	}
	all, err := fs.AllProcs()
	if err != nil {
		return c, err
	}
	for _, process := range all {
		if process.PID == os.Getpid() {
			continue
		}
		c.newest = max(c.newest, process.PID)
		threads, _ := fs.AllThreads(process.PID) // A process that has exited has no threads.
		for _, thread := range threads {
			if threadStat, err := thread.Stat(); err == nil {
				c.add(threadStat, thread.PID == process.PID)
			}
		}
	}
	return c, nil
}

func (c *census) add(thread procfs.ProcStat, first bool) {
	c.threads++
	switch thread.State {
	case "R":
		c.running++
	case "D":
		c.blocked++
	}
	if first {
		c.resident += int64(thread.ResidentMemory())
	}
}

// load holds the 1, 5 and 15 minute averages of the number of threads that are running or waiting for disk I/O.
type load struct {
	means [3]float64
	last  census
	next  time.Duration
}

// period is the sampling interval, which is the same as the kernel's.
const period = 5 * time.Second

// sample counts the threads and updates the averages if a sample is due.
func (l *load) sample(proc string, up time.Duration) (err error) {
	if up < l.next {
		return nil
	}
	l.next = up.Truncate(period) + period
	if l.last, err = count(proc); err != nil {
		return err
	}
	for i, over := range []time.Duration{time.Minute, 5 * time.Minute, 15 * time.Minute} {
		kept := math.Exp(-period.Seconds() / over.Seconds())
		l.means[i] = l.means[i]*kept + float64(l.last.running+l.last.blocked)*(1-kept)
	}
	return nil
}

// String returns the contents of /proc/loadavg.
func (l *load) String() string {
	return fmt.Sprintf("%.2f %.2f %.2f %d/%d %d\n", l.means[0], l.means[1], l.means[2], l.last.running, l.last.threads, l.last.newest)
}
