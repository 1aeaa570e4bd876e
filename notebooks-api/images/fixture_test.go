package images_test

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/images"
	"muster.sh/muster/notebooks-api/server"
)

// The users of the tests. The token of each user is the user's name.
const (
	// ann may list the audit events of the namespaces team and docker.io. No real namespace can have the second name.
	ann = "ann"
	// admin may list the audit events of all namespaces, and registry may create them.
	admin, registry = "admin", "registry"
)

const apiPath = "/apis/registry.muster.sh/v1alpha1"

type fixture struct {
	*testing.T
	handler http.Handler
	log     bytes.Buffer
	changes []*server.Change
}

// newFixture serves the API on a fake cluster, in which aggregated handles the requests to the registry.
func newFixture(t *testing.T, aggregated http.HandlerFunc, store *history.Store) *fixture {
	mux := http.NewServeMux()
	mux.HandleFunc("/", aggregated)
	mux.HandleFunc("/apis/authentication.k8s.io/", func(w http.ResponseWriter, r *http.Request) {
		writeJSON(w, http.StatusCreated, json.RawMessage(`{"status": {"userInfo": {"username": "`+userOf(r)+`"}}}`))
	})
	mux.HandleFunc("/apis/authorization.k8s.io/", reviewAccess)
	cluster := httptest.NewServer(mux)
	t.Cleanup(cluster.Close)
	config, client, err := auth.Client(&rest.Config{Host: cluster.URL})
	if err != nil {
		t.Fatal(err)
	}
	config.ContentType = runtime.ContentTypeJSON
	clients, err := kubernetes.NewForConfigAndClient(config, client)
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{T: t}
	f.handler = server.New(server.Options{
		Callers: auth.NewTokens(clients, nil), Requests: 1e6, Burst: 1e6,
		Log:     slog.New(slog.NewTextHandler(&f.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Changed: func(c *server.Change) { f.changes = append(f.changes, c) },
	}, images.New(registryapi.Client{REST: clients.Discovery().RESTClient()}, auth.NewAccess(clients), store)).Handler()
	return f
}

func userOf(r *http.Request) string {
	return strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
}

func reviewAccess(w http.ResponseWriter, r *http.Request) {
	var review authorizationv1.SelfSubjectAccessReview
	if err := json.NewDecoder(r.Body).Decode(&review); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	a := review.Spec.ResourceAttributes
	review.Status.Allowed = a.Group == "registry.muster.sh" && a.Resource == "auditevents" && map[string]bool{
		ann:      a.Verb == "list" && (a.Namespace == "team" || a.Namespace == "docker.io") || a.Verb == "create" && a.Namespace == "team",
		admin:    a.Verb == "list",
		registry: a.Verb == "create",
	}[userOf(r)]
	writeJSON(w, http.StatusCreated, review)
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // The client reports an incomplete response.
}

func openStore(t *testing.T) *history.Store {
	store, err := history.Open(filepath.Join(t.TempDir(), "history.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() }) // The directory is deleted next.
	return store
}

// send sends a request, such as "GET /v1/images", and checks the status of the response.
func (f *fixture) send(user, request string, body any, want int) *httptest.ResponseRecorder {
	f.Helper()
	var encoded bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&encoded).Encode(body); err != nil {
			f.Fatal(err)
		}
	}
	method, target, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequestWithContext(f.Context(), method, target, &encoded), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer "+user)
	r.Header.Set("Content-Type", "application/json")
	if f.handler.ServeHTTP(w, r); w.Code != want {
		f.Fatalf("%s as %s: got status %d, want %d: %s", request, user, w.Code, want, w.Body)
	}
	return w
}

func decode[T any](t *testing.T, w *httptest.ResponseRecorder) (body T) {
	t.Helper()
	if err := json.Unmarshal(w.Body.Bytes(), &body); err != nil {
		t.Fatal(err)
	}
	return body
}
