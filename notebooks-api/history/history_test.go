package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"pgregory.net/rapid"

	"muster.sh/muster/internal/dev/postgrestest"
)

func TestMain(m *testing.M) { postgrestest.Main(m) }

// onBoth runs a test on SQLite and on PostgreSQL. Each call of open connects to the same, initially empty database, as
// several servers would.
func onBoth(t *testing.T, test func(t *testing.T, open func() *Store)) {
	t.Helper()
	run := func(database func(t *testing.T) string) func(*testing.T) {
		return func(t *testing.T) {
			dsn := database(t)
			test(t, func() *Store {
				s, err := Open(dsn)
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() {
					if err := s.Close(); err != nil {
						t.Error(err)
					}
				})
				return s
			})
		}
	}
	t.Run("SQLite", run(func(t *testing.T) string { return filepath.Join(t.TempDir(), "a folder?%41", "history.db") }))
	t.Run("PostgreSQL", run(func(t *testing.T) string { return postgrestest.Shared(t).Database(t) }))
}

// tester is a test, or one run of a property test.
type tester interface {
	Helper()
	Fatal(args ...any)
	Context() context.Context
}

func write(t tester, s *Store, entries ...Entry) {
	t.Helper()
	if err := s.Write(t.Context(), entries...); err != nil {
		t.Fatal(err)
	}
}

func must[T any](t tester) func(T, error) T {
	return func(value T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

var began = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func at(seconds int) time.Time { return began.Add(time.Duration(seconds) * time.Second) }

// Several servers observe the same job at different times, and write their records in any order, possibly twice. The
// final result must not depend on the order.
func TestTheOrderOfWritersDoesNotMatter(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		stores := []*Store{open(), open()}
		rapid.Check(t, func(t *rapid.T) {
			dump := func(id string) string {
				states := must[[]State](t)(stores[0].States(t.Context(), id))
				gone := must[*DeletedJob](t)(stores[1].DeletedJob(t.Context(), id))
				pods := must[[]Usage](t)(stores[0].Usage(t.Context(), &UsageQuery{By: ByQueue, Periods: []Period{{began, at(100)}}, Namespace: id}))
				text := must[[]byte](t)(json.Marshal([]any{states, gone, pods}))
				return strings.ReplaceAll(string(text), id, "ID")
			}
			// Each server sees the versions in order but may miss some, which is equivalent to seeing them late.
			versions := rapid.IntRange(1, 4).Draw(t, "versions")
			var seen []func(id string) Entry
			for version := range versions {
				state := rapid.SampledFrom([]string{"Queued", "Running", "Failed"}).Draw(t, "state")
				for range 2 {
					when := at(10*version + rapid.IntRange(0, 9).Draw(t, "delay"))
					seen = append(seen, func(id string) Entry {
						return &State{Job: id, Version: int64(version), Since: when, State: state}
					}, func(id string) Entry {
						return &Job{ID: id, Kind: "Job", Namespace: "a", Name: "x", State: state, Version: int64(version), Created: began, Shown: version}
					})
				}
			}
			end := at(rapid.IntRange(50, 90).Draw(t, "end"))
			seen = append(seen, func(id string) Entry {
				return &Job{ID: id, Kind: "Job", Namespace: "a", Name: "x", Version: int64(versions), Created: began, Deleted: end, Shown: versions}
			}, func(id string) Entry {
				return &Pod{ID: id, Namespace: id, CPU: 1000, Started: at(3)}
			}, func(id string) Entry {
				return &Pod{ID: id, Namespace: id, Queue: "q", CPU: 1000, Started: at(3), Ended: end}
			}, func(id string) Entry {
				return &Pod{ID: id, Namespace: id, CPU: 1000, Started: at(3), Ended: end.Add(time.Second)}
			})
			var first string
			for range 2 {
				id := uuid.NewString()
				order := rapid.Permutation(append(slices.Clone(seen), rapid.SliceOf(rapid.SampledFrom(seen)).Draw(t, "again")...)).Draw(t, "order")
				turn := 0
				for some := range slices.Chunk(order, rapid.IntRange(1, 20).Draw(t, "at once")) {
					var entries []Entry
					for _, entry := range some {
						entries = append(entries, entry(id))
					}
					write(t, stores[turn%2], entries...)
					turn++
				}
				now := dump(id)
				if first == "" {
					first = now
				}
				if now != first {
					t.Fatalf("in another order it is\n%s\nand not\n%s", now, first)
				}
			}
		})
	})
}

func TestDeletedJobsArePaginated(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		var all []*Job
		for i := range 60 {
			j := &Job{
				ID: uuid.NewString(), Kind: []string{"Job", "TFJob"}[i%2], Namespace: []string{"a", "b", "c"}[i%3], Name: fmt.Sprint("n", i%5), Queue: "q", Submitter: "ann",
				State: []string{"Failed", "Succeeded"}[i%2], Version: 1, Created: at(i / 7), Labels: map[string]string{"i": fmt.Sprint(i)}, Shown: i,
			}
			if i%10 != 0 { // These jobs still exist.
				j.Deleted = at(100)
				all = append(all, j)
			}
			write(t, s, j)
		}
		for name, c := range map[string]struct {
			query Query
			has   func(*Job) bool
		}{
			"all":     {Query{}, func(*Job) bool { return true }},
			"a name":  {Query{Namespace: "a", Name: "n3", Queue: "q", Submitter: "ann"}, func(j *Job) bool { return j.Namespace == "a" && j.Name == "n3" }},
			"a state": {Query{States: []string{"Failed", "Cancelled"}}, func(j *Job) bool { return j.State == "Failed" }},
			"a time":  {Query{Since: at(2), Before: at(5)}, func(j *Job) bool { return !j.Created.Before(at(2)) && j.Created.Before(at(5)) }},
			"permitted scopes": {Query{In: []Scope{{"Job", "a"}, {"TFJob", "b"}}}, func(j *Job) bool {
				return j.Kind == "Job" && j.Namespace == "a" || j.Kind == "TFJob" && j.Namespace == "b"
			}},
			"no permitted scopes": {Query{In: []Scope{}}, func(*Job) bool { return false }},
			"SQL injection":       {Query{Kind: "'; DROP TABLE jobs; --"}, func(*Job) bool { return false }},
		} {
			var want, got []string
			for _, j := range all {
				if c.has(j) {
					want = append(want, j.ID)
				}
			}
			for c.query.Limit = 7; ; {
				page := must[[]DeletedJob](t)(s.DeletedJobs(t.Context(), &c.query))
				for i := range page {
					if last := c.query.After; last != nil && page[i].Created.After(last.Created) {
						t.Errorf("%s: %s comes after an older job", name, page[i].ID)
					}
					got = append(got, page[i].ID)
				}
				if len(page) < c.query.Limit {
					break
				}
				c.query.After = &page[len(page)-1]
			}
			slices.Sort(want)
			slices.Sort(got)
			if !slices.Equal(want, got) {
				t.Errorf("%s: got %d jobs, want %d", name, len(got), len(want))
			}
		}
		if names := must[[]string](t)(s.Namespaces(t.Context())); !slices.Equal(names, []string{"a", "b", "c"}) {
			t.Errorf("the namespaces are %v", names)
		}
	})
}

// The usage in a period equals the sum of the usage in its parts. The expected value is a plain sum over all pods.
func TestUsageIsRequestsTimesDuration(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		rapid.Check(t, func(t *rapid.T) {
			here := uuid.NewString() // Each run uses its own namespace.
			const days, seconds = 4, 4 * 86400
			var pods []*Pod
			for range rapid.IntRange(0, 8).Draw(t, "pods") {
				p := &Pod{
					ID: uuid.NewString(), Namespace: here, Queue: rapid.SampledFrom([]string{"", "q", "r"}).Draw(t, "queue"), CPU: rapid.Int64Range(0, 1<<20).Draw(t, "cpu"),
					Memory: rapid.Int64Range(0, 1<<45).Draw(t, "memory"), GPU: float64(rapid.IntRange(0, 40).Draw(t, "gpu")) / 5, Started: at(rapid.IntRange(-seconds, 2*seconds).Draw(t, "start")),
				}
				if rapid.Bool().Draw(t, "ended") {
					p.Ended = p.Started.Add(time.Duration(rapid.IntRange(0, seconds).Draw(t, "for")) * time.Second)
				}
				pods = append(pods, p)
				write(t, s, p)
			}
			periods := []Period{{Since: at(rapid.IntRange(0, 86399).Draw(t, "since"))}}
			for d := 1; d < days; d++ {
				if midnight := at(d * 86400); rapid.Bool().Draw(t, "divide") {
					periods[len(periods)-1].Until = midnight
					periods = append(periods, Period{Since: midnight})
				}
			}
			periods[len(periods)-1].Until = at(seconds - rapid.IntRange(0, 86399).Draw(t, "until"))
			got := map[string]Usage{}
			for _, u := range must[[]Usage](t)(s.Usage(t.Context(), &UsageQuery{By: ByQueue, Periods: periods, In: []string{here, "other"}})) {
				got[fmt.Sprint(u.Period, u.Name)] = u
			}
			want := map[string]Usage{}
			for i, period := range periods {
				for _, p := range pods {
					from, to := p.Started, period.Until
					if from.Before(period.Since) {
						from = period.Since
					}
					if !p.Ended.IsZero() && p.Ended.Before(to) {
						to = p.Ended
					}
					if !from.Before(to) {
						continue
					}
					hours, expected := to.Sub(from).Hours(), want[fmt.Sprint(i, p.Queue)]
					expected.Pods++
					expected.CPU += float64(p.CPU) / 1000 * hours
					expected.Memory += float64(p.Memory) * hours
					expected.GPU += p.GPU * hours
					want[fmt.Sprint(i, p.Queue)] = expected
				}
			}
			near := func(a, b, scale float64) bool { return math.Abs(a-b) <= 1e-9*scale }
			if len(got) != len(want) {
				t.Fatalf("got %v, want %v", got, want)
			}
			for name, expected := range want {
				if u := got[name]; expected.Pods != u.Pods || !near(expected.CPU, u.CPU, 1<<20) || !near(expected.Memory, u.Memory, 1<<50) || !near(expected.GPU, u.GPU, 1000) {
					t.Fatalf("%s has used %+v, not %+v", name, u, expected)
				}
			}
		})
	})
}

func TestArbitraryTenantTextIsStored(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s, id := open(), uuid.NewString()
		const text = "a\x00b\xff'); DROP TABLE jobs; --"
		write(t, s,
			&Job{ID: id, Kind: text, Namespace: text, Name: text, Queue: text, Submitter: text, State: text, Created: began, Deleted: began, Labels: map[string]string{text: text}, Shown: text},
			&State{Job: id, State: text, Reason: text, Message: text, Since: began},
			&Change{ID: uuid.NewString(), At: began, Caller: text, Operation: text, Job: id, Object: text, Status: 200},
			&Change{ID: uuid.NewString(), At: began, Job: id, Status: 403},
			&Log{Job: id, Pod: text, Container: text, Role: text, Location: text, Archived: began},
			&Pod{ID: id, Namespace: text, Queue: text, Submitter: text, Started: began})
		states, changes := must[[]State](t)(s.States(t.Context(), id)), must[[]Change](t)(s.Changes(t.Context(), id))
		logs := must[[]Log](t)(s.Logs(t.Context(), id))
		const want = "ab\uFFFD'); DROP TABLE jobs; --"
		if len(states) != 1 || states[0].Message != want || len(changes) != 1 || changes[0].Caller != want || len(logs) != 1 || logs[0].Location != want {
			t.Errorf("got %+v, %+v and %+v", states, changes, logs)
		}
		for _, nothing := range []string{"", text, strings.Repeat("x", 100), uuid.NewString()} {
			if job := must[*DeletedJob](t)(s.DeletedJob(t.Context(), nothing)); job != nil {
				t.Errorf("%q is %+v", nothing, job)
			}
		}
	})
}

func TestOnlyExpiredRowsAreDeleted(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		entries := func(created, over time.Time) (ids []string, entries []Entry) {
			id := uuid.NewString()
			return []string{id}, []Entry{
				&Job{ID: id, Created: created, Deleted: over}, &State{Job: id, Since: created}, &Log{Job: id, Archived: created},
				&Pod{ID: id, Namespace: id, CPU: 1, Started: created, Ended: over}, &Change{ID: id, Job: id, At: created},
			}
		}
		left := func(id string) int {
			all := len(must[[]State](t)(s.States(t.Context(), id))) + len(must[[]Log](t)(s.Logs(t.Context(), id)))
			return all + len(must[[]Usage](t)(s.Usage(t.Context(), &UsageQuery{By: ByUser, Namespace: id, Periods: []Period{{began, at(100)}}})))
		}
		old, first := entries(at(1), at(2))
		long, second := entries(at(1), at(50))
		runs, third := entries(at(1), time.Time{})
		write(t, s, slices.Concat(first, second, third)...)
		if err := s.deleteExpired(t.Context(), at(10)); err != nil {
			t.Fatal(err)
		}
		if n := left(old[0]); n != 0 {
			t.Errorf("%d expired rows remain", n)
		}
		if a, b := left(long[0]), left(runs[0]); a != 3 || b != 3 {
			t.Errorf("%d recently deleted rows and %d live rows remain", a, b)
		}
	})
}

func quiet(t *testing.T) *slog.Logger { return slog.New(slog.NewTextHandler(t.Output(), nil)) }

// eventually waits until a condition holds.
func eventually(t *testing.T, name string, holds func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for !holds() {
		select {
		case <-ctx.Done():
			t.Fatalf("timed out waiting until %s", name)
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// The server keeps running during a database outage, and writes all records afterward.
func TestNothingIsLostDuringDatabaseOutage(t *testing.T) {
	machine := postgrestest.Shared(t)
	s, err := Open(machine.Database(t))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	r := NewRecorder(s, 0, quiet(t))
	ctx, end := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx, func() bool { return true }) })
	id := uuid.NewString()
	states := 0
	add := func() {
		states++
		state := &State{Job: id, Version: int64(states), State: fmt.Sprint(states), Since: began}
		r.Add(func() []Entry { return []Entry{state} })
	}
	add()
	r.Flush(ctx, time.Minute)
	if all := must[[]State](t)(s.States(ctx, id)); len(all) != 1 {
		t.Fatalf("got %v", all)
	}
	machine.Stop()
	add()
	eventually(t, "the outage is detected", s.Unavailable)
	if _, err := s.States(ctx, id); !errors.Is(err, ErrUnavailable) {
		t.Errorf("a read returns %v", err)
	}
	add()
	if r.Lag() == 0 {
		t.Error("no entries are pending")
	}
	if err := machine.Resume(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the database is available again", func() bool { return !s.Unavailable() && r.Lag() == 0 })
	if all := must[[]State](t)(s.States(ctx, id)); len(all) != states {
		t.Errorf("got %v, want %d", all, states)
	}
	add()
	end()
	running.Wait()
	if all := must[[]State](t)(s.States(t.Context(), id)); len(all) != states {
		t.Errorf("after shutdown: got %v, want %d", all, states)
	}
}

// A starting server ends the jobs and pods that were deleted while no server was running.
func TestMissedDeletionsAreRecorded(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		now := time.Now()
		live, gone := uuid.NewString(), uuid.NewString()
		for _, id := range []string{live, gone} {
			write(t, s, &Job{ID: id, State: "Running", Created: now.Add(-3 * time.Hour), Shown: 1}, &Pod{ID: id, Namespace: id, CPU: 1000, Started: now.Add(-3 * time.Hour)})
		}
		if err := s.setWatermark(t.Context(), now.Add(-time.Hour)); err != nil { // The time at which the previous server stopped.
			t.Fatal(err)
		}
		r := NewRecorder(s, 0, quiet(t))
		all := func() []TrackedObject { return []TrackedObject{{ID: live}} }
		r.Follow(all, all)
		if err := r.runPeriodicTasks(t.Context(), now, true); err != nil {
			t.Fatal(err)
		}
		if a, b := must[*DeletedJob](t)(s.DeletedJob(t.Context(), live)), must[*DeletedJob](t)(s.DeletedJob(t.Context(), gone)); a != nil || b == nil {
			t.Errorf("the deleted jobs are %v and %v", a, b)
		}
		for id, want := range map[string]float64{live: 3, gone: 2} {
			used := must[[]Usage](t)(s.Usage(t.Context(), &UsageQuery{By: ByNamespace, Namespace: id, Periods: []Period{{now.Add(-24 * time.Hour), now}}}))
			if len(used) != 1 || math.Abs(used[0].CPU-want) > 1e-3 {
				t.Errorf("got usage %v, want %v", used, want)
			}
		}
	})
}

// After the queue overflows, the recorder writes the current state of all objects.
func TestResyncAfterQueueOverflow(t *testing.T) {
	s, err := Open(filepath.Join(t.TempDir(), "history.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	r := NewRecorder(s, 0, quiet(t))
	nothing := func() []Entry { return nil }
	for range maxWaiting + 1 {
		r.Add(nothing)
	}
	if r.Dropped() != 1 {
		t.Errorf("%d were dropped", r.Dropped())
	}
	var all []TrackedObject
	for i := range 2 * batch {
		id := uuid.NewString()
		all = append(all, TrackedObject{id, func() []Entry { return []Entry{&State{Job: id, State: fmt.Sprint(i), Since: began}} }})
	}
	r.Follow(func() []TrackedObject { return all }, func() []TrackedObject { return nil })
	if err := errors.Join(r.drain(t.Context()), r.runPeriodicTasks(t.Context(), time.Now(), true)); err != nil {
		t.Fatal(err)
	}
	for _, thing := range []TrackedObject{all[0], all[len(all)-1]} {
		if states := must[[]State](t)(s.States(t.Context(), thing.ID)); len(states) != 1 {
			t.Errorf("got states %v", states)
		}
	}
}

func TestNoErrorHasThePassword(t *testing.T) {
	for _, dsn := range []string{
		"postgres://ann:secret@host:port/db", "postgres://ann:secret#x@host/db?sslmode=what", "host=h password=secret port=x", "postgresql://ann:sec%ret@host/db",
	} {
		if _, err := Open(dsn); err == nil || strings.Contains(err.Error(), "secret") || !strings.Contains(err.Error(), "postgres://USER") {
			t.Errorf("%s: %v", dsn, err)
		}
	}
	for database, want := range map[string]bool{"history.db": false, "/var/a b.db": false, "postgres://h/d": true, "dbname=x": true} {
		if isPostgres(database) != want {
			t.Errorf("%q is assigned to the wrong database type", database)
		}
	}
}
