package inside

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Machine configures a node that runs as the init process of a dedicated machine, such as a VM.
type Machine struct {
	// Modules lists the kernel module files in load order.
	Modules []string `json:"modules"`
	// Disk is a block device with an XFS file system for StateDir. If Disk is empty, StateDir is in memory.
	Disk string `json:"disk,omitempty"`
	// Address is the address of eth0, and Gateway is the default gateway.
	Address netip.Prefix `json:"address"`
	Gateway netip.Addr   `json:"gateway"`
	// Ports lists additional network interfaces to bring up.
	Ports []string `json:"ports,omitempty"`
	// SystemCPUs is the list of CPUs on which the node's daemons run, in the kernel's format.
	SystemCPUs string `json:"systemCPUs"`
	// Logs maps each daemon's name to the device that its log is written to.
	Logs map[string]string `json:"logs"`
}

// boot sets up the machine and then calls run. The kernel starts this process with the console as standard input, so
// standard input never reaches EOF.
func boot() error {
	if err := leaveInitialRoot(); err != nil {
		return fmt.Errorf("leave the initial root: %w", err)
	}
	spec, err := readSpec(SpecFile)
	if err != nil {
		return err
	}
	for _, step := range []func() error{
		mountMachine,
		reportToConsole,
		func() error { return unix.Sethostname([]byte(spec.Name)) },
		func() error { return loadModules(spec.Machine.Modules) },
		spec.Machine.mountState,
		spec.Machine.connect,
		spec.Machine.openLogs,
		func() error { return setEnvironment(spec) },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("boot: %w", err)
		}
	}
	return run()
}

// leaveInitialRoot bind-mounts the initramfs and makes that mount the root directory. Containers cannot use pivot_root
// if the root is the initial rootfs.
func leaveInitialRoot() error {
	const place = "/machine"
	if err := os.Mkdir(place, 0o755); err != nil {
		return err
	}
	if err := unix.Mount("/", place, "", unix.MS_BIND, ""); err != nil {
		return err
	}
	if err := os.Chdir(place); err != nil {
		return err
	}
	if err := unix.Mount(".", "/", "", unix.MS_MOVE, ""); err != nil {
		return err
	}
	if err := unix.Chroot("."); err != nil {
		return err
	}
	return os.Chdir("/")
}

// mountMachine mounts the kernel's virtual file systems, and a tmpfs on each temporary directory.
func mountMachine() error {
	const plain = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC
	for _, m := range []struct {
		kind, target string
		flags        uintptr
		options      string
	}{
		{"devtmpfs", "/dev", unix.MS_NOSUID, "mode=755"},
		{"proc", "/proc", plain, ""},
		{"sysfs", "/sys", plain, ""},
		{"cgroup2", cgroupsDir, plain, "nsdelegate,memory_recursiveprot"}, // the options that systemd uses
		{"tmpfs", "/run", unix.MS_NOSUID | unix.MS_NODEV, "mode=755"},
		{"tmpfs", "/tmp", unix.MS_NOSUID | unix.MS_NODEV, "mode=1777"},
		{"tmpfs", "/dev/shm", unix.MS_NOSUID | unix.MS_NODEV, "mode=1777"},
	} {
		if err := os.MkdirAll(m.target, 0o755); err != nil {
			return err
		}
		if err := unix.Mount(m.kind, m.target, m.kind, m.flags, m.options); err != nil {
			return fmt.Errorf("mount %s on %s: %w", m.kind, m.target, err)
		}
	}
	// Share mounts, so that containerd sees the volumes that the kubelet mounts.
	return unix.Mount("", "/", "", unix.MS_REC|unix.MS_SHARED, "")
}

// mountState mounts the disk on StateDir, or a tmpfs if the machine has no disk.
func (m *Machine) mountState() error {
	source, kind, options := "tmpfs", "tmpfs", "mode=755"
	if m.Disk != "" {
		source, kind, options = m.Disk, "xfs", "prjquota"
	}
	if err := errors.Join(os.MkdirAll(StateDir, 0o755), unix.Mount(source, StateDir, kind, 0, options)); err != nil {
		return fmt.Errorf("mount %s on %s: %w", source, StateDir, err)
	}
	return nil
}

// reportToConsole redirects status reports to the console.
func reportToConsole() error {
	return unix.Dup2(int(os.Stdout.Fd()), statusFile)
}

func loadModules(files []string) error {
	for _, file := range files {
		if err := loadModule(file); err != nil {
			return fmt.Errorf("load %s: %w", filepath.Base(file), err)
		}
	}
	return nil
}

func loadModule(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // opened read-only
	if err := unix.FinitModule(int(f.Fd()), "", 0); err != nil && !errors.Is(err, unix.EEXIST) {
		return err
	}
	return nil
}

// connect brings up the network interfaces and sets the address and default route.
func (m *Machine) connect() error {
	for _, name := range append([]string{"lo", "eth0"}, m.Ports...) {
		link, err := netlink.LinkByName(name)
		if err != nil {
			return fmt.Errorf("find %s: %w", name, err)
		}
		if err := netlink.LinkSetUp(link); err != nil {
			return fmt.Errorf("bring %s up: %w", name, err)
		}
	}
	card, err := netlink.LinkByName("eth0")
	if err != nil {
		return err
	}
	own := &net.IPNet{IP: m.Address.Addr().AsSlice(), Mask: net.CIDRMask(m.Address.Bits(), m.Address.Addr().BitLen())}
	if err := netlink.AddrAdd(card, &netlink.Addr{IPNet: own}); err != nil {
		return fmt.Errorf("add address %s: %w", m.Address, err)
	}
	if err := netlink.RouteAdd(&netlink.Route{Gw: m.Gateway.AsSlice(), LinkIndex: card.Attrs().Index}); err != nil {
		return fmt.Errorf("add the default route: %w", err)
	}
	return nil
}

// openLogs links the daemons' log files to the devices in m.Logs.
func (m *Machine) openLogs() error {
	if err := os.MkdirAll(LogDir, 0o755); err != nil {
		return err
	}
	for name, device := range m.Logs {
		if err := os.Symlink(device, (daemon{name: name}).logFile()); err != nil {
			return err
		}
	}
	return nil
}

func setEnvironment(spec *Spec) error {
	os.Clearenv()
	for _, variable := range environment(spec) {
		name, value, _ := strings.Cut(variable, "=")
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	return nil
}
