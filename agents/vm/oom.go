package vm

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// disableGroupOOMKill makes the kernel kill only one process when memory runs out, as on a regular machine. By default,
// Kubernetes configures the kernel to kill all processes of a container. The setting does not exist under cgroup v1,
// which always kills one process.
func disableGroupOOMKill(dir string) {
	setting := filepath.Join(dir, "memory.oom.group")
	if value, err := os.ReadFile(setting); err == nil && strings.TrimSpace(string(value)) != "0" {
		_ = os.WriteFile(setting, []byte("0"), 0o644) // If this fails, an OOM kill restarts the whole VM.
	}
}

// KeepGroupOOMKillDisabled disables the group OOM kill every second until ctx is done, because the kubelet enables it
// again with every resize.
func KeepGroupOOMKillDisabled(ctx context.Context) { keepGroupOOMKillDisabled(ctx, cgroupsDir) }

func keepGroupOOMKillDisabled(ctx context.Context, dir string) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			disableGroupOOMKill(dir)
		}
	}
}

// oomUnit is the systemd unit that runs KeepGroupOOMKillDisabled in a VM that has no unit muster-size to run it.
const oomUnit = `[Unit]
Description=Kill only one process when memory runs out

[Service]
ExecStart=` + program + ` limit-oom-kills
Restart=always
`

func (m *machine) limitOOMKills() error {
	return m.enable("muster-oom.service", oomUnit, "multi-user.target")
}
