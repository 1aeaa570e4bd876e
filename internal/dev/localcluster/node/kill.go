package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// KillDaemon kills the named daemon, such as "kubelet" or "muster-node run". The node's init process restarts it.
func (n *Node) KillDaemon(name string) error {
	if err := killChild(strconv.Itoa(n.process.Process.Pid), name); err != nil {
		return fmt.Errorf("kill %s of node %s: %w", name, n.config.Name, err)
	}
	return nil
}

var errNotRunning = errors.New("the daemon is not running")

// restartKubelet makes the kubelet of the node in dir read its configuration again.
func restartKubelet(dir string) error {
	pid, err := os.ReadFile(layout(dir).pid())
	if err == nil {
		err = killChild(string(pid), "kubelet")
	}
	if errors.Is(err, errNotRunning) {
		return nil // The kubelet is already restarting.
	}
	return err
}

// killChild kills the named daemon among the children of a process.
func killChild(parent, name string) error {
	// The kernel lists child processes per thread.
	threads, err := filepath.Glob("/proc/" + parent + "/task/*/children")
	if err != nil {
		return err
	}
	var children []string
	for _, thread := range threads {
		if pids, err := os.ReadFile(thread); err == nil { // fails if the thread has just exited
			children = append(children, strings.Fields(string(pids))...)
		}
	}
	for _, field := range children {
		pid, err := strconv.Atoi(field)
		if err != nil {
			return err
		}
		line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if errors.Is(err, os.ErrNotExist) {
			continue // the process has just exited
		}
		args := strings.Split(string(line), "\x00")
		if isDaemon(args, name) {
			return syscall.Kill(pid, syscall.SIGKILL)
		}
	}
	return errNotRunning
}

// isDaemon reports whether args is the command line of the named daemon. Several daemons are subcommands of
// muster-node, so their names include the subcommand.
func isDaemon(args []string, name string) bool {
	if len(args) > 2 && args[1] == "muster-node" {
		return name == args[1]+" "+args[2]
	}
	return slices.Contains(args[:min(len(args), 2)], name)
}
