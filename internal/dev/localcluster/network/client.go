package network

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/host/osthread"
)

// Client is a machine outside the cluster: a network namespace on the nodes' bridge.
type Client struct {
	thread    *osthread.Thread
	namespace netns.NsHandle
}

// NewClient creates a client with an address that no node or other client has, such as ClientIP.
func (h *Hub) NewClient(ip netip.Addr) (*Client, error) {
	c := &Client{}
	var err error
	c.thread, err = osthread.New(func() (err error) {
		c.namespace, err = netns.New()
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("create the client's network namespace: %w", err)
	}
	if err = h.addVeth(fmt.Sprintf("client%d", ip.As4()[3]), c.namespace); err == nil {
		err = configureNode(c.namespace, ip)
	}
	if err != nil {
		return nil, fmt.Errorf("attach the client to the bridge: %w", errors.Join(err, c.Close()))
	}
	return c, nil
}

// Dial opens a TCP or UDP connection from the client to an IP address and port. Calls may run concurrently.
func (c *Client) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	// Go would resolve a name on another thread, in the host's namespace.
	if _, err := netip.ParseAddrPort(address); err != nil {
		return nil, err
	}
	thread, err := osthread.New(func() error { return unix.Setns(int(c.namespace), unix.CLONE_NEWNET) })
	if err != nil {
		return nil, err
	}
	defer thread.End()
	var conn net.Conn
	err = thread.Do(func() (err error) {
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// Listen opens a TCP port in the client's namespace.
func (c *Client) Listen(address netip.AddrPort) (listener net.Listener, err error) {
	err = c.thread.Do(func() error {
		listener, err = net.Listen("tcp4", address.String())
		return err
	})
	return listener, err
}

// LimitUpload limits the traffic that the client sends to other machines, including its headers.
func (c *Client) LimitUpload(bytesPerSecond uint64) error {
	links, err := netlink.NewHandleAt(c.namespace, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer links.Close()
	eth0, err := links.LinkByName("eth0")
	if err != nil {
		return err
	}
	const burst, queue = 256 << 10, 1 << 20
	return links.QdiscReplace(&netlink.Tbf{
		QdiscAttrs: netlink.QdiscAttrs{LinkIndex: eth0.Attrs().Index, Handle: netlink.MakeHandle(1, 0), Parent: netlink.HANDLE_ROOT},
		Rate:       bytesPerSecond, Limit: queue, Buffer: netlink.Xmittime(bytesPerSecond, burst),
	})
}

// Start starts a command in the client's namespace. The process is killed when the client is closed.
func (c *Client) Start(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return c.thread.Do(cmd.Start)
}

// Close releases the namespace.
func (c *Client) Close() error {
	c.thread.End()
	return c.namespace.Close()
}
