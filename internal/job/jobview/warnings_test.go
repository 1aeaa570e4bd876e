package jobview

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestOnlyAFirstFailedMountIsCalledTemporary(t *testing.T) {
	for count, isTemporary := range map[int32]bool{1: true, 2: false} {
		w := warningOf(&corev1.Event{Reason: "FailedMount", Count: count, Message: "cannot read the claim"})
		if strings.Contains(w.Message, "first attempt") != isTemporary {
			t.Errorf("after %d attempts, got %q", count, w.Message)
		}
	}
}
