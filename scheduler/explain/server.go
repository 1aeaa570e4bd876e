package explain

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// Querier runs a function on the scheduler's state machine (core.Machine) between two steps of the decision loop.
// core.Loop implements Querier.
type Querier interface {
	Query(ctx context.Context, f func(*core.Machine)) error
}

// Handler serves the records of gangs and queues. GET /gangs lists gangs, GET /gangs/<kind>/<namespace>/<name>
// describes one gang, and GET /queues lists queues. Responses are text, or JSON if the request accepts
// application/json. The handler exposes the workloads of all tenants, so serve it only to cluster administrators.
func Handler(querier Querier, now func() time.Time) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /gangs", func(w http.ResponseWriter, r *http.Request) {
		var records []core.Record
		if !ask(w, r, querier, func(m *core.Machine) { records = m.Records() }) {
			return
		}
		reply(w, r, records, func() error { return List(w, records, now()) })
	})
	mux.HandleFunc("GET /gangs/{kind}/{namespace}/{name...}", func(w http.ResponseWriter, r *http.Request) {
		id := gang.NewID(r.PathValue("kind"), r.PathValue("namespace"), r.PathValue("name"))
		var record core.Record
		var found bool
		if !ask(w, r, querier, func(m *core.Machine) { record, found = m.Record(id) }) {
			return
		}
		if !found {
			http.Error(w, "gang "+string(id)+" not found; GET /gangs lists all gangs", http.StatusNotFound)
			return
		}
		reply(w, r, record, func() error { return Detail(w, record, now()) })
	})
	mux.HandleFunc("GET /queues", func(w http.ResponseWriter, r *http.Request) {
		var records []core.QueueRecord
		if !ask(w, r, querier, func(m *core.Machine) { records = m.QueueRecords() }) {
			return
		}
		reply(w, r, records, func() error { return Queues(w, records) })
	})
	return mux
}

// ask runs f on the scheduler's state machine and reports whether f ran. If f cannot run, for example on a replica that
// is not the leader, ask writes an error response.
func ask(w http.ResponseWriter, r *http.Request, querier Querier, f func(*core.Machine)) bool {
	ctx, cancel := context.WithTimeout(r.Context(), 5*time.Second)
	defer cancel()
	if err := querier.Query(ctx, f); err != nil {
		http.Error(w, "the scheduler is not responding; only the leader replica serves this endpoint", http.StatusServiceUnavailable)
		return false
	}
	return true
}

func reply(w http.ResponseWriter, r *http.Request, value any, text func() error) {
	if strings.Contains(r.Header.Get("Accept"), "application/json") {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(value)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_ = text()
}
