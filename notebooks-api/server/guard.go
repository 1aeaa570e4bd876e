package server

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/url"
	"runtime/debug"
	"strings"
	"time"

	"github.com/google/uuid"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
)

const (
	// apiPrefix is the common prefix of the API's paths.
	apiPrefix   = "/v1/"
	metricsPath = "/metrics"
)

// needsCaller reports whether a path requires authentication.
func needsCaller(path string) bool { return strings.HasPrefix(path, apiPrefix) || path == metricsPath }

// guard authenticates and rate limits requests. It logs and audits each change with its caller, subject and result.
func (s *Server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		started, info := time.Now(), &notes{id: uuid.NewString()}
		r = r.WithContext(context.WithValue(auth.WithAddress(r.Context(), r.RemoteAddr), notesKey{}, info))
		resp := &recorder{ResponseWriter: w}
		r, foreign := s.translate(r, resp)
		head := resp.Header()
		head.Set("X-Request-Id", info.id)
		head.Set("X-Content-Type-Options", "nosniff")
		head.Set("Cache-Control", "no-store")
		var caller *auth.Caller
		defer func() {
			s.recovered(recover(), resp, r)
			s.logRequest(r, resp, caller, started)
			s.measure(r, resp.status, started)
		}()
		for _, g := range s.gatekeepers {
			if err := g.Admit(r); err != nil {
				Refuse(resp, err)
				return
			}
		}
		if !foreign && !needsCaller(r.URL.Path) {
			next.ServeHTTP(resp, r)
			return
		}
		if callers, renew := s.options.Callers.(Renewer); renew {
			r = callers.Renew(resp, r)
		}
		var err error
		if caller, err = s.options.Callers.Caller(r); err != nil {
			Refuse(resp, err)
			return
		}
		if r.Method != http.MethodGet && r.Method != http.MethodHead && !resp.conversation {
			resp.beforeHeader = func() { s.reportChange(r, resp, caller, started) }
		}
		if !resp.conversation && !s.limits.Allow(caller.Quota()) {
			Refuse(resp, problem.Later(http.StatusTooManyRequests, time.Second,
				fmt.Sprintf("you have exceeded the limit of %v requests per second", s.options.Requests),
				"Send fewer requests. GET /v1/jobs returns many jobs at once, and /v1/jobs/{id}/events streams the changes of a job."))
			return
		}
		if r.URL.Path != metricsPath {
			s.awaitReady(r.Context())
		}
		next.ServeHTTP(resp, r.WithContext(auth.With(r.Context(), caller)))
	})
}

// translate rewrites the path of a request to an emulated API (a Dialect, such as Livy), and makes error responses use
// the format of that API.
func (s *Server) translate(r *http.Request, resp *recorder) (translated *http.Request, foreign bool) {
	for _, d := range s.dialects {
		path := d.Route(r.URL.Path)
		if path == "" {
			continue
		}
		at := *r.URL
		if b, ok := d.(Bearer); ok {
			if token := b.Token(at.Path); token != "" {
				at.RawQuery = url.Values{"token": {token}}.Encode() + "&" + at.RawQuery
			}
		}
		at.Path, at.RawPath = path, ""
		r = r.WithContext(r.Context())
		r.URL = &at
		_, resp.conversation = d.(Conversation)
		resp.refuse = func(p *problem.Problem) { d.Refuse(resp, r, p) }
		return r, true
	}
	return r, false
}

func (s *Server) recovered(panicked any, resp *recorder, r *http.Request) {
	if panicked == nil {
		return
	}
	if panicked == http.ErrAbortHandler { //nolint:errorlint // It is this very value.
		panic(panicked)
	}
	s.options.Log.Error("panic in a request handler", "request", requestID(r.Context()), "method", r.Method, "path", clip(r.URL.Path),
		"panic", fmt.Sprint(panicked), "stack", string(debug.Stack()))
	if resp.status == 0 {
		Refuse(resp, problem.FromHuma(http.StatusInternalServerError, ""))
	}
}

// logRequest logs a request. Changes are logged at level INFO for auditing, and other requests at level DEBUG.
func (s *Server) logRequest(r *http.Request, resp *recorder, caller *auth.Caller, started time.Time) {
	level, message := slog.LevelDebug, "request"
	if r.Method != http.MethodGet && r.Method != http.MethodHead && caller != nil && !resp.conversation {
		level, message = slog.LevelInfo, "change"
		resp.setStatus(http.StatusOK) // A handler that wrote nothing has responded with 200.
	}
	if !s.options.Log.Enabled(r.Context(), level) {
		return
	}
	values := []any{"request", requestID(r.Context()), "method", clip(r.Method), "path", clip(r.URL.Path), "status", resp.status,
		"took", time.Since(started).Round(time.Microsecond).String()}
	if caller != nil {
		values = append(values, "user", caller.Name)
	}
	if requestNotes(r.Context()).dryRun {
		values = append(values, "dryRun", true)
	}
	s.options.Log.Log(r.Context(), level, message, append(values, requestNotes(r.Context()).all()...)...)
}

// Refuse writes a problem response, for handlers that bypass huma.
func Refuse(w http.ResponseWriter, err error) {
	var p *problem.Problem
	if !errors.As(err, &p) {
		p = problem.New(http.StatusInternalServerError, "internal server error", "Try again.")
	}
	maps.Copy(w.Header(), p.GetHeaders())
	if r, ok := w.(*recorder); ok && r.refuse != nil {
		r.refuse(p)
		return
	}
	w.Header().Set("Content-Type", p.ContentType(""))
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p) // The client may have disconnected.
}

// recorder records the status of a response.
type recorder struct {
	http.ResponseWriter
	status int
	// refuse writes a problem in a Dialect's format. It is nil for other requests.
	refuse func(*problem.Problem)
	// conversation is true if the request belongs to a Conversation.
	conversation bool
	// lease is charged for a buffered response while the client reads it. It is nil for streams.
	lease *budget.Lease
	// beforeHeader is called once, when the status is known and before the client can see it. It may be nil.
	beforeHeader func()
}

// setStatus records the first status of the response.
func (r *recorder) setStatus(status int) {
	if r.status != 0 {
		return
	}
	r.status = status
	if r.beforeHeader != nil {
		r.beforeHeader()
	}
}

// WriteHeader sends the status.
func (r *recorder) WriteHeader(status int) {
	r.setStatus(status)
	r.ResponseWriter.WriteHeader(status)
}

// Write sends a part of the response.
func (r *recorder) Write(part []byte) (int, error) {
	r.setStatus(http.StatusOK)
	cost := 2 * int64(len(part)) // The encoded response, and the values that it was made from.
	r.lease.Force(cost)
	defer r.lease.Release(cost)
	return r.ResponseWriter.Write(part)
}

// Hijack hands over the connection, and records the request as successful.
func (r *recorder) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffers, err := http.NewResponseController(r.ResponseWriter).Hijack()
	if err == nil {
		r.setStatus(http.StatusOK)
	}
	return conn, buffers, err
}

// Unwrap lets http.ResponseController flush, and set deadlines.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }
