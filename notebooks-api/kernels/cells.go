package kernels

import (
	"bytes"
	"context"
	"slices"

	"muster.sh/muster/internal/notebook/jupyter"
	"muster.sh/muster/notebooks-api/budget"
)

// cell is an execute request that has no reply yet. If the kernel's pod is lost, only this server can send the reply,
// and the client would wait forever without it.
type cell struct {
	id     string
	header []byte
}

// size returns the approximate memory use of the cell in bytes.
func (c cell) size() int64 {
	const overhead = 64
	return int64(overhead + len(c.id) + len(c.header))
}

func isCell(m *jupyter.Message) bool {
	return m.Channel == jupyter.Shell && m.Head().Type == "execute_request"
}

// forward queues a client's message for the kernel. frame is the encoded message.
func (c *client) forward(ctx context.Context, m *jupyter.Message, frame []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if isCell(m) {
		open := cell{m.Head().ID, bytes.Clone(m.Header)} // A part of the frame would keep the whole frame in memory.
		if err := budget.From(ctx).Take(open.size()); err != nil {
			return err
		}
		c.open, c.last = append(c.open, open), open.header
	}
	c.link.Send(frame)
	return nil
}

// deliver sends a kernel's message to the client. A reply closes its cell.
func (c *client) deliver(ctx context.Context, frame []byte) error {
	if err := c.send(ctx, frame); err != nil {
		return err
	}
	if m, err := jupyter.ReadFrame(frame); err == nil && m.Channel == jupyter.Shell {
		id := m.Cause().ID
		c.mu.Lock()
		defer c.mu.Unlock()
		c.rememberInfo(m)
		if at := slices.IndexFunc(c.open, func(open cell) bool { return open.id == id }); at >= 0 {
			budget.From(ctx).Release(c.open[at].size())
			c.open = slices.Delete(c.open, at, at+1)
		}
	}
	return nil
}

// failOpenCells ends all open cells with an error, and reports whether there were any. A later kernel does not receive
// these cells.
func (c *client) failOpenCells(ctx context.Context, reason string) bool {
	c.mu.Lock()
	open := c.open
	c.open = nil
	c.link.Discard(func(frame []byte) bool {
		m, err := jupyter.ReadFrame(frame)
		return err == nil && isCell(m)
	})
	c.mu.Unlock()
	for _, failed := range open {
		budget.From(ctx).Release(failed.size())
		_ = c.sendAll(ctx, jupyter.Failure(failed.header, jupyter.KernelDied, reason)) // The read loop detects a broken socket.
	}
	return len(open) > 0
}

func (c *client) sendAll(ctx context.Context, messages []*jupyter.Message) error {
	for _, m := range messages {
		if err := c.send(ctx, m.Frame()); err != nil {
			return err
		}
	}
	return nil
}
