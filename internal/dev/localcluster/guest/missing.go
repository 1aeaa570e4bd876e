package guest

import (
	"context"
	"os/exec"
	"runtime"

	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// Missing returns the requirements for running guests that this host does not meet.
func Missing(ctx context.Context) node.Requirements {
	var missing []node.Requirement
	need := func(name, fix string) {
		missing = append(missing, node.Requirement{Name: name, Fix: fix, NeededBy: "nodes in virtual machines"})
	}
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		need("Linux on amd64", "run on it")
	}
	if _, err := exec.LookPath(qemu); err != nil {
		need("the program "+qemu, "apt-get install qemu-system-x86")
	}
	if _, err := findKernel(); err != nil {
		need("a kernel for guests", "run make guest-kernel ("+err.Error()+")")
	}
	for _, requirement := range toolchain.Missing(ctx) {
		need(requirement.Name, requirement.Fix)
	}
	return missing
}
