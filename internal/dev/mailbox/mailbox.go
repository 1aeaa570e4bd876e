// Package mailbox receives notifications in tests. It runs Mailpit, which is a real SMTP server, and a fake of WeCom's
// API. The servers stop when the test ends.
package mailbox

import (
	"cmp"
	"net"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/host/osthread"
)

// Options describes where a server listens. The zero value selects a free port on the loopback interface.
type Options struct {
	// Address is an IP address and a port. The port 0 selects a free port.
	Address string
	// Namespace is the path of a network namespace, such as /proc/PID/ns/net. Entering a namespace requires root.
	Namespace string
}

// listen opens a socket. It also returns a thread in the socket's network namespace.
func (o Options) listen(t testing.TB) (listener net.Listener, thread *osthread.Thread) {
	t.Helper()
	thread, err := osthread.New(func() error {
		if o.Namespace == "" {
			return nil
		}
		namespace, err := os.Open(o.Namespace)
		if err != nil {
			return err
		}
		defer namespace.Close()
		return unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET)
	})
	check(t, err)
	t.Cleanup(thread.End)
	check(t, thread.Do(func() (err error) {
		listener, err = new(net.ListenConfig).Listen(t.Context(), "tcp", cmp.Or(o.Address, "127.0.0.1:0"))
		return err
	}))
	return listener, thread
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
