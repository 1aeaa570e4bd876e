package guest

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"muster.sh/muster/internal/dev/localcluster/node"
)

const qemu = "qemu-system-x86_64"

// command returns a command that runs QEMU from the emulator directory, or the host's QEMU if emulator is empty.
func command(ctx context.Context, emulator string, args []string) *exec.Cmd {
	if emulator == "" {
		return exec.CommandContext(ctx, qemu, args...)
	}
	firmware := []string{"-L", filepath.Join(emulator, "usr/share/seabios"), "-L", filepath.Join(emulator, "usr/share/qemu")}
	return exec.CommandContext(ctx, filepath.Join(emulator, "usr/bin", qemu), append(firmware, args...)...)
}

// logDevices assigns a serial port to each daemon. The first port is the console.
var logDevices = []struct{ daemon, device string }{
	{"containerd", "/dev/ttyS1"},
	{"kubelet", "/dev/ttyS2"},
	{"muster-node", "/dev/ttyS3"},
}

// arguments returns the QEMU arguments. The CPU is always emulated, because a host's /dev/kvm may be unable to boot an
// ordinary kernel. A single thread emulates all CPUs in turn. With more threads than host CPUs, a thread would
// busy-wait for another thread that is not running. The CPU features for fast string operations (erms, fsrm) are
// disabled. The kernel and Go would use these operations to clear and copy memory, and QEMU emulates the operations one
// byte at a time.
func (c *Config) arguments(image, archive string) []string {
	h := c.Hardware
	args := []string{
		"-machine", "q35", "-accel", "tcg,thread=single", "-cpu", "max,la57=off,erms=off,fsrm=off",
		"-smp", fmt.Sprintf("%d,sockets=%d", h.NUMANodes*h.CPUs, h.NUMANodes), "-m", fmt.Sprintf("%dM", h.NUMANodes*h.MemoryMiB),
		"-nodefaults", "-display", "none", "-no-reboot",
		"-kernel", image, "-initrd", archive, "-append", kernelCommand(),
		"-netdev", fmt.Sprintf("user,id=network,hostfwd=tcp:127.0.0.1:%d-:10250", c.KubeletPort),
		"-device", "virtio-net-pci,bus=pcie.0,netdev=network,romfile=",
		"-serial", "file:" + filepath.Join(c.Node.Dir, "console.log"),
	}
	if h.DiskMiB > 0 {
		args = append(args,
			"-drive", "if=none,id=disk,format=raw,cache=unsafe,file="+c.diskFile(), "-device", "virtio-blk-pci,bus=pcie.0,drive=disk")
	}
	for _, log := range logDevices {
		args = append(args, "-serial", "file:"+filepath.Join(c.Node.Dir, log.daemon+".log"))
	}
	for i := range h.NUMANodes {
		args = append(args,
			"-object", fmt.Sprintf("memory-backend-ram,id=memory%d,size=%dM", i, h.MemoryMiB),
			"-numa", fmt.Sprintf("node,nodeid=%d,memdev=memory%d,cpus=%d-%d", i, i, i*h.CPUs, (i+1)*h.CPUs-1))
		if h.Cards {
			args = append(args, card(i)...)
		}
	}
	return args
}

// card returns the QEMU arguments for an SR-IOV card under a PCI root of the given NUMA node. The card has no external
// connection.
func card(zone int) []string {
	return []string{
		"-device", fmt.Sprintf("pxb-pcie,id=root%d,bus=pcie.0,bus_nr=%d,numa_node=%d", zone, 64*(1+zone), zone),
		"-device", fmt.Sprintf("pcie-root-port,id=socket%d,bus=root%d,chassis=%d", zone, zone, 1+zone),
		"-netdev", fmt.Sprintf("hubport,id=wire%d,hubid=0", zone),
		"-device", fmt.Sprintf("igb,bus=socket%d,netdev=wire%d,romfile=", zone, zone),
	}
}

// kernelCommand returns the kernel command line. The machine powers off when the init process exits. Slow features that
// tests do not need are disabled.
func kernelCommand() string {
	init, args, _ := strings.Cut(node.MachineInit, " ")
	return "console=ttyS0 quiet panic=-1 mitigations=off apparmor=0 numa_balancing=disable rdinit=" + init + " -- " + args
}
