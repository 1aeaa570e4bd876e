package worker

import (
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"time"
)

// peer is the connection of one worker.
type peer struct {
	net.Conn
	hello
	// running is true from an order to run until its outcome.
	running bool
}

// event is a worker that joins, reports an outcome, or leaves.
type event struct {
	*peer
	joins   bool
	outcome *Outcome
}

// coordinator decides when the workers run. Its invariant: a round starts only while every worker is connected and idle.
type coordinator struct {
	*Gang
	events chan event
	peers  map[int]*peer
	counts
}

// coordinate runs rounds until the job has a result, or until ctx ends.
func (g *Gang) coordinate(ctx context.Context, listener net.Listener) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer listener.Close()
	c := &coordinator{Gang: g, events: make(chan event), peers: map[int]*peer{}}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go c.read(ctx, conn)
		}
	}()
	cause := Outcome{Error: "worker 0 was lost"}
	for {
		var lost bool
		if cause, lost = c.round(ctx, cause); ctx.Err() != nil {
			return
		}
		if c.Restarts++; lost {
			continue
		}
		if c.Failures++; cause.Code == 0 || c.Failures > c.Retries {
			break
		}
	}
	c.broadcast(order{Action: actionEnd, Cause: cause})
	leaving, stop := context.WithTimeout(ctx, 5*time.Second)
	defer stop()
	for len(c.peers) > 0 && leaving.Err() == nil {
		c.next(leaving)
	}
}

// read turns the messages of a connection into events.
func (c *coordinator) read(ctx context.Context, conn net.Conn) {
	const maxBytes = 16 << 20
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	defer conn.Close()
	p, in := &peer{Conn: conn}, json.NewDecoder(io.LimitReader(conn, maxBytes))
	if in.Decode(&p.hello) != nil || subtle.ConstantTimeCompare([]byte(p.Token), []byte(c.Token)) == 0 || p.Rank < 0 || p.Rank >= c.Size {
		return
	}
	for e := (event{peer: p, joins: true}); ; {
		select {
		case c.events <- e:
		case <-ctx.Done():
			return
		}
		if !e.joins && e.outcome == nil {
			return
		}
		if e = (event{peer: p, outcome: &Outcome{}}); in.Decode(e.outcome) != nil {
			e.outcome = nil
		}
	}
}

// next applies one event. It returns the event's rank, its outcome if it has one, and whether a connected worker was lost.
func (c *coordinator) next(ctx context.Context) (rank int, outcome *Outcome, lost bool) {
	select {
	case <-ctx.Done():
		return 0, nil, false
	case e := <-c.events:
		switch old := c.peers[e.Rank]; {
		case e.joins:
			c.peers[e.Rank] = e.peer
			c.Failures = max(c.Failures, e.Failures)
			if old != nil { // The earlier pod's node has not closed the connection.
				_ = old.Close()
			}
			return e.Rank, nil, old != nil
		case old != e.peer:
			return e.Rank, nil, false
		case e.outcome == nil:
			delete(c.peers, e.Rank)
			return e.Rank, nil, true
		}
		e.running = false
		return e.Rank, e.outcome, false
	}
}

// round runs the commands once, and returns the first error, or that a worker was lost before any command failed.
func (c *coordinator) round(ctx context.Context, previous Outcome) (first Outcome, lost bool) {
	for len(c.peers) < c.Size && ctx.Err() == nil {
		c.next(ctx)
	}
	if ctx.Err() != nil {
		return previous, true
	}
	for _, p := range c.peers {
		c.Restarts, p.running = max(c.Restarts, p.Restarts), true
	}
	c.broadcast(order{Action: actionRun, counts: c.counts, Cause: previous})
	for code := 0; c.isRunning() && ctx.Err() == nil; {
		rank, o, isLoss := c.next(ctx)
		fails := o != nil && o.Code != 0 && !o.Stopped
		if isStopping := lost || code != 0; !isStopping && (isLoss || fails) {
			c.broadcast(order{Action: actionStop})
			if lost = isLoss; lost {
				first = Outcome{Error: fmt.Sprintf("worker %d was lost", rank)}
			} else {
				code = o.Code
			}
		}
		// The worker that fails first can exit last, or be stopped while it exits.
		isCandidate := code != 0 && o != nil && (fails || o.Stopped && o.Error != "")
		if isCandidate && (first.Code == 0 || o.At.Before(first.At)) {
			why := cmp.Or(o.Error, fmt.Sprintf("exit code %d", o.Code))
			if first = (Outcome{Code: code, At: o.At, Error: fmt.Sprintf("worker %d failed first: %s", rank, why)}); fails {
				first.Code = o.Code
			}
		}
	}
	return first, lost
}

func (c *coordinator) isRunning() bool {
	for _, p := range c.peers {
		if p.running {
			return true
		}
	}
	return false
}

func (c *coordinator) broadcast(o order) {
	for _, p := range c.peers {
		_ = json.NewEncoder(p).Encode(o) // A broken connection becomes an event.
	}
}
