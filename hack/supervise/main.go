// Command supervise runs a command that must leave no process and no temporary file behind.
//
//	supervise OWNER COMMAND [ARGUMENT...]
//
// It stops all of the command's descendants when the command ends, when it gets a signal itself, and when the process with the ID
// OWNER ends. It watches the owner because a terminated make signals only its own children, and shells do not forward the signal.
// The command gets its own TMPDIR, which is deleted after the last descendant has ended.
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// supervisedVariable tells the Makefile and CI's script that they already have a supervisor.
const supervisedVariable = "SUPERVISED"

// pollInterval is the interval at which the supervisor looks at processes that are not its children.
const pollInterval = 200 * time.Millisecond

// stoppedCode is the exit code after a signal, whatever the command returned.
const stoppedCode = 130

func main() {
	code, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "supervise:", err)
		code = max(code, 1)
	}
	os.Exit(code)
}

func run(args []string) (code int, err error) {
	if len(args) < 2 {
		return 0, errors.New("usage: supervise OWNER COMMAND [ARGUMENT...]")
	}
	owner, err := strconv.Atoi(args[0])
	if err != nil {
		return 0, fmt.Errorf("the owner %q is not a process ID", args[0])
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		signal.Notify(signals, syscall.SIGHUP)
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // A closed output must not prevent the cleanup.
	// The name is short, because tests create sockets below it. The mode lets them run servers as other users.
	dir, err := os.MkdirTemp("", "m")
	if err != nil {
		return 0, err
	}
	defer removeUnlessMounted(dir)
	cmd := exec.Command(args[1], args[2:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(), "TMPDIR="+dir, supervisedVariable+"=1")
	if err := errors.Join(os.Chmod(dir, fs.ModeSticky|0o777), adoptOrphans()); err != nil {
		return 0, err
	}
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	exited, allEnded := reap(cmd.Process.Pid)
	defer stopDescendants(cmd.Process, allEnded)
	for tick := time.Tick(pollInterval); syscall.Kill(owner, 0) != syscall.ESRCH; {
		select {
		case code = <-exited:
			return code, nil
		case <-signals:
			return stopped(), nil
		case <-tick:
		}
	}
	return stopped(), nil
}

func stopped() int {
	fmt.Fprintln(os.Stderr, "stopping: unfinished checks run again next time")
	return stoppedCode
}

// removeUnlessMounted deletes a directory, unless that could delete the content of a bind mount.
func removeUnlessMounted(dir string) {
	if hasMounts(dir) {
		fmt.Fprintf(os.Stderr, "warning: %s is not deleted, because a file system is mounted below it\n", dir)
	} else if err := os.RemoveAll(dir); err != nil {
		fmt.Fprintln(os.Stderr, "warning:", err)
	}
}

func hasMounts(dir string) bool {
	mounts, _ := procfs.GetMounts() // Only Linux has /proc, and bind mounts.
	dir, _ = filepath.EvalSymlinks(dir)
	return slices.ContainsFunc(mounts, func(m *procfs.MountInfo) bool { return strings.HasPrefix(m.MountPoint, dir+"/") })
}
