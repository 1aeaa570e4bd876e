// Command runc-machines wraps runc for containers whose init process manages its own cgroups, as systemd does. runc
// delegates a container's cgroup only with the systemd cgroup driver, and local nodes use the cgroupfs driver.
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

func main() {
	err := run(os.Args)
	if exitErr, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(exitErr.ExitCode()) // runc has printed the error
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "runc-machines:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	n, err := detectNode("/sys/fs/cgroup")
	if err != nil {
		return err
	}
	runc, err := exec.LookPath(n.runc)
	if err != nil {
		return err
	}
	if !slices.Contains(args, "create") {
		return syscall.Exec(runc, append([]string{"runc"}, args[1:]...), os.Environ())
	}
	owner, err := prepare(filepath.Join(option(args, "--bundle"), "config.json"), n.hybrid)
	if err != nil {
		return err
	}
	create := exec.Command(runc, args[1:]...)
	create.Stdin, create.Stdout, create.Stderr = os.Stdin, os.Stdout, os.Stderr
	if err := create.Run(); err != nil || owner == 0 {
		return err
	}
	return n.handOver(option(args, "--pid-file"), owner)
}

// option returns the value that follows the named option.
func option(args []string, name string) string {
	i := slices.Index(args, name)
	if i < 0 || i+1 >= len(args) {
		return ""
	}
	return args[i+1]
}

// node describes the cgroup setup of a node.
type node struct {
	unified string // mount point of the unified hierarchy
	hybrid  bool   // whether cgroup v1 is also mounted and enforces the limits
	runc    string // the binary that runs containers
}

func detectNode(groups string) (node, error) {
	controllers, err := os.ReadFile(filepath.Join(groups, "cgroup.controllers"))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return node{filepath.Join(groups, "unified"), true, "runc"}, nil
	case err != nil:
		return node{}, err
	case slices.Contains(strings.Fields(string(controllers)), "cpu"):
		return node{groups, false, "runc"}, nil
	}
	return node{groups, false, "runc-nolimits"}, nil
}

// delegated lists the cgroup directory itself and the files that its new owner may write; see
// /sys/kernel/cgroup/delegate.
var delegated = []string{"", "cgroup.procs", "cgroup.threads", "cgroup.subtree_control", "memory.oom.group"}

// handOver makes the container's root user the owner of the container's cgroup.
func (n node) handOver(pidFile string, owner int) error {
	pid, err := os.ReadFile(pidFile)
	if err != nil {
		return err
	}
	cgroups, err := os.ReadFile(filepath.Join("/proc", strings.TrimSpace(string(pid)), "cgroup"))
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(cgroups)) {
		group, unified := strings.CutPrefix(strings.TrimSpace(line), "0::")
		if !unified {
			continue
		}
		for _, name := range delegated {
			err := os.Chown(filepath.Join(n.unified, group, name), owner, -1)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("delegate the cgroup: %w", err)
			}
		}
	}
	return nil
}
