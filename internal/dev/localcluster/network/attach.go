package network

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// attachment is the veth interface and the route that connect one node to the hub (the control plane's network
// namespace).
type attachment struct {
	link  string
	route *netlink.Route
}

// Attach connects the network namespace of process pid to the hub's bridge with a veth pair. The interface in that
// namespace is named eth0 and gets the address ip. Attach also routes the node's pod CIDR to that address.
func (h *Hub) Attach(pid int, node string, ip netip.Addr, pods netip.Prefix) error {
	namespace, err := netns.GetFromPid(pid)
	if err != nil {
		return fmt.Errorf("open the network namespace of %s: %w", node, err)
	}
	defer func() { _ = namespace.Close() }()
	port := fmt.Sprintf("node%d", ip.As4()[3])
	conn := attachment{link: port, route: &netlink.Route{
		Dst: ipNet(pods), Gw: ip.AsSlice(), LinkIndex: h.bridge,
	}}
	if err := h.addVeth(port, namespace); err != nil {
		return fmt.Errorf("attach %s to the bridge: %w", node, err)
	}
	if err := errors.Join(configureNode(namespace, ip), h.forwardFromNode(namespace)); err != nil {
		return fmt.Errorf("configure the network of %s: %w", node, errors.Join(err, h.disconnect(conn)))
	}
	if err := h.links.RouteReplace(conn.route); err != nil {
		return fmt.Errorf("route the pods of %s: %w", node, errors.Join(err, h.disconnect(conn)))
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.attached[node] = conn
	return nil
}

// RouteService makes a Service's address reachable from the hub's namespace, through the kube-proxy of a node.
func (h *Hub) RouteService(service, node netip.Addr) error {
	route := &netlink.Route{Dst: ipNet(netip.PrefixFrom(service, service.BitLen())), Gw: node.AsSlice(), LinkIndex: h.bridge}
	if err := h.links.RouteReplace(route); err != nil {
		return fmt.Errorf("route the Service address %s: %w", service, err)
	}
	return nil
}

// addVeth creates a veth pair with one end on the bridge and the other in the namespace.
func (h *Hub) addVeth(port string, namespace netns.NsHandle) error {
	attributes := netlink.NewLinkAttrs()
	attributes.Name = port
	attributes.MasterIndex = h.bridge
	veth := &netlink.Veth{LinkAttrs: attributes, PeerName: "eth0", PeerNamespace: netlink.NsFd(namespace)}
	if err := h.links.LinkAdd(veth); err != nil {
		return fmt.Errorf("add a veth pair: %w", err)
	}
	return setUp(h.links, port)
}

// configureNode configures the node's namespace with its address and a default route through the hub.
func configureNode(namespace netns.NsHandle, ip netip.Addr) error {
	links, err := netlink.NewHandleAt(namespace, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer links.Close()
	for _, name := range []string{"lo", "eth0"} {
		if err := setUp(links, name); err != nil {
			return err
		}
	}
	eth0, err := links.LinkByName("eth0")
	if err != nil {
		return err
	}
	if err := links.AddrAdd(eth0, address(netip.PrefixFrom(ip, Subnet.Bits()))); err != nil {
		return fmt.Errorf("add address %s: %w", ip, err)
	}
	if err := links.RouteAdd(&netlink.Route{Gw: HubIP().AsSlice(), LinkIndex: eth0.Attrs().Index}); err != nil {
		return fmt.Errorf("add the default route: %w", err)
	}
	return nil
}

// Detach removes the node's veth pair and route. It does nothing if the node is not attached.
func (h *Hub) Detach(node string) error {
	h.mu.Lock()
	conn, ok := h.attached[node]
	delete(h.attached, node)
	h.mu.Unlock()
	if !ok {
		return nil
	}
	if err := h.disconnect(conn); err != nil {
		return fmt.Errorf("detach %s: %w", node, err)
	}
	return nil
}

// disconnect removes the route and the veth pair that Attach created. The veth pair is already gone if the node's
// namespace was deleted.
func (h *Hub) disconnect(conn attachment) error {
	if err := h.links.RouteDel(conn.route); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("remove route: %w", err)
	}
	link, err := h.links.LinkByName(conn.link)
	if errors.As(err, new(netlink.LinkNotFoundError)) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := h.links.LinkDel(link); err != nil && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("remove %s: %w", conn.link, err)
	}
	return nil
}

func setUp(links *netlink.Handle, name string) error {
	link, err := links.LinkByName(name)
	if err != nil {
		return fmt.Errorf("find %s: %w", name, err)
	}
	if err := links.LinkSetUp(link); err != nil {
		return fmt.Errorf("bring %s up: %w", name, err)
	}
	return nil
}

func address(p netip.Prefix) *netlink.Addr {
	return &netlink.Addr{IPNet: &net.IPNet{IP: p.Addr().AsSlice(), Mask: net.CIDRMask(p.Bits(), p.Addr().BitLen())}}
}

func ipNet(p netip.Prefix) *net.IPNet { return address(p).IPNet }
