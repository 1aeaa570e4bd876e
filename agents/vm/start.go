package vm

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/vm/vmpod"
)

// systemdPaths lists the usual locations of systemd in an image.
var systemdPaths = []string{"/lib/systemd/systemd", "/usr/lib/systemd/systemd"}

// Start sets up the container as a VM and executes systemd as its first process. It returns only on failure. If
// dataVolume is true, the VM uses the container's root file system instead of an overlay.
func Start(dataVolume bool) error {
	runtime.LockOSThread() // Capabilities are per thread.
	systemd, err := findSystemd()
	if err != nil {
		return err
	}
	if err := checkCgroups(cgroupsDir); err != nil {
		return err
	}
	disableGroupOOMKill(cgroupsDir)
	m := machine{
		disk: vmpod.DiskDir, root: filepath.Join(vmpod.ProgramDir, "root"), firstStart: currentScript(), dataVolume: dataVolume,
		console: os.Stdout,
	}
	steps := []func() error{
		m.mountDisk, m.mountKernel, m.bindFiles, m.prepare, m.configure, m.enableLogs, m.enter, m.makeHostKeys, m.showSize, leaveNode,
	}
	if dataVolume {
		m.root = "/"
		steps = []func() error{
			m.emptyRun, m.restrictDirs, m.restore, m.configure, m.enableLogs, m.exitOnReboot, m.limitOOMKills, m.makeHostKeys, m.saveIdentity,
		}
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return fmt.Errorf("start %s: %w", systemd, unix.Exec(systemd, []string{"/sbin/init"}, environment(os.Environ())))
}

func findSystemd() (string, error) {
	for _, path := range systemdPaths {
		if info, err := os.Stat(path); err == nil && info.Mode()&0o111 != 0 {
			return path, nil
		}
	}
	return "", errors.New(`the image has no init: systemd was not found. ` +
		`Set spec.image to a VM image, such as the image that "make vm-image" builds`)
}

const cgroupsDir = "/sys/fs/cgroup"

// checkCgroups verifies that systemd can manage the container's cgroups. Otherwise systemd exits immediately without a
// message.
func checkCgroups(dir string) error {
	const fix = `configure the node's container runtime as described in docs/admin/vms.md, "Prepare the nodes"`
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil || stat.Type != unix.CGROUP2_SUPER_MAGIC {
		return errors.New("the node does not use cgroup v2, which systemd needs; select other nodes with spec.nodeSelector")
	}
	for _, name := range []string{"", "cgroup.procs", "cgroup.subtree_control"} {
		if err := unix.Access(filepath.Join(dir, name), unix.W_OK); err != nil {
			return fmt.Errorf("systemd cannot manage its cgroups (%w); %s", err, fix)
		}
	}
	return nil
}

// environment returns the environment for systemd. It omits the variables that are meant for the container and for this
// binary.
func environment(inherited []string) []string {
	env := []string{"container=oci", "SYSTEMD_COLORS=0"}
	for _, name := range []string{"PATH", "LANG", "TERM"} {
		i := slices.IndexFunc(inherited, func(v string) bool { return strings.HasPrefix(v, name+"=") })
		if i >= 0 {
			env = append(env, inherited[i])
		}
	}
	return env
}

// leaveNode isolates new processes from the node. It makes them see the VM's uptime instead of the node's, and
// permanently drops the capabilities to mount and to set clocks, for all users.
func leaveNode() error {
	_ = ownUptime() // Without the capability or kernel support for time namespaces, the VM shows the node's uptime.
	for _, capability := range []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_SYS_TIME} {
		if err := unix.Prctl(unix.PR_CAPBSET_DROP, capability, 0, 0, 0); err != nil {
			return fmt.Errorf("drop the capability to mount: %w", err)
		}
	}
	return nil
}
