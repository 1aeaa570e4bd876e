package images_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/images"
	"muster.sh/muster/notebooks-api/problem"
)

const recordEvents, listEvents = "POST /v1/images/audit", "GET /v1/images/audit?namespace="

type events = []registryapi.ImageAuditEvent

// newEvents returns pulls in the project team, newest first. Three events share each time.
func newEvents(count int) events {
	all := make(events, count)
	for i := range all {
		n := count - i
		all[i] = registryapi.ImageAuditEvent{
			ID: fmt.Sprintf("00000000-0000-4000-8000-%012d", n), Time: time.UnixMilli(1_800_000_000_000 + int64(n/3)).UTC(),
			User: ann, Action: registryapi.Pull, Project: "team", Image: "trainer:v2", Status: http.StatusOK,
		}
	}
	return all
}

func (f *fixture) record(batch events, want int) {
	f.Helper()
	f.send(registry, recordEvents, registryapi.ImageAuditLog{Items: batch}, want)
}

func (f *fixture) requireEvents(user, query string, want events) {
	f.Helper()
	got := decode[registryapi.ImageAuditLog](f.T, f.send(user, listEvents+query, nil, http.StatusOK)).Items
	if got == nil || !slices.Equal(got, want) {
		f.Fatalf("%s: got %+v, want %+v", query, got, want)
	}
}

func TestEventsAreStoredOnceAndFiltered(t *testing.T) {
	f, all := newFixture(t, http.NotFound, openStore(t)), newEvents(5)
	all[1].User, all[1].Action, all[1].Status = "bob", registryapi.Push, http.StatusForbidden
	all[2].Image = "tools/lint:v1"
	all[3].Project, all[4].Project = "other", "docker.io"
	f.record(all[1:], http.StatusNoContent)
	f.record(all, http.StatusNoContent)
	f.requireEvents(ann, "team", all[:3])
	f.requireEvents(ann, "team&user=bob", all[1:2])
	f.requireEvents(ann, "team&image=lint", all[2:3])
	f.requireEvents(ann, "team&image=%25", nil)
	f.requireEvents(admin, "docker.io", all[4:])
	if len(f.changes) > 0 {
		t.Errorf("accepted batches added the audit rows %+v", f.changes)
	}
}

func TestPagesLoseNoEventsThatShareATime(t *testing.T) {
	f, all := newFixture(t, http.NotFound, openStore(t)), newEvents(500)
	f.record(all, http.StatusNoContent)
	query := "team"
	for page := range slices.Chunk(all, 100) {
		f.requireEvents(ann, query, page)
		query = "team&before=" + page[99].Time.Format(time.RFC3339Nano) + "&beforeId=" + page[99].ID
	}
	f.requireEvents(ann, query, nil)
	f.requireEvents(ann, "team&limit=500&before="+all[0].Time.Format(time.RFC3339Nano), all[3:])
	f.send(ann, listEvents+"team&limit=501", nil, http.StatusUnprocessableEntity)
}

func TestLargestBatchIsAccepted(t *testing.T) {
	f, all := newFixture(t, http.NotFound, openStore(t)), newEvents(500)
	for i := range all {
		all[i].User, all[i].Image, all[i].Project = strings.Repeat("u", 1024), strings.Repeat("i", 1024), strings.Repeat("p", 253)
	}
	f.record(all, http.StatusNoContent)
	f.record(newEvents(501), http.StatusUnprocessableEntity)
}

func TestAuditLogNeedsPermissions(t *testing.T) {
	f := newFixture(t, http.NotFound, openStore(t))
	f.send(ann, recordEvents, registryapi.ImageAuditLog{Items: newEvents(1)}, http.StatusForbidden)
	if len(f.changes) != 1 {
		t.Errorf("a refused batch added %d audit rows, want 1", len(f.changes))
	}
	f.send(ann, listEvents+"other", nil, http.StatusForbidden)
	f.send(ann, listEvents+"docker.io", nil, http.StatusForbidden)
	f.send(registry, listEvents+"team", nil, http.StatusForbidden)
	f.requireEvents(admin, "team", nil)
}

// The audit row of a refused request has the ID from the request's path, which the caller chooses.
func TestRefusedRequestsAreNotImageEvents(t *testing.T) {
	store, event := openStore(t), newEvents(1)[0]
	refused := &history.Change{ID: event.ID, At: event.Time, Operation: "delete-job", Job: "images/team", Status: http.StatusNotFound}
	if err := store.Write(t.Context(), refused); err != nil {
		t.Fatal(err)
	}
	newFixture(t, http.NotFound, store).requireEvents(ann, "team", nil)
}

func TestEventsThatCannotBeStoredAreRefused(t *testing.T) {
	store := openStore(t)
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	f := newFixture(t, http.NotFound, store)
	f.record(newEvents(1), http.StatusServiceUnavailable)
	f.send(ann, listEvents+"team", nil, http.StatusServiceUnavailable)

	f = newFixture(t, http.NotFound, nil)
	f.record(newEvents(1), http.StatusServiceUnavailable)
	if p := decode[problem.Problem](t, f.send(ann, listEvents+"team", nil, http.StatusBadRequest)); p.Code != images.CodeNoDatabase {
		t.Errorf("got %+v", p)
	}
}
