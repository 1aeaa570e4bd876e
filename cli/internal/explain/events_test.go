package explain

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestNormalEventsDoNotHideWarnings(t *testing.T) {
	for _, warnings := range []int{1, 2 * maxEvents} {
		events := make([]corev1.Event, 3*maxEvents)
		for i := range warnings {
			events[i].Type = corev1.EventTypeWarning
		}
		if got := limitEvents(events); len(got) != maxEvents || got[0].Type != corev1.EventTypeWarning || got[maxEvents-1].Type != "" {
			t.Errorf("with %d warnings: got %v", warnings, got)
		}
	}
}
