// Package cgroup creates a cgroup for each local node below the cgroup of the current process. It supports hosts with
// cgroup v1, v2 or both, and never writes above the parent cgroup.
package cgroup

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Mode describes how a host's cgroups can be used.
type Mode string

const (
	// V1 means that the controllers are on cgroup v1 hierarchies. Limits are enforced.
	V1 Mode = "v1"
	// V2 means that the controllers are on the unified hierarchy. Limits are enforced.
	V2 Mode = "v2"
	// V2Bare means that the unified (cgroup v2) hierarchy has no usable controllers. The controllers either are not
	// delegated or are in use by cgroup v1. Processes are grouped, but limits are not enforced.
	V2Bare Mode = "v2-without-controllers"
)

// EnforcesLimits reports whether container CPU and memory limits are enforced.
func (m Mode) EnforcesLimits() bool { return m == V1 || m == V2 }

// The cgroup controllers that a kubelet needs in order to start and to enforce limits. On cgroup v2 the kubelet works
// without the cpuset controller. systemd delegates cpuset only on request, so an ordinary login session lacks that
// controller.
var (
	requiredV1 = []string{"cpu", "cpuacct", "cpuset", "memory", "pids"}
	requiredV2 = []string{"cpu", "memory", "pids"}
)

// Hierarchy is one mounted cgroup hierarchy.
type Hierarchy struct {
	// Controllers is the hierarchy's mount option, such as "cpu,cpuacct" or
	// "name=systemd"; empty for the unified hierarchy.
	Controllers string `json:"controllers"`
	// Parent is the directory in which node cgroups are created.
	Parent string `json:"parent"`
}

// Host describes the cgroup support of a host.
type Host struct {
	Mode        Mode        `json:"mode"`
	Hierarchies []Hierarchy `json:"hierarchies"`
	// Lacking lists the missing controllers if limits are not enforced.
	Lacking []string `json:"lacking,omitempty"`
}

// ErrNone means that the host has no usable cgroups.
var ErrNone = errors.New("no usable cgroups: mount cgroup2 on /sys/fs/cgroup, or all cgroup v1 controllers")

// Detect returns the host's cgroup configuration for the requested mode. If no mode is requested, it chooses the mode
// that enforces the most limits.
func Detect(want Mode) (Host, error) {
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return Host{}, fmt.Errorf("find cgroups: %w", err)
	}
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return Host{}, fmt.Errorf("find own cgroup: %w", err)
	}
	hosts := possible(hierarchies(string(mounts), string(own)), delegated)
	for _, host := range hosts {
		if want == "" || host.Mode == want {
			return host, nil
		}
	}
	if len(hosts) > 0 {
		return Host{}, fmt.Errorf("cgroups can be used here as %s, not as %s", hosts[0].Mode, want)
	}
	return Host{}, ErrNone
}

// mounted describes a mounted hierarchy: its controllers, its mount point, and the directory of the current process's
// cgroup.
type mounted struct {
	controllers string
	top, own    string
}

// hierarchies returns the mounted cgroup hierarchies by combining /proc/self/mountinfo and /proc/self/cgroup. For the
// unified (v2) hierarchy, the list of controllers is empty.
func hierarchies(mountinfo, selfCgroup string) []mounted {
	groups := map[string]string{}
	for line := range strings.Lines(selfCgroup) {
		if fields := strings.SplitN(strings.TrimSpace(line), ":", 3); len(fields) == 3 {
			groups[fields[1]] = fields[2]
		}
	}
	found := map[string]mounted{}
	for line := range strings.Lines(mountinfo) {
		root, point, kind, options, ok := parseMount(line)
		if !ok {
			continue
		}
		controllers := ""
		if kind == "cgroup" {
			controllers = controllersOf(options, groups)
			if controllers == "" {
				continue
			}
		}
		group, member := groups[controllers]
		relative, err := filepath.Rel(root, group)
		if !member || err != nil || strings.HasPrefix(relative, "..") {
			continue // another part of the tree is mounted there
		}
		if _, again := found[controllers]; !again {
			found[controllers] = mounted{controllers, point, filepath.Join(point, relative)}
		}
	}
	var list []mounted
	for _, name := range slices.Sorted(maps.Keys(found)) {
		list = append(list, found[name])
	}
	return list
}

// parseMount parses a line of mountinfo. ok is false if the line is not a cgroup mount.
func parseMount(line string) (root, point, kind, options string, ok bool) {
	before, after, found := strings.Cut(strings.TrimSpace(line), " - ")
	left, right := strings.Fields(before), strings.Fields(after)
	if !found || len(left) < 6 || len(right) < 3 {
		return "", "", "", "", false
	}
	kind = right[0]
	return left[3], left[4], kind, right[2], kind == "cgroup" || kind == "cgroup2"
}

// controllersOf returns the key in groups whose controllers all appear in the mount options.
func controllersOf(options string, groups map[string]string) string {
	words := strings.Split(options, ",")
	for name := range groups {
		if name == "" {
			continue
		}
		all := true
		for controller := range strings.SplitSeq(name, ",") {
			all = all && slices.Contains(words, controller)
		}
		if all {
			return name
		}
	}
	return ""
}

// delegated returns the controllers that a child of the group would have.
func delegated(group string) []string {
	data, err := os.ReadFile(filepath.Join(group, "cgroup.subtree_control"))
	if err != nil {
		return nil
	}
	return strings.Fields(string(data))
}

// possible returns the usable configurations of the hierarchies, best first.
func possible(found []mounted, delegated func(group string) []string) []Host {
	var hosts []Host
	var v1 Host
	var controllers []string
	v1.Mode = V1
	for _, m := range found {
		// Include the unified hierarchy, which many v1 hosts also mount and runc also uses.
		v1.Hierarchies = append(v1.Hierarchies, Hierarchy{m.controllers, m.own})
		controllers = append(controllers, strings.Split(m.controllers, ",")...)
	}
	if len(lacking(requiredV1, controllers)) == 0 {
		hosts = append(hosts, v1)
	}
	if len(found) > 0 && found[0].controllers == "" {
		hosts = append(hosts, unified(found[0], delegated)...)
	}
	return hosts
}

// unified returns the usable configurations of the unified (v2) hierarchy. Except for the root cgroup, a cgroup that
// contains processes cannot delegate controllers to its children. The current cgroup almost always contains processes.
func unified(m mounted, delegated func(group string) []string) []Host {
	bare := Host{
		Mode:        V2Bare,
		Hierarchies: []Hierarchy{{Parent: m.own}},
		Lacking:     lacking(requiredV2, delegated(m.top)),
	}
	for _, parent := range []string{m.own, m.top} {
		if len(lacking(requiredV2, delegated(parent))) == 0 {
			return []Host{{Mode: V2, Hierarchies: []Hierarchy{{Parent: parent}}}, bare}
		}
	}
	return []Host{bare}
}

func lacking(required, present []string) []string {
	var missing []string
	for _, r := range required {
		if !slices.Contains(present, r) {
			missing = append(missing, r)
		}
	}
	return missing
}
