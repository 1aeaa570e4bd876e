package kernels

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/coder/websocket"
	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	"github.com/google/uuid"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/notebook/jupyter"
	"muster.sh/muster/internal/notebook/jupyter/link"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
)

// ChannelsRequest identifies a kernel and a client session. A client keeps its session ID when it reconnects.
type ChannelsRequest struct {
	One
	Session string `query:"session_id"`
}

func (a *API) channels(ctx context.Context, r *ChannelsRequest) (*huma.StreamResponse, error) {
	k, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	if err := budget.From(ctx).Take(budget.Relay); err != nil {
		return nil, err
	}
	return &huma.StreamResponse{Body: func(c huma.Context) {
		request, w := humachi.Unwrap(c)
		token, _ := splitToken(request.RequestURI)
		if token != "" {
			if p, ok := errors.AsType[*problem.Problem](a.awaitReady(c.Context(), k)); ok {
				a.Refuse(w, request, p)
				return
			}
		}
		socket, err := websocket.Accept(w, request, &websocket.AcceptOptions{
			Subprotocols:       []string{jupyter.Protocol},
			InsecureSkipVerify: true, // Any origin may connect with a token. Package auth rejects cookies on cross-origin requests.
		})
		if err != nil {
			return // Accept has already sent the error response.
		}
		n := &client{API: a, kernel: k, socket: socket, session: r.Session, binary: socket.Subprotocol() == jupyter.Protocol}
		n.headless = token != ""
		if n.session == "" {
			n.session = uuid.NewString()
		}
		n.serve(c.Context())
	}}, nil
}

// awaitReady waits for a starting kernel, within the client's timeout. Headless clients give up if a kernel does not
// respond within a second after they connect, and show no cell output before that. Therefore, awaitReady returns the
// reason if the kernel has ended or cannot start.
func (a *API) awaitReady(ctx context.Context, k *kernel) error {
	const pause = 200 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, defaultClientTimeout-margin)
	defer cancel()
	for !a.isResponding(ctx, k) {
		switch now, err := a.find(ctx, k.ID); {
		case isNotFound(err):
			return err
		case err == nil && now.State == jobs.Queued && isPermanent(cause.Code(now.Cause)):
			return cannotStart(now.Message)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
	}
	return nil
}

const (
	// maxText is the largest message that Jupyter Server accepts. A larger message closes its socket, and the cell
	// never finishes.
	maxText = 10 << 20
	// maxHeld is the maximum size of the messages that are queued for a kernel that is not reading yet.
	maxHeld = 64 << 20
	// maxHeader is the size limit for the header of a client's message. The limit is needed because the headers of
	// cells stay in memory. Typical headers have 200 bytes.
	maxHeader = 16 << 10
	// readCopies is the number of copies of a message in memory while the message is read and converted. heldCopies is
	// the number of copies while the message waits for the kernel.
	readCopies, heldCopies = 3, 2
	// ioTimeout is how long a client may take to read a message.
	ioTimeout = 30 * time.Second
)

// client is a notebook that is connected over a WebSocket.
type client struct {
	*API
	kernel  *kernel
	socket  *websocket.Conn
	session string
	// binary is true if the client uses Jupyter's binary subprotocol. Other clients get JSON text.
	binary bool
	// headless is true for clients such as papermill, which put their token in the path.
	headless bool
	link     link.End

	mu   sync.Mutex
	last []byte // the header of the last cell that the client sent
	open []cell
	info json.RawMessage // the content of the last kernel_info reply
	held held
	// reported is the last startup problem that was shown to the user, together with the header of the cell. Only the
	// method relay uses this field.
	reported string
}

// serve relays messages until the client disconnects or the kernel ends.
func (c *client) serve(ctx context.Context) {
	if err := c.reportLostCells(ctx); err != nil {
		c.close(err)
		return
	}
	lease := budget.From(ctx)
	metered := budget.With(context.Background(), lease)
	c.link.Confirmed = func(size int) { lease.Release(heldCopies * int64(size)) }
	c.link.Meter = func(message io.Reader) (io.Reader, func()) {
		in := budget.NewReader(metered, message, readCopies)
		return in, in.Release
	}
	ctx, stop := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	// Canceling a read closes the socket without a close frame, so this read ends only when the socket is closed.
	running.Go(func() { stop(c.readLoop(context.WithoutCancel(ctx))) })
	running.Go(func() { stop(c.watch(ctx)) })
	err := c.relay(ctx)
	if c.headless && errors.Is(err, errKernelEnded) { // The client still needs the socket for a kernel_info request.
		select {
		case <-ctx.Done():
		case <-time.After(ioTimeout):
		}
	}
	stop(err)
	c.close(context.Cause(ctx))
	running.Wait()
}

// close closes the socket with a status and reason that match err.
func (c *client) close(err error) {
	code, text := websocket.StatusGoingAway, "the server is shutting down; reconnect"
	var p *problem.Problem
	switch {
	case errors.Is(err, errKernelEnded):
		code, text = websocket.StatusNormalClosure, err.Error()
	case errors.As(err, &p) && p.Status == http.StatusTooManyRequests:
		code, text = websocket.StatusTryAgainLater, p.Title
	case errors.As(err, &p):
		code, text = websocket.StatusPolicyViolation, p.Title
	case errors.Is(err, link.ErrReplaced):
		_ = c.socket.CloseNow() // The client has lost this socket, so a close handshake would hang.
		return
	}
	const longest = 120 // the size limit of a close reason
	_ = c.socket.Close(code, text[:min(len(text), longest)])
}

// readLoop reads the client's messages until an error occurs.
func (c *client) readLoop(ctx context.Context) error {
	c.socket.SetReadLimit(link.MaxMessage / 2)
	for {
		if err := c.readMessage(ctx); err != nil {
			return err
		}
	}
}

// readMessage reads one message from the client and queues it for the kernel.
func (c *client) readMessage(ctx context.Context) error {
	_, message, err := c.socket.Reader(ctx)
	if err != nil {
		return err
	}
	in := budget.NewReader(ctx, message, readCopies)
	defer in.Release()
	frame, err := io.ReadAll(in)
	if err != nil {
		return err
	}
	var m *jupyter.Message
	if c.binary {
		m, err = jupyter.ReadFrame(frame)
	} else if m, err = jupyter.ReadText(frame); err == nil {
		frame = m.Frame()
	}
	switch {
	case err != nil:
		return problem.New(http.StatusBadRequest, err.Error(), "")
	case len(m.Header) > maxHeader:
		return problem.New(http.StatusRequestEntityTooLarge, "the header of a message is larger than 16 KiB", "")
	}
	if response := c.repeatInfo(m); response != nil {
		return c.sendAll(ctx, response)
	}
	if isCell(m) {
		if err := c.hold(ctx, m.Head().ID); err != nil {
			return c.failCell(ctx, m.Head().ID, err.Error())
		}
	}
	in.Release()
	if err := budget.From(ctx).Take(heldCopies * int64(len(frame))); err != nil {
		return err
	}
	if err := c.forward(ctx, m, frame); err != nil {
		return err
	}
	if c.link.Waiting() > maxHeld {
		return problem.New(http.StatusRequestEntityTooLarge, "the kernel is not reading its messages", "Wait until it is ready.")
	}
	return nil
}

// send sends a kernel message to the client.
func (c *client) send(ctx context.Context, frame []byte) error {
	ctx, cancel := context.WithTimeout(ctx, ioTimeout)
	defer cancel()
	if c.binary {
		return c.socket.Write(ctx, websocket.MessageBinary, frame)
	}
	m, err := jupyter.ReadFrame(frame)
	if err != nil {
		return err
	}
	text := m.Text()
	if len(text) > maxText {
		text = m.Shortened(maxText).Text()
	}
	return c.socket.Write(ctx, websocket.MessageText, text)
}

// notice shows text below the last cell.
func (c *client) notice(ctx context.Context, text string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.send(ctx, jupyter.Notice(c.last, text).Frame())
}

// watch returns when the client stops responding, or its token has expired.
func (c *client) watch(ctx context.Context) error {
	ticker := time.NewTicker(c.pingInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-ticker.C:
		}
		timeoutCtx, cancel := context.WithTimeout(ctx, ioTimeout)
		err := c.socket.Ping(timeoutCtx)
		cancel()
		if err != nil {
			return err
		}
		_, err = c.find(ctx, c.kernel.ID)
		var p *problem.Problem
		if errors.As(err, &p) && p.Status == http.StatusUnauthorized {
			return errors.Join(c.notice(ctx, "Your token has expired. Restart JupyterLab with a new token, and start another kernel. "+
				"This kernel runs until it is idle. To stop it now, run: muster kill -n "+c.kernel.Namespace+" "+c.kernel.Name), err)
		}
	}
}
