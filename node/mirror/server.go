package mirror

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"
)

const idleTimeout = time.Minute

// server is an HTTPS server that has opened its port.
type server struct {
	*http.Server
	listener net.Listener
}

// listen opens a port for HTTP/1.1. containerd resumes a layer after an incomplete HTTP/1.1 response, but not after the
// reset of an HTTP/2 stream.
func listen(address string, config *tls.Config, log *slog.Logger) (server, error) {
	listener, err := tls.Listen("tcp", address, config)
	return server{&http.Server{
		ReadHeaderTimeout: 10 * time.Second, IdleTimeout: idleTimeout, MaxHeaderBytes: 64 << 10,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}, listener}, err
}

// serve serves until ctx ends. It does not wait for responses, because all clients continue with another source.
func (s server) serve(ctx context.Context, handler http.Handler) error {
	s.Handler = handler
	defer context.AfterFunc(ctx, func() { _ = s.Close() })() // The process is about to exit.
	if err := s.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
