package localcluster

import (
	"testing"
	"time"
)

func TestAnEarlierRegistrationDoesNotCount(t *testing.T) {
	log := []byte(`time=2030-01-01T01:30:00.123Z level=INFO registered=gpu.nvidia.com
time=2030-01-01T02:30:00.123Z level=INFO registered=vf.muster.sh
`)
	for hour, want := range map[int]bool{1: true, 2: false} {
		if got := registeredSince(log, time.Date(2030, 1, 1, hour, 0, 0, 0, time.UTC)); got != want {
			t.Errorf("since hour %d: got %t, want %t", hour, got, want)
		}
	}
}
