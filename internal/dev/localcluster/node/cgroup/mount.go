package cgroup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

const mountFlags = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC

// Mount mounts the cgroup hierarchies at dir. The calling process must have its own cgroup namespace, in which the
// process's cgroup is the root of each hierarchy.
func (h Host) Mount(dir string) error {
	if h.Mode != V1 {
		if err := unix.Mount("cgroup2", dir, "cgroup2", mountFlags, ""); err != nil {
			return fmt.Errorf("mount cgroup2: %w", err)
		}
		return nil
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", mountFlags, "mode=755"); err != nil {
		return fmt.Errorf("mount tmpfs for cgroups: %w", err)
	}
	for _, hierarchy := range h.Hierarchies {
		if err := mountV1(dir, hierarchy.Controllers); err != nil {
			return fmt.Errorf("mount cgroup %s: %w", hierarchy.Controllers, err)
		}
	}
	return nil
}

// besideV1 is the conventional mount point of the unified hierarchy on a cgroup v1 host.
const besideV1 = "unified"

func mountV1(dir, controllers string) error {
	if controllers == "" {
		point := filepath.Join(dir, besideV1)
		if err := os.Mkdir(point, 0o755); err != nil {
			return err
		}
		return unix.Mount("cgroup2", point, "cgroup2", mountFlags, "")
	}
	name, named := strings.CutPrefix(controllers, "name=")
	options := controllers
	if named {
		options = "none," + controllers
	}
	point := filepath.Join(dir, name)
	if err := os.Mkdir(point, 0o755); err != nil {
		return err
	}
	if err := unix.Mount("cgroup", point, "cgroup", mountFlags, options); err != nil {
		return err
	}
	// Programs look up each controller by name, so link the names to the combined hierarchy.
	if parts := strings.Split(name, ","); len(parts) > 1 {
		for _, controller := range parts {
			if err := os.Symlink(name, filepath.Join(dir, controller)); err != nil {
				return err
			}
		}
	}
	return nil
}

// ownGroup is the leaf cgroup into which Settle moves the calling process.
const ownGroup = "init"

// Settle enables controllers for the children of the cgroup that is mounted at dir. A cgroup that delegates controllers
// must not contain processes. Settle therefore first moves the calling process, which is the only process in that
// cgroup, into a leaf cgroup.
func (h Host) Settle(dir string) error {
	if h.Mode == V1 {
		return nil
	}
	home := filepath.Join(dir, ownGroup)
	if err := os.Mkdir(home, 0o755); err != nil {
		return fmt.Errorf("move to a leaf cgroup: %w", err)
	}
	if err := os.WriteFile(filepath.Join(home, "cgroup.procs"), []byte("0"), 0o644); err != nil {
		return fmt.Errorf("move to a leaf cgroup: %w", err)
	}
	available, err := os.ReadFile(filepath.Join(dir, "cgroup.controllers"))
	if err != nil {
		return fmt.Errorf("read the controllers: %w", err)
	}
	for controller := range strings.FieldsSeq(string(available)) {
		// Enable the controllers one at a time, so that one failure does not affect the others.
		err := os.WriteFile(filepath.Join(dir, "cgroup.subtree_control"), []byte("+"+controller), 0o644)
		if err != nil && h.Mode == V2 {
			return fmt.Errorf("delegate controller %s: %w", controller, err)
		}
	}
	return nil
}

// Confine restricts the calling process and its children to cpus, a CPU list such as 0,2-3. Settle must be called
// first.
func Confine(dir, cpus string) error {
	if err := os.WriteFile(filepath.Join(dir, ownGroup, "cpuset.cpus"), []byte(cpus), 0o644); err != nil {
		return fmt.Errorf("restrict to CPUs %s: %w", cpus, err)
	}
	return nil
}
