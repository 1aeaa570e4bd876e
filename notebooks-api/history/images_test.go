package history

import (
	"net/http"
	"testing"
	"time"

	"muster.sh/muster/internal/registryapi"
)

func TestImageEventsArePagedAndExpire(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s, at := open(), time.UnixMilli(1_000_000).UTC()
		older := registryapi.ImageAuditEvent{ID: "00000000-0000-4000-8000-00000000000a", Time: at, User: "ann", Action: registryapi.Push,
			Project: "team", Image: "trainer:v2", Status: http.StatusForbidden}
		newer, timeless := older, older
		newer.ID = "00000000-0000-4000-8000-00000000000b"
		timeless.ID, timeless.Time = "00000000-0000-4000-8000-00000000000c", time.Time{}
		if err := s.WriteImageEvents(t.Context(), []registryapi.ImageAuditEvent{older, newer, older, timeless}); err != nil {
			t.Fatal(err)
		}
		got, err := s.ImageEvents(t.Context(), ImageEventFilter{Project: "team", User: "ann", Image: "train", Before: at, BeforeID: newer.ID, Limit: 5})
		if err != nil || len(got) != 1 || got[0] != older {
			t.Errorf("got %+v (%v), want %+v", got, err, older)
		}
		if err := s.deleteExpired(t.Context(), time.Now().Add(time.Hour)); err != nil {
			t.Fatal(err)
		}
		if got, err := s.ImageEvents(t.Context(), ImageEventFilter{Project: "team", Limit: 5}); err != nil || len(got) > 0 {
			t.Errorf("got %+v (%v) after all events expired", got, err)
		}
	})
}
