package gpuhours

import (
	"testing"
	"time"
)

func TestHoursCountOnlyInTheirMonth(t *testing.T) {
	data := map[string]string{Key: `{"since":"2030-01-01T00:00:00Z","byQueue":{"nlp":2.5}}`}
	for now, want := range map[string]float64{"2030-01-31T23:59:59Z": 2.5, "2030-02-01T00:30:00+01:00": 2.5, "2030-02-01T00:00:00Z": 0} {
		at, _ := time.Parse(time.RFC3339, now)
		if hours, err := Read(data, at); err != nil || hours["nlp"] != want {
			t.Errorf("%s: got %v, %v", now, hours, err)
		}
	}
	if hours, err := Read(nil, time.Now()); err != nil || len(hours) > 0 {
		t.Errorf("before the first write: got %v, %v", hours, err)
	}
}
