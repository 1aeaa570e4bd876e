package run

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"muster.sh/muster/api/visibility/v1alpha1"
)

// memory is an in-memory API server without validation. It authenticates and authorizes every request, and runs
// nothing.
type memory struct {
	mu      sync.Mutex
	objects map[string]fields // by path
	version int
}

type fields = map[string]any

func (m *memory) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body := fields{}
	_ = json.NewDecoder(r.Body).Decode(&body) // Most requests have no body.
	at := parseLocation(r.URL.Path)
	user := fields{"username": "system:serviceaccount:a:user", "groups": []string{"system:authenticated"}}
	switch {
	case at.kind == "tokenreviews":
		body["status"] = fields{"authenticated": true, "user": user}
		respond(w, http.StatusCreated, body)
	case at.kind == "selfsubjectreviews":
		body["status"] = fields{"userInfo": user}
		respond(w, http.StatusCreated, body)
	case strings.HasSuffix(at.kind, "accessreviews"):
		body["status"] = fields{"allowed": true}
		respond(w, http.StatusCreated, body)
	case strings.HasPrefix(r.URL.Path, "/apis/registry.muster.sh/"): // No image registry is installed.
		http.NotFound(w, r)
	case at.kind == "gangs" && at.name != "": // The scheduler is reachable, and has no gangs.
		respond(w, http.StatusNotFound, fields{
			"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": http.StatusNotFound, "reason": "NotFound",
			"message": "no such gang", "details": fields{"causes": []fields{{"reason": v1alpha1.Cure}}},
		})
	case r.URL.Query().Get("sendInitialEvents") != "": // Unsupported, so clients fall back to a list.
		respond(w, http.StatusUnprocessableEntity, nil)
	case r.URL.Query().Get("watch") != "":
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusOK)
		_ = http.NewResponseController(w).Flush() // The watch sends no events.
		<-r.Context().Done()
	default:
		code, result := m.handle(r, at, body)
		respond(w, code, result)
	}
}

// reasons maps status codes to the reasons that clients check.
var reasons = map[int]string{http.StatusNotFound: "NotFound", http.StatusConflict: "AlreadyExists", http.StatusUnprocessableEntity: "Invalid"}

func respond(w http.ResponseWriter, code int, body fields) {
	if body == nil {
		body = fields{"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "message": http.StatusText(code), "reason": reasons[code]}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body) // The client may have disconnected.
}

// location is a parsed request path.
type location struct{ group, kind, namespace, name string }

func parseLocation(path string) location {
	parts := strings.Split(strings.Trim(path, "/"), "/")
	before := 2 // api/v1
	if parts[0] == "apis" {
		before = 3
	}
	if len(parts) <= before {
		return location{}
	}
	loc, rest := location{group: strings.Join(parts[:before], "/")}, parts[before:]
	if rest[0] == "namespaces" && len(rest) > 2 {
		loc.namespace, rest = rest[1], rest[2:]
	}
	if loc.kind = rest[0]; len(rest) > 1 {
		loc.name = rest[1]
	}
	return loc
}

func (p location) String() string {
	return strings.Join([]string{p.group, p.kind, p.namespace, p.name}, " ")
}

// handle applies a request. It returns a nil object if there is none.
func (m *memory) handle(r *http.Request, at location, body fields) (int, fields) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.version++
	object := m.objects[at.String()]
	switch {
	case at.name == "" && r.Method == http.MethodGet:
		return http.StatusOK, m.list(r, at)
	case at.name == "" && r.Method == http.MethodPost:
		return m.create(at, body, r.URL.Query().Get("dryRun") == "")
	case object == nil:
		return http.StatusNotFound, nil
	case r.Method == http.MethodDelete:
		delete(m.objects, at.String())
	}
	return http.StatusOK, object
}

func (m *memory) list(r *http.Request, at location) fields {
	items := []fields{}
	for _, key := range slices.Sorted(maps.Keys(m.objects)) {
		if strings.HasPrefix(key, strings.TrimRight(at.String(), " ")+" ") {
			items = append(items, m.objects[key])
		}
	}
	list := fields{"kind": "List", "apiVersion": "v1", "metadata": fields{"resourceVersion": fmt.Sprint(m.version)}, "items": items}
	if strings.Contains(r.Header.Get("Accept"), "PartialObjectMetadataList") {
		list["kind"], list["apiVersion"] = "PartialObjectMetadataList", "meta.k8s.io/v1"
	}
	return list
}

func (m *memory) create(at location, o fields, kept bool) (int, fields) {
	metadata, _ := o["metadata"].(fields)
	if at.name, _ = metadata["name"].(string); at.name == "" {
		return http.StatusUnprocessableEntity, nil
	}
	if m.objects[at.String()] != nil {
		return http.StatusConflict, nil
	}
	metadata["namespace"], metadata["resourceVersion"], metadata["creationTimestamp"] = at.namespace, fmt.Sprint(m.version), time.Now().UTC().Format(time.RFC3339)
	metadata["uid"] = fmt.Sprintf("00000000-0000-4000-8000-%012d", m.version)
	if kept {
		m.objects[at.String()] = o
	}
	return http.StatusCreated, o
}
