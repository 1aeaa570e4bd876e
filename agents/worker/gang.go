package worker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"muster.sh/muster/internal/pause"
)

// Gang describes the workers that run together. Each worker connects to a coordinator in the worker with rank 0, sends a hello, and
// then answers each order to run with an Outcome.
type Gang struct {
	Rank, Size int
	// Retries is how often the commands restart after a failure. The loss of a worker restarts them too, but is not counted.
	Retries int
	// Coordinator is a host and a port, and Token identifies the job to the coordinator.
	Coordinator, Token string
}

// hello is the first message of a worker. A new coordinator learns the earlier restarts from it.
type hello struct {
	Token string
	Rank  int
	counts
}

type counts struct{ Restarts, Failures int }

// order is a message of the coordinator.
type order struct {
	Action action
	counts
	// Cause is the reason for a restart, or the result of the job.
	Cause Outcome
}

type action string

const (
	actionRun  action = "run"
	actionStop action = "stop"
	actionEnd  action = "end"
)

// errRestart is the cause of stopping a command that will run again.
var errRestart = errors.New("the gang restarts")

// keepAlive detects the loss of a node within 20 seconds.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 5 * time.Second, Count: 3}

// Program runs a worker's command until it ends, or until the context ends.
type Program func(ctx context.Context, restarts int) Outcome

// Run runs a program together with the other workers, and returns the result of the job. It terminates the program if ctx ends.
func (g *Gang) Run(ctx context.Context, run Program, log io.Writer) *Outcome {
	address := g.Coordinator
	if g.Rank == 0 {
		_, port, _ := net.SplitHostPort(address)
		listener, err := (&net.ListenConfig{KeepAliveConfig: keepAlive}).Listen(ctx, "tcp", ":"+port)
		if err != nil {
			return &Outcome{Code: 1, Error: "cannot coordinate the workers: " + err.Error()}
		}
		ended := make(chan struct{})
		defer func() { <-ended }() // The other workers must get the result before this pod ends.
		go func() {
			defer close(ended)
			g.coordinate(ctx, listener)
		}()
		address = "localhost:" + port
	}
	m := &member{Gang: g, run: run, log: log}
	for patience := time.Now().Add(time.Minute); ctx.Err() == nil; {
		dialer := net.Dialer{Timeout: 3 * time.Second, KeepAliveConfig: keepAlive}
		conn, err := dialer.DialContext(ctx, "tcp", address)
		if err == nil {
			if result := m.follow(ctx, conn); result != nil {
				return result
			}
			patience = time.Now().Add(time.Minute)
		} else if time.Now().After(patience) {
			fmt.Fprintln(log, "muster: waiting for worker 0:", err)
			patience = time.Now().Add(10 * time.Minute)
		}
		_ = pause.For(ctx, 200*time.Millisecond) // The loop checks ctx.
	}
	return &Outcome{Code: terminated}
}

// member is the state of one worker.
type member struct {
	*Gang
	run Program
	log io.Writer
	counts
}

// follow carries out the orders on a connection. It returns the result of the job, or nil if the connection ends first.
func (m *member) follow(ctx context.Context, conn net.Conn) *Outcome {
	defer conn.Close()
	out := json.NewEncoder(conn)
	if out.Encode(hello{m.Token, m.Rank, m.counts}) != nil {
		return nil
	}
	// The program stops only after the connection has closed. The others then see a lost worker before they see any failure.
	stop, idle := func(error) {}, make(chan struct{})
	close(idle)
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	for in := json.NewDecoder(conn); ; {
		var o order
		if in.Decode(&o) != nil {
			cause := errRestart
			if ctx.Err() != nil {
				cause = ctx.Err()
			}
			stop(cause)
			<-idle
			return nil
		}
		stop(errRestart)
		switch <-idle; o.Action {
		case actionEnd:
			return &o.Cause
		case actionRun:
			if m.counts = o.counts; m.Restarts > 0 {
				used := "no retry used"
				if m.Failures > 0 {
					used = fmt.Sprintf("%d of %d retries used", m.Failures, m.Retries)
				}
				fmt.Fprintf(m.log, "muster: restarting all workers (%s): %s\n", used, o.Cause.Error)
			}
			running, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
			stop, idle = cancel, make(chan struct{})
			go func(idle chan struct{}, restarts int) {
				defer close(idle)
				_ = out.Encode(m.run(running, restarts)) // The loop notices a broken connection.
			}(idle, m.Restarts)
			m.Restarts++
		case actionStop:
		}
	}
}
