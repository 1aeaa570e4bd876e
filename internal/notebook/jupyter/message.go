// Package jupyter encodes and decodes Jupyter kernel messages in their wire formats: ZeroMQ for kernels, and WebSocket
// for notebook clients, either as JSON or in the subprotocol [Protocol].
package jupyter

import (
	"encoding/json"
	"time"

	"github.com/google/uuid"
)

// The channels of a kernel.
const (
	Shell   = "shell"
	Control = "control"
	Stdin   = "stdin"
	IOPub   = "iopub"
)

// Message is a message to or from a kernel. Header, Parent, Metadata and Content hold the sender's raw JSON.
type Message struct {
	Channel                           string
	Header, Parent, Metadata, Content []byte
	Buffers                           [][]byte
}

// Header holds the header fields that are needed to route a message.
type Header struct {
	ID   string `json:"msg_id"`
	Type string `json:"msg_type"`
}

func headerOf(text []byte) (h Header) {
	_ = json.Unmarshal(text, &h) // A message with an invalid header is forwarded like a message of unknown type.
	return h
}

// Head returns the message's header.
func (m *Message) Head() Header { return headerOf(m.Header) }

// Cause returns the parent header, which identifies the message that this message responds to.
func (m *Message) Cause() Header { return headerOf(m.Parent) }

// New returns a new message. parent is the header of the message that the new message responds to, or nil.
func New(channel, kind string, parent []byte, content any) *Message {
	header, err := json.Marshal(map[string]string{
		"msg_id": uuid.NewString(), "msg_type": kind, "username": "", "session": "muster",
		"date": time.Now().UTC().Format("2006-01-02T15:04:05.000000Z"), "version": "5.3",
	})
	text, contentErr := json.Marshal(content)
	if err != nil || contentErr != nil {
		panic("cannot encode a Jupyter message as JSON")
	}
	return &Message{Channel: channel, Header: header, Parent: orEmpty(parent), Metadata: empty, Content: text}
}

// Status returns a message that reports the kernel's state: starting, busy, idle, restarting or dead.
func Status(state string) *Message {
	return New(IOPub, "status", nil, map[string]string{"execution_state": state})
}

// Notice returns a message that shows text below the cell whose request has the given header.
func Notice(parent []byte, text string) *Message {
	return New(IOPub, "stream", parent, map[string]string{"name": "stderr", "text": text + "\n"})
}

// KernelDied is the error name of a cell whose kernel ended before the cell finished.
const KernelDied = "KernelDied"

// Failure returns the messages that end a cell with an error, as a kernel would send them. parent is the header of the
// cell's request. Clients show the first message, and wait for the other two.
func Failure(parent []byte, name, reason string) []*Message {
	traceback := []string{name + ": " + reason} // JupyterLab and papermill show only the traceback.
	return []*Message{
		New(IOPub, "error", parent, map[string]any{"ename": name, "evalue": reason, "traceback": traceback}),
		New(Shell, "execute_reply", parent,
			map[string]any{"status": "error", "execution_count": 0, "ename": name, "evalue": reason, "traceback": traceback}),
		New(IOPub, "status", parent, map[string]string{"execution_state": "idle"}),
	}
}

var empty = []byte("{}")

func orEmpty(text []byte) []byte {
	if len(text) == 0 {
		return empty
	}
	return text
}
