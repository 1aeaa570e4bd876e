package vm

import (
	"errors"
	"fmt"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
)

// The signals that make systemd power off and reboot: SIGRTMIN+4 and SIGRTMIN+5 in glibc's numbering.
const (
	powerOff = unix.Signal(34 + 4)
	reboot   = unix.Signal(34 + 5)
)

// Reboot asks systemd to reboot the VM, and returns without waiting.
func Reboot() error {
	if err := unix.Kill(1, reboot); err != nil {
		return fmt.Errorf("signal systemd to reboot: %w", err)
	}
	return nil
}

// Stop asks systemd to power off the VM, and waits for the shutdown. Unless the image sets the right stop signal,
// Kubernetes would send a signal that does not stop systemd.
func Stop() error {
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, unix.SIGTERM) // systemd terminates all remaining processes, including this process.
	if err := unix.Kill(1, powerOff); err != nil {
		return fmt.Errorf("signal systemd to shut down: %w", err)
	}
	<-ended
	return nil
}

// Console replaces the process with a login shell in the VM, without the capability to mount.
func Console() error {
	if err := leaveNode(); err != nil {
		return err
	}
	if err := os.Chdir("/root"); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	env := append(environment(os.Environ()), "HOME=/root", "USER=root", "LOGNAME=root")
	for _, shell := range []string{"/bin/bash", "/bin/sh"} {
		if _, err := os.Stat(shell); err == nil {
			return unix.Exec(shell, []string{"-" + shell[len("/bin/"):]}, env)
		}
	}
	return errors.New("the machine has no shell")
}
