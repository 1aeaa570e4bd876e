package export

import (
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/metricstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

func TestTheNewestCheckpointIsRead(t *testing.T) {
	slowtest.Skip(t)
	server, err := metricstore.StartStore(t.Context(), t.TempDir(), "-search.latencyOffset=30s", "-search.disableCache=false") // the defaults
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	if err := server.Insert(t.Context(), strings.NewReader(workloadmetrics.CheckpointSeries+`{kind="job"} 42`+"\n")); err != nil {
		t.Fatal(err)
	}
	store, err := workloadmetrics.NewStore(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := readCheckpoints(t.Context(), store); err != nil || len(got) != 1 || got[0].Values[0].Value != 42 {
		t.Errorf("got the checkpoints %v (%v), want 42", got, err)
	}
}
