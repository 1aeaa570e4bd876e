package kernel

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coder/websocket"

	"muster.sh/muster/internal/notebook/jupyter"
	"muster.sh/muster/internal/notebook/jupyter/link"
)

// session is a notebook or another client of the kernel. It can be disconnected temporarily.
type session struct {
	link      link.End
	connected int
	left      time.Time // the time of the last disconnect
	// relay identifies the muster-api connection that serves the session. others holds the IDs of replaced connections,
	// which may not reconnect. A connection is replaced when the client loses its socket without closing it, and opens
	// a new socket.
	relay  string
	others map[string]bool
}

const (
	// maxBuffered is the maximum size of the output that is buffered for a session.
	maxBuffered = 16 << 20
	// maxDisconnected is the maximum number of disconnected sessions that are remembered.
	maxDisconnected = 8
)

func newSession() *session {
	return &session{others: map[string]bool{}, link: link.End{Limit: maxBuffered, Expendable: isExpendable, Instead: droppedNotice}}
}

// isExpendable reports whether a message can be dropped without preventing a cell from finishing.
func isExpendable(frame []byte) bool {
	m, err := jupyter.ReadFrame(frame)
	return err == nil && m.Channel == jupyter.IOPub && m.Head().Type != "status"
}

func droppedNotice(first []byte, _ int) []byte {
	var parent []byte
	if m, err := jupyter.ReadFrame(first); err == nil {
		parent = m.Parent
	}
	return jupyter.Notice(parent, "[Some output was dropped because the buffer overflowed while no client was reading.]").Frame()
}

// connect serves a session until it disconnects.
func (a *Agent) connect(w http.ResponseWriter, r *http.Request) {
	relay := r.URL.Query().Get("relay")
	sess := a.attach(r.URL.Query().Get("session"), relay)
	if sess == nil {
		http.Error(w, "the session has another connection", http.StatusConflict)
		return
	}
	defer a.detach(sess)
	socket, err := websocket.Accept(w, r, nil)
	if err != nil {
		return // Accept has already sent the error response.
	}
	err = sess.link.Run(r.Context(), socket, relay, func(frame []byte) error { return a.forwardToKernel(sess, frame) })
	a.Log.Debug("a session has disconnected", "why", err)
}

// attach returns the named session, or nil if the connection with the ID relay has been replaced by a newer connection.
func (a *Agent) attach(name, relay string) *session {
	a.mu.Lock()
	defer a.mu.Unlock()
	sess := a.sessions[name]
	if sess == nil {
		sess = newSession()
		a.sessions[name] = sess
	}
	if sess.others[relay] {
		return nil
	}
	if sess.relay != relay {
		sess.others[sess.relay] = true
		sess.relay = relay
	}
	sess.connected++
	return sess
}

// detach marks a session as disconnected. If too many sessions are disconnected, it drops the oldest.
func (a *Agent) detach(sess *session) {
	a.mu.Lock()
	defer a.mu.Unlock()
	sess.connected--
	sess.left = time.Now()
	var disconnected []string
	for name, s := range a.sessions {
		if s.connected == 0 {
			disconnected = append(disconnected, name)
		}
	}
	if len(disconnected) > maxDisconnected {
		delete(a.sessions, slices.MinFunc(disconnected, func(x, y string) int { return a.sessions[x].left.Compare(a.sessions[y].left) }))
	}
}

// forwardToKernel forwards a session's message to the kernel.
func (a *Agent) forwardToKernel(sender *session, frame []byte) error {
	m, err := jupyter.ReadFrame(frame)
	if err != nil {
		return err
	}
	to := a.outboxes[m.Channel]
	if to == nil {
		a.Log.Warn("a session sent a message to an unknown channel", "channel", m.Channel)
		return nil
	}
	head := m.Head()
	a.mu.Lock()
	a.used = time.Now()
	if strings.HasSuffix(head.Type, "_request") { // Other message types get no reply.
		a.pending[head.ID] = request{sender, head.Type, m.Header}
	}
	a.mu.Unlock()
	to.push(m)
	return nil
}

// dispatch forwards a kernel message: a reply to the session that sent the request, and IOPub messages to all sessions.
func (a *Agent) dispatch(m *jupyter.Message) {
	if limit := link.MaxMessage / 2; m.Size() > limit {
		m = m.Shortened(limit)
	}
	if m.Channel == jupyter.IOPub {
		a.broadcast(m)
		a.hint(m)
		return
	}
	cause := m.Cause().ID
	a.mu.Lock()
	defer a.mu.Unlock()
	r, known := a.pending[cause]
	if !known {
		return // The agent itself sent the request.
	}
	if m.Channel != jupyter.Stdin { // A stdin message is an input prompt, not the reply.
		delete(a.pending, cause)
		a.used = time.Now()
	}
	r.from.link.Send(m.Frame())
}

// broadcast sends a message to all sessions.
func (a *Agent) broadcast(m *jupyter.Message) {
	frame := m.Frame()
	a.mu.Lock()
	defer a.mu.Unlock()
	if m.Head().Type != "status" {
		a.used = time.Now() // Output from background work counts as activity.
	}
	for _, sess := range a.sessions {
		sess.link.Send(frame)
	}
}

// hint shows a message after the first FileNotFoundError. The message explains that the kernel runs on a different
// machine than the notebook's files.
func (a *Agent) hint(m *jupyter.Message) {
	if a.Elsewhere == "" || a.hinted || m.Head().Type != "error" {
		return
	}
	var failed struct {
		Name string `json:"ename"`
	}
	if err := json.Unmarshal(m.Content, &failed); err != nil || failed.Name != "FileNotFoundError" {
		return
	}
	a.hinted = true
	a.broadcast(jupyter.Notice(m.Parent, a.Elsewhere))
}

// finish waits until the connected sessions have received all their messages, up to shutdownTimeout.
func (a *Agent) finish() {
	const pause = 10 * time.Millisecond
	a.mu.Lock()
	for _, sess := range a.sessions {
		sess.link.Finish()
	}
	a.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	for ctx.Err() == nil && a.state().Connections > 0 {
		time.Sleep(pause)
	}
}
