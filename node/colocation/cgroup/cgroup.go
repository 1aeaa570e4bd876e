// Package cgroup reads the usage of cgroups and changes their settings, on cgroup v1 and v2.
package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/version"
)

// FS is the cgroup file system of a node.
type FS struct {
	dir string
	// V2 is true if the controllers are in the unified hierarchy.
	V2 bool
	// ClampsWeight is true if the kernel prints the cpu.weight of an idle cgroup as 1, and not as 0.
	ClampsWeight bool
}

// Open returns the cgroup file system of the host whose root directory is root.
func Open(root string) FS {
	dir := filepath.Join(root, "sys/fs/cgroup")
	_, err := os.Stat(filepath.Join(dir, "cgroup.controllers"))
	// All mounts of /proc show the same kernel. An unknown version counts as old.
	release, _ := read("/proc/sys/kernel/osrelease", "")
	return FS{dir: dir, V2: err == nil, ClampsWeight: clampsWeight(release)}
}

func clampsWeight(kernelRelease string) bool {
	v, err := version.ParseGeneric(kernelRelease)
	return err == nil && v.AtLeast(version.MajorMinor(6, 12))
}

// Path returns the path of a cgroup's file, such as cpu.idle.
func (fs FS) Path(group, file string) string {
	hierarchy, property, _ := strings.Cut(file, ".")
	if fs.V2 {
		hierarchy = ""
	} else if property == "pressure" {
		hierarchy = "unified"
	}
	return filepath.Join(fs.dir, hierarchy, group, file)
}

// Has reports whether a cgroup has a file.
func (fs FS) Has(group, file string) bool {
	_, err := os.Stat(fs.Path(group, file))
	return err == nil
}

// Resolve returns the path of a cgroup as a container runtime names it: a path, a systemd slice, or SLICE:PREFIX:NAME.
func Resolve(name string) string {
	if parts := strings.Split(name, ":"); len(parts) == 3 {
		return filepath.Join(Resolve(parts[0]), parts[1]+"-"+parts[2]+".scope")
	}
	slice, isSlice := strings.CutSuffix(name, ".slice")
	if last := strings.LastIndexByte(slice, '-'); isSlice && last > 0 && !strings.Contains(name, "/") {
		return filepath.Join(Resolve(slice[:last]+".slice"), name)
	}
	return filepath.Join("/", name)
}

// read returns the content of a file, or the rest of the line that starts with key. It returns "" if there is no such line.
func read(path, key string) (string, error) {
	content, err := os.ReadFile(path)
	if key == "" {
		return strings.TrimSpace(string(content)), err
	}
	for line := range strings.Lines(string(content)) {
		if value, found := strings.CutPrefix(line, key+" "); found {
			return strings.TrimSpace(value), nil
		}
	}
	return "", err
}

// number returns the last number in a file or in the line with a key.
func (fs FS) number(group, file, key string) (int64, error) {
	text, err := read(fs.Path(group, file), key)
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(text[strings.LastIndexByte(text, '=')+1:], 10, 64)
	if err != nil {
		return 0, fmt.Errorf("read %s of %s: %w", key, file, err)
	}
	return n, nil
}

// Usage returns the CPU time that a cgroup has used, and its working set in bytes as the kubelet defines it.
func (fs FS) Usage(group string) (cpu time.Duration, workingSet int64, err error) {
	number := func(file, key string) int64 {
		n, failure := fs.number(group, file, key)
		err = errors.Join(err, failure)
		return n
	}
	if fs.V2 {
		cpu = time.Duration(number("cpu.stat", "usage_usec")) * time.Microsecond
		workingSet = number("memory.current", "") - number("memory.stat", "inactive_file")
	} else {
		cpu = time.Duration(number("cpuacct.usage", ""))
		workingSet = number("memory.usage_in_bytes", "") - number("memory.stat", "total_inactive_file")
	}
	return cpu, max(workingSet, 0), err
}

// Stalled returns the total time for which some task of a cgroup has waited for a resource: cpu or memory.
func (fs FS) Stalled(group, resource string) (time.Duration, error) {
	n, err := fs.number(group, resource+".pressure", "some")
	return time.Duration(n) * time.Microsecond, err
}

// Throttled returns the total time for which a cgroup has waited because of its own CPU limit.
func (fs FS) Throttled(group string) time.Duration {
	key, unit := "throttled_time", time.Nanosecond
	if fs.V2 {
		key, unit = "throttled_usec", time.Microsecond
	}
	n, _ := fs.number(group, "cpu.stat", key) // The container has ended, or the kernel has no CPU limits.
	return time.Duration(n) * unit
}
