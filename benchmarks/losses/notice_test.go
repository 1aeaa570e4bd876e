package losses

import (
	"testing"
	"time"

	"muster.sh/muster/internal/dev/slowtest"
)

func TestWorkIsRepeatedOnlyIfTheNoticeIsTooShort(t *testing.T) {
	slowtest.Skip(t)
	if o := (checkpointing{notice: noticePeriod}).simulate(1); o.Evicted == 0 || o.Lost != 0 || o.NoticeSaves == 0 {
		t.Errorf("with a long notice, got %+v, want only the cost of checkpoints", o)
	}
	if o := (checkpointing{notice: 10 * time.Second}).simulate(1); o.Lost == 0 {
		t.Errorf("with a short notice, got %+v, want repeated work", o)
	}
}
