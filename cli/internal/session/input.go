package session

import (
	"context"
	"io"
)

// SharedInput passes one stream to consecutive sessions. If they read it directly, a session that has ended would take the next input.
type SharedInput struct{ parts chan []byte }

// ShareInput reads a stream until it ends, or until ctx ends.
func ShareInput(ctx context.Context, in io.Reader) *SharedInput {
	s := &SharedInput{make(chan []byte)}
	go func() {
		defer close(s.parts)
		for {
			part := make([]byte, 4<<10)
			n, err := in.Read(part)
			select {
			case s.parts <- part[:n]:
			case <-ctx.Done():
				return
			}
			if err != nil {
				return
			}
		}
	}()
	return s
}

// Until returns the input of a session that ends with ctx.
func (s *SharedInput) Until(ctx context.Context) io.Reader {
	out, in := io.Pipe()
	context.AfterFunc(ctx, func() { _ = out.Close() }) // Closing a pipe never fails.
	go func() {
		defer in.Close()
		for {
			select {
			case part, isOpen := <-s.parts:
				if _, err := in.Write(part); err != nil || !isOpen {
					return
				}
			case <-ctx.Done():
				return
			}
		}
	}()
	return out
}
