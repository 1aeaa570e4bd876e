// Package kernel runs a Jupyter kernel in its pod, and connects it to muster-api. The agent is part of the
// muster-notebook binary, so an image needs only the kernel.
//
// The agent listens only on the pod's loopback address, so reaching it requires permission to forward ports to the pod.
// It buffers the kernel's output for each disconnected session. It restarts a kernel that dies, as notebooks expect,
// and stops an idle kernel to release its resources.
package kernel

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/google/uuid"

	"muster.sh/muster/internal/notebook/jupyter"
	"muster.sh/muster/internal/pod/reaper"
)

// Port is the agent's default port.
const Port = 8997

// Options configure an Agent.
type Options struct {
	// Command starts the kernel. {connection_file} is replaced with the path of the connection file.
	Command []string
	Port    int
	// Idle is the idle time after which the kernel is stopped. Zero means never.
	Idle time.Duration
	// Start is the kernel's startup timeout.
	Start time.Duration
	// ByMessage interrupts the kernel with a message instead of a signal.
	ByMessage bool
	// Elsewhere is the hint that is shown after a FileNotFoundError, if the notebook's files are not on the kernel's
	// machine.
	Elsewhere string
	Log       *slog.Logger
}

// Agent supervises a kernel.
type Agent struct {
	Options
	reaper   *reaper.Reaper
	key      []byte
	outboxes map[string]*outbox
	restarts chan chan error

	mu       sync.Mutex
	running  *process
	ready    bool
	sessions map[string]*session
	// pending holds the requests that the kernel has not replied to, by message ID.
	pending map[string]request
	// used is the time of the kernel's last activity.
	used   time.Time
	hinted bool
}

// request is a pending request from a session.
type request struct {
	from   *session
	kind   string
	header []byte
}

// execute is the message type of requests that run a cell.
const execute = "execute_request"

// New returns an Agent. A process can have only one.
func New(o Options) *Agent {
	a := &Agent{
		Options: o, reaper: reaper.New(), key: []byte(uuid.NewString()), restarts: make(chan chan error),
		sessions: map[string]*session{}, pending: map[string]request{}, used: time.Now(),
		outboxes: map[string]*outbox{jupyter.Shell: newOutbox(), jupyter.Control: newOutbox(), jupyter.Stdin: newOutbox()},
	}
	return a
}

// Run runs the kernel until it has ended permanently or ctx is done.
func (a *Agent) Run(ctx context.Context) error {
	listener, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(a.Port)))
	if err != nil {
		return err
	}
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	server := &http.Server{Handler: a.handler(), ReadHeaderTimeout: 10 * time.Second,
		BaseContext: func(net.Listener) context.Context { return serving }}
	go func() { _ = server.Serve(listener) }() // Serve returns when the server is closed.
	defer func() {
		stop()
		_ = server.Close()
	}()
	ctx, cancel := context.WithCancelCause(ctx)
	go func() { cancel(a.awaitIdle(ctx)) }()
	if err = a.supervise(ctx); errors.Is(err, ErrStopped) {
		return err // The kernel may continue in another pod.
	}
	a.broadcast(jupyter.Status("dead"))
	a.finish()
	if errors.Is(err, errIdle) {
		a.Log.Info("stopped the idle kernel", "for", a.Idle.String())
		return nil
	}
	return err
}

// ErrStopped means that the kernel was stopped because the context was canceled.
var ErrStopped = errors.New("the kernel was stopped")

// State is the kernel's status, as reported by the agent.
type State struct {
	State       string    `json:"state"`
	Used        time.Time `json:"used"`
	Connections int       `json:"connections"`
}

func (a *Agent) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(a.state()) // The client may have disconnected.
	})
	mux.HandleFunc("POST /interrupt", func(w http.ResponseWriter, _ *http.Request) { respond(w, a.interrupt()) })
	mux.HandleFunc("POST /restart", func(w http.ResponseWriter, r *http.Request) { respond(w, a.restart(r.Context())) })
	mux.HandleFunc("GET /channels", a.connect)
	return mux
}

func respond(w http.ResponseWriter, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

func (a *Agent) state() State {
	a.mu.Lock()
	defer a.mu.Unlock()
	s := State{State: "idle", Used: a.used}
	for _, sess := range a.sessions {
		if sess.connected > 0 {
			s.Connections++
		}
	}
	switch {
	case !a.ready:
		s.State = "starting"
	case a.isBusy():
		s.State = "busy"
	}
	return s
}

// isBusy reports whether the kernel has a cell to run. The kernel's own status is unreliable: it reports "idle" after
// each control message, even while a cell is running.
func (a *Agent) isBusy() bool {
	for _, r := range a.pending {
		if r.kind == execute {
			return true
		}
	}
	return false
}

// interrupt interrupts the running cell.
func (a *Agent) interrupt() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case a.running == nil:
		return errors.New("the kernel is not running")
	case !a.ready:
		return nil // There is nothing to interrupt, and a signal would terminate Python.
	case a.ByMessage:
		a.outboxes[jupyter.Control].push(jupyter.New(jupyter.Control, "interrupt_request", nil, struct{}{}))
		return nil
	}
	return a.running.interrupt()
}

// restart replaces the kernel with a new process. It returns after the process has started.
func (a *Agent) restart(ctx context.Context) error {
	done := make(chan error, 1)
	select {
	case a.restarts <- done:
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// The agent stops restarting the kernel after more than maxCrashes consecutive crashes, each within crashWindow after
// the kernel started.
const (
	maxCrashes  = 5
	crashWindow = 30 * time.Second
	// shutdownTimeout is how long a process may take to exit after a shutdown request, or after its sockets have
	// closed.
	shutdownTimeout = 5 * time.Second
)

// supervise runs and restarts the kernel until it fails to start, crashes repeatedly, or ctx is done.
func (a *Agent) supervise(ctx context.Context) error {
	var restarted chan error // receives the result of a requested restart
	for crashes := 0; ; {
		started := time.Now()
		proc, err := a.launch()
		if restarted != nil {
			restarted <- err
			restarted = nil
		}
		if err != nil {
			return fmt.Errorf("cannot start the kernel: %w", err)
		}
		running, stop := context.WithCancel(context.WithoutCancel(ctx)) // The connection must outlive ctx to deliver the shutdown request.
		connected := make(chan error, 1)
		go func() { connected <- a.relay(running, proc) }()
		select {
		case <-ctx.Done():
			a.abandonRequests()
			a.shutDown(proc)
			stop()
			if cause := context.Cause(ctx); errors.Is(cause, errIdle) {
				return cause
			}
			return ErrStopped
		case restarted = <-a.restarts:
			a.shutDown(proc)
			crashes = 0
		case err = <-connected: // The kernel did not start in time, or has closed its sockets.
			select {
			case <-proc.ended:
			case <-time.After(shutdownTimeout):
			}
		case <-proc.ended:
		}
		stop()
		proc.kill() // Also kills its child processes.
		<-proc.ended
		wasReady, cells := a.reset()
		if restarted != nil {
			failCells(cells, "The kernel was restarted, and its variables are lost.")
			continue
		}
		if err != nil {
			failCells(cells, "The kernel has ended: "+err.Error()+".")
			return err
		}
		cause := proc.exitCause()
		a.Log.Warn("the kernel has died", "how", cause)
		if crashes++; time.Since(started) > crashWindow {
			crashes = 1
		}
		if !wasReady {
			cause += proc.lastError()
		}
		if !wasReady || crashes > maxCrashes {
			failCells(cells, "The kernel has ended: "+cause+".")
			return fmt.Errorf("the kernel has ended: %s", cause)
		}
		failCells(cells, "The kernel has died: "+cause+". The kernel is restarting, and its variables are lost.")
		a.broadcast(jupyter.Status("restarting"))
	}
}

// reset clears the state of an exited process. It returns whether the process had been ready, and its unfinished cells.
func (a *Agent) reset() (wasReady bool, cells []request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range a.pending {
		if r.kind == execute {
			cells = append(cells, r)
		}
	}
	wasReady = a.ready
	a.running, a.ready = nil, false
	clear(a.pending)
	for _, o := range a.outboxes {
		o.clear()
	}
	return wasReady, cells
}

// abandonRequests discards the replies to all pending requests. A kernel that shuts down kills its child processes, so
// a cell could report success for unfinished work. muster-api fails the cells instead, because it knows why the pod ends.
func (a *Agent) abandonRequests() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.pending)
}

// failCells ends unfinished cells with an error.
func failCells(cells []request, reason string) {
	for _, r := range cells {
		for _, m := range jupyter.Failure(r.header, jupyter.KernelDied, reason) {
			r.from.link.Send(m.Frame())
		}
	}
}
