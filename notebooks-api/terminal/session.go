package terminal

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/remotecommand"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
)

const (
	// maxMessage is the size limit of a client's message.
	maxMessage = 64 << 10
	// ioTimeout is how long a client may take to read a message, or to respond to a ping.
	ioTimeout = time.Minute
	// maxFailedChecks is the number of consecutive permission checks without a result after which a session ends.
	maxFailedChecks = 4
)

// control is a text message of the client. All fields are optional.
type control struct {
	Columns uint16 `json:"columns"`
	Rows    uint16 `json:"rows"`
	// Paused stops or resumes the output. A browser reads a WebSocket faster than it can draw.
	Paused *bool `json:"paused"`
	// Renewal is the value of renewalHeader.
	Renewal string `json:"renewal"`
}

// notice is a text message of the server. Its code is Connected, or the reason why the session has ended.
type notice struct {
	Code   string `json:"code"`
	Title  string `json:"title,omitempty"`
	Detail string `json:"detail,omitempty"`
}

// session connects one WebSocket to one shell.
type session struct {
	api    *API
	target *target
	socket *websocket.Conn
	// caller has the user's latest credential.
	caller atomic.Pointer[auth.Caller]
	// size and paused hold the client's latest request that has not been applied yet.
	size   chan remotecommand.TerminalSize
	paused chan bool
}

func newSession(a *API, t *target, socket *websocket.Conn, caller *auth.Caller) *session {
	s := &session{api: a, target: t, socket: socket, size: make(chan remotecommand.TerminalSize, 1), paused: make(chan bool, 1)}
	s.caller.Store(caller)
	socket.SetReadLimit(maxMessage)
	return s
}

// run serves the session until the shell exits, the client disconnects or the caller loses access. It calls ended
// before it notifies the client.
func (s *session) run(ctx context.Context, ended func(reason *problem.Problem)) {
	// A session makes any number of short requests, which must not add up in its memory lease.
	ctx, stop := context.WithCancelCause(budget.With(ctx, nil))
	input, keys := io.Pipe()
	var running sync.WaitGroup
	// Canceling a read closes the socket without a close frame, so this read ends only when the socket is closed.
	running.Go(func() { stop(s.read(context.WithoutCancel(ctx), keys)) })
	running.Go(func() { stop(s.watch(ctx)) })
	stop(s.exec(ctx, input))
	_ = input.Close() // Closing a pipe never fails.
	reason := problem.New(http.StatusServiceUnavailable, "the server is restarting", "Connect again.").WithCode("ServerStopping")
	errors.As(context.Cause(ctx), &reason)
	ended(reason)
	s.close(reason)
	running.Wait()
}

// close sends the client the reason why the session has ended, and closes the socket.
func (s *session) close(reason error) {
	if p, ok := errors.AsType[*problem.Problem](reason); ok {
		_ = s.notify(notice{p.Code, p.Title, p.Detail}) // The client may have disconnected.
	}
	_ = s.socket.Close(websocket.StatusNormalClosure, "")
}

func (s *session) notify(n notice) error {
	ctx, cancel := context.WithTimeout(context.Background(), ioTimeout)
	defer cancel()
	return wsjson.Write(ctx, s.socket, n)
}

// exec runs the shell, and returns why it has ended.
func (s *session) exec(ctx context.Context, input io.Reader) error {
	command, err := s.api.findShell(ctx, s.target)
	if err != nil {
		return err
	}
	executor, err := s.api.executor(ctx, s.target, corev1.PodExecOptions{Command: command, Stdin: true, Stdout: true, TTY: true})
	if err != nil {
		return execFailed(s.target, err)
	}
	if s.notify(notice{Code: "Connected"}) != nil {
		return disconnected()
	}
	screen := &screen{session: s, done: ctx.Done()}
	return shellEnded(s.target, executor.StreamWithContext(ctx, remotecommand.StreamOptions{
		Stdin: input, Stdout: screen, Tty: true, TerminalSizeQueue: screen,
	}))
}

// read passes the client's input to keys, and applies its control messages.
func (s *session) read(ctx context.Context, keys *io.PipeWriter) error {
	defer func() { _ = keys.Close() }() // Closing a pipe never fails.
	for {
		kind, data, err := s.socket.Read(ctx)
		if err != nil {
			return disconnected()
		}
		if kind == websocket.MessageBinary {
			_, _ = keys.Write(data) // The write fails only after the session has ended.
			continue
		}
		var c control
		if json.Unmarshal(data, &c) != nil {
			return problem.New(http.StatusBadRequest, "the client sent an invalid control message", "").WithCode("InvalidMessage")
		}
		s.apply(ctx, &c)
	}
}

func (s *session) apply(ctx context.Context, c *control) {
	if c.Columns > 0 && c.Rows > 0 {
		replace(s.size, remotecommand.TerminalSize{Width: c.Columns, Height: c.Rows})
	}
	if c.Paused != nil {
		replace(s.paused, *c.Paused)
	}
	if c.Renewal != "" { // After an invalid renewal, the session keeps its credential until that expires.
		if renewed, err := s.api.Passes.Holder(ctx, c.Renewal, passPurpose); err == nil && renewed.Name == s.caller.Load().Name {
			s.caller.Store(renewed)
		}
	}
}

// replace sets the value in a channel with the capacity 1 and a single sender.
func replace[T any](latest chan T, value T) {
	select {
	case <-latest:
	default:
	}
	latest <- value
}

// watch returns when the client no longer responds, the caller's token has expired or was revoked, or the caller has
// lost the permission. Its pings also keep proxies from closing an idle connection.
func (s *session) watch(ctx context.Context) error {
	ticker := time.NewTicker(s.api.checkInterval)
	defer ticker.Stop()
	for failures := 0; failures < maxFailedChecks; {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		switch err := s.check(ctx); {
		case err == nil:
			failures = 0
		case statusOf(err) == http.StatusUnauthorized:
			return sessionExpired()
		case statusOf(err) == http.StatusForbidden, statusOf(err) == http.StatusRequestTimeout:
			return err
		default:
			failures++
		}
	}
	return problem.New(http.StatusServiceUnavailable, "cannot verify your permission because the cluster is unreachable", "Connect again.").
		WithCode("ClusterUnreachable")
}

func (s *session) check(ctx context.Context) error {
	// Canceling a ping would close the socket before the client has the reason for the end.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ioTimeout)
	defer cancel()
	if s.socket.Ping(ctx) != nil {
		return disconnected()
	}
	return s.api.authorize(auth.With(ctx, s.caller.Load()), s.target.namespace)
}

func sessionExpired() *problem.Problem {
	return problem.New(http.StatusUnauthorized, "your session has expired", "Sign in again.").WithCode("SessionExpired")
}

func disconnected() *problem.Problem {
	return problem.New(http.StatusRequestTimeout, "the connection was lost", "Connect again.").WithCode("Disconnected")
}

// screen is the client's terminal, as an executor sees it.
type screen struct {
	session *session
	done    <-chan struct{}
}

// Next waits for the next size. It returns nil when the session has ended.
func (s *screen) Next() *remotecommand.TerminalSize {
	select {
	case size := <-s.session.size:
		return &size
	case <-s.done:
		return nil
	}
}

// Write sends output to the client. It blocks while the client has paused the output.
func (s *screen) Write(output []byte) (int, error) {
	paused := false
	select {
	case paused = <-s.session.paused:
	default:
	}
	for paused {
		select {
		case paused = <-s.session.paused:
		case <-s.done:
			return 0, io.ErrClosedPipe
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), ioTimeout)
	defer cancel()
	if err := s.session.socket.Write(ctx, websocket.MessageBinary, output); err != nil {
		return 0, err
	}
	return len(output), nil
}
