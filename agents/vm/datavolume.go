package vm

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"muster.sh/muster/internal/pod/selfcopy"
	"muster.sh/muster/internal/vm/vmpod"
)

// This file supports VMs without a user namespace. Such VMs cannot mount file systems, so they use the container's root
// file system, which is reset at each start. Kubernetes mounts some directories of the VM's disk into that file system.

// emptyRun resets /run to its state at boot. /run is a pod volume, so its contents survive a reboot.
func (m *machine) emptyRun() error {
	for _, dir := range []string{"/run", "/run/lock"} {
		entries, err := os.ReadDir(m.in(dir))
		if err != nil {
			return err
		}
		for _, entry := range entries {
			if path := filepath.Join(dir, entry.Name()); path != vmpod.Inside && path != "/run/lock" { // These paths contain mounts.
				if err := os.RemoveAll(m.in(path)); err != nil {
					return err
				}
			}
		}
	}
	// sshd refuses to run a command under a directory that other users can write to.
	return errors.Join(os.Chmod(m.in("/run"), 0o755), os.MkdirAll(m.in(vmpod.Inside), 0o755), selfcopy.To(m.in(vmpod.Inside), vmpod.Program))
}

// restrictDirs removes group and world write permission from the directories that the kubelet created with the volume's
// mode. sshd ignores keys in directories that other users can write to.
func (m *machine) restrictDirs() error {
	for path, mode := range map[string]os.FileMode{filepath.Join(m.disk, vmpod.Files): 0o755, m.in("/home"): 0o755, m.in("/root"): 0o700} {
		if err := os.Chmod(path, mode); err != nil {
			return err
		}
	}
	return nil
}

// identity lists the files that identify a VM.
var identity = []string{"etc/machine-id", "etc/ssh/ssh_host_*"}

// restore writes the VM's identity files (machine ID and SSH host keys) and its first-start script to the new root file
// system. The identity files are copied from the disk, or generated for a new VM.
func (m *machine) restore() error {
	if err := errors.Join(m.identify(), m.writeFirstStart()); err != nil {
		return err
	}
	return copyIdentity(filepath.Join(m.disk, vmpod.Files), m.root)
}

// saveIdentity copies the machine ID and the SSH host keys to the disk, at the same paths as when the disk is mounted
// as an overlay.
func (m *machine) saveIdentity() error {
	return copyIdentity(m.root, filepath.Join(m.disk, vmpod.Files))
}

func copyIdentity(from, to string) error {
	source := os.DirFS(from)
	for _, pattern := range identity {
		names, err := fs.Glob(source, pattern)
		if err != nil {
			return err
		}
		for _, name := range names {
			info, err := fs.Lstat(source, name)
			if err != nil || !info.Mode().IsRegular() { // overlayfs marks a deleted file with a device node.
				continue
			}
			text, err := fs.ReadFile(source, name)
			if err != nil {
				return err
			}
			if err := replace(filepath.Join(to, name), string(text), info.Mode()); err != nil {
				return err
			}
		}
	}
	return nil
}

// exitOnReboot configures systemd to exit with a special exit code when the VM reboots. systemd lacks the capability to
// call reboot(2), so a reboot would otherwise look like a power-off.
func (m *machine) exitOnReboot() error {
	byExit := fmt.Sprintf("[Unit]\nSuccessAction=exit-force\nSuccessActionExitStatus=%d\n", vmpod.ExitReboot)
	return replace(m.in(units+"/systemd-reboot.service.d/muster.conf"), byExit, 0o644)
}
