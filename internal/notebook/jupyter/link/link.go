// Package link delivers messages between two processes over connections that may break at any time. Messages arrive
// exactly once and in order: each process keeps a sent message until the other process acknowledges the message, and
// resends unacknowledged messages on the next connection.
package link

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"strconv"
	"sync"
	"time"

	"github.com/coder/websocket"
)

// End is one end of a link. Sending never blocks.
type End struct {
	// Limit is the maximum total size in bytes of the messages that the other end has not confirmed. Above the limit,
	// messages for which Expendable returns true are dropped.
	Limit int
	// Expendable reports whether a message may be dropped. If the function is nil, all messages are kept.
	Expendable func(message []byte) bool
	// Instead returns the message to send in place of several dropped messages. first is the first dropped message, and
	// count is the number of dropped messages.
	Instead func(first []byte, count int) []byte
	// Meter wraps the reader of each incoming message, and the wrapped reader can reject the message with an error. The
	// returned function release is called when the message is no longer needed. Meter may be nil.
	Meter func(message io.Reader) (metered io.Reader, release func())
	// Confirmed is called with the size of each message that the other end confirms. The function may be nil, and must
	// not call methods of this End.
	Confirmed func(size int)

	mu      sync.Mutex
	waiting []sent
	size    int
	number  uint64 // the sequence number of the last message sent
	// lastReceived is the sequence number of the last received message, and peer is the name of its sender.
	lastReceived uint64
	peer         string
	// woken and stop belong to the current connection. The lock running is held while that connection is in use.
	woken   chan struct{}
	stop    context.CancelCauseFunc
	running sync.Mutex
}

type sent struct {
	number  uint64
	message []byte
	// dropped is the number of dropped messages that this message replaces, or zero for a regular message.
	dropped int
}

// Send queues a message for the other end. The caller must not modify the message afterward.
func (e *End) Send(message []byte) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.number++
	e.waiting = append(e.waiting, sent{number: e.number, message: message})
	if e.size += len(message); e.size > e.Limit && e.Expendable != nil {
		e.dropExpendable()
	}
	e.wake()
}

// dropExpendable drops the messages for which Expendable returns true, oldest first, until half of Limit is free. The
// message that replaces them gets the sequence number of the last dropped message, because the other end may already
// have received the first dropped messages and ignores repeated sequence numbers.
func (e *End) dropExpendable() {
	kept := make([]sent, 0, len(e.waiting))
	var instead sent
	at := 0
	for _, s := range e.waiting {
		if e.size <= e.Limit/2 || !e.Expendable(s.message) {
			kept = append(kept, s)
			continue
		}
		e.size -= len(s.message)
		if instead.dropped == 0 {
			instead.message = s.message
		}
		instead.number, instead.dropped, at = s.number, instead.dropped+max(1, s.dropped), len(kept)
	}
	if instead.dropped > 0 {
		instead.message = e.Instead(instead.message, instead.dropped)
		e.size += len(instead.message)
		kept = slices.Insert(kept, at, instead)
	}
	e.waiting = kept
}

// wake signals the connection that there is something to write.
func (e *End) wake() {
	select {
	case e.woken <- struct{}{}:
	default: // A signal is already pending, or there is no connection.
	}
}

// Waiting returns the number of bytes that the other end has not confirmed.
func (e *End) Waiting() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.size
}

// Discard removes the unconfirmed messages for which unwanted returns true, as if the other end had confirmed them.
func (e *End) Discard(unwanted func(message []byte) bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waiting = slices.DeleteFunc(e.waiting, func(s sent) bool {
		if !unwanted(s.message) {
			return false
		}
		if e.size -= len(s.message); e.Confirmed != nil {
			e.Confirmed(len(s.message))
		}
		return true
	})
}

// Finish signals the other end, after all queued messages, that no more messages will follow.
func (e *End) Finish() { e.Send(nil) }

var (
	// ErrReplaced is returned by Run when a later call of Run provides a new connection.
	ErrReplaced = errors.New("there is a new connection")
	// ErrOver is returned by Run when the other end has finished.
	ErrOver = errors.New("the other end has finished")
)

const (
	// writeTimeout is how long the other end may take to read a message.
	writeTimeout = 30 * time.Second
	// MaxMessage is the maximum size of a message in bytes, which is far more than a notebook can usefully display.
	MaxMessage = 128 << 20
	// word is the size in bytes of the sequence number that precedes a message.
	word = 8
)

// Run exchanges messages over a connection until the connection breaks or is replaced, or the context is done. peer
// identifies the other end; if peer differs from the previous call, the sequence numbers of received messages start
// again. Each incoming message is passed to the function receive, and is confirmed when that function returns.
func (e *End) Run(ctx context.Context, conn *websocket.Conn, peer string, receive func([]byte) error) error {
	conn.SetReadLimit(MaxMessage + word)
	ctx, stop := context.WithCancelCause(ctx)
	e.mu.Lock()
	if e.stop != nil {
		e.stop(ErrReplaced)
	}
	e.stop = stop
	e.mu.Unlock()
	e.running.Lock()
	defer e.running.Unlock()
	woken := make(chan struct{}, 1)
	e.mu.Lock()
	if e.peer != peer {
		e.peer, e.lastReceived = peer, 0
	}
	e.woken = woken
	e.mu.Unlock()
	var writing sync.WaitGroup
	writing.Go(func() { stop(e.write(ctx, conn, woken)) })
	stop(e.read(ctx, conn, receive))
	_ = conn.CloseNow() // The connection is no longer needed.
	writing.Wait()
	return context.Cause(ctx)
}

// read receives messages until an error occurs.
func (e *End) read(ctx context.Context, from *websocket.Conn, receive func([]byte) error) error {
	for {
		if err := e.readOne(ctx, from, receive); err != nil {
			return err
		}
	}
}

func (e *End) readOne(ctx context.Context, from *websocket.Conn, receive func([]byte) error) error {
	kind, in, err := from.Reader(ctx)
	if err != nil {
		return err
	}
	if kind == websocket.MessageText {
		// A confirmation from the other end frees memory, so Meter must never reject a confirmation.
		const longest = 64
		text, err := io.ReadAll(io.LimitReader(in, longest))
		if err != nil {
			return err
		}
		return e.confirmed(string(text))
	}
	if e.Meter != nil {
		var release func()
		in, release = e.Meter(in)
		defer release()
	}
	message, err := io.ReadAll(in)
	switch {
	case err != nil:
		return err
	case len(message) < word:
		return fmt.Errorf("a message of %d bytes is too short", len(message))
	case len(message) == word:
		return ErrOver
	}
	return e.received(binary.LittleEndian.Uint64(message), message[word:], receive)
}

// received passes a message to receive, unless it is a duplicate.
func (e *End) received(number uint64, message []byte, receive func([]byte) error) error {
	e.mu.Lock()
	known := number <= e.lastReceived
	e.mu.Unlock()
	if !known {
		if err := receive(message); err != nil {
			return err
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.lastReceived = max(e.lastReceived, number)
	e.wake()
	return nil
}

// confirmed discards the messages that the other end has confirmed.
func (e *End) confirmed(text string) error {
	number, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return fmt.Errorf("invalid confirmation %.40q", text)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for len(e.waiting) > 0 && e.waiting[0].number <= number {
		e.size -= len(e.waiting[0].message)
		if e.Confirmed != nil {
			e.Confirmed(len(e.waiting[0].message))
		}
		e.waiting[0] = sent{}
		e.waiting = e.waiting[1:]
	}
	return nil
}

// write sends queued messages, and confirms received messages.
func (e *End) write(ctx context.Context, to *websocket.Conn, woken <-chan struct{}) error {
	var last, confirmed uint64
	for {
		next, received := e.next(last)
		var err error
		switch {
		case received != confirmed:
			confirmed = received
			err = write(ctx, to, websocket.MessageText, strconv.AppendUint(nil, received, 10))
		case next.number > 0:
			last = next.number
			err = write(ctx, to, websocket.MessageBinary, binary.LittleEndian.AppendUint64(nil, next.number), next.message)
		default:
			select {
			case <-ctx.Done():
				return context.Cause(ctx)
			case <-woken:
			}
		}
		if err != nil {
			return err
		}
	}
}

// next returns the first queued message whose sequence number is after last, if such a message exists. It also returns
// the sequence number of the last received message, which the caller confirms.
func (e *End) next(last uint64) (sent, uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	at := sort.Search(len(e.waiting), func(i int) bool { return e.waiting[i].number > last })
	if at == len(e.waiting) {
		return sent{}, e.lastReceived
	}
	return e.waiting[at], e.lastReceived
}

func write(ctx context.Context, to *websocket.Conn, kind websocket.MessageType, parts ...[]byte) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	w, err := to.Writer(ctx, kind)
	if err != nil {
		return err
	}
	for _, part := range parts {
		if _, err := w.Write(part); err != nil {
			return err
		}
	}
	return w.Close()
}
