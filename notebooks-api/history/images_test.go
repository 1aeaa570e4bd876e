package history

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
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

func TestAFloodOfAuditRowsDisplacesOnlyItsOwnKind(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		s.MaxAuditRows = 2
		events := []registryapi.ImageAuditEvent{{Project: "quiet", Action: "pull", Status: 200}, {Project: "loud", Action: "push", Status: 201}}
		events = append(events, slices.Repeat([]registryapi.ImageAuditEvent{{Project: "loud", Action: "pull", Status: 200}, {Project: "loud", Action: "push", Status: 403}}, 5)...)
		for i := range events {
			events[i].ID, events[i].Time, events[i].Image = fmt.Sprintf("00000000-0000-4000-8000-%012d", i), time.Unix(int64(i+1), 0), fmt.Sprint(i)
		}
		if err := errors.Join(s.WriteImageEvents(t.Context(), events), s.trimAudit(t.Context())); err != nil {
			t.Fatal(err)
		}
		for project, want := range map[string]string{"quiet": "false 0", "loud": "true 11 10 9 8 1"} {
			kept, err := s.ImageEvents(t.Context(), ImageEventFilter{Project: project, Limit: 20})
			full, fullErr := s.IsAtAuditLimit(t.Context(), project)
			got := fmt.Sprint(full)
			for _, e := range kept {
				got += " " + e.Image
			}
			if got != want {
				t.Errorf("%s: got %s, want %s (%v, %v)", project, got, want, err, fullErr)
			}
		}
	})
}
