package vm

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"muster.sh/muster/agents/vm/size"
	"muster.sh/muster/internal/vm/vmpod"
)

// Reporter returns the reporter that writes the VM's CPU and memory figures for /proc, configured with the paths inside
// the VM.
func Reporter() *size.Reporter {
	return &size.Reporter{Limits: vmpod.Limits, Group: cgroupsDir, Proc: "/proc", To: vmpod.Inside + "/proc"}
}

// sizeUnit is the systemd unit that keeps the VM's CPU and memory figures in /proc up to date, from early boot until
// shutdown.
const sizeUnit = `[Unit]
Description=Size of the machine for free, top and uptime
DefaultDependencies=no
IgnoreOnIsolate=yes
StartLimitIntervalSec=0

[Service]
ExecStart=` + program + ` size
Restart=always
RestartSec=1
`

// showSize makes the files in /proc report the VM's CPUs and memory instead of the node's. It must be called after the
// enter method.
func (m *machine) showSize() error {
	if _, err := os.Stat(vmpod.Limits); errors.Is(err, os.ErrNotExist) {
		return nil // An earlier release of the operator created the pod.
	}
	r := Reporter()
	if err := r.Begin(); err != nil {
		return err
	}
	for _, name := range size.Files {
		if err := unix.Mount(filepath.Join(r.To, name), "/proc/"+name, "", unix.MS_BIND, ""); err != nil {
			return fmt.Errorf("mount /proc/%s: %w", name, err)
		}
	}
	return m.enable("muster-size.service", sizeUnit, "sysinit.target")
}

// ownUptime creates a time namespace whose boot time is the start of the container. The namespace applies to the binary
// that this thread executes and to its children, so the kernel reports the VM's uptime and process ages.
func ownUptime() error {
	first, err := procfs.NewProc(1)
	if err != nil {
		return err
	}
	stat, err := first.Stat()
	if err != nil {
		return err
	}
	if err := unix.Unshare(unix.CLONE_NEWTIME); err != nil {
		return err
	}
	started := time.Duration(stat.Starttime) * size.Tick
	return os.WriteFile("/proc/self/timens_offsets", fmt.Appendf(nil, "boottime -%d 0\n", started/time.Second), 0)
}
