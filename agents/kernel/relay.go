package kernel

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/go-zeromq/zmq4"
	"github.com/go-zeromq/zmq4/security/null"

	"muster.sh/muster/internal/notebook/jupyter"
)

// outbox queues the messages to send on one channel.
type outbox struct {
	mu      sync.Mutex
	waiting []*jupyter.Message
	woken   chan struct{}
}

func newOutbox() *outbox { return &outbox{woken: make(chan struct{}, 1)} }

func (o *outbox) push(m *jupyter.Message) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.waiting = append(o.waiting, m)
	select {
	case o.woken <- struct{}{}:
	default:
	}
}

func (o *outbox) clear() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.waiting = nil
}

// pop waits for the next message. It returns nil once ctx is done.
func (o *outbox) pop(ctx context.Context) *jupyter.Message {
	for {
		o.mu.Lock()
		if len(o.waiting) > 0 {
			m := o.waiting[0]
			o.waiting = o.waiting[1:]
			o.mu.Unlock()
			return m
		}
		o.mu.Unlock()
		select {
		case <-ctx.Done():
			return nil
		case <-o.woken:
		}
	}
}

// buffered is a connection with buffered reads.
type buffered struct {
	net.Conn
	in *bufio.Reader
}

// Read implements io.Reader.
func (b buffered) Read(into []byte) (int, error) { return b.in.Read(into) }

// identity is the agent's ZeroMQ identity. The shell and stdin sockets must share it, so that the kernel can route
// input requests.
const identity = "muster"

// dial connects to a port of the kernel, and retries until the kernel listens.
func dial(ctx context.Context, port int, kind zmq4.SocketType) (*zmq4.Conn, error) {
	const pause = 20 * time.Millisecond
	for {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		if err == nil {
			return zmq4.Open(buffered{conn, bufio.NewReaderSize(conn, 64<<10)}, null.Security(), kind, zmq4.SocketIdentity(identity), false, nil)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(pause):
		}
	}
}

// sockets maps channel names to the kernel's sockets.
type sockets map[string]*zmq4.Conn

func (s sockets) close() {
	for _, socket := range s {
		_ = socket.Close() // The socket is no longer used.
	}
}

// open connects to a kernel as soon as it listens.
func (s sockets) open(ctx context.Context, to *connectionInfo) error {
	for channel, port := range map[string]int{jupyter.IOPub: to.IOPub, jupyter.Shell: to.Shell, jupyter.Control: to.Control,
		jupyter.Stdin: to.Stdin} {
		kind := zmq4.Dealer
		if channel == jupyter.IOPub {
			kind = zmq4.Sub
		}
		socket, err := dial(ctx, port, kind)
		if err != nil {
			return err
		}
		s[channel] = socket
	}
	everything := []byte{1} // subscribes to the empty prefix
	return s[jupyter.IOPub].SendMsg(zmq4.NewMsg(everything))
}

// relay passes messages between sessions and the kernel until a socket fails or ctx is done. It returns an error only
// if the kernel did not start in time.
func (a *Agent) relay(ctx context.Context, proc *process) error {
	ctx, stop := context.WithCancel(ctx)
	all, subscribed := sockets{}, make(chan struct{}, 1)
	var workers sync.WaitGroup
	defer func() {
		stop()
		all.close()
		workers.Wait()
	}()
	starting, cancel := context.WithTimeout(ctx, a.Start)
	defer cancel()
	err := all.open(starting, proc.connection)
	if err == nil {
		for channel, socket := range all {
			workers.Go(func() {
				defer stop()
				a.readChannel(channel, socket, subscribed)
			})
		}
		err = a.nudge(starting, all[jupyter.Shell], subscribed)
	}
	if err != nil && errors.Is(starting.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("the kernel did not respond within %s of its start", a.Start)
	}
	if err != nil {
		return nil // The kernel has exited.
	}
	a.mu.Lock()
	a.ready, a.used = true, time.Now()
	a.mu.Unlock()
	a.Log.Info("the kernel is ready")
	for channel, outbox := range a.outboxes {
		workers.Go(func() {
			defer stop()
			for m := outbox.pop(ctx); m != nil; m = outbox.pop(ctx) {
				if all[channel].SendMsg(zmq4.NewMsgFrom(m.Parts(a.key)...)) != nil {
					return
				}
			}
		})
	}
	<-ctx.Done()
	return nil
}

// nudge sends kernel_info requests until an IOPub message arrives. That message proves that the IOPub subscription is
// active, so no later output is lost.
func (a *Agent) nudge(ctx context.Context, shell *zmq4.Conn, subscribed <-chan struct{}) error {
	const pause = 500 * time.Millisecond
	for {
		request := jupyter.New(jupyter.Shell, "kernel_info_request", nil, struct{}{})
		if err := shell.SendMsg(zmq4.NewMsgFrom(request.Parts(a.key)...)); err != nil {
			return err
		}
		select {
		case <-subscribed:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}

// readChannel dispatches the kernel's messages on one channel.
func (a *Agent) readChannel(channel string, conn *zmq4.Conn, subscribed chan<- struct{}) {
	for {
		message, err := conn.RecvMsg()
		if err != nil {
			return
		}
		m, err := jupyter.ReadParts(channel, message.Frames, a.key)
		if err != nil {
			a.Log.Warn("cannot decode kernel message", "channel", channel, "error", err)
			continue
		}
		if channel == jupyter.IOPub {
			select {
			case subscribed <- struct{}{}:
			default:
			}
		}
		a.dispatch(m)
	}
}

// shutDown asks the kernel to exit, and kills it after shutdownTimeout.
func (a *Agent) shutDown(proc *process) {
	a.mu.Lock()
	ready := a.ready
	a.mu.Unlock()
	if ready {
		a.outboxes[jupyter.Control].push(jupyter.New(jupyter.Control, "shutdown_request", nil, map[string]bool{"restart": false}))
		select {
		case <-proc.ended:
		case <-time.After(shutdownTimeout):
		}
	}
	proc.kill()
	<-proc.ended
}
