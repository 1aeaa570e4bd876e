package kerneltest

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"testing"
	"time"

	agent "muster.sh/muster/agents/kernel"
)

// role is the environment variable that makes the test binary act as the agent or the kernel.
const role = "MUSTER_TEST_KERNEL_ROLE"

// Main is the TestMain for tests that start agents.
func Main(m *testing.M) {
	var err error
	switch os.Getenv(role) {
	case "":
		os.Exit(m.Run())
	case "agent":
		err = runAgent()
	case "kernel":
		err = runKernel(os.Args[1])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// runAgent runs the agent. Its arguments are the port, the idle time and the kernel command.
func runAgent() error {
	port, err := strconv.Atoi(os.Args[1])
	if err != nil {
		return err
	}
	idle, err := time.ParseDuration(os.Args[2])
	if err != nil {
		return err
	}
	command := os.Args[3:]
	if len(command) == 0 {
		command = []string{os.Args[0], "{connection_file}"}
		_ = os.Setenv(role, "kernel") // It only fails for bad names.
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	return agent.New(agent.Options{
		Command: command, Port: port, Idle: idle, Start: time.Minute, Elsewhere: "your files are elsewhere",
		Log: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}).Run(ctx)
}

// Agent is a running agent process.
type Agent struct {
	*exec.Cmd
	// Address is the address on which the agent listens.
	Address string
	// Ended receives the result of the process.
	Ended chan error
}

// Start starts an agent with the given idle timeout; zero means none. Without a command, it runs this package's fake
// kernel.
func Start(t testing.TB, idle time.Duration, command ...string) *Agent {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := listener.Addr().(*net.TCPAddr).Port
	_ = listener.Close() // Frees the port for the agent.
	a := &Agent{Address: listener.Addr().String(), Ended: make(chan error, 1)}
	a.Cmd = exec.Command(os.Args[0], append([]string{strconv.Itoa(port), idle.String()}, command...)...)
	a.Env = append(os.Environ(), role+"=agent")
	a.Stdout, a.Stderr = t.Output(), t.Output()
	a.WaitDelay = time.Second // Leftover child processes may keep the output open.
	a.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := a.Cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { a.Ended <- a.Wait() }()
	t.Cleanup(func() {
		_ = a.Process.Signal(syscall.SIGTERM) // It may have ended.
		<-a.Ended                             //nolint:errcheck // The signal is the expected cause.
	})
	return a
}
