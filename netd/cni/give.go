package cni

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"time"

	"github.com/containernetworking/cni/pkg/types"
	result "github.com/containernetworking/cni/pkg/types/100"
	"github.com/containernetworking/plugins/pkg/ipam"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
	"k8s.io/utils/cpuset"
)

// Host attaches the node's virtual functions to pods.
type Host struct {
	// Root is the path of the host's root file system.
	Root string
	// Records is the directory for attachment records. It must survive reboots.
	Records string
	// Port opens the physical port (the SR-IOV physical function) with the given interface name.
	Port func(name string) Port
	// CPUs returns the exclusive CPUs of the container that uses the virtual function at a PCI address. The set is
	// empty if the container uses shared CPUs.
	CPUs func(ctx context.Context, address string) (cpuset.CPUSet, error)
	// ComesHome is the timeout for the kernel to return an interface to the node after its namespace is deleted.
	ComesHome time.Duration
}

// target identifies the container and interface name for a virtual function.
type target struct {
	container, namespace, name, arguments string
	// chained is the name of the pod's primary interface if this plugin runs in the CNI plugin chain of the primary
	// network.
	chained string
}

// attach moves a virtual function into a pod. On failure it restores the previous state.
func (h *Host) attach(ctx context.Context, n *Network, config json.RawMessage, to target) (*result.Result, error) {
	unlock, err := records(h.Records).lock(n.DeviceID)
	if err != nil {
		return nil, err
	}
	defer unlock()
	f, err := h.acquire(ctx, n.DeviceID, to)
	if err != nil {
		return nil, err
	}
	r, err := h.recordState(f, n, config, to)
	if err != nil {
		return nil, err
	}
	given, err := h.configure(ctx, f, r, n)
	if err != nil {
		return nil, errors.Join(err, h.release(ctx, r))
	}
	return given, nil
}

// acquire locates a virtual function and checks that no pod uses it. If the function was not cleaned up after an
// earlier pod, acquire releases it first.
func (h *Host) acquire(ctx context.Context, address string, to target) (*function, error) {
	r, err := records(h.Records).load(address)
	if err != nil {
		return nil, err
	}
	if r != nil {
		f, err := locate(h.Root, address)
		if err != nil {
			return nil, err
		}
		if f.name == "" && isNetwork(r.Namespace) && (r.Container != to.container || r.Interface != to.name) {
			return nil, fmt.Errorf("%s is still in the pod of container %s, which is terminating: the attachment will be retried",
				address, r.Container)
		}
		if err := h.release(ctx, r); err != nil {
			return nil, fmt.Errorf("release %s from an earlier pod: %w", address, err)
		}
	}
	f, err := locate(h.Root, address)
	if err == nil && f.name == "" && !isUserspaceDriver(f.driver) {
		err = fmt.Errorf("%s has no interface on the node: something else has it, or its driver (%s) isn't loaded", address, f.driver)
	}
	return f, err
}

// isUserspaceDriver reports whether a driver exposes its device to a userspace application.
func isUserspaceDriver(driver string) bool {
	return driver == "vfio-pci" || driver == "uio_pci_generic" || driver == "igb_uio"
}

// recordState saves a virtual function's current state before the plugin changes anything.
func (h *Host) recordState(f *function, n *Network, config json.RawMessage, to target) (*Record, error) {
	r := &Record{
		Version: recordVersion, Address: f.address, Network: n.Name, Config: config, Container: to.container, Namespace: to.namespace,
		Interface: to.name, Arguments: to.arguments, Chained: to.chained, Port: f.port, Index: f.index, Name: f.name,
	}
	if f.name != "" {
		link, err := netlink.LinkByName(f.name)
		if err != nil {
			return nil, fmt.Errorf("find the interface %s of %s: %w", f.name, f.address, err)
		}
		if err := requireUnused(link); err != nil {
			return nil, err
		}
		r.MAC, r.MTU = link.Attrs().HardwareAddr.String(), link.Attrs().MTU
	}
	var err error
	if r.Was, err = h.settings(r); err != nil {
		return nil, err
	}
	return r, records(h.Records).save(r)
}

// settings reads a virtual function's settings from its physical port, and waits if the function is resetting. It
// returns nil if the port does not support settings for its virtual functions.
func (h *Host) settings(r *Record) (current *Settings, err error) {
	err = retry(isResetting, func() (err error) {
		current, err = h.Port(r.Port).Read(r.Index)
		if err == nil && current == nil && r.Was != nil { // The port returned settings for this function earlier.
			return notListed(r.Port, r.Index)
		}
		return err
	})
	return current, err
}

// requireUnused returns an error if the node itself uses the interface.
func requireUnused(link netlink.Link) error {
	attrs := link.Attrs()
	if attrs.MasterIndex != 0 {
		return fmt.Errorf("the node uses %s itself: it is in a bond or a bridge. Exclude its virtual function from the resources that pods "+
			"can request", attrs.Name)
	}
	addresses, err := netlink.AddrList(link, netlink.FAMILY_ALL)
	if err != nil {
		return fmt.Errorf("list the addresses of %s: %w", attrs.Name, err)
	}
	for _, a := range addresses {
		if a.Scope == int(netlink.SCOPE_UNIVERSE) {
			return fmt.Errorf("the node uses %s itself: it has the address %s. Exclude its virtual function from the resources that pods can "+
				"request, or stop the node from assigning it an address", attrs.Name, a.IP)
		}
	}
	return nil
}

// configure sets up a virtual function in the pod. The release method undoes each of these steps.
func (h *Host) configure(ctx context.Context, f *function, r *Record, n *Network) (*result.Result, error) {
	if err := h.set(r, n); err != nil {
		return nil, err
	}
	given := &result.Result{
		CNIVersion: result.ImplementedSpecVersion,
		Interfaces: []*result.Interface{{Name: r.Interface, Sandbox: r.Namespace, Mac: n.MAC}},
	}
	if f.name != "" {
		moved, err := h.move(r, n)
		if err != nil {
			return nil, err
		}
		given.Interfaces[0] = moved
	}
	if n.IPAM.Type != "" {
		ipamResult, err := callIPAM(ctx, r, "ADD")
		if err != nil {
			return nil, err
		}
		r.Addressed = true
		if err := records(h.Records).save(r); err != nil {
			return nil, err
		}
		ipamResult.Interfaces = given.Interfaces
		for _, address := range ipamResult.IPs {
			address.Interface = new(0)
		}
		given = ipamResult
		if f.name != "" {
			if err := inPod(r.Namespace, func() error { return configureAddresses(r.Interface, given) }); err != nil {
				return nil, fmt.Errorf("configure the addresses of %s: %w", r.Interface, err)
			}
		}
	}
	return given, h.follow(ctx, r)
}

// configureAddresses adds addresses and routes to an interface in the current network namespace, and announces the addresses.
func configureAddresses(name string, given *result.Result) error {
	if err := ipam.ConfigureIface(name, given); err != nil {
		return err
	}
	if err := announceIPv4(name, given.IPs); err != nil {
		warnf("cannot announce the addresses of %s: %v", name, err)
	}
	return nil
}

// set applies a network's settings, such as the VLAN, to a virtual function through its physical port.
func (h *Host) set(r *Record, n *Network) error {
	if r.Was == nil {
		if to := n.wants(Settings{}); to != (Settings{}) && (to != Settings{MAC: n.MAC}) {
			return fmt.Errorf("the port %s does not support settings for its virtual functions, but the network %s requires them", r.Port, n.Name)
		}
		return nil
	}
	to := n.wants(*r.Was)
	if err := h.Port(r.Port).Write(r.Index, *r.Was, to); err != nil {
		return err
	}
	is, err := h.settings(r)
	if err == nil && is.VLAN != to.VLAN { // on the wrong VLAN, others could read the pod's packets
		err = fmt.Errorf("the port %s did not apply vlan %d to its virtual function %d, which has vlan %d", r.Port, to.VLAN, r.Index, is.VLAN)
	}
	return err
}

// move moves the function's interface into the pod and brings it up.
func (h *Host) move(r *Record, n *Network) (*result.Interface, error) {
	link, err := netlink.LinkByName(r.Name)
	if err != nil {
		return nil, err
	}
	if err := netlink.LinkSetDown(link); err != nil {
		return nil, fmt.Errorf("stop %s: %w", r.Name, err)
	}
	if n.MAC != "" {
		if err := setMAC(&netlink.Handle{}, link, n.MAC); err != nil {
			return nil, fmt.Errorf("give %s the address %s: %w", r.Name, n.MAC, err)
		}
	}
	if err := netlink.LinkSetName(link, temporaryName(r.Address)); err != nil {
		return nil, fmt.Errorf("rename %s: %w", r.Name, err)
	}
	if err := moveTo(link, r.Namespace); err != nil {
		return nil, err
	}
	in := &result.Interface{Name: r.Interface, Sandbox: r.Namespace, PciID: r.Address}
	return in, inPod(r.Namespace, func() error {
		link, err := netlink.LinkByName(temporaryName(r.Address))
		if err != nil {
			return err
		}
		if err := netlink.LinkSetName(link, r.Interface); err != nil {
			return fmt.Errorf("the pod has an interface %s already: %w", r.Interface, err)
		}
		in.Mac, in.Mtu = link.Attrs().HardwareAddr.String(), link.Attrs().MTU
		enableNotifications(r.Interface)
		return netlink.LinkSetUp(link)
	})
}

// macSetter is the part of [netlink.Handle] that setMAC uses.
type macSetter interface {
	LinkSetHardwareAddr(link netlink.Link, address net.HardwareAddr) error
	LinkByIndex(index int) (netlink.Link, error)
}

// setMAC sets the MAC address of a function's interface and verifies it. It retries after any error, because drivers
// differ in how they report a reset.
func setMAC(kernel macSetter, link netlink.Link, mac string) error {
	address, err := net.ParseMAC(mac)
	if err != nil {
		return err
	}
	return retry(anyError, func() error {
		if err := kernel.LinkSetHardwareAddr(link, address); err != nil {
			return err
		}
		current, err := kernel.LinkByIndex(link.Attrs().Index)
		if err == nil && !bytes.Equal(current.Attrs().HardwareAddr, address) {
			return fmt.Errorf("the driver kept the address %s", current.Attrs().HardwareAddr)
		}
		return err
	})
}

func moveTo(link netlink.Link, namespace string) error {
	to, err := os.Open(namespace)
	if err != nil {
		return fmt.Errorf("find the pod's network: %w", err)
	}
	defer to.Close()
	if err := netlink.LinkSetNsFd(link, int(to.Fd())); err != nil {
		return fmt.Errorf("move %s to another network namespace: %w", link.Attrs().Name, err)
	}
	return nil
}

// release restores a virtual function to its recorded state, even after an incomplete attachment, and deletes the
// record on success. If the error is errNotReturned or errResetting, the pod can still terminate. The record is then
// kept, and the release is completed when the next pod gets the function.
func (h *Host) release(ctx context.Context, r *Record) error {
	returnErr := h.returnToHost(r)
	h.unfollow(r)
	var resetting error
	err := h.reset(r)
	if errors.Is(err, errResetting) {
		resetting, err = err, nil
	}
	if err := cmp.Or(errors.Join(err, releaseAddresses(ctx, r)), returnErr, resetting); err != nil {
		return err
	}
	return records(h.Records).remove(r.Address)
}

// reset restores a virtual function's previous settings on its physical port.
func (h *Host) reset(r *Record) error {
	if r.Was == nil {
		return nil
	}
	if _, err := locate(h.Root, r.Address); errors.Is(err, fs.ErrNotExist) {
		return nil // The number of virtual functions was reduced, and this function no longer exists.
	}
	is, err := h.settings(r)
	if err == nil {
		err = h.Port(r.Port).Write(r.Index, *is, *r.Was)
	}
	if isPermanent(err) {
		warnf("cannot restore all settings of %s: %v", r.Address, err)
		return nil
	}
	return err
}

func releaseAddresses(ctx context.Context, r *Record) error {
	var network struct{ IPAM types.IPAM }
	if json.Unmarshal(r.Config, &network) != nil || network.IPAM.Type == "" {
		return nil
	}
	_, err := callIPAM(ctx, r, "DEL")
	if err != nil && !r.Addressed && ctx.Err() == nil {
		// The IPAM plugin might be missing or might reject the network configuration. Such an error must not block the
		// pod's termination.
		warnf("cannot release addresses of %s, which was not assigned any: %v", r.Address, err)
		return nil
	}
	return err
}

const (
	returnTimeout = 5 * time.Second
	pollInterval  = 20 * time.Millisecond
)

// errNotReturned means that the kernel has not yet returned an interface to the node.
var errNotReturned = errors.New("its interface hasn't come back: a process still holds the network namespace of a deleted pod")

// returnToHost moves the interface back to the node and restores its state.
func (h *Host) returnToHost(r *Record) error {
	if r.Name == "" {
		return nil
	}
	f, err := locate(h.Root, r.Address)
	if err != nil {
		return nil // the function was removed when the number of functions changed
	}
	if f.name == "" && isNetwork(r.Namespace) {
		if err := h.leave(r); err != nil {
			return err
		}
	}
	for end := time.Now().Add(h.ComesHome); time.Now().Before(end); time.Sleep(pollInterval) {
		if f, err = locate(h.Root, r.Address); err != nil || isUserspaceDriver(f.driver) {
			return nil
		}
		for _, name := range []string{f.name, temporaryName(r.Address)} {
			if link, err := netlink.LinkByName(name); name != "" && err == nil {
				return restore(link, r)
			}
		}
	}
	return errNotReturned
}

// leave moves the interface out of the pod, even if the pod has renamed it.
func (h *Host) leave(r *Record) error {
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer home.Close()
	return inPod(r.Namespace, func() error {
		for _, name := range append(interfacesIn("/sys/bus/pci/devices/"+r.Address), temporaryName(r.Address), r.Interface) {
			link, err := netlink.LinkByName(name)
			if err != nil {
				continue
			}
			if err := netlink.LinkSetDown(link); err != nil {
				return fmt.Errorf("stop %s: %w", name, err)
			}
			if err := netlink.LinkSetName(link, temporaryName(r.Address)); err != nil {
				return fmt.Errorf("rename %s: %w", name, err)
			}
			if err := netlink.LinkSetNsFd(link, int(home.Fd())); err != nil {
				return fmt.Errorf("move %s back to the node: %w", name, err)
			}
			return nil
		}
		return nil // the interface has already left the pod
	})
}

// restore restores the name, MAC address and MTU of an interface that is back on the node.
func restore(link netlink.Link, r *Record) error {
	if link.Attrs().Name == r.Name && requireUnused(link) != nil {
		return nil // The machine has rebooted and now uses the interface itself.
	}
	if err := netlink.LinkSetDown(link); err != nil {
		return fmt.Errorf("stop %s: %w", link.Attrs().Name, err)
	}
	if link.Attrs().Name != r.Name {
		if err := netlink.LinkSetName(link, r.Name); err != nil && !errors.Is(err, unix.EEXIST) {
			return fmt.Errorf("rename %s to %s: %w", link.Attrs().Name, r.Name, err)
		}
	}
	if r.MAC != "" && link.Attrs().HardwareAddr.String() != r.MAC {
		if err := setMAC(&netlink.Handle{}, link, r.MAC); err != nil {
			warnf("%s keeps the address %s: %v", r.Name, link.Attrs().HardwareAddr, err)
		}
	}
	if r.MTU > 0 && link.Attrs().MTU != r.MTU {
		if err := netlink.LinkSetMTU(link, r.MTU); err != nil {
			warnf("%s keeps the MTU %d: %v", r.Name, link.Attrs().MTU, err)
		}
	}
	return nil
}

// warnf writes a warning to the container runtime's log.
func warnf(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "muster-cni: "+format+"\n", args...)
}
