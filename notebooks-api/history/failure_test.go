package history

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"muster.sh/muster/internal/dev/postgrestest"
)

// randomText returns text that PostgreSQL cannot compress to fit an index entry.
func randomText(size int) string {
	var text strings.Builder
	for text.Len() < size {
		text.WriteString(rand.Text())
	}
	return text.String()
}

func enqueue(r *Recorder, entries ...Entry) {
	for _, entry := range entries {
		r.Add(func() []Entry { return []Entry{entry} })
	}
}

func count(t *testing.T, s *Store, from string) (n int) {
	t.Helper()
	if err := s.db.QueryRowContext(t.Context(), `SELECT COUNT(*) FROM `+from).Scan(&n); err != nil {
		t.Fatal(err)
	}
	return n
}

func TestBoundedTextIsValidShortAndStable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		value := strings.Repeat(string(rapid.SliceOf(rapid.Byte()).Draw(t, "bytes"))+rapid.String().Draw(t, "text"), rapid.IntRange(0, 200).Draw(t, "times"))
		got := name(value)
		if len(got) > maxName || !utf8.ValidString(got) || strings.Contains(got, "\x00") || name(got) != got {
			t.Fatalf("%q is stored as %q", value, got)
		}
		if name(value+"a") == name(value+"b") {
			t.Fatalf("two names with the prefix %q are stored as one", value)
		}
	})
}

func TestOversizedValuesAreShortened(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s, id, long := open(), uuid.NewString(), "\x00\xff"+randomText(60_000)
		labels := map[string]string{}
		for range 5000 {
			labels[rand.Text()] = rand.Text()
		}
		write(t, s,
			&Change{ID: id, At: began, Caller: long, Operation: long, Job: long, Object: long, Status: 422},
			&Job{ID: id, Kind: long, Namespace: long, Name: long, Queue: long, Submitter: long, State: long, Created: began, Deleted: began, Labels: labels,
				Shown: map[string]any{"message": long, "list": []string{long}, "pods": int64(1<<53 + 1)}},
			&State{Job: id, State: long, Reason: long, Message: long, Since: began},
			&Wait{Job: id, Since: began, Message: long},
			&Log{Job: id, Pod: long, Container: long, Role: long, Location: long, Archived: began},
			&Pod{ID: id, Namespace: long, Queue: long, Submitter: long, CPU: -1, Started: began},
			&Sample{At: began, Figures: long, Deserved: map[string]Amount{long: {}}, Idle: []Idle{{long, long, long, 1}}})
		for _, table := range tables {
			for _, c := range table.columns {
				limit := map[columnType]int{nameColumn: maxName, messageColumn: maxMessage, jsonColumn: 2 * maxLabels}[c.kind]
				if limit > 0 && count(t, s, fmt.Sprintf(`%s WHERE LENGTH(%s) > %d`, table.name, c.name, limit)) > 0 {
					t.Errorf("%s.%s exceeds %d bytes", table.name, c.name, limit)
				}
			}
		}
		gone := must[[]DeletedJob](t)(s.DeletedJobs(t.Context(), &Query{Submitter: long, Limit: 1}))
		var shown struct{ Pods int64 }
		if len(gone) != 1 || json.Unmarshal(gone[0].Shown, &shown) != nil || shown.Pods != 1<<53+1 || len(gone[0].Labels) == 0 {
			t.Errorf("the job is not found by its long submitter, or has lost fields: %d jobs, %+v", len(gone), shown)
		}
	})
}

func TestInvalidEntryDoesNotFailItsBatch(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		r := NewRecorder(s, 0, quiet(t))
		write(t, s, &Pod{ID: uuid.NewString(), Started: began})
		// This constraint stands for any rule of the database that the size limits do not foresee.
		must[sql.Result](t)(s.db.ExecContext(t.Context(), `CREATE UNIQUE INDEX one_wait ON waits (message)`))
		enqueue(r, &Wait{Job: uuid.NewString(), Since: began})
		invalid := []Entry{
			&Wait{Job: uuid.NewString(), Since: began}, &Pod{ID: "not a UUID"}, &Sample{At: began, Figures: math.NaN()},
			&Job{ID: uuid.NewString(), Shown: map[string]int{strings.Repeat("k", maxDocument): 1}},
		}
		for _, entry := range invalid {
			enqueue(r, entry, &Job{ID: uuid.NewString(), Created: began})
		}
		if err := r.drain(t.Context()); err != nil || s.Unavailable() || r.Lag() != 0 {
			t.Fatalf("the recorder is stuck (unreachable: %v): %v", s.Unavailable(), err)
		}
		if jobs, rejected := count(t, s, "jobs"), int(r.rejected.Load()); jobs != len(invalid) || rejected != len(invalid) {
			t.Errorf("%d jobs are stored and %d entries rejected, want %d each", jobs, rejected, len(invalid))
		}
	})
}

func TestAFailedQueryDoesNotAffectOtherReaders(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s, id := open(), uuid.NewString()
		write(t, s, &Job{ID: id, Created: began, Deleted: began})
		for _, spelling := range []string{"urn:uuid:" + id, "{" + id + "}", strings.ToUpper(id)} {
			if must[*DeletedJob](t)(s.DeletedJob(t.Context(), spelling)) == nil {
				t.Errorf("the job is not found as %s", spelling)
			}
			must[[]DeletedJob](t)(s.DeletedJobs(t.Context(), &Query{After: &DeletedJob{ID: spelling}, Limit: 1}))
		}
		must[[]State](t)(s.States(t.Context(), "not a UUID"))
		if _, err := s.names(t.Context(), `SELECT no_such_column FROM jobs`); err == nil || errors.Is(err, ErrUnavailable) || s.Unavailable() {
			t.Errorf("after a failed query the database counts as unreachable: %v", err)
		}
	})
}

func TestCommitStoresTheEntryBeforeItReturns(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		write(t, s, &Pod{ID: uuid.NewString(), Started: began})
		r := NewRecorder(s, 0, quiet(t)) // It never runs, so nothing writes later.
		if err := r.Commit(&Change{ID: uuid.NewString(), At: began, Status: 201}); err != nil || count(t, open(), "changes") != 1 {
			t.Errorf("the row is not stored: %v", err)
		}
		s.unavailable.Store(true)
		if err := r.Commit(&Change{ID: uuid.NewString(), At: began, Status: 201}); err == nil {
			t.Error("Commit reports success for an unreachable database")
		}
		if err := r.drain(t.Context()); err != nil || count(t, s, "changes") != 2 {
			t.Errorf("the queued row is not stored later: %v", err)
		}
	})
}

// smallVolume mounts a file system of 24 MiB. Every user may enter it, because PostgreSQL does not run as root.
func smallVolume(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "muster-volume-") //nolint:usetesting // Other users cannot enter t.TempDir.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Remove(dir) })
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=24m"); err != nil {
		t.Skip("mounting a small volume needs root:", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

func openAt(t *testing.T, database string) *Store {
	t.Helper()
	s := must[*Store](t)(Open(database))
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// fill writes entries until the volume is full.
func fill(t *testing.T, s *Store, entry func() Entry) {
	t.Helper()
	for {
		entries := make([]Entry, 50)
		for i := range entries {
			entries[i] = entry()
		}
		if err := s.Write(t.Context(), entries...); isFull(err) {
			return
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func TestAFullSQLiteVolumeRecoversByItself(t *testing.T) {
	now := time.Now()
	change := func(at time.Time, status int) func() Entry {
		return func() Entry {
			return &Change{ID: uuid.NewString(), At: at, Caller: randomText(maxName), Job: randomText(maxName), Status: status}
		}
	}
	pull := func() Entry {
		return &Change{ID: uuid.NewString(), At: now, Caller: randomText(maxName), Job: randomText(maxName), Operation: "registry/pull", Status: 200}
	}
	for cause, filler := range map[string]func() Entry{
		"expired rows": change(now.Add(-48*time.Hour), 200), "refused requests": change(now, 422), "image pulls": pull,
	} {
		t.Run(cause, func(t *testing.T) {
			s := openAt(t, filepath.Join(smallVolume(t), "history.db"))
			write(t, s, change(now.Add(-time.Hour), 201)())
			fill(t, s, filler)
			r := NewRecorder(s, 24*time.Hour, quiet(t))
			enqueue(r, &Pod{ID: uuid.NewString(), Started: now})
			if err := r.tick(t.Context(), now, false); !isFull(err) || s.Unavailable() {
				t.Fatalf("want a full but reachable database (unreachable: %v): %v", s.Unavailable(), err)
			}
			if err := r.tick(t.Context(), now.Add(writeInterval), false); err != nil {
				t.Fatal(err)
			}
			if pods, kept := count(t, s, "pods"), count(t, s, "changes WHERE status = 201"); pods != 1 || kept != 1 {
				t.Errorf("%d pods and %d recent accepted changes are stored, want 1 each", pods, kept)
			}
		})
	}
}

func TestWritesResumeWhenSpaceIsFreed(t *testing.T) {
	for database, locate := range map[string]func(t *testing.T, volume string) string{
		"SQLite":     func(_ *testing.T, volume string) string { return filepath.Join(volume, "history.db") },
		"PostgreSQL": postgresOn,
	} {
		t.Run(database, func(t *testing.T) {
			volume := smallVolume(t)
			s, job := openAt(t, locate(t, volume)), uuid.NewString()
			write(t, s, &State{Job: job, Since: began})
			other := filepath.Join(volume, "other data")
			if err := os.WriteFile(other, make([]byte, 24<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
				t.Fatalf("the volume is not full: %v", err)
			}
			r := NewRecorder(s, 0, quiet(t))
			const states = 100
			for version := range int64(states) {
				enqueue(r, &State{Job: job, Version: version + 1, Since: began, Message: randomText(1000)})
			}
			if err := r.tick(t.Context(), time.Now(), false); !isFull(err) {
				t.Fatalf("want a full volume: %v", err)
			}
			if stored := must[[]State](t)(s.States(t.Context(), job)); len(stored) != 1 {
				t.Errorf("%d states are readable on the full volume, want 1", len(stored))
			}
			if err := errors.Join(os.Remove(other), r.tick(t.Context(), time.Now(), false)); err != nil {
				t.Fatal(err)
			}
			if stored := count(t, s, "states"); stored != states+1 {
				t.Errorf("%d states are stored, want %d", stored, states+1)
			}
		})
	}
}

// postgresOn returns a database whose new tables are stored on the volume.
func postgresOn(t *testing.T, volume string) string {
	t.Helper()
	dsn := postgrestest.Shared(t).Database(t)
	admin := openAt(t, dsn)
	var data string
	var owner unix.Stat_t
	if err := admin.db.QueryRowContext(t.Context(), `SHOW data_directory`).Scan(&data); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(unix.Stat(data, &owner), os.Chown(volume, int(owner.Uid), int(owner.Gid))); err != nil {
		t.Fatal(err)
	}
	must[sql.Result](t)(admin.db.ExecContext(t.Context(), `CREATE TABLESPACE small LOCATION '`+volume+`'`))
	t.Cleanup(func() { // The shared server would fail its next checkpoint without the volume.
		for _, statement := range []string{`DROP SCHEMA public CASCADE`, `DROP TABLESPACE small`} {
			must[sql.Result](t)(admin.db.ExecContext(context.WithoutCancel(t.Context()), statement))
		}
	})
	return dsn + "&default_tablespace=small"
}
