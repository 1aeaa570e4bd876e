package cni

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/containernetworking/cni/pkg/skel"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	podresources "k8s.io/kubelet/pkg/apis/podresources/v1"
	"k8s.io/utils/cpuset"

	"muster.sh/muster/internal/dev/socketdir"
	"muster.sh/muster/internal/host/osthread"
	"muster.sh/muster/netd/driver/fakenic"
	"muster.sh/muster/netd/networks"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// port is a fake port that stores its functions' settings in memory, because the test kernel has no SR-IOV.
type port struct {
	functions []Settings
	// dies is the number of writes after which the process is killed.
	dies int
	// resetReads is the number of further reads that miss the function, and resetLength its value after each write.
	resetReads, resetLength int
}

func (p *port) Read(index int) (*Settings, error) {
	if p.resetReads > 0 {
		p.resetReads--
		return nil, notListed("ens1", index)
	}
	settings := p.functions[index]
	return &settings, nil
}

func (p *port) Write(index int, was, to Settings) error {
	if p.dies--; p.dies == 0 {
		runtime.Goexit()
	}
	if was != p.functions[index] {
		return fmt.Errorf("it is %+v, and not %+v", p.functions[index], was)
	}
	p.functions[index], p.resetReads = to, p.resetLength
	return nil
}

const functions = 3

func address(function int) string { return fmt.Sprintf("0000:41:10.%d", function) }

// node is a fake node with one port. Its functions are veth pairs, each with two interrupts.
type node struct {
	*plugin
	port *port
	// own holds the container's CPUs. If dies is true, the process is killed when it queries them.
	own  cpuset.CPUSet
	dies bool
}

func newNode(t *testing.T) *node {
	t.Helper()
	must(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""), unix.Mount("sysfs", "/sys", "sysfs", 0, ""))
	n, root := &node{port: &port{functions: make([]Settings, functions)}, own: cpuset.New(0, 1)}, socketdir.New(t)
	const bus = "sys/bus/pci/devices/"
	fakenic.Files(t, root, map[string]string{bus + "0000:41:00.0/net/ens1/mtu": "1500"})
	for i := range functions {
		name := fmt.Sprint("ens1v", i)
		must(t, netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: name, MTU: 1500, NumRxQueues: 1, NumTxQueues: 2}, PeerName: fmt.Sprint("wire", i)}))
		wire, err := netlink.LinkByName(fmt.Sprint("wire", i))
		must(t, err)
		must(t, netlink.LinkSetUp(wire))
		n.port.functions[i] = Settings{MAC: "00:00:00:00:00:00", SpoofCheck: true}
		// The interface is named net1 if a pod disappeared without a DEL call.
		fakenic.Files(t, root, map[string]string{bus + address(i) + "/net/" + name + "/mtu": "1500", bus + address(i) + "/net/net1/mtu": "1500"})
		for v := range 2 {
			vector := fmt.Sprint(40 + 2*i + v)
			fakenic.Files(t, root, map[string]string{bus + address(i) + "/msi_irqs/" + vector: "msix", "proc/irq/" + vector + "/smp_affinity_list": "0-7"})
		}
		must(t, os.Symlink("../0000:41:00.0", filepath.Join(root, bus, address(i), "physfn")))
		must(t, os.Symlink("../"+address(i), filepath.Join(root, bus, "0000:41:00.0", fmt.Sprint("virtfn", i))))
	}
	n.plugin = &plugin{host: &Host{Root: root, Records: filepath.Join(root, "records"), Port: func(string) Port { return n.port }, CPUs: n.cpus, ComesHome: time.Second}}
	programs := t.TempDir()
	const ipam = `#!/bin/sh
cat > /dev/null
echo "$CNI_COMMAND $CNI_IFNAME" >> "$0.log"
[ "$CNI_COMMAND" != ADD ] || echo '{"cniVersion":"1.0.0","ips":[{"address":"10.9.0.7/24"}]}'
`
	must(t, os.WriteFile(filepath.Join(programs, "made-up"), []byte(ipam), 0o700))
	t.Setenv("CNI_PATH", programs)
	return n
}

func (n *node) cpus(context.Context, string) (cpuset.CPUSet, error) {
	if n.dies {
		runtime.Goexit()
	}
	return n.own, nil
}

// state returns all state that a pod could leave behind.
func (n *node) state(t *testing.T) string {
	t.Helper()
	var all []string
	for i := range functions {
		description := "away"
		if link, err := netlink.LinkByName(fmt.Sprint("ens1v", i)); err == nil {
			a := link.Attrs()
			description = fmt.Sprint(a.HardwareAddr, a.MTU, a.Flags&net.FlagUp != 0)
			for _, queue := range []string{"rx-0/rps_cpus", "tx-0/xps_cpus", "tx-1/xps_cpus"} {
				mask, err := os.ReadFile(fmt.Sprint("/sys/class/net/ens1v", i, "/queues/", queue))
				must(t, err)
				description += " " + strings.TrimSpace(string(mask))
			}
		}
		all = append(all, fmt.Sprintf("%d: %s %+v %s", i, description, n.port.functions[i], n.interrupts(t, i)))
	}
	return strings.Join(all, "\n")
}

func (n *node) interrupts(t *testing.T, function int) string {
	t.Helper()
	var all []string
	for v := range 2 {
		cpus, err := os.ReadFile(filepath.Join(n.host.Root, "proc/irq", fmt.Sprint(40+2*function+v), "smp_affinity_list"))
		must(t, err)
		all = append(all, strings.TrimSpace(string(cpus)))
	}
	return strings.Join(all, " ")
}

// newPod creates a network namespace and returns its path.
func newPod(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "pod")
	must(t, os.WriteFile(path, nil, 0o600))
	thread, err := osthread.New(func() error {
		return errors.Join(unix.Unshare(unix.CLONE_NEWNET), unix.Mount("/proc/thread-self/ns/net", path, "", unix.MS_BIND, ""))
	})
	must(t, err)
	thread.End()
	t.Cleanup(func() { _ = unix.Unmount(path, unix.MNT_DETACH) })
	return path
}

// endPod simulates deleting a pod without calling the plugin: the kernel returns virtual functions to the node under
// their names in the pod. The kernel would delete a veth, so endPod moves it explicitly.
func endPod(t *testing.T, pod string, names ...string) {
	t.Helper()
	home, err := os.Open("/proc/self/ns/net")
	must(t, err)
	defer home.Close()
	must(t, inPod(pod, func() error {
		for _, name := range names {
			link, err := netlink.LinkByName(name)
			if err == nil {
				err = netlink.LinkSetNsFd(link, int(home.Fd()))
			}
			if err != nil {
				return err
			}
		}
		return nil
	}), unix.Unmount(pod, unix.MNT_DETACH), os.Remove(pod))
}

func call(container, pod, name, config string) *skel.CmdArgs {
	return &skel.CmdArgs{ContainerID: container, Netns: pod, IfName: name, StdinData: []byte(config), Args: "IgnoreUnknown=1;K8S_POD_NAMESPACE=team-a;K8S_POD_NAME=reader"}
}

// fast is a network configuration as Multus passes it, with every sriov-cni field.
const fast = `{"cniVersion": "0.4.0", "name": "fast", "type": "sriov", "deviceID": "0000:41:10.1", "pciBusID": "0000:41:10.1", "vlan": 100, "vlanQoS": 4, "vlanProto": "802.1ad",
	"mac": "CA:FE:C0:FF:EE:00", "min_tx_rate": 100, "max_tx_rate": 200, "spoofchk": "off", "trust": "on", "link_state": "enable", "logLevel": "debug",
	"runtimeConfig": {"mac": "CA:FE:C0:FF:EE:01"}, "ipam": {"type": "made-up"}}`

func TestAFunctionGoesIntoAPodAndComesBackAsItWas(t *testing.T) {
	if !fakenic.Isolated(t) {
		return
	}
	n, pod := newNode(t), newPod(t)
	before := n.state(t)
	given, version, err := n.attach(t.Context(), call("c1", pod, "net1", fast))
	must(t, err)
	if in := given.Interfaces[0]; version != "0.4.0" || in.Name != "net1" || in.Mac != "ca:fe:c0:ff:ee:01" || given.IPs[0].Address.String() != "10.9.0.7/24" {
		t.Errorf("got version %s and result %+v", version, given)
	}
	want := Settings{MAC: "ca:fe:c0:ff:ee:01", VLAN: 100, QoS: 4, Outer: true, Trust: true, Link: netlink.VF_LINK_STATE_ENABLE, MinRate: 100, MaxRate: 200}
	if got := n.port.functions[1]; got != want {
		t.Errorf("the port has\n%+v, want\n%+v", got, want)
	}
	if on := n.interrupts(t, 1); on != "0-1 0-1" {
		t.Errorf("its interrupts are on %s", on)
	}
	must(t, inPod(pod, func() error {
		link, err := netlink.LinkByName("net1")
		if err != nil {
			return err
		}
		addresses, err := netlink.AddrList(link, netlink.FAMILY_V4)
		if err != nil || len(addresses) != 1 || link.Attrs().Flags&net.FlagUp == 0 {
			t.Errorf("it has %v, and %v: %v", addresses, link.Attrs(), err)
		}
		steers, err := os.ReadFile("/sys/class/net/net1/queues/rx-0/rps_cpus")
		if runtime.NumCPU() > 1 && !strings.HasSuffix(strings.TrimSpace(string(steers)), "3") { // a mask of both
			t.Errorf("its packets go to %s: %v", steers, err)
		}
		return errors.Join(err, netlink.LinkSetMTU(link, 9000)) // as a pod may
	}))

	other := newPod(t)
	if _, _, err := n.attach(t.Context(), call("c2", other, "net1", fast)); err == nil || !strings.Contains(err.Error(), "still in the pod of container c1") {
		t.Errorf("two pods have it: %v", err)
	}
	for range 2 { // the runtime may call again
		must(t, n.del(t.Context(), call("c1", pod, "net1", fast)))
		if after := n.state(t); after != before {
			t.Errorf("it was\n%s\nand is\n%s", before, after)
		}
	}
	calls, err := os.ReadFile(filepath.Join(os.Getenv("CNI_PATH"), "made-up.log"))
	if string(calls) != "ADD net1\nDEL net1\n" {
		t.Errorf("addresses are asked for by %q: %v", calls, err)
	}
}

// TestKilledPluginLeavesNothingBehind kills the plugin after each external change.
func TestKilledPluginLeavesNothingBehind(t *testing.T) {
	if !fakenic.Isolated(t) {
		return
	}
	n := newNode(t)
	before := n.state(t)
	for name, kill := range map[string]func(){"before the port is configured": func() { n.port.dies = 1 }, "when it is in the pod": func() { n.dies = true }} {
		for _, ending := range []string{"the runtime takes it back", "another pod gets it, and the runtime is late"} {
			t.Run(name+", "+ending, func(t *testing.T) {
				pod := newPod(t)
				kill()
				killed := make(chan struct{})
				go func() {
					defer close(killed)
					_, _, err := n.attach(context.Background(), call("c1", pod, "net1", fast))
					t.Errorf("the process was not killed: %v", err)
				}()
				<-killed
				n.port.dies, n.dies = 0, false
				if strings.HasPrefix(ending, "another") {
					var left []string
					if _, err := netlink.LinkByName("ens1v1"); err != nil {
						left = []string{"net1"}
					}
					endPod(t, pod, left...)
					next := newPod(t)
					_, _, err := n.attach(t.Context(), call("c2", next, "net1", fast))
					must(t, err, n.del(t.Context(), call("c1", pod, "net1", fast)))
					must(t, inPod(next, func() error {
						_, err := netlink.LinkByName("net1")
						return err
					}), n.del(t.Context(), call("c2", next, "net1", fast)))
				}
				must(t, n.del(t.Context(), call("c1", pod, "net1", fast)))
				if after := n.state(t); after != before {
					t.Errorf("it was\n%s\nand is\n%s", before, after)
				}
			})
		}
	}
}

// TestPodTerminatesDespiteBrokenNetwork terminates pods whose network resources are gone or never existed.
func TestPodTerminatesDespiteBrokenNetwork(t *testing.T) {
	if !fakenic.Isolated(t) {
		return
	}
	n := newNode(t)
	before := n.state(t)
	requireFree := func(t *testing.T) {
		t.Helper()
		if left, err := records(n.host.Records).find(func(*Record) bool { return true }); err != nil || len(left) > 0 || n.state(t) != before {
			t.Errorf("of it %v is left, %v, and it was\n%s\nand is\n%s", left, err, before, n.state(t))
		}
	}

	t.Run("the IPAM plugin does not exist", func(t *testing.T) {
		pod, invalid := newPod(t), strings.Replace(fast, "made-up", "mistyped", 1)
		if _, _, err := n.attach(t.Context(), call("c1", pod, "net1", invalid)); err == nil || !strings.Contains(err.Error(), "find the IPAM plugin mistyped") {
			t.Errorf("it starts: %v", err)
		}
		must(t, n.del(t.Context(), call("c1", pod, "net1", invalid)))
		requireFree(t)
	})

	t.Run("an empty file is where its network was", func(t *testing.T) {
		pod := newPod(t)
		_, _, err := n.attach(t.Context(), call("c1", pod, "net1", fast))
		must(t, err)
		endPod(t, pod, "net1")
		must(t, os.WriteFile(pod, nil, 0o600), n.del(t.Context(), call("c1", pod, "net1", fast)))
		requireFree(t)
	})

	t.Run("a process holds its network", func(t *testing.T) {
		pod := newPod(t)
		_, _, err := n.attach(t.Context(), call("c1", pod, "net1", fast))
		must(t, err)
		held := pod + "-held"
		must(t, os.WriteFile(held, nil, 0o600), unix.Mount(pod, held, "", unix.MS_BIND, ""), unix.Unmount(pod, unix.MNT_DETACH), os.Remove(pod))
		must(t, n.del(t.Context(), call("c1", "", "net1", fast)))
		if _, _, err := n.attach(t.Context(), call("c2", newPod(t), "net1", fast)); !errors.Is(err, errNotReturned) {
			t.Errorf("another pod gets it meanwhile: %v", err)
		}
		endPod(t, held, "net1")
		next := newPod(t)
		_, _, err = n.attach(t.Context(), call("c3", next, "net1", fast))
		must(t, err, n.del(t.Context(), call("c3", next, "net1", fast)))
		requireFree(t)
	})
}

func TestInterfaceInUseByNodeIsNotAttached(t *testing.T) {
	if !fakenic.Isolated(t) {
		return
	}
	n := newNode(t)
	link, err := netlink.LinkByName("ens1v1")
	must(t, err)
	must(t, netlink.AddrAdd(link, &netlink.Addr{IPNet: &net.IPNet{IP: net.IPv4(10, 0, 0, 5), Mask: net.CIDRMask(24, 32)}}))
	if _, _, err := n.attach(t.Context(), call("c1", newPod(t), "net1", fast)); err == nil || !strings.Contains(err.Error(), "the node uses ens1v1 itself") {
		t.Errorf("it is taken away: %v", err)
	}

	t.Log("a pod used the interface before a reboot")
	must(t, netlink.LinkSetUp(link), os.MkdirAll(n.host.Records, 0o700), records(n.host.Records).save(&Record{
		Version: recordVersion, Address: address(1), Container: "c0", Namespace: "/run/netns/gone", Interface: "net1", Name: "ens1v1", MTU: 9000,
	}), n.del(t.Context(), call("c0", "", "net1", fast)))
	if link, err = netlink.LinkByName("ens1v1"); err != nil || link.Attrs().Flags&net.FlagUp == 0 || link.Attrs().MTU != 1500 {
		t.Errorf("it is %+v, %v", link, err)
	}
}

// kubelet is a fake kubelet with one pod.
type kubelet struct {
	podresources.UnimplementedPodResourcesListerServer
	devices map[string][]string
	claimed string // a virtual function that is allocated through a claim
	// refuses is the number of initial requests to reject, as happens when many pods start at once.
	refuses atomic.Int32
}

func (k *kubelet) List(context.Context, *podresources.ListPodResourcesRequest) (*podresources.ListPodResourcesResponse, error) {
	if k.refuses.Add(-1) >= 0 {
		return nil, errors.New("rejected by rate limit")
	}
	container := &podresources.ContainerResources{Name: "main", CpuIds: []int64{1}}
	for _, resource := range slices.Sorted(maps.Keys(k.devices)) {
		container.Devices = append(container.Devices, &podresources.ContainerDevices{ResourceName: resource, DeviceIds: k.devices[resource]})
	}
	if k.claimed != "" {
		container.DynamicResources = []*podresources.DynamicResource{{ClaimName: "fast", ClaimResources: []*podresources.ClaimResource{
			{CdiDevices: []*podresources.CDIDevice{{Name: networks.DeviceKind + "=" + k.claimed}}},
		}}}
	}
	return &podresources.ListPodResourcesResponse{PodResources: []*podresources.PodResources{{Namespace: "team-a", Name: "reader", Containers: []*podresources.ContainerResources{container}}}}, nil
}

// cluster has two networks that take functions of one resource.
type cluster struct{ selected string }

func (c cluster) Annotations(context.Context, string, string) (map[string]string, error) {
	return map[string]string{networks.SelectionAnnotation: c.selected}, nil
}

func (c cluster) Resource(string) string { return "example.com/vf" }

func (c cluster) Definition(_ context.Context, _, name string) (*networks.Definition, error) {
	vlan := map[string]int{"blue": 100, "red": 200}[name]
	return &networks.Definition{Resource: "example.com/vf", Config: fmt.Sprintf(`{"cniVersion": "0.4.0", "type": "sriov", "vlan": %d}`, vlan)}, nil
}

func (c cluster) Addresses(_ context.Context, namespace, vm string) ([]networks.Address, error) {
	return map[string][]networks.Address{
		"team-a/t1": {{Address: "10.20.0.7/16", Gateway: "10.20.0.1"}}, "team-a/t2": {{Address: "10.20.0.8/16"}, {Address: "10.20.0.9/16"}},
	}[namespace+"/"+vm], nil
}

// chainedFormat is the configuration of the last plugin of the cluster's own network.
const chainedFormat = `{"cniVersion": "1.0.0", "name": "cbr0", "type": "muster-cni", "kubeletDir": %q, "prevResult": {"cniVersion": "1.0.0",
	"interfaces": [{"name": "eth0", "sandbox": "/pod"}], "ips": [{"address": "10.244.0.9/24", "interface": 0}]}}`

func TestWithoutMultusAPodHasItsNetworksInTheirOrder(t *testing.T) {
	if !fakenic.Isolated(t) {
		return
	}
	n := newNode(t)
	before := n.state(t)
	kubeletDir := socketdir.New(t)
	must(t, os.Mkdir(filepath.Join(kubeletDir, "pod-resources"), 0o700))
	chained := fmt.Sprintf(chainedFormat, kubeletDir)
	on, err := net.Listen("unix", filepath.Join(kubeletDir, "pod-resources/kubelet.sock"))
	must(t, err)
	fakeKubelet, server := &kubelet{devices: map[string][]string{"example.com/vf": {address(2)}, "nvidia.com/gpu": {"GPU-1"}}, claimed: address(0)}, grpc.NewServer()
	fakeKubelet.refuses.Store(2)
	podresources.RegisterPodResourcesListerServer(server, fakeKubelet)
	go func() { _ = server.Serve(on) }()
	defer server.Stop()
	n.pods = &pods{kubeletDir: t.TempDir(), root: n.host.Root}
	n.host.CPUs, n.networks = n.pods.cpus, filepath.Join(socketdir.New(t), "run/networks.sock")
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error)
	go func() { served <- networks.Serve(ctx, n.networks, cluster{"blue, red@storage"}) }()
	defer func() {
		stop()
		must(t, <-served)
	}()
	for _, err := os.Stat(n.networks); err != nil; _, err = os.Stat(n.networks) {
		runtime.Gosched()
	}
	pod := newPod(t)
	given, _, err := n.attach(t.Context(), call("c1", pod, "eth0", chained))
	must(t, err)
	var names []string
	for _, in := range given.Interfaces {
		names = append(names, in.Name)
	}
	if !slices.Equal(names, []string{"eth0", "net1", "storage"}) || len(given.IPs) != 1 {
		t.Errorf("it has %v: %+v", names, given)
	}
	if n.port.functions[0].VLAN != 100 || n.port.functions[2].VLAN != 200 || given.Interfaces[1].PciID != address(0) {
		t.Errorf("the VLANs are %+v of %+v", n.port.functions, given.Interfaces)
	}
	if got := n.interrupts(t, 2); got != "1 1" {
		t.Errorf("interrupts are on %s", got)
	}
	must(t, n.del(t.Context(), call("c1", pod, "eth0", chained)))
	if after := n.state(t); after != before {
		t.Errorf("it was\n%s\nand is\n%s", before, after)
	}

	t.Log("pods without virtual functions do not need muster-node")
	stop()
	fakeKubelet.devices, fakeKubelet.claimed = nil, ""
	if given, _, err = n.attach(t.Context(), call("c2", pod, "eth0", chained)); err != nil || len(given.Interfaces) != 1 {
		t.Errorf("it has %+v: %v", given, err)
	}
}

func TestARecordOfALaterVersionIsLeftAlone(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, address(1)+".json"), []byte(`{"version": 2}`), 0o600))
	if _, err := records(dir).load(address(1)); err == nil || !strings.Contains(err.Error(), "(its version is 2)") {
		t.Error(err)
	}
}

// TestARecordOfTheFirstVersionOpens reads a record that version 1 wrote.
func TestARecordOfTheFirstVersionOpens(t *testing.T) {
	data, err := os.ReadFile("testdata/record-1.json")
	must(t, err)
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, address(1)+".json"), data, 0o600))
	r, err := records(dir).load(address(1))
	must(t, err)
	again, err := json.Marshal(r)
	must(t, err)
	if string(again) != strings.TrimSpace(string(data)) {
		t.Errorf("it is read as\n%s", again)
	}
}
