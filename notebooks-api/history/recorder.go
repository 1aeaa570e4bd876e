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
	// writeInterval is how often the recorder writes, and batch is the number of queued events per transaction.
	writeInterval = time.Second
	batch         = 500
	// maxWaiting limits the number of queued events while the database is unavailable. If the queue overflows, the
	// recorder writes the current state of all objects instead of the lost events.
	maxWaiting = 100_000
	// shutdownTimeout is how long the recorder may keep writing after it is stopped.
	shutdownTimeout = 5 * time.Second
	// The intervals at which the recorder stores its watermark (the time up to which the history is complete), looks
	// for missed deletions, and deletes expired rows.
	watermarkInterval, resyncInterval, cleanupInterval = 15 * time.Second, 5 * time.Minute, time.Hour
	// reclaimInterval is how often rows are deleted while the volume is full.
	reclaimInterval = time.Minute
	// commitTimeout is how long Commit delays a response.
	commitTimeout = 2 * time.Second
)

// Note is a function that returns the history entries for one event. It is called only when the entries are written,
// which keeps the recorder's queue small.
type Note func() []Entry

// TrackedObject is an object that exists in the cluster.
type TrackedObject struct {
	ID   string
	Note Note
}

// Inventory returns all existing objects of one type.
type Inventory func() []TrackedObject

// Recorder writes events to the history asynchronously and in order. It queues them while the database is unavailable.
type Recorder struct {
	store *Store
	keep  time.Duration
	log   *slog.Logger

	mu      sync.Mutex
	waiting []waiting
	// missed is true if a note was dropped because the queue was full.
	missed  bool
	dropped int
	// rejected counts the entries that were dropped because of their content.
	rejected atomic.Int64
	// stalled is set while waiting entries cannot be written.
	stalled atomic.Bool

	flushes chan chan struct{}
	// jobs and pods list the objects in the cluster. If either is nil, missed deletions are not detected.
	jobs, pods Inventory
	// began is when this server started, and before is the time up to which the previous server recorded all events.
	began, before time.Time
	// known is true once the field before has been read from the database. settled is true once the pods that
	// disappeared while no server was running are marked as ended.
	known, settled bool
	// The times at which the periodic tasks last ran.
	watched, resynced, cleaned, reclaimed time.Time
	failing                               bool
}

type waiting struct {
	note  Note
	since time.Time
}

// NewRecorder returns a Recorder. keep is how long records are kept after they have ended. Zero keeps records forever.
func NewRecorder(store *Store, keep time.Duration, log *slog.Logger) *Recorder {
	return &Recorder{store: store, keep: keep, log: log, flushes: make(chan chan struct{}), began: time.Now()}
}

// Follow sets the functions that list the existing jobs and pods. The recorder uses these lists to detect missed
// deletions.
func (r *Recorder) Follow(jobs, pods Inventory) { r.jobs, r.pods = jobs, pods }

// Add queues a note for writing.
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

// Commit writes an entry synchronously, so that the entry is not lost if this process exits. If Commit returns an
// error, the entry has been queued for a later write.
func (r *Recorder) Commit(entry Entry) error {
	err := errors.New("earlier writes are failing")
	if !r.store.Unavailable() && !r.stalled.Load() {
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

// Lag returns the age of the oldest note that has not been written yet.
func (r *Recorder) Lag() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.waiting) == 0 {
		return 0
	}
	return time.Since(r.waiting[0].since)
}

// Dropped returns the number of notes that were dropped because the queue was full.
func (r *Recorder) Dropped() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.dropped
}

// Flush waits until all previously added notes are written, but no longer than timeout.
func (r *Recorder) Flush(ctx context.Context, timeout time.Duration) {
	if r.store.Unavailable() || r.stalled.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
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

// Run writes queued events until ctx is done, and then writes the remaining events. ready reports whether the lists of
// existing jobs and pods are complete.
func (r *Recorder) Run(ctx context.Context, ready func() bool) {
	ticker := time.NewTicker(writeInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
			defer cancel()
			err := r.drain(last)
			if err == nil && r.settled {
				err = r.store.setWatermark(last, time.Now())
			}
			r.logResult(err)
			return
		case written := <-r.flushes:
			r.logResult(r.flush(ctx, ready()))
			close(written)
		case now := <-ticker.C:
			r.logResult(r.tick(ctx, now, ready()))
		}
	}
}

// flush writes the queued entries, so that the next query is exact. If a backup was just restored, flush also compares
// the restored rows with the cluster.
func (r *Recorder) flush(ctx context.Context, complete bool) error {
	if err := r.drain(ctx); err != nil {
		return err
	}
	restored, err := r.store.watchedUntil(ctx, restoredRow)
	if err != nil || restored.IsZero() {
		return err
	}
	return r.runPeriodicTasks(ctx, time.Now(), complete)
}

// tick writes the waiting entries and runs the periodic tasks. If the volume is full, it frees space for the next tick.
func (r *Recorder) tick(ctx context.Context, now time.Time, complete bool) error {
	err := r.drain(ctx)
	if err == nil {
		err = r.runPeriodicTasks(ctx, now, complete)
	}
	if !isFull(err) || now.Sub(r.reclaimed) < reclaimInterval {
		return err
	}
	r.reclaimed = now
	cleanErr := r.clean(ctx, now)
	deleted, auditErr := r.store.deleteDisposable(ctx)
	if deleted > 0 {
		r.log.Warn("deleted the oldest audit rows of refused requests and image pulls because the database volume is full", "rows", deleted)
	}
	return errors.Join(err, cleanErr, auditErr)
}

// logResult logs when writes begin to fail, and when they recover.
func (r *Recorder) logResult(err error) {
	switch {
	case errors.Is(err, context.Canceled):
	case err != nil && !r.failing:
		r.failing = true
		r.log.Error("cannot write the history; queueing records until the database recovers", "error", err)
	case err == nil && r.failing:
		r.failing = false
		r.log.Info("resumed writing the history")
	}
}

// drain writes all queued notes.
func (r *Recorder) drain(ctx context.Context) error {
	for {
		r.mu.Lock()
		notes := r.waiting[:min(batch, len(r.waiting))]
		r.mu.Unlock()
		if len(notes) == 0 {
			return nil
		}
		var entries []Entry
		for _, w := range notes {
			entries = append(entries, w.note()...)
		}
		err := r.write(ctx, entries)
		if r.stalled.Store(err != nil); err != nil {
			return err
		}
		r.mu.Lock()
		clear(notes) // The remaining notes share the backing array.
		if r.waiting = r.waiting[len(notes):]; len(r.waiting) == 0 {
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

// runPeriodicTasks runs the maintenance tasks that are due.
func (r *Recorder) runPeriodicTasks(ctx context.Context, now time.Time, complete bool) error {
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
		if err := r.endMissing(ctx, now); err != nil {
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
	}{{&r.resynced, resyncInterval, r.endMissing}, {&r.cleaned, cleanupInterval, r.clean}, {&r.watched, watermarkInterval,
		r.store.setWatermark}} {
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
	if err := r.store.trimAudit(ctx); err != nil { // A slow query must not stop the other tasks.
		r.log.Warn("cannot delete the audit rows beyond --max-audit-rows", "error", err)
	}
	if err := r.store.thin(ctx, now); err != nil || r.keep == 0 {
		return err
	}
	return r.store.deleteExpired(ctx, now.Add(-r.keep))
}

// catchUp writes the current state of all objects if notes were dropped.
func (r *Recorder) catchUp(ctx context.Context) error {
	r.mu.Lock()
	missed := r.missed
	r.missed = false
	r.mu.Unlock()
	if !missed {
		return nil
	}
	var entries []Entry
	for _, all := range [][]TrackedObject{r.jobs(), r.pods()} {
		for _, object := range all {
			if entries = append(entries, object.Note()...); len(entries) < batch {
				continue
			}
			if err := r.markMissedOnError(r.write(ctx, entries)); err != nil {
				return err
			}
			entries = nil
		}
	}
	r.resynced = time.Time{}
	return r.markMissedOnError(r.write(ctx, entries))
}

// markMissedOnError schedules another catchUp if err is not nil, and returns err.
func (r *Recorder) markMissedOnError(err error) error {
	if err != nil {
		r.mu.Lock()
		r.missed = true
		r.mu.Unlock()
	}
	return err
}

// maxCacheLag is how much later than another server this server may learn of a new object.
const maxCacheLag = time.Minute

// endMissing marks jobs and pods as ended if they are still active in the database but no longer exist in the cluster.
func (r *Recorder) endMissing(ctx context.Context, now time.Time) error {
	jobs, pods := idsOf(r.jobs()), idsOf(r.pods())
	if err := r.drain(ctx); err != nil { // Write the queued events first, because they contain the exact end times.
		return err
	}
	if err := r.store.endJobs(ctx, jobs, now.Add(-maxCacheLag), now); err != nil {
		return err
	}
	if !r.settled { // Some pods may have disappeared while no server was running.
		if err := r.store.endPods(ctx, pods, r.began, r.before); err != nil {
			return err
		}
		r.settled = true
	}
	return r.store.endPods(ctx, pods, now.Add(-maxCacheLag), now)
}

func idsOf(objects []TrackedObject) map[string]bool {
	ids := make(map[string]bool, len(objects))
	for _, object := range objects {
		ids[object.ID] = true
	}
	return ids
}
