// Package oom reads a container's memory limit and its out-of-memory kills from inside the container.
package oom

import (
	"io/fs"
	"math"
	"os"
	"strconv"
	"strings"
)

// Cgroup is a container's view of its cgroup, in version 1 or 2.
type Cgroup struct{ Files fs.FS }

// Own returns the cgroup of the container that this process runs in.
func Own() Cgroup { return Cgroup{os.DirFS("/sys/fs/cgroup")} }

// read returns the content of the file for cgroup v2, or else of the file for cgroup v1, or else "".
func (c Cgroup) read(v2, v1 string) string {
	text, err := fs.ReadFile(c.Files, v2)
	if err != nil {
		text, _ = fs.ReadFile(c.Files, "memory/"+v1) // Sandboxes such as gVisor have neither file.
	}
	return strings.TrimSpace(string(text))
}

// Kills returns the number of processes that Linux has killed for lack of memory. known is false if the container
// cannot read the number.
func (c Cgroup) Kills() (kills int64, known bool) {
	for line := range strings.SplitSeq(c.read("memory.events", "memory.oom_control"), "\n") {
		if number, found := strings.CutPrefix(line, "oom_kill "); found {
			kills, err := strconv.ParseInt(number, 10, 64)
			return kills, err == nil
		}
	}
	return 0, false
}

// Limit returns the memory limit as a Kubernetes quantity, such as 2Gi. It returns "" if the container has no limit or
// cannot read it.
func (c Cgroup) Limit() string {
	const mebi, gibi = 1 << 20, 1 << 30
	bytes, err := strconv.ParseInt(c.read("memory.max", "memory.limit_in_bytes"), 10, 64)
	switch {
	case err != nil || bytes > math.MaxInt64/2: // Without a limit, cgroup v2 reports "max", and cgroup v1 a huge number.
		return ""
	case bytes%gibi == 0:
		return strconv.FormatInt(bytes/gibi, 10) + "Gi"
	}
	return strconv.FormatInt(bytes/mebi, 10) + "Mi"
}
