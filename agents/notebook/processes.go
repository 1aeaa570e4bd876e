package notebook

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// processes tracks the CPU usage of the processes in the container.
type processes struct {
	proc string // the procfs mount point
	// server and self are the PIDs whose CPU usage does not count as activity.
	server, self int
	before       map[int]int64
}

// stat holds fields of /proc/PID/stat.
type stat struct {
	group, session, terminal, foreground int
	// ticks is the CPU time of the process and of its exited children.
	ticks int64
}

// ticksPerSecond is the number of kernel clock ticks in a second.
const ticksPerSecond = 100

// readStat parses /proc/PID/stat. The command name in parentheses may contain any character.
func readStat(text string) (stat, error) {
	_, after, _ := strings.Cut(text, "(")
	end := strings.LastIndexByte(after, ')')
	if end < 0 {
		return stat{}, errNoStat
	}
	fields := strings.Fields(after[end+1:])
	const (
		group, session, terminal, foreground = 2, 3, 4, 5
		firstTime, afterTimes                = 11, 15
	)
	if len(fields) < afterTimes {
		return stat{}, errNoStat
	}
	var s stat
	var errs error
	for at, into := range map[int]*int{group: &s.group, session: &s.session, terminal: &s.terminal, foreground: &s.foreground} {
		var err error
		*into, err = strconv.Atoi(fields[at])
		errs = errors.Join(errs, err)
	}
	for _, field := range fields[firstTime:afterTimes] {
		n, err := strconv.ParseInt(field, 10, 64)
		s.ticks += n
		errs = errors.Join(errs, err)
	}
	return s, errs
}

var errNoStat = errors.New("invalid /proc/PID/stat")

// sample returns the CPU seconds used since the previous sample, and whether a foreground command is running in a
// terminal.
func (p *processes) sample() (computed float64, command bool) {
	now, ticks := map[int]int64{}, int64(0)
	all, _ := os.ReadDir(p.proc) // There is always at least this process.
	for _, entry := range all {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || pid == p.self || pid == p.server {
			continue
		}
		text, err := os.ReadFile(filepath.Join(p.proc, entry.Name(), "stat"))
		if err != nil {
			continue // The process has just exited.
		}
		procStat, err := readStat(string(text))
		if err != nil {
			continue
		}
		now[pid] = procStat.ticks
		if more := procStat.ticks - p.before[pid]; more > 0 {
			ticks += more
		}
		isShell := procStat.session == pid && procStat.terminal != 0
		command = command || isShell && procStat.foreground > 0 && procStat.foreground != procStat.group
	}
	p.before = now
	return float64(ticks) / ticksPerSecond, command
}

// typedAt returns the time of the last input on any terminal. The kernel updates a terminal's access time when a
// process reads from it.
func typedAt(terminals string) time.Time {
	var last time.Time
	_ = filepath.WalkDir(terminals, func(_ string, entry fs.DirEntry, err error) error {
		if _, parseErr := strconv.Atoi(entry.Name()); err != nil || parseErr != nil {
			return nil //nolint:nilerr // The entry has just been closed, or is not a terminal.
		}
		if info, err := entry.Info(); err == nil {
			if read := accessed(info); read.After(last) {
				last = read
			}
		}
		return nil
	})
	return last
}

// accessed returns the access time of a file.
func accessed(info fs.FileInfo) time.Time {
	if sys, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(sys.Atim.Unix())
	}
	return time.Time{}
}

// broadcast writes a message to all terminals.
func broadcast(terminals, text string) {
	all, _ := filepath.Glob(filepath.Join(terminals, "[0-9]*")) // The pattern is valid.
	for _, name := range all {
		if t, err := os.OpenFile(name, os.O_WRONLY, 0); err == nil {
			_, _ = t.WriteString("\r\n" + text + "\r\n") // The terminal may have been closed.
			_ = t.Close()
		}
	}
}
