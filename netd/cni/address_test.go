package cni

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/containernetworking/cni/pkg/skel"
	result "github.com/containernetworking/cni/pkg/types/100"
	"github.com/vishvananda/netlink"

	"muster.sh/muster/internal/dev/socketdir"
	"muster.sh/muster/netd/driver/fakenic"
	"muster.sh/muster/netd/networks"
)

// TestOnlyLightVMsGetReservedAddresses calls the plugin as the ptp plugin does.
func TestOnlyLightVMsGetReservedAddresses(t *testing.T) {
	if !fakenic.Isolated(t) {
		return
	}
	newNode(t) // installs a fake IPAM plugin
	must(t, netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "eth0"}, PeerName: "switch"}))
	for _, name := range []string{"switch", "eth0"} {
		link, err := netlink.LinkByName(name)
		must(t, err, netlink.LinkSetUp(link))
	}
	out, err := netlink.LinkByName("eth0")
	must(t, err)
	address, err := netlink.ParseAddr("10.20.0.250/16")
	must(t, err, netlink.AddrAdd(out, address), netlink.RouteAdd(&netlink.Route{LinkIndex: out.Attrs().Index, Gw: address.IP}))

	a := &addresses{networks: filepath.Join(socketdir.New(t), "run/networks.sock")}
	ask := func(pod, config string) (string, error) {
		given, _, err := a.give(t.Context(), &skel.CmdArgs{ContainerID: "c", Netns: "/pod", IfName: "eth0", Args: "K8S_POD_NAMESPACE=team-a;K8S_POD_NAME=" + pod, StdinData: []byte(config)})
		if err != nil {
			return "", err
		}
		parsed, err := result.NewResultFromResult(given)
		must(t, err)
		return parsed.IPs[0].Address.String(), nil
	}
	const config = `{"cniVersion": "1.0.0", "name": "n", "type": "ptp", "ipam": {"type": "muster-ipam", "others": {"type": "made-up"}}}`
	t.Setenv("CNI_COMMAND", "ADD")
	t.Setenv("CNI_CONTAINERID", "c")
	t.Setenv("CNI_NETNS", "/pod")
	t.Setenv("CNI_IFNAME", "eth0")
	if got, err := ask("web", config); err != nil || got != "10.9.0.7/24" {
		t.Errorf("without muster-node a usual pod has %s: %v", got, err)
	}
	if got, err := ask("t1-vm", config); err == nil || !strings.Contains(err.Error(), "muster-node is not responding") {
		t.Errorf("without muster-node a light VM has %s: %v", got, err)
	}
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error)
	go func() { served <- networks.Serve(ctx, a.networks, cluster{}) }()
	defer func() {
		stop()
		must(t, <-served)
	}()
	for _, err := os.Stat(a.networks); err != nil; _, err = os.Stat(a.networks) {
		runtime.Gosched()
	}
	for pod, want := range map[string]string{"t1-vm": "10.20.0.7/16", "t2-vm": "is giving some back", "t3-vm": "10.9.0.7/24"} {
		got, err := ask(pod, config)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s has %s, want %s", pod, got, want)
		}
	}
	answers, err := netlink.NeighProxyList(out.Attrs().Index, netlink.FAMILY_V4)
	must(t, err)
	if len(answers) != 1 || answers[0].IP.String() != "10.20.0.7" {
		t.Errorf("the node answers for %+v", answers)
	}
	for _, invalid := range []string{`{"type": "ptp", "ipam": {"type": "muster-ipam"}}`, `{"type": "ptp", "ipam": {"type": "muster-ipam", "others": {"type": "muster-ipam"}}}`} {
		if _, err := ask("web", invalid); err == nil || !strings.Contains(err.Error(), "ipam.others must be") {
			t.Errorf("%s: %v", invalid, err)
		}
	}
}
