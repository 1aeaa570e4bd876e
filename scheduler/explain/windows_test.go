package explain_test

import (
	"testing"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/scheduler/core"
)

func TestTheFatesHaveTheValuesOfTheAPI(t *testing.T) {
	for fate, want := range map[core.Fate]string{
		core.EndsInTime: v1.FateEnds, core.Shrinks: v1.FateShrinks, core.IsEvicted: v1.FateEvicted, core.Stays: v1.FateStays,
	} {
		if string(fate) != want {
			t.Errorf("got %s, want %s", fate, want)
		}
	}
}
