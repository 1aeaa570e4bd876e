// Package server is the HTTP server with which the parts of the API are registered. It authenticates and limits
// callers, publishes the OpenAPI description, audits changes, and shuts down gracefully.
package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	"github.com/go-chi/chi/v5"
	"github.com/prometheus/client_golang/prometheus"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/limit"
	"muster.sh/muster/notebooks-api/problem"
)

// Part is a group of API operations.
type Part interface{ Register(huma.API) }

// Dialect is a Part that emulates the API of another system, such as Livy.
type Dialect interface {
	Part
	// Route maps a path that clients of the emulated API send to a path of this server. It returns an empty string for
	// other paths.
	Route(path string) string
	// Refuse writes a problem in the format that clients of the emulated API expect.
	Refuse(http.ResponseWriter, *http.Request, *problem.Problem)
}

// Bearer is a Dialect with clients that can authenticate a WebSocket only by a token in its path.
type Bearer interface {
	Dialect
	// Token returns the token in a path, or an empty string.
	Token(path string) string
}

// Conversation is a Dialect whose clients send dozens of requests for one query. Its requests are not audited or rate
// limited. They are limited only by their concurrency, like streams.
type Conversation interface {
	Dialect
	Converses()
}

// Gatekeeper is a Part that reserves some hosts for itself.
type Gatekeeper interface {
	Part
	// Admit returns an error if a request may not be served on its host.
	Admit(*http.Request) error
}

// Callers authenticates requests.
type Callers interface {
	Caller(*http.Request) (*auth.Caller, error)
}

// Renewer is a Callers that refreshes credentials before they expire. Renew may set new cookies on the response, and
// returns a request that carries the new credential.
type Renewer interface {
	Renew(http.ResponseWriter, *http.Request) *http.Request
}

// Options configure a Server.
type Options struct {
	Version string
	Callers Callers
	// Requests is each caller's rate limit in requests per second, and Burst is its burst size.
	Requests float64
	Burst    int
	// Streams is how many streams each caller may have open.
	Streams int
	// Memory is the number of bytes that all requests may hold together. Defaults to 512 MiB.
	Memory int64
	// Origins lists the origins that may call the API from a browser. * allows all origins.
	Origins []string
	// Home is the redirect target of the root path. Defaults to /docs.
	Home string
	// Ready reports whether the data that responses need is loaded.
	Ready func() bool
	// Linger is how long the server keeps accepting requests after shutdown begins, because a Service needs a moment to
	// remove the endpoint. Patience is how long requests in progress may take after that.
	Linger, Patience time.Duration
	Log              *slog.Logger
	// Metrics is served at /metrics to callers who may get that path. Nil disables the endpoint.
	Metrics prometheus.Gatherer
	MayGet  func(ctx context.Context, path string) (bool, error)
	// Changed is called for each mutating request.
	Changed func(*Change)
}

// BodyTimeout limits how long a request body may take to arrive.
const BodyTimeout = 30 * time.Second

const (
	// responseTimeout limits the duration of a request that is not a stream.
	responseTimeout = time.Minute
	maxHeaders      = 64 << 10
)

// Server serves the API.
type Server struct {
	options Options
	api     huma.API
	handler http.Handler
	// limits holds each caller's request rate limit, and work limits the rate at which large request bodies are
	// decoded.
	limits, work *limit.Limits
	memory       *budget.Pool
	meters       *meters
	// dialects are the parts that implement Dialect.
	dialects    []Dialect
	gatekeepers []Gatekeeper
	// open counts the open streams of each caller.
	open counts
	// shuttingDown is set when shutdown begins, and done ends all streams.
	shuttingDown atomic.Bool
	streams      context.Context
	done         context.CancelFunc
	// detached tracks the streams that continue after their handlers have returned.
	detached sync.WaitGroup
}

func init() { huma.NewError = problem.FromHuma }

// New returns a server for the given parts.
func New(options Options, parts ...Part) *Server {
	s := &Server{options: options, limits: limit.New(options.Requests, options.Burst), work: limit.New(options.Requests, options.Burst)}
	s.memory = budget.NewPool(cmp.Or(options.Memory, defaultMemory))
	s.meters = newMeters(s.memory)
	s.streams, s.done = context.WithCancel(context.Background())
	router := chi.NewMux()
	router.NotFound(func(w http.ResponseWriter, _ *http.Request) {
		Refuse(w, problem.New(http.StatusNotFound, "there is no such path", "GET /docs lists the paths."))
	})
	router.MethodNotAllowed(func(w http.ResponseWriter, _ *http.Request) {
		Refuse(w, problem.New(http.StatusMethodNotAllowed, "the path does not support this method", "GET /docs lists the methods of each path."))
	})
	s.api = humachi.New(router, s.describe(options.Version))
	s.api.UseMiddleware(s.bound)
	for _, part := range parts {
		part.Register(s.api)
		if d, ok := part.(Dialect); ok {
			s.dialects = append(s.dialects, d)
		}
		if g, ok := part.(Gatekeeper); ok {
			s.gatekeepers = append(s.gatekeepers, g)
		}
	}
	secure(s.api.OpenAPI())
	page := newPage(s.api.OpenAPI())
	router.Get("/docs", page.ServeHTTP)
	router.Get("/", http.RedirectHandler(cmp.Or(options.Home, "/docs"), http.StatusFound).ServeHTTP)
	router.Get("/livez", func(w http.ResponseWriter, _ *http.Request) { writeText(w, http.StatusOK, "ok") })
	router.Get("/readyz", s.readyz)
	if options.Metrics != nil {
		router.Get(metricsPath, s.serveMetrics)
	}
	s.handler = s.withCORS(s.guard(router))
	return s
}

// API returns the OpenAPI description.
func (s *Server) API() *huma.OpenAPI { return s.api.OpenAPI() }

// Handler returns the server's HTTP handler.
func (s *Server) Handler() http.Handler { return s.handler }

func (s *Server) readyz(w http.ResponseWriter, _ *http.Request) {
	switch {
	case s.shuttingDown.Load():
		writeText(w, http.StatusServiceUnavailable, "ending")
	case s.options.Ready != nil && !s.options.Ready():
		writeText(w, http.StatusServiceUnavailable, "reading the cluster's jobs")
	default:
		writeText(w, http.StatusOK, "ok")
	}
}

func writeText(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(text + "\n")) // The client may have disconnected.
}

// protocols returns the enabled HTTP versions. gRPC clients need HTTP/2, even unencrypted behind a proxy that
// terminates TLS.
func protocols() *http.Protocols {
	p := &http.Protocols{}
	p.SetHTTP1(true)
	p.SetHTTP2(true)
	p.SetUnencryptedHTTP2(true)
	return p
}

// Serve serves until ctx is done, and then waits for requests in progress. It closes streams, so that their clients
// reconnect to another replica.
func (s *Server) Serve(ctx context.Context, listener net.Listener, certificate *tls.Config) error {
	unused := &unusedConnections{open: map[net.Conn]bool{}}
	server := &http.Server{
		Handler: s.handler, TLSConfig: certificate, MaxHeaderBytes: maxHeaders, ConnState: unused.track,
		ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute,
		Protocols: protocols(), HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: uploadWindow},
		ErrorLog: slog.NewLogLogger(s.options.Log.Handler(), slog.LevelDebug),
	}
	server.RegisterOnShutdown(unused.close)
	failed := make(chan error, 1)
	go func() {
		if certificate != nil {
			failed <- server.ServeTLS(listener, "", "")
			return
		}
		failed <- server.Serve(listener)
	}()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}
	s.shuttingDown.Store(true)
	select {
	case err := <-failed:
		return err
	case <-time.After(s.options.Linger):
	}
	s.done()
	shutdownCtx, cancel := context.WithTimeout(context.Background(), s.options.Patience)
	defer cancel()
	if err := server.Shutdown(shutdownCtx); err != nil {
		return errors.Join(errors.New("some requests were cut off"), err, server.Close())
	}
	ended := make(chan struct{})
	go func() {
		s.detached.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-shutdownCtx.Done():
	}
	return nil
}
