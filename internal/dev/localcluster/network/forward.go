package network

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/vishvananda/netns"

	"muster.sh/muster/internal/host/osthread"
)

// dialTimeout limits one connection attempt inside the hub's network namespace. The timeout can be short, because this
// virtual network loses no packets.
const dialTimeout = 5 * time.Second

// Forward forwards TCP connections from a host address to an address in the hub's namespace until the hub is closed.
// listen must be on 127.0.0.1, and port 0 selects a free port. Forward returns the address that it listens on.
func (h *Hub) Forward(ctx context.Context, listen, to string) (string, error) {
	host, _, err := net.SplitHostPort(listen)
	if err != nil {
		return "", fmt.Errorf("forward %s: %w", listen, err)
	}
	if host != "127.0.0.1" {
		return "", fmt.Errorf("forward %s: the listen address must be 127.0.0.1", listen)
	}
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp4", listen)
	if err != nil {
		return "", fmt.Errorf("forward to %s: %w", to, err)
	}
	return listener.Addr().String(), h.forward(listener, func() (net.Conn, error) { return h.Dial(to) })
}

// ForwardToHost forwards TCP connections from the address listen in the hub's namespace to an address on the host, until
// the hub is closed. The host's address must be on 127.0.0.1.
func (h *Hub) ForwardToHost(listen, address string) error {
	if !strings.HasPrefix(address, "127.0.0.1:") {
		return fmt.Errorf("forward %s: the address must be 127.0.0.1", address)
	}
	var listener net.Listener
	if err := h.dialer.Do(func() (err error) {
		listener, err = net.Listen("tcp4", listen)
		return err
	}); err != nil {
		return fmt.Errorf("forward %s to the host: %w", address, err)
	}
	return h.forward(listener, func() (net.Conn, error) { return net.DialTimeout("tcp4", address, dialTimeout) })
}

// ForwardFromNodes forwards a loopback port of each node that is attached later to an address in the hub's namespace.
func (h *Hub) ForwardFromNodes(port int, to string) { h.nodePort, h.nodeTarget = port, to }

func (h *Hub) forwardFromNode(namespace netns.NsHandle) error {
	if h.nodePort == 0 {
		return nil
	}
	var listener net.Listener
	thread, err := osthread.New(func() (err error) {
		if err = netns.Set(namespace); err == nil {
			listener, err = net.Listen("tcp4", "127.0.0.1:"+strconv.Itoa(h.nodePort))
		}
		return err
	})
	if err != nil {
		return err
	}
	thread.End()
	return h.forward(listener, func() (net.Conn, error) { return h.Dial(h.nodeTarget) })
}

func (h *Hub) forward(listener net.Listener, dial func() (net.Conn, error)) error {
	f := &forwarder{listener: listener, dial: dial, open: map[net.Conn]bool{}}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		_ = listener.Close() // no connection was accepted yet
		return osthread.ErrEnded
	}
	h.forwarders = append(h.forwarders, f)
	f.running.Go(f.serve)
	return nil
}

// Dial opens a TCP connection from within the hub's namespace.
func (h *Hub) Dial(to string) (net.Conn, error) {
	var conn net.Conn
	err := h.dialer.Do(func() (err error) {
		// The target is an IP address and needs no name resolution, so Go connects on the calling thread, which is in
		// the namespace.
		conn, err = net.DialTimeout("tcp4", to, dialTimeout)
		return err
	})
	return conn, err
}

// forwarder copies bytes between the host and the namespace.
type forwarder struct {
	listener net.Listener
	dial     func() (net.Conn, error)
	running  sync.WaitGroup

	mu     sync.Mutex
	closed bool
	open   map[net.Conn]bool
}

// Close closes the listener and all connections, and waits for their goroutines to exit.
func (f *forwarder) Close() error {
	err := f.listener.Close()
	f.mu.Lock()
	f.closed = true
	for conn := range f.open {
		_ = conn.Close() // only needed to interrupt the copy
	}
	f.mu.Unlock()
	f.running.Wait()
	return err
}

func (f *forwarder) serve() {
	for {
		outer, err := f.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			// The process has probably run out of file descriptors. The client's connection waits until Accept succeeds
			// again.
			time.Sleep(10 * time.Millisecond)
			continue
		}
		f.running.Go(func() { f.pass(outer) })
	}
}

// pass forwards one connection. If the target refuses the connection, the client's connection is closed immediately.
func (f *forwarder) pass(outer net.Conn) {
	defer f.drop(outer)
	if !f.keep(outer) {
		return
	}
	inner, err := f.dial()
	if err != nil {
		return
	}
	defer f.drop(inner)
	if !f.keep(inner) {
		return
	}
	var both sync.WaitGroup
	both.Go(func() { copyHalf(inner, outer) })
	both.Go(func() { copyHalf(outer, inner) })
	both.Wait()
}

// keep registers a connection so that Close will close it. It returns false if the forwarder is already closed.
func (f *forwarder) keep(conn net.Conn) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.closed {
		f.open[conn] = true
	}
	return !f.closed
}

func (f *forwarder) drop(conn net.Conn) {
	f.mu.Lock()
	delete(f.open, conn)
	f.mu.Unlock()
	_ = conn.Close() // all data has been forwarded
}

// copyHalf copies one direction of a connection and then half-closes it. The other direction stays open.
func copyHalf(to, from net.Conn) {
	_, _ = io.Copy(to, from) // either end may vanish at any time
	if tcp, ok := to.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
}
