package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"
	"gocloud.dev/blob/memblob"

	"muster.sh/muster/internal/dev/postgrestest"
	"muster.sh/muster/notebooks-api/history"
)

func TestMain(m *testing.M) { postgrestest.Main(m) }

const sqlite, postgres = "SQLite", "PostgreSQL"

var (
	databases = []string{sqlite, postgres}
	start     = time.Date(2020, 1, 1, 0, 0, 0, 123e6, time.UTC)
)

// site is the data of one installation.
type site struct {
	Data
	t        *testing.T
	database string
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newSite(t *testing.T, database string) *site {
	t.Helper()
	s := &site{t: t, database: filepath.Join(t.TempDir(), "history.db")}
	if database == postgres {
		s.database = postgrestest.Shared(t).Database(t)
	}
	var err error
	s.History, err = history.Open(s.database)
	check(t, err)
	t.Cleanup(func() { check(t, s.History.Close()) })
	_, err = s.History.Namespaces(t.Context()) // This creates the tables.
	check(t, err)
	s.Uploads, err = OpenUploads(t.Context(), t.TempDir(), false)
	check(t, err)
	return s
}

func (s *site) put(key, content string) {
	path := filepath.Join(s.Uploads.dir, key)
	check(s.t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600), os.Chtimes(path, start, start)))
}

func (s *site) upload(name, content string) {
	s.put(fmt.Sprintf("files/team-a/%s/%x", name, sha256.Sum256([]byte(content))), content)
}

// jobEntries returns a row for each table that belongs to a job.
func jobEntries() []history.Entry {
	id, end := uuid.NewString(), start.Add(time.Hour)
	return []history.Entry{
		&history.Job{ID: id, Kind: "Job", Namespace: "team-a", Name: "00123", Submitter: "José", Version: math.MaxInt64 - 1, Created: start, Deleted: end, Shown: "<\n>"},
		&history.State{Job: id, Since: start, State: "Running", Message: "a\nb"},
		&history.Change{ID: uuid.NewString(), At: start, Job: id, Status: 201},
		&history.Log{Job: id, Pod: "p", Archived: end},
		&history.Wait{Job: id, Since: start},
		&history.Pod{ID: id, Namespace: "team-a", Queue: "q", CPU: 1500, Memory: 1<<53 + 1, GPU: 1.2, LentCPU: 500, Flavor: "h100", Started: start, Ended: end},
	}
}

func (s *site) populate() *site {
	check(s.t, s.History.Write(s.t.Context(), append(jobEntries(), &history.Sample{
		At: start, Figures: 1, Deserved: map[string]history.Amount{"q": {CPU: 0.1, Memory: 1e22, GPU: 2}}, Idle: []history.Idle{{Namespace: "team-a", GPU: 1.0 / 3}},
	})...))
	s.upload("etl.py", "print(1)")
	s.upload("données 王\u200d.jar", "")
	s.upload(strings.Repeat("n", 255), "long name")
	s.put("key", "the signing key")
	return s
}

// contents lists every row and file.
func (s *site) contents() []string {
	s.t.Helper()
	var all []string
	_, err := s.History.Export(s.t.Context(), func(table string, row history.Row) error {
		encoded, err := json.Marshal(row)
		all = append(all, table+" "+string(encoded))
		return err
	})
	check(s.t, err)
	check(s.t, fs.WalkDir(os.DirFS(s.Uploads.dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(s.Uploads.dir, path))
		info, statErr := entry.Info()
		if path != "key" && statErr == nil {
			path += " " + info.ModTime().UTC().String()
		}
		all = append(all, path+" "+string(content))
		return errors.Join(err, statErr)
	}))
	slices.Sort(all)
	return all
}

func (s *site) requireContents(want []string) {
	s.t.Helper()
	if got := s.contents(); !slices.Equal(got, want) {
		s.t.Fatalf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func (s *site) save() []byte {
	s.t.Helper()
	var archive bytes.Buffer
	_, err := Save(s.t.Context(), &archive, s.Data)
	check(s.t, err)
	return archive.Bytes()
}

func (s *site) restore(archive []byte, options RestoreOptions) error {
	_, err := Restore(s.t.Context(), bytes.NewReader(archive), s.Data, options)
	return err
}

func TestRestoreReproducesEverythingOnEitherDatabase(t *testing.T) {
	for _, from := range databases {
		for _, to := range databases {
			t.Run(from+" to "+to, func(t *testing.T) {
				source, target := newSite(t, from).populate(), newSite(t, to)
				want := source.contents()
				source.put("arriving/team-a/1", "an upload in progress")
				source.put("files/team-a/x/123.tmp", "a temporary file")
				target.put("restoring/1", "left by a restore that was killed")
				archive := source.save()
				for range 2 {
					check(t, target.restore(archive, RestoreOptions{}))
					target.requireContents(want)
				}
			})
		}
	}
}

func TestUploadsMoveToABucketAndBack(t *testing.T) {
	source, bucket := newSite(t, sqlite).populate(), Data{Uploads: &Uploads{bucket: memblob.OpenBucket(nil)}}
	_, err := Restore(t.Context(), bytes.NewReader(source.save()), bucket, RestoreOptions{Partial: true})
	check(t, err)
	list := func(u *Uploads) (all []string) {
		for key, err := range u.keys(t.Context(), "") {
			check(t, err)
			content, err := u.bucket.ReadAll(t.Context(), key)
			check(t, err)
			all = append(all, key+" "+string(content))
		}
		return all
	}
	var archive bytes.Buffer
	_, err = Save(t.Context(), &archive, bucket)
	check(t, err)
	target := newSite(t, sqlite)
	check(t, target.restore(archive.Bytes(), RestoreOptions{}))
	if want := list(source.Uploads); len(want) != 4 || !slices.Equal(list(bucket.Uploads), want) || !slices.Equal(list(target.Uploads), want) {
		t.Errorf("the bucket has %q and the directory %q, want %q", list(bucket.Uploads), list(target.Uploads), want)
	}
}

func gunzip(t *testing.T, archive []byte) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(archive))
	check(t, err)
	plain, err := io.ReadAll(r)
	check(t, err)
	return plain
}

func gzipped(t *testing.T, plain []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(plain)
	check(t, errors.Join(err, w.Close()))
	return out.Bytes()
}

// craft returns an archive with a valid checksum and the given names and contents.
func craft(t *testing.T, entries ...string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := newArchiveWriter(&out, start)
	for entry := range slices.Chunk(entries, 2) {
		check(t, w.add(entry[0], []byte(entry[1])))
	}
	check(t, w.close())
	return out.Bytes()
}

func TestADamagedBackupChangesNothing(t *testing.T) {
	archive := newSite(t, sqlite).populate().save()
	plain, digest, valid := gunzip(t, archive), strings.Repeat("0", 64), `{"version":1}`
	cases := map[string][]byte{
		"plain tar":              plain,
		"edited file":            gzipped(t, bytes.Replace(plain, []byte("print(1)"), []byte("print(2)"), 1)),
		"edited row":             gzipped(t, bytes.Replace(plain, []byte(`"cpu":1500`), []byte(`"cpu":1000`), 1)),
		"no checksum":            gzipped(t, plain[:len(plain)-4*512]),
		"appended text":          append(slices.Clone(archive), "Saved the backup\n"...),
		"appended archive":       slices.Concat(archive, archive),
		"no manifest":            craft(t, "uploads/key", "k"),
		"no entries":             craft(t),
		"path outside the store": craft(t, manifestEntry, valid, "uploads/files/a/../"+digest, "x"),
		"unknown table":          craft(t, manifestEntry, valid, "history/watched/1.jsonl", `{"id":1,"at":1}`),
		"unknown column":         craft(t, manifestEntry, valid, "history/samples/1.jsonl", `{"at":1,"x":"1"}`),
		"wrong type":             craft(t, manifestEntry, valid, "history/samples/1.jsonl", `{"at":"1","figures":"1"}`),
	}
	random := rand.New(rand.NewPCG(1, 2))
	for _, size := range []int{0, 1, 10, len(archive) - 9, len(archive) - 8, len(archive) - 1} {
		cases[fmt.Sprint("cut to ", size)] = archive[:size]
	}
	for range 25 {
		size := random.IntN(len(archive))
		cases[fmt.Sprint("cut to ", size)] = archive[:size]
		const gzipHeader = 10 // It has no checksum, and no effect on the content.
		at, flipped := gzipHeader+random.IntN(len(archive)-gzipHeader), slices.Clone(archive)
		flipped[at] ^= 1 << random.IntN(8)
		if r, err := gzip.NewReader(bytes.NewReader(flipped)); err == nil {
			if same, err := io.ReadAll(r); err == nil && bytes.Equal(same, plain) {
				continue // Deflate has unused bits.
			}
		}
		cases[fmt.Sprint("bit flipped at ", at)] = flipped
	}
	for _, database := range databases {
		t.Run(database, func(t *testing.T) {
			target := newSite(t, database)
			check(t, target.History.Write(t.Context(), jobEntries()...))
			target.put("key", "another key")
			before := target.contents()
			for name, input := range cases {
				if err := target.restore(input, RestoreOptions{}); !errors.Is(err, ErrDamaged) {
					t.Errorf("%s: got %v, want ErrDamaged", name, err)
				}
				target.requireContents(before)
			}
		})
	}
}

func TestAKeyInUseIsReplacedOnlyOnRequest(t *testing.T) {
	archive, target := newSite(t, sqlite).populate().save(), newSite(t, sqlite)
	target.put("key", "another key")
	target.upload("new.py", "new")
	before := target.contents()
	if err := target.restore(archive, RestoreOptions{}); !errors.Is(err, ErrKeyInUse) {
		t.Errorf("got %v, want ErrKeyInUse", err)
	}
	target.requireContents(before)
	check(t, target.restore(archive, RestoreOptions{ReplaceKey: true}))
	if after := target.contents(); !slices.Contains(after, "key the signing key") || !slices.Contains(after, before[0]) {
		t.Errorf("want the backup's key and the new file, got %q", after)
	}
}

// Each job is written in one transaction, so a consistent snapshot has the same number of rows in each table.
func TestBackupAndRestoreRunBesideAWriter(t *testing.T) {
	for _, database := range databases {
		t.Run(database, func(t *testing.T) {
			live := newSite(t, database)
			ctx, stop := context.WithCancel(t.Context())
			var writer sync.WaitGroup
			defer writer.Wait()
			defer stop()
			wrote := make(chan struct{})
			writer.Go(func() {
				defer close(wrote)
				for ctx.Err() == nil {
					if err := live.History.Write(t.Context(), jobEntries()...); err != nil {
						t.Error(err)
						return
					}
					select {
					case wrote <- struct{}{}:
					case <-time.After(time.Millisecond): // This leaves the lock to the restore.
					}
				}
			})
			for range 3 {
				<-wrote
				archive, target, rows := live.save(), newSite(t, sqlite), map[string]int{}
				check(t, errors.Join(live.restore(archive, RestoreOptions{}), target.restore(archive, RestoreOptions{})))
				for _, line := range target.contents() {
					rows[strings.Fields(line)[0]]++
				}
				n := rows["jobs"]
				want := map[string]int{"jobs": n, "states": n, "changes": n, "logs": n, "waits": n, "pods": n, "pods_lent": n, "pods_gpu": n, "pods_flavor": n}
				if n == 0 || !reflect.DeepEqual(rows, want) {
					t.Errorf("the snapshot is inconsistent: %v", rows)
				}
			}
		})
	}
}

func TestTheTimeBetweenBackupAndRestoreIsNotBilled(t *testing.T) {
	lost, running := uuid.NewString(), uuid.NewString()
	row := func(id string) string {
		return fmt.Sprintf(`{"id":%q,"namespace":%[1]q,"queue":"","submitter":"","cpu":1000,"memory":0,"gpu":0,"started":%d,"ended":%d}`, id, start.UnixMilli(), int64(math.MaxInt64))
	}
	archive := craft(t, manifestEntry, `{"version":1,"history":true}`, "history/pods/1.jsonl", row(lost)+row(running), untilEntry, start.Add(2*time.Hour).Format(time.RFC3339Nano))
	for _, database := range databases {
		t.Run(database, func(t *testing.T) {
			t.Parallel()
			target := newSite(t, database)
			check(t, target.restore(archive, RestoreOptions{}))
			billed := func() map[string]float64 {
				used, err := target.History.Usage(t.Context(), &history.UsageQuery{By: history.ByNamespace, Periods: []history.Period{{Since: start, Until: start.Add(10 * time.Hour)}}})
				check(t, err)
				hours := map[string]float64{}
				for _, u := range used {
					hours[u.Name] = u.CPU
				}
				return hours
			}
			if hours := billed(); hours[lost] != 2 {
				t.Errorf("before a recorder runs, the lost pod is billed for %v hours, want 2", hours[lost])
			}
			recorder := history.NewRecorder(target.History, 0, slog.New(slog.NewTextHandler(t.Output(), nil)))
			recorder.Follow(func() []history.TrackedObject { return nil }, func() []history.TrackedObject { return []history.TrackedObject{{ID: running}} })
			ctx, stop := context.WithTimeout(t.Context(), time.Minute)
			var server sync.WaitGroup
			server.Go(func() { recorder.Run(ctx, func() bool { return true }) })
			defer server.Wait()
			defer stop()
			recorder.Flush(ctx, time.Minute)
			if hours := billed(); hours[lost] != 2 || hours[running] != 10 {
				t.Errorf("the lost pod is billed for %v hours and the running pod for %v, want 2 and 10", hours[lost], hours[running])
			}
		})
	}
}

// Earlier releases stored values of any size in SQLite.
func TestOversizedValuesMoveToPostgreSQL(t *testing.T) {
	source, target := newSite(t, sqlite), newSite(t, postgres)
	db, err := sql.Open("sqlite", source.database)
	check(t, err)
	_, err = db.ExecContext(t.Context(), `INSERT INTO changes VALUES ($1, 1, 'ann', 'delete-job', hex(randomblob(30000)), '', 422)`, uuid.NewString())
	check(t, errors.Join(err, db.Close(), target.restore(source.save(), RestoreOptions{})))
	if rows := target.contents(); len(rows) != 1 {
		t.Errorf("got %d rows, want 1", len(rows))
	}
}

func TestLargeTablesAreSplitIntoChunks(t *testing.T) {
	source, target := newSite(t, sqlite), newSite(t, sqlite)
	var entries []history.Entry
	for range 600 {
		entries = append(entries, &history.Wait{Job: uuid.NewString(), Since: start, Message: strings.Repeat("m", 4000)})
	}
	check(t, source.History.Write(t.Context(), entries...))
	archive, chunks := source.save(), 0
	for files := tar.NewReader(bytes.NewReader(gunzip(t, archive))); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if check(t, err); strings.HasPrefix(header.Name, "history/waits/") {
			chunks++
		}
	}
	if chunks != 3 {
		t.Errorf("got %d chunks, want 3", chunks)
	}
	check(t, target.restore(archive, RestoreOptions{}))
	target.requireContents(source.contents())
}

func execute(t *testing.T, in []byte, args ...string) (stdout []byte, stderr string, err error) {
	root := &cobra.Command{SilenceUsage: true, SilenceErrors: true}
	root.AddCommand(Commands()...)
	var out, messages bytes.Buffer
	root.SetArgs(args)
	root.SetIn(bytes.NewReader(in))
	root.SetOut(&out)
	root.SetErr(&messages)
	err = root.ExecuteContext(t.Context())
	return out.Bytes(), messages.String(), err
}

func TestCommands(t *testing.T) {
	source, target := newSite(t, sqlite).populate(), newSite(t, sqlite)
	typo := filepath.Join(t.TempDir(), "typo")
	archive := source.save()
	for want, c := range map[string]struct {
		in   []byte
		args []string
	}{
		"no data is configured":    {nil, []string{"backup"}},
		"open the database":        {nil, []string{"backup", "--database=" + typo}},
		"--artifacts:":             {nil, []string{"backup", "--artifacts=" + typo}},
		"backup > FILE":            {nil, []string{"backup", "b.tgz"}},
		"restore < FILE":           {nil, []string{"restore", "b.tgz"}},
		"contains no uploads":      {craft(t, manifestEntry, `{"version":1}`), []string{"restore", "--only=uploads", "--artifacts=" + target.Uploads.dir}},
		"contains no history":      {craft(t, manifestEntry, `{"version":1}`), []string{"restore", "--only=history", "--database=" + target.database}},
		"use history or uploads":   {nil, []string{"backup", "--only=all"}},
		"with kubectl exec, pass":  {nil, []string{"restore", "--verify-only"}},
		"or pass --only=history":   {archive, []string{"restore", "--database=" + target.database}},
		"or pass --only=uploads":   {archive, []string{"restore", "--artifacts=" + target.Uploads.dir}},
		`use Muster "v9" or later`: {craft(t, manifestEntry, `{"version":2,"muster":"v9"}`), []string{"restore", "--verify-only"}},
	} {
		if _, _, err := execute(t, c.in, c.args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want an error with %q", c.args, err, want)
		}
	}
	if _, err := os.Stat(typo); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("backup created the mistyped path: %v", err)
	}

	t.Setenv(databaseVariable, source.database)
	t.Setenv(artifactsVariable, source.Uploads.dir)
	archive, _, err := execute(t, nil, "backup")
	check(t, err)
	t.Setenv(databaseVariable, target.database)
	t.Setenv(artifactsVariable, target.Uploads.dir)
	if _, summary, err := execute(t, archive, "restore", "--verify-only"); err != nil || !strings.Contains(summary, "history rows: 13, uploaded files: 3") {
		t.Errorf("--verify-only prints %q: %v", summary, err)
	}
	target.requireContents(nil)
	for part, want := range map[string]string{"history": "rows: 13, uploaded files: 0", "uploads": "rows: 0, uploaded files: 3"} {
		if _, summary, err := execute(t, archive, "restore", "--only="+part); err != nil || !strings.Contains(summary, want) {
			t.Errorf("--only=%s prints %q: %v", part, summary, err)
		}
	}
	target.requireContents(source.contents())
}
