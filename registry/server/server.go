// Package server serves the OCI distribution API, its tokens, and the management API of package registryapi.
package server

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/felixge/httpsnoop"
	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/util/cache"

	"muster.sh/muster/internal/monitor"
	"muster.sh/muster/registry/access"
	"muster.sh/muster/registry/audit"
	"muster.sh/muster/registry/cluster"
	"muster.sh/muster/registry/store"
)

var requests = monitor.Counter("muster_registry_requests_total", "Requests of OCI clients.", "code")

// Options holds the settings and dependencies of a Server.
type Options struct {
	// Host is the registry's name in image references.
	Host string
	// PlainHTTP is true if clients connect without TLS.
	PlainHTTP                    bool
	TokenLifetime, LoginLifetime time.Duration
	// Secret signs the state of uploads.
	Secret string
	// LockOrphans keeps the images of a deleted namespace from a new namespace with the same name.
	LockOrphans bool
	// KeepImages lists images by digest that garbage collection keeps, although no workload names them.
	KeepImages []string

	Store   *store.Store
	Caches  map[string]*store.Cache
	Access  *access.Control
	Cluster *cluster.View
	Audit   *audit.Log
	Log     *slog.Logger
	// Forward passes a request to the leading replica, and reports whether it has done so. It returns false in the leader.
	Forward func(http.ResponseWriter, *http.Request) (bool, error)
}

// Server is the registry.
type Server struct {
	Options
	distribution http.Handler
	// failedLogins limits the audit events that callers without credentials can cause.
	failedLogins *rate.Limiter
	// recorded holds the recent audit events.
	recorded *cache.LRUExpireCache
}

// New returns a Server.
func New(ctx context.Context, o Options) *Server {
	return &Server{o, newDistribution(ctx, o.Secret), rate.NewLimiter(rate.Every(time.Second), 100), cache.NewLRUExpireCache(1000)}
}

// errForwarded reports that the leading replica has responded to a request, and has counted it.
var errForwarded = errors.New("forwarded to the leader")

// Handler returns the handler for container runtimes and other OCI clients.
func (s *Server) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	for pattern, serve := range map[string]func(http.ResponseWriter, *http.Request) error{"GET /token": s.issueToken, "/v2/": s.serveOCI} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			var err error
			result := httpsnoop.CaptureMetricsFn(w, func(w http.ResponseWriter) {
				if err = serve(w, r); err != nil && !errors.Is(err, errForwarded) {
					s.writeOCIError(w, r, err)
				}
			})
			if !errors.Is(err, errForwarded) {
				requests.WithLabelValues(strconv.Itoa(result.Code)).Inc()
			}
		})
	}
	return mux
}

// refusalOf returns the response for an error. Unexpected errors are only logged, because they can describe the storage.
func (s *Server) refusalOf(r *http.Request, err error) *store.Refusal {
	refusal := &store.Refusal{
		Status: http.StatusServiceUnavailable, Code: "UNAVAILABLE",
		Message: "the registry cannot complete the request: try again, or ask an administrator to check the registry's log",
	}
	if !errors.As(err, &refusal) && r.Context().Err() == nil {
		s.Log.Error("cannot serve a request", "method", r.Method, "path", r.URL.Path, "error", err)
	}
	return refusal
}

func (s *Server) writeOCIError(w http.ResponseWriter, r *http.Request, err error) {
	refusal := s.refusalOf(r, err)
	writeJSON(w, refusal.Status, map[string]any{"errors": []map[string]string{{"code": refusal.Code, "message": refusal.Message}}})
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // The client has disconnected.
}

func (s *Server) authorize(ctx context.Context, caller *access.Caller, p access.Permission) error {
	if allowed, err := s.Access.Allows(ctx, caller, p); allowed || err != nil {
		return err
	}
	return store.Refuse(http.StatusForbidden, "DENIED", "%s does not have the permission to %s", caller.Name(), p)
}

// project returns the project of a namespace, unless its images are locked.
func (s *Server) project(ctx context.Context, name string) (*store.Project, error) {
	project, err := s.Store.Project(ctx, name)
	if owner, exists := s.Cluster.Owner(name); err == nil && exists && s.LockOrphans {
		err = project.Claim(ctx, owner)
	}
	return project, err
}
