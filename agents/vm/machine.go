package vm

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/vm/vmpod"
)

// machine is a VM that is being set up.
type machine struct {
	disk string // the mount point of the volume
	root string // the mount point of the VM's root before the chroot
	// firstStart is the user's script that runs when the VM starts for the first time, or empty.
	firstStart string
	// dataVolume is true if the VM uses the container's root file system instead of an overlay.
	dataVolume bool
	// console receives the reports for the operator.
	console io.Writer
}

// in converts a path inside the VM to the corresponding path in the container.
func (m *machine) in(path string) string { return filepath.Join(m.root, path) }

// The directories on the disk: the VM's files, the overlayfs work directory, and Muster's state.
const (
	upper = vmpod.Files
	work  = "work"
	state = "state"
)

// mountDisk mounts the disk as an overlay on the image.
func (m *machine) mountDisk() error {
	for name, mode := range map[string]os.FileMode{upper: 0o755, work: 0o700, state: 0o700} {
		if err := os.MkdirAll(filepath.Join(m.disk, name), mode); err != nil {
			return fmt.Errorf("create the directories on the disk: %w", err)
		}
	}
	if err := os.MkdirAll(m.root, 0o755); err != nil {
		return err
	}
	// In a user namespace, overlayfs must store its metadata in user.* extended attributes.
	options := fmt.Sprintf("lowerdir=/,upperdir=%s,workdir=%s,userxattr", filepath.Join(m.disk, upper), filepath.Join(m.disk, work))
	if err := unix.Mount("machine", m.root, "overlay", 0, options); err != nil {
		return fmt.Errorf("mount the disk over the image: %w (the volume needs a file system that overlayfs can write to, "+
			"such as ext4 or XFS, and the node needs kernel 6.3 or later)", err)
	}
	return nil
}

// mountKernel bind-mounts /proc, /sys and /dev into the VM, and mounts a tmpfs on /run and /run/lock.
func (m *machine) mountKernel() error {
	for _, tree := range []string{"/proc", "/sys", "/dev"} {
		if err := os.MkdirAll(m.in(tree), 0o755); err != nil {
			return err
		}
		if err := unix.Mount(tree, m.in(tree), "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
			return fmt.Errorf("mount %s: %w", tree, err)
		}
	}
	for _, at := range []struct{ path, options string }{{"/run", "mode=755"}, {"/run/lock", "mode=1777,size=5m"}} {
		if err := os.MkdirAll(m.in(at.path), 0o755); err != nil {
			return err
		}
		if err := unix.Mount("tmpfs", m.in(at.path), "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, at.options); err != nil {
			return fmt.Errorf("mount %s: %w", at.path, err)
		}
	}
	return nil
}

// bindFiles bind-mounts the files that Kubernetes writes into the VM: the host name, the DNS configuration, and the
// resource limits and SSH keys, which change while the VM runs.
func (m *machine) bindFiles() error {
	for _, path := range []string{"/etc/hostname", "/etc/hosts", "/etc/resolv.conf"} {
		if err := m.bind(path, path); err != nil {
			return err
		}
	}
	// sshd refuses to run a command from a directory that other users can write to, so the binary gets its own
	// directory.
	if err := m.bind(filepath.Join(vmpod.ProgramDir, vmpod.Program), filepath.Join(vmpod.Inside, vmpod.Program)); err != nil {
		return err
	}
	return errors.Join(m.bind(vmpod.KeysDir, vmpod.Keys), m.bind(vmpod.LimitsDir, vmpod.Limits))
}

// bind mounts a container path at a path inside the VM. It does nothing if the source does not exist.
func (m *machine) bind(from, to string) error {
	info, err := os.Stat(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	to = m.in(to)
	if info.IsDir() {
		err = os.MkdirAll(to, 0o755)
	} else {
		err = makeFile(to)
	}
	if err != nil {
		return err
	}
	if err := unix.Mount(from, to, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount %s: %w", from, err)
	}
	return nil
}

// makeFile creates a regular file as a mount point. The image may have a symbolic link at that path, which could point
// outside the VM.
func makeFile(path string) error {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return file.Close()
}

// enter makes the VM's root the root directory of all processes in the container, including processes that are started
// later by exec.
func (m *machine) enter() error {
	if err := os.Chdir(m.root); err != nil {
		return err
	}
	if err := unix.Mount(".", "/", "", unix.MS_MOVE, ""); err != nil {
		return fmt.Errorf("move the root mount: %w", err)
	}
	if err := unix.Chroot("."); err != nil {
		return fmt.Errorf("change the root directory: %w", err)
	}
	m.root = "/"
	return os.Chdir("/")
}

// makeHostKeys generates any missing SSH host keys.
func (m *machine) makeHostKeys() error {
	keygen, err := exec.LookPath("ssh-keygen")
	if err != nil {
		return nil // The image has no sshd; users log in through the console.
	}
	if output, err := exec.Command(keygen, "-A").CombinedOutput(); err != nil {
		return fmt.Errorf("generate the SSH host keys: %w: %s", err, output)
	}
	return nil
}
