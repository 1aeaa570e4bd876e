package output

import (
	"strings"
	"testing"
	"time"

	explainv1 "muster.sh/muster/api/explain/v1"
)

func TestAnImminentStartDoesNotLookLikeThePast(t *testing.T) {
	for in, isImminent := range map[time.Duration]bool{-time.Hour: true, 20 * time.Second: true, time.Hour: false} {
		at := time.Now().Add(in)
		if got := LikelyStart(&explainv1.Likely{At: at, Earliest: at, Latest: at}); strings.HasPrefix(got, "soon (") != isImminent {
			t.Errorf("in %s: got %q", in, got)
		}
	}
}
