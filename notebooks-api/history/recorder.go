package history

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// pulse is how often the recorder writes, and batch how much at once.
	pulse = time.Second
	batch = 500
	// maxWaiting bounds what is kept while the database is away. What is left out is written later
	// as it is then.
	maxWaiting = 100_000
	// lastWords is how long the recorder may write once it is to end.
	lastWords = 5 * time.Second
	// watching is how often it notes that all is written, mending how often it looks for what has
	// gone unseen, and cleaning for what is too old.
	watching, mending, cleaning = 15 * time.Second, 5 * time.Minute, time.Hour
	// reclaimInterval is how often rows are deleted while the volume is full.
	reclaimInterval = time.Minute
	// commitTimeout is how long Commit delays a response.
	commitTimeout = 2 * time.Second
)

// Note makes what is to be written of something that has happened. It is asked when it is written, so
// that what waits is small.
type Note func() []Entry

// Thing is one that there is in the cluster.
type Thing struct {
	ID   string
	Note Note
}

// Inventory has all that there is of a kind now.
type Inventory func() []Thing

// Recorder writes what happens, in the order in which it is told. Nobody waits for it, and while the
// database is away it keeps what there is to write.
type Recorder struct {
	store *Store
	keep  time.Duration
	log   *slog.Logger

	mu      sync.Mutex
	waiting []waiting
	// missed says that there was no room for something.
	missed  bool
	dropped int
	// rejected counts the entries that were dropped because of their content.
	rejected atomic.Int64
	// stalled is set while waiting entries cannot be written.
	stalled atomic.Bool

	flushes chan chan struct{}
	// jobs and pods are in the cluster. Without one of them, nothing is ever taken to be gone.
	jobs, pods Inventory
	// began is when this server did, and before until when the last one has written everything.
	began, before time.Time
	// known says that before is, and settled that what that server has left open is ended.
	known, settled bool
	// These were done last at a time.
	watched, mended, cleaned, reclaimed time.Time
	silent                              bool
}

type waiting struct {
	note  Note
	since time.Time
}

// NewRecorder returns one that forgets what has been over for so long; zero keeps all.
func NewRecorder(store *Store, keep time.Duration, log *slog.Logger) *Recorder {
	return &Recorder{store: store, keep: keep, log: log, flushes: make(chan chan struct{}), began: time.Now()}
}

// Follow has the recorder know what there is, so that it finds what has gone unseen.
func (r *Recorder) Follow(jobs, pods Inventory) { r.jobs, r.pods = jobs, pods }

// Add has something written soon.
func (r *Recorder) Add(note Note) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.waiting) >= maxWaiting {
		r.missed = true
		r.dropped++
		return
	}
	r.waiting = append(r.waiting, waiting{note, time.Now()})
}

// Commit writes an entry before it returns, so that the entry survives the end of this process. If it returns an
// error, the entry is queued like any other.
func (r *Recorder) Commit(entry Entry) error {
	err := errors.New("earlier writes are failing")
	if !r.store.Away() && !r.stalled.Load() {
		ctx, cancel := context.WithTimeout(context.Background(), commitTimeout)
		defer cancel()
		written := make(chan error, 1)
		go func() { written <- r.store.Write(ctx, entry) }() // SQLite ignores the context while it waits for a lock.
		select {
		case err = <-written:
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	if err != nil {
		r.Add(func() []Entry { return []Entry{entry} })
	}
	return err
}

// Lag is for how long the first waits of what is not written yet.
func (r *Recorder) Lag() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.waiting) == 0 {
		return 0
	}
	return time.Since(r.waiting[0].since)
}

// Dropped is how many changes there was no room for.
func (r *Recorder) Dropped() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.dropped
}

// Flush waits until all is written that was added before, but no longer than it is told.
func (r *Recorder) Flush(ctx context.Context, patience time.Duration) {
	if r.store.Away() || r.stalled.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	written := make(chan struct{})
	select {
	case r.flushes <- written:
	case <-ctx.Done():
		return
	}
	select {
	case <-written:
	case <-ctx.Done():
	}
}

// Run writes until the context ends, and then what is left. Ready says that the inventories are complete.
func (r *Recorder) Run(ctx context.Context, ready func() bool) {
	beat := time.NewTicker(pulse)
	defer beat.Stop()
	for {
		select {
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWords)
			defer cancel()
			err := r.drain(last)
			if err == nil && r.settled {
				err = r.store.watch(last, time.Now())
			}
			r.tell(err)
			return
		case written := <-r.flushes:
			r.tell(r.flush(ctx, ready()))
			close(written)
		case now := <-beat.C:
			r.tell(r.tick(ctx, now, ready()))
		}
	}
}

// flush writes the waiting entries and checks a backup that was just restored, so that the next query is exact.
func (r *Recorder) flush(ctx context.Context, complete bool) error {
	if err := r.drain(ctx); err != nil {
		return err
	}
	restored, err := r.store.watchedUntil(ctx, restoredRow)
	if err != nil || restored.IsZero() {
		return err
	}
	return r.upkeep(ctx, time.Now(), complete)
}

// tick writes the waiting entries and runs the periodic tasks. If the volume is full, it frees space for the next tick.
func (r *Recorder) tick(ctx context.Context, now time.Time, complete bool) error {
	err := r.drain(ctx)
	if err == nil {
		err = r.upkeep(ctx, now, complete)
	}
	if !isFull(err) || now.Sub(r.reclaimed) < reclaimInterval {
		return err
	}
	r.reclaimed = now
	cleanErr := r.clean(ctx, now)
	deleted, refusedErr := r.store.forgetRefused(ctx)
	if deleted > 0 {
		r.log.Warn("deleted the oldest audit rows of refused requests because the database volume is full", "rows", deleted)
	}
	return errors.Join(err, cleanErr, refusedErr)
}

// tell logs when the database goes away, and when it is back.
func (r *Recorder) tell(err error) {
	switch {
	case errors.Is(err, context.Canceled):
	case err != nil && !r.silent:
		r.silent = true
		r.log.Error("the history can't be written; it is kept until it can", "error", err)
	case err == nil && r.silent:
		r.silent = false
		r.log.Info("the history is written again")
	}
}

// drain writes all that waits.
func (r *Recorder) drain(ctx context.Context) error {
	for {
		r.mu.Lock()
		some := r.waiting[:min(batch, len(r.waiting))]
		r.mu.Unlock()
		if len(some) == 0 {
			return nil
		}
		var entries []Entry
		for _, w := range some {
			entries = append(entries, w.note()...)
		}
		err := r.write(ctx, entries)
		if r.stalled.Store(err != nil); err != nil {
			return err
		}
		r.mu.Lock()
		clear(some) // The next ones are in the same memory.
		if r.waiting = r.waiting[len(some):]; len(r.waiting) == 0 {
			r.waiting = nil
		}
		r.mu.Unlock()
	}
}

// write stores entries. It splits a batch that the database rejects for its content, and drops only the invalid entries.
func (r *Recorder) write(ctx context.Context, entries []Entry) error {
	err := r.store.Write(ctx, entries...)
	if !errors.Is(err, ErrInvalid) {
		return err
	}
	if len(entries) == 1 {
		r.rejected.Add(1)
		r.log.Error("dropped a history record that the database cannot store", "record", name(entries[0].row()), "error", message(err.Error()))
		return nil
	}
	half := len(entries) / 2
	if err := r.write(ctx, entries[:half]); err != nil {
		return err
	}
	return r.write(ctx, entries[half:])
}

// upkeep does what has to be done now and then.
func (r *Recorder) upkeep(ctx context.Context, now time.Time, complete bool) error {
	restored, err := r.store.watchedUntil(ctx, restoredRow) // This also detects that the database is reachable again.
	if err != nil {
		return err
	}
	if !r.known {
		before, err := r.store.watchedUntil(ctx, watchedRow)
		if err != nil {
			return err
		}
		r.before, r.known = before, true
	}
	if !complete || r.jobs == nil || r.pods == nil {
		return nil
	}
	if err := r.catchUp(ctx); err != nil {
		return err
	}
	if !restored.IsZero() {
		if err := r.mend(ctx, now); err != nil {
			return err
		}
		if err := r.store.exec(ctx, `DELETE FROM watched WHERE id = $1 AND at = $2`, restoredRow, restored.UnixMilli()); err != nil {
			return err
		}
	}
	for _, task := range []struct {
		last  *time.Time
		every time.Duration
		do    func(context.Context, time.Time) error
	}{{&r.mended, mending, r.mend}, {&r.cleaned, cleaning, r.clean}, {&r.watched, watching, r.store.watch}} {
		if now.Sub(*task.last) < task.every {
			continue
		}
		if err := task.do(ctx, now); err != nil {
			return err
		}
		*task.last = now
	}
	return nil
}

func (r *Recorder) clean(ctx context.Context, now time.Time) error {
	if err := r.store.thin(ctx, now); err != nil || r.keep == 0 {
		return err
	}
	return r.store.forget(ctx, now.Add(-r.keep))
}

// catchUp writes all that there is, if there was no room for some of it.
func (r *Recorder) catchUp(ctx context.Context) error {
	r.mu.Lock()
	missed := r.missed
	r.missed = false
	r.mu.Unlock()
	if !missed {
		return nil
	}
	var entries []Entry
	for _, all := range [][]Thing{r.jobs(), r.pods()} {
		for _, thing := range all {
			if entries = append(entries, thing.Note()...); len(entries) < batch {
				continue
			}
			if err := r.again(r.write(ctx, entries)); err != nil {
				return err
			}
			entries = nil
		}
	}
	r.mended = time.Time{}
	return r.again(r.write(ctx, entries))
}

// again has all of it written once more after an error.
func (r *Recorder) again(err error) error {
	if err != nil {
		r.mu.Lock()
		r.missed = true
		r.mu.Unlock()
	}
	return err
}

// arrival is how long after another server this one may learn of something new.
const arrival = time.Minute

// mend ends what the database takes to be there, and the cluster doesn't have.
func (r *Recorder) mend(ctx context.Context, now time.Time) error {
	jobs, pods := idsOf(r.jobs()), idsOf(r.pods())
	if err := r.drain(ctx); err != nil { // What has ended before has waited to be written.
		return err
	}
	if err := r.store.endJobs(ctx, jobs, now.Add(-arrival), now); err != nil {
		return err
	}
	if !r.settled { // Nobody has seen the end of what ran when the last server went.
		if err := r.store.endPods(ctx, pods, r.began, r.before); err != nil {
			return err
		}
		r.settled = true
	}
	return r.store.endPods(ctx, pods, now.Add(-arrival), now)
}

func idsOf(things []Thing) map[string]bool {
	ids := make(map[string]bool, len(things))
	for _, thing := range things {
		ids[thing.ID] = true
	}
	return ids
}
