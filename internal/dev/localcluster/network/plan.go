package network

import (
	"fmt"
	"net/netip"
)

// Address ranges of a cluster with real nodes. The ranges exist only in the cluster's network namespaces, so all
// clusters on a host use the same ranges without conflicting with the host's networks.
var (
	// Subnet is the network that the hub and the nodes share.
	Subnet = netip.MustParsePrefix("192.168.88.0/24")
	// Pods is the cluster's pod network. Each node gets a subnet of this network.
	Pods = netip.MustParsePrefix("10.244.0.0/16")
	// Services is the network of virtual service addresses.
	Services = netip.MustParsePrefix("10.96.0.0/16")
)

const (
	// MaxNodes is the number of nodes that the address ranges can hold.
	MaxNodes = 200

	hubNumber       = 1
	clientNumber    = 2
	firstNodeNumber = 11
)

// HubIP returns the address of the control plane and of DNS.
func HubIP() netip.Addr { return numbered(hubNumber) }

// ClientIP returns the address of the Client.
func ClientIP() netip.Addr { return numbered(clientNumber) }

// NodeIP returns the address of node i, counted from zero.
func NodeIP(i int) netip.Addr {
	mustBeNode(i)
	return numbered(firstNodeNumber + i)
}

// PodCIDR returns the pod subnet of node i.
func PodCIDR(i int) netip.Prefix {
	mustBeNode(i)
	base := Pods.Addr().As4()
	base[2] = byte(i + 1)
	return netip.PrefixFrom(netip.AddrFrom4(base), 24)
}

func numbered(n int) netip.Addr {
	base := Subnet.Addr().As4()
	base[3] = byte(n)
	return netip.AddrFrom4(base)
}

func mustBeNode(i int) {
	if i < 0 || i >= MaxNodes {
		panic(fmt.Sprintf("node number %d is not from 0 to %d", i, MaxNodes-1))
	}
}
