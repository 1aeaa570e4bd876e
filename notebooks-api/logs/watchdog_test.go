package logs

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"muster.sh/muster/internal/job/joblog"
)

// slowStore takes 40 seconds for a query, and does not respond at all before the time thaws.
type slowStore struct{ thaws time.Time }

func (s slowStore) RoundTrip(r *http.Request) (*http.Response, error) {
	delay := max(0, time.Until(s.thaws))
	if r.Method == http.MethodPost {
		delay += 40 * time.Second
	}
	select {
	case <-r.Context().Done():
		return nil, r.Context().Err()
	case <-time.After(delay):
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	}
}

func TestAFrozenStoreFailsQuicklyAndASlowQuerySucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // The clock is simulated.
		store, err := NewStore("http://store.invalid")
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		store.client.Transport = slowStore{thaws: start.Add(time.Minute)}
		q := joblog.Search{Since: time.Unix(1, 0), Until: start}
		for range 5 {
			if _, err := store.Newest(t.Context(), q); err == nil || time.Since(start) > 10*time.Second {
				t.Errorf("frozen: got %v after %s", err, time.Since(start))
			}
		}
		time.Sleep(time.Minute)
		if _, err := store.Newest(t.Context(), q); err != nil {
			t.Errorf("after the store has recovered: %v", err)
		}
	})
}
