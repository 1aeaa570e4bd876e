package audit

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"muster.sh/muster/internal/registryapi"
)

func TestEventsSurviveAnOutageAndAShutdown(t *testing.T) {
	ctx, shutDown := context.WithCancel(t.Context())
	defer shutDown()
	failures, users := 3, make(chan string, 1000)
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var batch registryapi.ImageAuditLog
		if failures--; json.NewDecoder(r.Body).Decode(&batch) != nil || failures >= 0 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		for _, e := range batch.Items {
			users <- e.User
		}
		shutDown()
	}))
	defer api.Close()
	log := New(slog.New(slog.DiscardHandler), api.URL, api.Client())
	log.retryDelay = 0
	const events = 2*maxBatch + 1
	for i := range events {
		log.Record(registryapi.ImageAuditEvent{User: strconv.Itoa(i)})
	}
	if log.Run(ctx); len(users) != events {
		t.Fatalf("got %d of %d events", len(users), events)
	}
	for i := range events {
		if got := <-users; got != strconv.Itoa(i) {
			t.Fatalf("event %d has the user %s", i, got)
		}
	}
}
