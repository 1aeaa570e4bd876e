package inside

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// CardName is the interface name of the fake network card.
const CardName = "pf0"

// pciDevices is the sysfs directory that lists PCI devices.
const pciDevices = "/sys/bus/pci/devices"

// plug creates a fake network card with virtual functions, and makes it the only PCI device in sysfs. The card is a
// bridge, and each virtual function is a veth pair attached to it.
func (r root) plug(functions int) error {
	if _, err := os.Stat(r.path(pciDevices)); functions == 0 || errors.Is(err, fs.ErrNotExist) {
		return nil // no card is requested, or the host has no PCI bus
	}
	card := &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: CardName}}
	if err := errors.Join(netlink.LinkAdd(card), netlink.LinkSetUp(card)); err != nil {
		return fmt.Errorf("create a fake network card: %w", err)
	}
	tree := r.path(filepath.Join(ViewRoot, pciDevices))
	const address = "0000:41:00.0"
	files := pciFiles(address, CardName)
	files[address+"/sriov_totalvfs"], files[address+"/sriov_numvfs"] = fmt.Sprintln(functions), fmt.Sprintln(functions)
	links := map[string]string{}
	for i := range functions {
		name, vfAddress := fmt.Sprint(CardName, "v", i), fmt.Sprintf("0000:41:10.%d", i)
		veth := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: name}, PeerName: fmt.Sprint(CardName, "p", i)}
		if err := netlink.LinkAdd(veth); err != nil {
			return fmt.Errorf("create a fake virtual function: %w", err)
		}
		end, err := netlink.LinkByName(veth.PeerName)
		if err == nil {
			err = errors.Join(netlink.LinkSetMaster(end, card), netlink.LinkSetUp(end))
		}
		if err != nil {
			return fmt.Errorf("create a fake virtual function: %w", err)
		}
		maps.Copy(files, pciFiles(vfAddress, name))
		links[fmt.Sprint(address, "/virtfn", i)], links[vfAddress+"/physfn"] = "../"+vfAddress, "../"+address
	}
	for file, content := range files {
		path := filepath.Join(tree, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			return err
		}
	}
	for link, to := range links {
		if err := os.Symlink(to, filepath.Join(tree, link)); err != nil {
			return err
		}
	}
	if err := unix.Mount(tree, r.path(pciDevices), "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("cover %s: %w", pciDevices, err)
	}
	return r.mountUncoveredSysfs()
}

// mountUncoveredSysfs mounts a second, unmodified copy of sysfs. Light VMs need this copy because they run in user
// namespaces. The kernel lets a user namespace mount sysfs only if a fully visible sysfs is already mounted, that is,
// one with no mounts over non-empty directories.
func (r root) mountUncoveredSysfs() error {
	target := r.path("/run/muster/sysfs")
	if err := os.MkdirAll(target, 0o755); err != nil {
		return err
	}
	if err := unix.Mount("sysfs", target, "sysfs", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
		return fmt.Errorf("mount a second sysfs: %w", err)
	}
	return nil
}

// pciFiles returns the sysfs files of an SR-IOV physical or virtual function. The files place the device in NUMA node
// 1.
func pciFiles(address, name string) map[string]string {
	return map[string]string{
		address + "/class": "0x020000\n", address + "/vendor": "0x8086\n", address + "/device": "0x10ca\n", address + "/numa_node": "1\n",
		address + "/net/" + name + "/type": "1\n", address + "/net/" + name + "/mtu": "1500\n",
	}
}
