package server

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/cache"
	testclock "k8s.io/utils/clock/testing"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/access"
	"muster.sh/muster/registry/audit"
)

func TestAPullIsAuditedOnceEvenIfTheNodeHasTheImage(t *testing.T) {
	log, clock := &strings.Builder{}, testclock.NewFakeClock(time.Now())
	s := &Server{recorded: cache.NewLRUExpireCacheWithClock(10, clock)}
	s.Audit = audit.New(slog.New(slog.NewTextHandler(log, nil)), "", nil)
	pull := func(user, method, version string, wantEvents int) {
		t.Helper()
		r := &request{Request: &http.Request{Method: method}, collection: manifests, action: registryapi.Pull, caller: &access.Caller{}}
		r.caller.User.Name, r.Repository, r.Version = user, "app", version
		if s.record(r, http.StatusOK, "sha256:1"); strings.Count(log.String(), "\n") != wantEvents {
			t.Fatalf("want %d events, got:\n%s", wantEvents, log)
		}
	}
	pull("ann", http.MethodHead, "1", 1)
	pull("ann", http.MethodGet, "sha256:1", 1)
	pull("bob", http.MethodHead, "1", 2)
	clock.Step(2 * repeatWindow)
	pull("ann", http.MethodHead, "1", 3)
}
