package windows

import (
	"strings"
	"testing"
	"time"
)

func TestTheStartIsATimeOrADelay(t *testing.T) {
	now := time.Date(2030, 1, 30, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"now": "2030-01-30T12:00:00Z", "1d 2h": "2030-01-31T14:00:00Z", "2030-01-31 08:00": "2030-01-31T07:00:00Z",
		"2030-01-31T08:00:00-05:00": "2030-01-31T13:00:00Z", "2030-07-01": "2030-06-30T22:00:00Z",
		"2029-01-31 08:00": "has passed", "08:00": "invalid --start", "1M": "invalid --start", "tomorrow": "invalid --start",
	} {
		at, err := parseStart(text, "Europe/Paris", now)
		got := at.UTC().Format(time.RFC3339)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
