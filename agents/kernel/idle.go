package kernel

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

var errIdle = errors.New("the kernel is idle")

// awaitIdle returns errIdle once the kernel has been unused for its idle timeout. An open notebook does not count as
// use, because browser tabs stay open overnight. A running cell counts as use even if the cell prints nothing. CPU use
// by background work also counts.
func (a *Agent) awaitIdle(ctx context.Context) error {
	if a.Idle == 0 {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	const (
		checksPerIdleTime = 20
		minInterval       = 10 * time.Millisecond
	)
	tick := time.NewTicker(max(a.Idle/checksPerIdleTime, minInterval))
	defer tick.Stop()
	lastCPU, lastCheck := cpuTime(), time.Now()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case now := <-tick.C:
			cpu := cpuTime()
			// An idle kernel, including its debugger threads, uses less than 1% of a CPU.
			const share = 20
			active := cpu-lastCPU > now.Sub(lastCheck)/share
			lastCPU, lastCheck = cpu, now
			if a.unusedFor(now, active) >= a.Idle {
				return errIdle
			}
		}
	}
}

func (a *Agent) unusedFor(now time.Time, active bool) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if active || !a.ready || a.isBusy() {
		a.used = now
	}
	return now.Sub(a.used)
}

// cpuTime returns the CPU time of the agent's running descendants.
func cpuTime() time.Duration {
	files, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		return 0
	}
	parents, used := map[int]int{}, map[int]int{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // The process has exited.
		}
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		_, rest, _ := strings.Cut(string(text), ") ") // The command name can contain any character.
		const parent, user, system = 1, 11, 12
		if fields := strings.Fields(rest); len(fields) > system {
			parents[pid], _ = strconv.Atoi(fields[parent]) // Linux always writes numbers here.
			for _, field := range []string{fields[user], fields[system]} {
				n, _ := strconv.Atoi(field)
				used[pid] += n
			}
		}
	}
	ticks, own := 0, os.Getpid()
	for pid := range used {
		for ancestor := parents[pid]; ancestor != 0; ancestor = parents[ancestor] {
			if ancestor == own {
				ticks += used[pid]
				break
			}
		}
	}
	const tick = 10 * time.Millisecond // USER_HZ is 100 wherever Go runs.
	return time.Duration(ticks) * tick
}
