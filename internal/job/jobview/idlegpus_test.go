package jobview

import (
	"strings"
	"testing"
	"time"
)

func TestAWarningAboutIdleGPUsReportsADelayAndExpires(t *testing.T) {
	deadline := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	warning := IdleGPUs{Message: "warning", Deadline: deadline, Until: deadline.Add(time.Hour)}
	for after, want := range map[time.Duration]string{0: "warning", 2 * time.Minute: "warning. That is delayed", time.Hour: ""} {
		if got, _, _ := strings.Cut(warning.MessageFor(PhaseRunning, deadline.Add(after)), ","); got != want {
			t.Errorf("%s after the deadline: got %q, want %q", after, got, want)
		}
	}
}
