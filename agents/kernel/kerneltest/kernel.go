// Package kerneltest provides an agent process and a small fake kernel that needs no Python. Both run by re-executing
// the test binary.
package kerneltest

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/go-zeromq/zmq4"
	"github.com/go-zeromq/zmq4/security/null"

	"muster.sh/muster/internal/notebook/jupyter"
)

// kernel is a fake kernel. Each cell contains one command:
//
//	say TEXT      writes TEXT
//	write N       writes N bytes at once
//	count         writes the number of cells that it has run
//	ask           reads a line of input and writes it
//	sleep         runs until it is interrupted
//	miss          fails with FileNotFoundError
//	die           exits with an error
type kernel struct {
	key        []byte
	mu         sync.Mutex
	iopub      *zmq4.Conn // nil until the agent subscribes; earlier output is lost
	stdin      *zmq4.Conn
	inputs     chan *jupyter.Message
	interrupts chan os.Signal
	cells      int
}

// connection is the content of a kernel's connection file.
type connection struct {
	Shell   int    `json:"shell_port"`
	IOPub   int    `json:"iopub_port"`
	Stdin   int    `json:"stdin_port"`
	Control int    `json:"control_port"`
	Key     string `json:"key"`
}

func runKernel(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var to connection
	if err := json.Unmarshal(text, &to); err != nil {
		return err
	}
	k := &kernel{key: []byte(to.Key), inputs: make(chan *jupyter.Message, 1), interrupts: make(chan os.Signal, 1)}
	signal.Notify(k.interrupts, syscall.SIGINT)
	failed := make(chan error)
	for port, serve := range map[int]func(*zmq4.Conn) error{to.IOPub: k.publish, to.Stdin: k.serveStdin, to.Control: k.serveControl,
		to.Shell: k.serveShell} {
		kind := zmq4.Router
		if port == to.IOPub {
			kind = zmq4.Pub
		}
		go func() { failed <- listen(port, kind, serve) }()
	}
	return <-failed
}

func listen(port int, kind zmq4.SocketType, serve func(*zmq4.Conn) error) error {
	listener, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		socket, err := zmq4.Open(conn, null.Security(), kind, nil, true, nil)
		if err != nil {
			return err
		}
		go func() { _ = serve(socket) }() // It fails when the agent disconnects.
	}
}

// publish waits for the agent's subscription.
func (k *kernel) publish(conn *zmq4.Conn) error {
	if _, err := conn.RecvMsg(); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.iopub = conn
	return nil
}

func (k *kernel) emit(m *jupyter.Message) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.iopub != nil {
		_ = k.iopub.SendMsg(zmq4.NewMsgFrom(m.Parts(k.key)...)) // It fails when the agent disconnects.
	}
}

func (k *kernel) read(channel string, conn *zmq4.Conn) (*jupyter.Message, error) {
	m, err := conn.RecvMsg()
	if err != nil {
		return nil, err
	}
	return jupyter.ReadParts(channel, m.Frames, k.key)
}

func (k *kernel) serveStdin(conn *zmq4.Conn) error {
	k.mu.Lock()
	k.stdin = conn
	k.mu.Unlock()
	for {
		m, err := k.read(jupyter.Stdin, conn)
		if err != nil {
			return err
		}
		k.inputs <- m
	}
}

func (k *kernel) serveControl(conn *zmq4.Conn) error {
	for {
		m, err := k.read(jupyter.Control, conn)
		if err != nil || m.Head().Type == "shutdown_request" { // An error means that the agent has disconnected.
			os.Exit(0)
		}
	}
}

func (k *kernel) serveShell(conn *zmq4.Conn) error {
	for {
		m, err := k.read(jupyter.Shell, conn)
		if err != nil {
			return err
		}
		status := func(state string) {
			k.emit(jupyter.New(jupyter.IOPub, "status", m.Header, map[string]string{"execution_state": state}))
		}
		status("busy")
		content := map[string]string{"status": "ok"}
		if m.Head().Type == "execute_request" {
			content["status"] = k.run(m)
		}
		reply := jupyter.New(jupyter.Shell, strings.Replace(m.Head().Type, "_request", "_reply", 1), m.Header, content)
		if err := conn.SendMsg(zmq4.NewMsgFrom(reply.Parts(k.key)...)); err != nil {
			return err
		}
		status("idle")
	}
}

func (k *kernel) run(m *jupyter.Message) string {
	var cell struct{ Code string }
	if err := json.Unmarshal(m.Content, &cell); err != nil {
		return "error"
	}
	k.cells++
	write := func(text string) {
		k.emit(jupyter.New(jupyter.IOPub, "stream", m.Header, map[string]string{"name": "stdout", "text": text}))
	}
	command, rest, _ := strings.Cut(cell.Code, " ")
	switch command {
	case "say":
		write(rest)
	case "write":
		n, _ := strconv.Atoi(rest)
		write(strings.Repeat("x", n))
	case "count":
		write(strconv.Itoa(k.cells))
	case "ask":
		question := jupyter.New(jupyter.Stdin, "input_request", m.Header, map[string]string{"prompt": "?"})
		k.mu.Lock()
		_ = k.stdin.SendMsg(zmq4.NewMsgFrom(question.Parts(k.key)...)) // It fails when the agent disconnects.
		k.mu.Unlock()
		write(string((<-k.inputs).Content))
	case "sleep":
		write("asleep")
		<-k.interrupts
		return "error"
	case "miss":
		k.emit(jupyter.New(jupyter.IOPub, "error", m.Header, map[string]string{"ename": "FileNotFoundError"}))
		return "error"
	case "die":
		os.Exit(3)
	default:
		write(fmt.Sprintf("unknown command %q", command))
	}
	return "ok"
}
