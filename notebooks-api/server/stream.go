package server

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"

	"muster.sh/muster/notebooks-api/auth"
)

const streaming = "streaming"

// LongRunning marks an operation that has no timeout. It counts against the caller's limit of concurrent streams.
func LongRunning(op huma.Operation) huma.Operation {
	op.Metadata = map[string]any{streaming: true}
	return op
}

// Stream marks an operation with a streaming response of the given content type.
func Stream(op huma.Operation, contentType string) huma.Operation {
	op = LongRunning(op)
	op.Responses = map[string]*huma.Response{"200": {
		Description: "OK", Content: map[string]*huma.MediaType{contentType: {Schema: &huma.Schema{Type: huma.TypeString}}},
	}}
	return op
}

// bound applies the caller's limits to a request. It cancels requests that take too long, and cancels streams when the
// server shuts down.
func (s *Server) bound(ctx huma.Context, next func(huma.Context)) {
	info := requestNotes(ctx.Context())
	info.operation, info.subject = ctx.Operation(), ctx.Param("id")
	r, w := humachi.Unwrap(ctx)
	a := &admission{server: s, longRunning: ctx.Operation().Metadata[streaming] == true, cost: baseCost(r)}
	defer func() {
		if !a.detached {
			a.end()
		}
	}()
	requestCtx, cancel := context.WithCancel(context.WithValue(ctx.Context(), admissionKey{}, a))
	defer cancel()
	if a.longRunning {
		defer context.AfterFunc(s.streams, cancel)()
	} else {
		var stop context.CancelFunc
		requestCtx, stop = context.WithTimeout(requestCtx, responseTimeout)
		defer stop()
		// Set a write deadline, so that a client that stops reading cannot keep the response in memory. The call fails
		// only with test recorders.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(responseTimeout + writeTimeout))
	}
	var err error
	if caller := auth.From(requestCtx); caller != nil {
		requestCtx, err = Admit(requestCtx, caller.Quota())
	}
	if op := ctx.Operation(); err == nil && !a.longRunning && op.RequestBody != nil && r.ContentLength != 0 {
		err = bufferBody(requestCtx, w, r, cmp.Or(op.MaxBodyBytes, defaultMaxBody))
	}
	if err != nil {
		Refuse(w, err)
		return
	}
	if response, ok := w.(*recorder); ok && !a.longRunning {
		response.lease = a.lease
	}
	next(huma.WithContext(ctx, requestCtx))
}

// counts holds a counter for each name.
type counts struct {
	mu     sync.Mutex
	byName map[string]int
}

// add adds n to the counter of name, and returns the new value. Counters that reach zero are removed.
func (c *counts) add(name string, n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName == nil {
		c.byName = map[string]int{}
	}
	if c.byName[name] += n; c.byName[name] == 0 {
		delete(c.byName, name)
		return 0
	}
	return c.byName[name]
}

// writeTimeout is how long one write to a client may block before the client is considered disconnected.
const writeTimeout = 30 * time.Second

// Flushing sends the headers of a streaming response, and returns a writer that flushes after each write. Clients wait
// for the headers, and a stream can be empty for any length of time.
func Flushing(ctx huma.Context) io.Writer {
	_, w := humachi.Unwrap(ctx)
	out := &flushing{w, http.NewResponseController(w)}
	_, _ = out.Write(nil) // If the client has disconnected, the request's context ends.
	return out
}

type flushing struct {
	io.Writer
	control *http.ResponseController
}

// Write writes and flushes part.
func (f *flushing) Write(part []byte) (int, error) {
	if err := f.control.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return 0, err
	}
	n, err := f.Writer.Write(part)
	if err != nil {
		return n, err
	}
	if err := f.control.Flush(); err != nil {
		return n, err
	}
	return n, f.control.SetWriteDeadline(time.Time{}) // The next write may come much later.
}

// WithIdleTimeouts returns the response writer and request of ctx, with a deadline for each read and write. The
// transfer may take any time as long as it makes progress.
func WithIdleTimeouts(ctx huma.Context) (http.ResponseWriter, *http.Request) {
	r, w := humachi.Unwrap(ctx)
	control := http.NewResponseController(w)
	sent := *r
	sent.Body = &idleTimeoutBody{r.Body, control}
	return &idleTimeoutWriter{w, control}, &sent
}

type idleTimeoutBody struct {
	io.ReadCloser
	control *http.ResponseController
}

// Read renews the read deadline and reads.
func (b *idleTimeoutBody) Read(part []byte) (int, error) {
	if err := b.control.SetReadDeadline(time.Now().Add(BodyTimeout)); err != nil {
		return 0, err
	}
	n, err := b.ReadCloser.Read(part)
	if err != nil {
		_ = b.control.SetReadDeadline(time.Time{}) // The server keeps reading in the background to detect a disconnect.
	}
	return n, err
}

type idleTimeoutWriter struct {
	http.ResponseWriter
	control *http.ResponseController
}

// Write renews the write deadline and writes.
func (a *idleTimeoutWriter) Write(part []byte) (int, error) {
	if err := a.control.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return 0, err
	}
	return a.ResponseWriter.Write(part)
}

// Unwrap lets http.ResponseController flush.
func (a *idleTimeoutWriter) Unwrap() http.ResponseWriter { return a.ResponseWriter }
