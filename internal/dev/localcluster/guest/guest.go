// Package guest runs a real Kubernetes node in a virtual machine that QEMU emulates. The machine can have hardware that
// the host lacks, such as several NUMA nodes.
//
// The machine has no distribution. Its kernel unpacks an initramfs with muster-local as the init process. Without a disk,
// all writes go to memory. The guest reaches the host's loopback interface at HostIP, and the host reaches only the
// kubelet. The guest needs neither root nor hardware virtualization, so it runs about ten times slower than the host.
package guest

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/host/osthread"
)

// Addresses on the private network that QEMU creates for each guest.
var (
	// HostIP is the address at which a guest reaches the host's loopback interface.
	HostIP  = netip.MustParseAddr("10.0.2.2")
	address = netip.MustParsePrefix("10.0.2.15/24")
)

// SystemCPU is the one CPU on which all daemons of a guest run. The daemons call each other often. If they ran on
// separate emulated CPUs, each call would wait for the other CPU's time slice.
const SystemCPU = "0"

// ProgramsDir is the directory in the guest that contains Config.Programs.
const ProgramsDir = "/opt/programs"

// Config describes a guest.
type Config struct {
	// Node configures the node. The addresses in Node are ignored, because all guests use the same fixed addresses.
	Node     node.Config
	Hardware Hardware
	// Programs maps file names in the guest to paths on the host.
	Programs map[string]string
	// Images lists the image archives on the host that the node imports before its kubelet starts.
	Images []string
	// KubeletPort is the port on the host's loopback interface that is forwarded to the kubelet.
	KubeletPort int
}

// Hardware describes a guest's hardware: identical NUMA nodes with one socket each.
type Hardware struct {
	NUMANodes int
	// CPUs and MemoryMiB are per NUMA node.
	CPUs, MemoryMiB int
	// DiskMiB is the size of a disk for /var/lib. The disk has one XFS partition with project quotas. Zero means no disk.
	DiskMiB int
	// Cards gives each NUMA node an SR-IOV network card. It requires Emulator.
	Cards bool
	// Emulator is a directory populated by hack/fetch-emulator. If Emulator is empty, the host's QEMU and a small
	// kernel are used.
	Emulator string
}

// ports returns the interface names of the SR-IOV cards. They start at eth1, because eth0 is the uplink.
func (h Hardware) ports() []string {
	var names []string
	for i := 0; h.Cards && i < h.NUMANodes; i++ {
		names = append(names, fmt.Sprint("eth", 1+i))
	}
	return names
}

// Guest is a running guest.
type Guest struct {
	dir    string
	keeper *osthread.Thread // QEMU's parent thread; QEMU is killed when this thread exits
	qemu   *exec.Cmd
	ended  chan struct{}
}

// Start boots a guest and returns without waiting for its kubelet to register the node. The guest runs until Stop is
// called or this process exits.
func Start(c Config) (*Guest, error) {
	c.Node.IP, c.Node.Pods = address.Addr(), network.PodCIDR(0)
	if c.Node.GPUs != nil {
		c.Node.GPUs.Ports = c.Hardware.ports()
	}
	g := &Guest{dir: c.Node.Dir, ended: make(chan struct{})}
	if err := g.start(&c); err != nil {
		return nil, fmt.Errorf("start guest %s: %w", c.Node.Name, err)
	}
	return g, nil
}

func (g *Guest) start(c *Config) error {
	if err := os.MkdirAll(g.dir, 0o700); err != nil {
		return err
	}
	kernel, err := c.Hardware.kernel()
	if err != nil {
		return err
	}
	archive := filepath.Join(g.dir, "initial-root.cpio")
	if err := c.writeRoot(archive, kernel); err != nil {
		return err
	}
	if c.Hardware.DiskMiB > 0 {
		if err := writeDisk(c.diskFile(), c.Hardware.DiskMiB); err != nil {
			return fmt.Errorf("create the disk (needs the packages xfsprogs and fdisk): %w", err)
		}
	}
	if g.keeper, err = osthread.New(func() error { return nil }); err != nil {
		return err
	}
	log, err := os.Create(g.log("qemu"))
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // QEMU has its own copy
	g.qemu = command(context.Background(), c.Hardware.Emulator, c.arguments(kernel.image, archive))
	g.qemu.Stdout, g.qemu.Stderr = log, log
	g.qemu.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	if err := g.keeper.Do(g.qemu.Start); err != nil {
		g.keeper.End()
		return err
	}
	go func() {
		_ = g.qemu.Wait() // QEMU always exits by being killed
		close(g.ended)
	}()
	return nil
}

// LogDir returns the directory of the guest's logs.
func (g *Guest) LogDir() string { return g.dir }

// Logs returns the paths of the log files of QEMU, the console and the daemons. The kernel and the init process write
// to the console.
func (g *Guest) Logs() []string {
	files := []string{g.log("qemu"), g.log("console")}
	for _, log := range logDevices {
		files = append(files, g.log(log.daemon))
	}
	return files
}

func (g *Guest) log(name string) string { return filepath.Join(g.dir, name+".log") }

// Ended returns a channel that is closed when the guest has exited for any reason.
func (g *Guest) Ended() <-chan struct{} { return g.ended }

// Stop powers the guest off immediately. It must be called exactly once.
func (g *Guest) Stop() error {
	defer g.keeper.End()
	if err := g.qemu.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("stop the guest in %s: %w", g.dir, err)
	}
	<-g.ended
	return nil
}
