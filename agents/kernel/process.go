package kernel

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/notebook/oom"
)

// process is a child process of the agent, together with its process group.
type process struct {
	pid        int
	connection *connectionInfo
	ended      chan struct{}
	status     unix.WaitStatus // valid after ended is closed
	// stderr receives the end of the process's stderr.
	stderr <-chan string
	// earlierKills is the number of out-of-memory kills in the container before the process started.
	earlierKills int64
}

// start starts a command in its own process group.
func (a *Agent) start(cmd *exec.Cmd) (*process, error) {
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true}
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer func() { _ = writer.Close() }() // The child has its own copy.
	cmd.Stdout, cmd.Stderr = os.Stdout, writer
	p := &process{ended: make(chan struct{}), stderr: copyStderr(reader)}
	p.earlierKills, _ = oom.Own().Kills()
	ended, err := a.reaper.Start(cmd)
	if err != nil {
		return nil, err
	}
	p.pid = cmd.Process.Pid
	go func() {
		p.status = <-ended
		close(p.ended)
	}()
	return p, nil
}

// interrupt sends SIGINT to the process group.
func (p *process) interrupt() error { return unix.Kill(-p.pid, unix.SIGINT) }

// kill kills the process group.
func (p *process) kill() { _ = unix.Kill(-p.pid, unix.SIGKILL) } // It may have exited already.

// connectionInfo is the content of a kernel's connection file.
type connectionInfo struct {
	Transport string `json:"transport"`
	IP        string `json:"ip"`
	Shell     int    `json:"shell_port"`
	IOPub     int    `json:"iopub_port"`
	Stdin     int    `json:"stdin_port"`
	Control   int    `json:"control_port"`
	Heartbeat int    `json:"hb_port"`
	Key       string `json:"key"`
	Scheme    string `json:"signature_scheme"`
}

// newConnectionInfo chooses free ports for a kernel.
func newConnectionInfo(key []byte) (*connectionInfo, error) {
	l := &connectionInfo{Transport: "tcp", IP: "127.0.0.1", Key: string(key), Scheme: "hmac-sha256"}
	for _, port := range []*int{&l.Shell, &l.IOPub, &l.Stdin, &l.Control, &l.Heartbeat} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer func() { _ = listener.Close() }() // Holding the port until return keeps the ports distinct.
		*port = listener.Addr().(*net.TCPAddr).Port
	}
	return l, nil
}

const connectionFile = "{connection_file}"

// launch starts the kernel's process.
func (a *Agent) launch() (*process, error) {
	info, err := newConnectionInfo(a.key)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(info)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "kernel-")
	if err != nil {
		return nil, fmt.Errorf("%w; mount an emptyDir at /tmp if the root file system is read-only", err)
	}
	file := filepath.Join(dir, "kernel.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return nil, err
	}
	arguments := make([]string, len(a.Command))
	for i, argument := range a.Command {
		arguments[i] = strings.ReplaceAll(argument, connectionFile, file)
	}
	cmd := exec.Command(arguments[0], arguments[1:]...)
	started, err := a.start(cmd)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	started.connection = info
	go func() {
		<-started.ended
		_ = os.RemoveAll(dir) // The next process gets a new directory.
	}()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.running = started
	return started, nil
}
