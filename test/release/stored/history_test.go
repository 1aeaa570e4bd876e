package stored

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"muster.sh/muster/notebooks-api/history"
)

// Each history.db.zst is an SQLite file that muster-api wrote at that commit. It has one job that ran and was cancelled
// and deleted, and one job that kept running.
func TestTheHistoryOfAnEarlierVersionIsRead(t *testing.T) {
	files, err := filepath.Glob("testdata/*/history.db.zst")
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no files: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(filepath.Dir(file)), func(t *testing.T) { isRead(t, file) })
	}
}

// unpackDatabase returns the path of a decompressed copy of an SQLite file.
func unpackDatabase(t *testing.T, file string) string {
	t.Helper()
	packed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	reader, err := zstd.NewReader(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	text, err := reader.DecodeAll(packed, nil)
	if err != nil {
		t.Fatal(err)
	}
	database := filepath.Join(t.TempDir(), "history.db")
	if err := os.WriteFile(database, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return database
}

func isRead(t *testing.T, file string) {
	store, err := history.Open(unpackDatabase(t, file))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	gone, err := store.DeletedJobs(t.Context(), &history.Query{Namespace: "default", Name: "hello", Limit: 2})
	if err != nil || len(gone) != 1 {
		t.Fatalf("deleted jobs = %v: %v", gone, err)
	}
	states, err := store.States(t.Context(), gone[0].ID)
	if err != nil || len(states) < 2 || states[len(states)-1].State != "Cancelled" {
		t.Errorf("states = %v: %v", states, err)
	}
	changes, err := store.Changes(t.Context(), gone[0].ID)
	if err != nil || len(changes) != 3 || changes[0].Operation != "submit-job" {
		t.Errorf("changes = %v: %v", changes, err)
	}
	used, err := store.Usage(t.Context(), &history.UsageQuery{By: history.ByNamespace, Namespace: "default", Periods: []history.Period{{Since: time.Unix(0, 0), Until: time.Now()}}})
	if err != nil || len(used) != 1 || used[0].Pods != 2 || used[0].CPU <= 0 || used[0].LentCPU != 0 {
		t.Errorf("usage = %v: %v", used, err)
	}
	lent := &history.Pod{ID: gone[0].ID, Namespace: "default", LentCPU: 1500, Started: time.Now()}
	if err := store.Write(t.Context(), &states[0], lent); err != nil {
		t.Errorf("write to the migrated history: %v", err)
	}
}
