// Package history stores data that outlives Kubernetes objects: deleted jobs, state changes, an audit trail, the
// locations of archived logs, and the resource usage of pods.
//
// Kubernetes objects remain the source of truth, so losing the database loses history but no jobs. A Recorder writes in
// the background. Its writes are idempotent and can be applied in any order, so several servers can share one database,
// and a starting server can write all objects again. Reads fail immediately while the database is unreachable. Every
// stored value has a size limit, and an entry that the database still rejects is dropped without affecting other
// entries.
package history

import (
	"context"
	"database/sql"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/pressly/goose/v3"
	"github.com/pressly/goose/v3/lock"

	"muster.sh/muster/internal/input/userfile"
)

// never is the time value that is stored for an event that has not happened yet.
const never = math.MaxInt64

const (
	// connectTimeout limits connecting to the database, and queryTimeout limits one operation.
	connectTimeout = 5 * time.Second
	queryTimeout   = 30 * time.Second
	maxConnections = 8
	// maxReaders limits concurrent queries, so that connections remain for writers while slow queries run.
	maxReaders = maxConnections - 2
)

//go:embed migrations/*.sql
var files embed.FS

// Store is the history database.
type Store struct {
	// MaxAuditRows limits the audit rows of each source. Zero means no limit. Set it before the first use.
	MaxAuditRows int

	db      *sql.DB
	dialect goose.Dialect
	// file is the path of an SQLite database. It is empty for PostgreSQL.
	file string
	// readers and writers are semaphores. SQLite allows one writer at a time, and does not serve waiting writers in
	// order.
	readers, writers chan struct{}

	migrating sync.Mutex
	migrated  bool
	// unavailable is true while the database is unreachable.
	unavailable atomic.Bool
}

// Open opens an SQLite file by its path, or a PostgreSQL database by its DSN. It does not connect to PostgreSQL yet.
// Errors never contain the DSN, which may include a password.
func Open(database string) (*Store, error) {
	if isPostgres(database) {
		return openPostgres(func() (string, error) { return database, nil })
	}
	return openSQLite(database)
}

// OpenExisting is like Open, but does not create a missing SQLite file.
func OpenExisting(database string) (*Store, error) {
	if !isPostgres(database) {
		if _, err := os.Stat(database); err != nil {
			return nil, err
		}
	}
	return Open(database)
}

// OpenFromFile is like Open, but reads the path or DSN from a file. The file is read again for each connection, so the
// password can be rotated.
func OpenFromFile(file string) (*Store, error) {
	read := func() (string, error) {
		text, err := userfile.ReadText(file)
		return strings.TrimSpace(string(text)), err
	}
	database, err := read()
	switch {
	case err != nil:
		return nil, err
	case database == "":
		return nil, fmt.Errorf("%s is empty: it must contain the DSN of a PostgreSQL database", file)
	case isPostgres(database):
		return openPostgres(read)
	}
	return openSQLite(database)
}

// isPostgres reports whether database is a PostgreSQL DSN, in URL or keyword/value form, and not a file path.
func isPostgres(database string) bool {
	for _, prefix := range []string{"postgres://", "postgresql://"} {
		if strings.HasPrefix(database, prefix) {
			return true
		}
	}
	return strings.Contains(database, "host=") || strings.Contains(database, "dbname=")
}

func openPostgres(dsn func() (string, error)) (*Store, error) {
	parse := func() (*pgx.ConnConfig, error) {
		text, err := dsn()
		if err != nil {
			return nil, err
		}
		config, err := pgx.ParseConfig(text)
		if err != nil { // The error may contain the password.
			return nil, errors.New("invalid database DSN: use postgres://USER:PASSWORD@HOST/DATABASE, with %40 for @, %2F for / and %23 for # in " +
				"the password")
		}
		if config.ConnectTimeout == 0 {
			config.ConnectTimeout = connectTimeout
		}
		return config, nil
	}
	config, err := parse()
	if err != nil {
		return nil, err
	}
	db := stdlib.OpenDB(*config, stdlib.OptionBeforeConnect(func(_ context.Context, c *pgx.ConnConfig) error {
		now, err := parse()
		if err == nil {
			c.User, c.Password = now.User, now.Password
		}
		return err
	}))
	return newStore(db, ""), nil
}

func openSQLite(path string) (*Store, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	absolute, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	const mode = 0o600 // SQLite gives its auxiliary files the same mode.
	file, err := os.OpenFile(absolute, os.O_CREATE|os.O_RDWR, mode)
	if err != nil {
		return nil, err
	}
	if err := file.Close(); err != nil {
		return nil, err
	}
	// WAL mode allows reads during a write. With the busy timeout, a writer waits for the current writer.
	settings := url.Values{
		"_pragma": {"busy_timeout(10000)", "journal_mode(WAL)", "journal_size_limit(8388608)", "synchronous(NORMAL)", "temp_store(MEMORY)"},
		"_txlock": {"immediate"},
	}
	db, err := sql.Open("sqlite", (&url.URL{Scheme: "file", Path: absolute, RawQuery: settings.Encode()}).String())
	if err != nil {
		return nil, err
	}
	return newStore(db, absolute), nil
}

func newStore(db *sql.DB, file string) *Store {
	db.SetMaxOpenConns(maxConnections)
	db.SetConnMaxIdleTime(time.Minute)
	dialect, writers := goose.DialectPostgres, maxConnections
	if file != "" {
		dialect, writers = goose.DialectSQLite3, 1
	}
	return &Store{db: db, dialect: dialect, file: file, readers: make(chan struct{}, maxReaders), writers: make(chan struct{}, writers)}
}

// Close closes all connections.
func (s *Store) Close() error { return s.db.Close() }

// Unavailable reports whether the database was unreachable during the last operation.
func (s *Store) Unavailable() bool { return s.unavailable.Load() }

// migrate applies the schema migrations once. On PostgreSQL, a lock ensures that only one server applies them.
func (s *Store) migrate(ctx context.Context) error {
	s.migrating.Lock()
	defer s.migrating.Unlock()
	if s.migrated {
		return nil
	}
	migrations, err := fs.Sub(files, "migrations")
	if err != nil {
		return err
	}
	options := []goose.ProviderOption{goose.WithDisableGlobalRegistry(true)}
	if s.dialect == goose.DialectPostgres {
		locker, err := lock.NewPostgresSessionLocker()
		if err != nil {
			return err
		}
		options = append(options, goose.WithSessionLocker(locker))
	}
	provider, err := goose.NewProvider(s.dialect, s.db, migrations, options...)
	if err != nil {
		return err
	}
	if _, err := provider.Up(ctx); err != nil {
		return fmt.Errorf("migrate the database: %w", err)
	}
	s.migrated = true
	return nil
}

// do acquires the semaphore, runs an operation, and records whether the database is reachable. An operation can also
// fail because of its data or a full volume, so after an error a trivial query tests whether the database is reachable.
func (s *Store) do(ctx context.Context, semaphore chan struct{}, operation func(context.Context) error) error {
	opCtx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	select {
	case semaphore <- struct{}{}:
		defer func() { <-semaphore }()
	case <-opCtx.Done():
		return opCtx.Err()
	}
	err := s.migrate(opCtx)
	reachable := err == nil
	if reachable {
		err = operation(opCtx)
		reachable = err == nil || s.responds(ctx)
	}
	if ctx.Err() != nil {
		return err
	}
	if s.unavailable.Store(!reachable); !reachable {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return err
}

// responds reports whether a trivial query succeeds.
func (s *Store) responds(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	var at int64
	return s.db.QueryRowContext(ctx, `SELECT at FROM watched WHERE id = 1`).Scan(&at) == nil
}

// read runs a query for a caller. It fails immediately while the database is unreachable: only the recorder retries.
func (s *Store) read(ctx context.Context, query func(context.Context) error) error {
	if s.Unavailable() {
		return ErrUnavailable
	}
	return s.do(ctx, s.readers, query)
}

// rows runs a query and returns all its rows.
func rows[T any](ctx context.Context, s *Store, query string, args []any, scan func(*sql.Rows, *T) error) ([]T, error) {
	var all []T
	err := s.read(ctx, func(ctx context.Context) error {
		found, err := s.db.QueryContext(ctx, query, args...)
		if err != nil {
			return err
		}
		defer func() { _ = found.Close() }() // found.Err reports the same error as Close.
		for found.Next() {
			var value T
			if err := scan(found, &value); err != nil {
				return err
			}
			all = append(all, value)
		}
		return found.Err()
	})
	return all, err
}

// toMillis converts a time to its stored form. The zero time becomes the constant never.
func toMillis(t time.Time) int64 {
	if t.IsZero() {
		return never
	}
	return t.UnixMilli()
}

// fromMillis is the inverse of toMillis.
func fromMillis(stored int64) time.Time {
	if stored == never {
		return time.Time{}
	}
	return time.UnixMilli(stored).UTC()
}
