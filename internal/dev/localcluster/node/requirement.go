package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/dev/localcluster/node/cgroup"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// Requirement is a prerequisite for real nodes that the host does not meet.
type Requirement struct {
	// Name names the missing prerequisite.
	Name string
	// Fix describes how to provide the prerequisite.
	Fix string
	// NeededBy names, in the plural, what needs the prerequisite.
	NeededBy string
}

func (r Requirement) String() string {
	return fmt.Sprintf("%s need %s: %s", r.NeededBy, r.Name, r.Fix)
}

// Requirements is a list of requirements that prints as one line.
type Requirements []Requirement

func (list Requirements) String() string {
	var parts []string
	for _, r := range list {
		parts = append(parts, r.String())
	}
	return strings.Join(parts, "; ")
}

const realNodes = "real nodes"

// Missing returns the requirements that the host does not meet for real nodes with their state in dir.
func Missing(ctx context.Context, dir string) Requirements {
	var missing []Requirement
	need := func(name, fix string) { missing = append(missing, Requirement{name, fix, realNodes}) }
	if runtime.GOOS != "linux" {
		need("Linux", "run on Linux")
		return missing
	}
	for program, fix := range map[string]string{
		"nft":   "apt-get install nftables",
		"mount": "apt-get install mount",
	} {
		if _, err := exec.LookPath(program); err != nil {
			need("the program "+program, fix)
		}
	}
	for _, tool := range toolchain.Missing(ctx) {
		need(tool.Name, tool.Fix)
	}
	if _, err := cgroup.Detect(""); err != nil {
		need("cgroup support", err.Error())
	}
	if os.Geteuid() != 0 {
		need("root", "run the command with sudo")
		return missing // the remaining checks need root
	}
	return append(missing, missingInKernel(ctx, dir)...)
}

// controllersFix is the advice for a host that lacks cgroup controllers. It suggests a systemd scope first, because
// systemd reverts manual changes to the root cgroup's subtree_control.
const controllersFix = "run with systemd-run --scope --property=Delegate=yes COMMAND, or without systemd " +
	"enable the controllers in /sys/fs/cgroup/cgroup.subtree_control and do not mount them as cgroup v1"

// Capabilities describes the optional features of real nodes on this host.
type Capabilities struct {
	// Cgroups is the cgroup mode.
	Cgroups cgroup.Mode
	// Limits is true if the CPU and memory limits of pods are enforced.
	Limits bool
	// Lacking lists the requirements of the unavailable features.
	Lacking []Requirement
}

// FindCapabilities detects the capabilities of this host.
func FindCapabilities(ctx context.Context) (Capabilities, error) {
	host, err := cgroup.Detect("")
	if err != nil {
		return Capabilities{}, err
	}
	c := Capabilities{Cgroups: host.Mode, Limits: host.Mode.EnforcesLimits()}
	if !c.Limits {
		c.Lacking = append(c.Lacking, Requirement{
			Name:     "cgroup v2 controllers " + strings.Join(host.Lacking, ", "),
			Fix:      controllersFix,
			NeededBy: "enforced CPU and memory limits",
		})
	}
	if !toolchain.HasSeccomp(ctx) {
		c.Lacking = append(c.Lacking, Requirement{
			Name:     "libseccomp's development files",
			Fix:      "apt-get install libseccomp-dev pkg-config",
			NeededBy: "pods with a seccomp profile",
		})
	}
	return c, nil
}

// oldestKernel is the oldest kernel that supports kube-proxy's nftables mode.
const oldestKernel = "5.13"

// kernelIsOld reports whether release, such as 5.10.0-28-amd64, is older than oldest.
func kernelIsOld(release, oldest string) bool {
	var major, minor, wantMajor, wantMinor int
	_, err := fmt.Sscanf(release, "%d.%d", &major, &minor)
	if err != nil {
		return true
	}
	if _, err := fmt.Sscanf(oldest, "%d.%d", &wantMajor, &wantMinor); err != nil {
		return true
	}
	return major < wantMajor || major == wantMajor && minor < wantMinor
}

func kernelRelease() (string, error) {
	var name unix.Utsname
	if err := unix.Uname(&name); err != nil {
		return "", errors.Join(errors.New("get the kernel release"), err)
	}
	return unix.ByteSliceToString(name.Release[:]), nil
}
