package joblog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"muster.sh/muster/internal/job/jobview"
)

const (
	// batchBytes is the size at which a batch is sent.
	batchBytes = 128 << 10
	// streamBytes estimates the memory of an open stream: the HTTP/2 window, a line buffer and two chunks.
	streamBytes = 128<<10 + maxLineBytes + 2*chunkBytes
	// Heartbeat is the longest time between two batches of a log that is followed.
	Heartbeat = 15 * time.Second
)

// Reader reads the log of a workload once. Create it with Open.
type Reader struct {
	// These fields do not change while streams are being read.
	query     Query
	namespace string
	node      Node
	store     Store
	reserve   func(bytes int64) error
	observer  *observer
	matches   func(line string) bool
	opened    time.Time
	// output is the option that selects stdout or stderr, or nil.
	output *string

	// The remaining fields belong to the goroutine that calls Read.
	role, container string
	stored          map[string]*storedPod
	mainContainers  []string
	mainKnown       bool
	streams         []*stream
	byKey           map[key]*stream
	reserved        int
	reported        map[Code]bool

	cursor *cursor
	batch  Batch
	size   int
	emit   func(*Batch) error
	sent   time.Time
	// partial is the stream of the last line, if that line had no line end.
	partial *stream
	// failed is the first error of emit. A later batch would have a cursor that skips the lines of the failed batch.
	failed error
}

// Pod returns the name of the first selected pod, and the number of selected pods.
func (r *Reader) Pod() (name string, count int) {
	if len(r.streams) == 0 {
		return "", 0
	}
	return r.streams[0].pod, len(r.streams)
}

// Lost returns the losses that are known before Read is called.
func (r *Reader) Lost() []Message { return r.batch.Lost }

// Read passes the log to emit, in batches that are valid only during the call. Read returns nil only after it has
// emitted a batch in which End is true.
func (r *Reader) Read(ctx context.Context, emit func(*Batch) error) error {
	r.emit = emit
	if err := r.seekTail(ctx); err != nil {
		return err
	}
	r.reportVanished()
	if r.query.Follow {
		if err := r.follow(ctx); err != nil {
			return err
		}
	} else if err := r.merge(ctx, r.streams); err != nil {
		return err
	}
	r.batch.End = true
	return r.flush()
}

// reportVanished reports the streams in the cursor that were not read to their end, and no longer exist.
func (r *Reader) reportVanished() {
	for k, p := range r.cursor.positions {
		if r.byKey[k] == nil && !p.ended && (r.store == nil || p.count > 0) {
			r.reportOnce(&r.batch.Lost, Message{Code: PodDeleted, Text: "a pod was deleted before its log was read to the end",
				Fix: r.fix()})
			p.ended = true
			r.cursor.positions[k] = p
		}
	}
}

// fix returns the advice for lost lines.
func (r *Reader) fix() string {
	if r.store != nil {
		return "ask an administrator to check the log store and its collectors"
	}
	return enableStore
}

func (r *Reader) reportOnce(in *[]Message, m Message) {
	if !r.reported[m.Code] {
		r.reported[m.Code], *in = true, append(*in, m)
	}
}

func (r *Reader) reserveStreams(count int) error {
	if count <= r.reserved {
		return nil
	}
	bytes := int64(count-r.reserved) * streamBytes
	if r.reserved == 0 {
		bytes += 2 * batchBytes
	}
	r.reserved = count
	return r.reserve(bytes)
}

// add adds an entry to the batch, and sends the batch if it is full.
func (r *Reader) add(s *stream, e *entry) error {
	r.cursor.positions[s.key] = e.pos
	switch {
	case e.isLine:
		if !r.query.All && r.partial != nil && r.partial != s { // The pod of an earlier attempt has ended within a line.
			e.line.AfterPartial = true
		}
		if r.partial = nil; e.line.Partial {
			r.partial = s
		}
		r.batch.Lines = append(r.batch.Lines, e.line)
		r.size += len(e.line.Text) + lineOverhead
	case e.lost != nil:
		r.batch.Lost = append(r.batch.Lost, *e.lost)
	case e.notice != nil:
		r.reportOnce(&r.batch.Notices, *e.notice)
	}
	if r.size >= batchBytes || e.lost != nil {
		return r.flush()
	}
	return nil
}

func (r *Reader) flush() error {
	if r.failed == nil {
		r.batch.Cursor = r.encodeCursor()
		r.failed = r.emit(&r.batch)
	}
	r.batch, r.size, r.sent = Batch{Lines: r.batch.Lines[:0]}, 0, time.Now()
	return r.failed
}

// merge emits the existing lines of streams in time order. Above maxOpen streams, the order holds within each group.
func (r *Reader) merge(ctx context.Context, streams []*stream) error {
	for group := range slices.Chunk(streams, maxOpen) {
		if err := r.mergeGroup(ctx, group); err != nil {
			return err
		}
	}
	return nil
}

func (r *Reader) mergeGroup(ctx context.Context, streams []*stream) error {
	ctx, cancel := context.WithCancel(ctx)
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	type input struct {
		chunk
		more chan chunk
	}
	inputs := make([]*input, len(streams))
	for i, s := range streams {
		in := &input{more: make(chan chunk)}
		inputs[i] = in
		reading.Go(func() { s.start(ctx, in.more, false, len(streams)) })
	}
	heartbeat := time.NewTicker(Heartbeat)
	defer heartbeat.Stop()
	for len(inputs) > 0 {
		// An input without entries sorts first, and an entry without a line has the zero time.
		next := slices.MinFunc(inputs, func(a, b *input) int { return a.time().Compare(b.time()) })
		var err error
		switch {
		case len(next.entries) > 0:
			err = r.add(next.from, &next.entries[0])
			next.entries = next.entries[1:]
		case next.last:
			err, inputs = next.err, slices.DeleteFunc(inputs, func(in *input) bool { return in == next })
		default:
			select {
			case next.chunk = <-next.more:
			case <-heartbeat.C:
				err = r.flush()
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// follow emits lines as they arrive, until the log ends.
func (r *Reader) follow(ctx context.Context) error {
	w, err := r.observer.get(ctx, pollInterval)
	if err != nil {
		return err
	}
	if err := r.flush(); err != nil {
		return err
	}
	stopped := slices.DeleteFunc(slices.Clone(r.streams), func(s *stream) bool {
		return !s.hasWork(w) || slices.ContainsFunc(s.runs(w), func(run run) bool { return run.running })
	})
	if err := errors.Join(r.merge(ctx, stopped), r.flush()); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	f := &follower{Reader: r, chunks: make(chan chunk), open: map[*stream]bool{}}
	defer f.reading.Wait()
	defer cancel()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for {
		if ended, err := f.schedule(ctx); ended || err != nil {
			return err
		}
		if err := f.relay(ctx, ticker.C); err != nil {
			return err
		}
	}
}

// follower starts the streams of a log that is followed, and relays their lines.
type follower struct {
	*Reader
	chunks  chan chunk
	reading sync.WaitGroup
	open    map[*stream]bool
	// ended is the time at which the workload ended, and relisted reports whether the store has been listed again since.
	ended     time.Time
	relisted  bool
	explained time.Time
	why       string
}

// schedule starts the streams that have something to read, and reports whether the log has ended.
func (f *follower) schedule(ctx context.Context) (ended bool, err error) {
	maxAge := pollInterval / 2
	if len(f.open) > 0 {
		maxAge = 3 * pollInterval
	}
	w, err := f.observer.get(ctx, maxAge)
	if err != nil {
		return false, err
	}
	missing := f.selectStreams(w)
	for _, s := range f.streams {
		if f.open[s] || !s.hasWork(w) {
			continue
		}
		if len(f.open) == maxOpen {
			f.reportOnce(&f.batch.Notices, Message{Code: TooManyPods, Fix: "select pods by role",
				Text: fmt.Sprintf("%d pods are followed at a time, so the other pods appear when these pods end", maxOpen)})
			break
		}
		f.open[s] = true
		if err := f.reserveStreams(len(f.open)); err != nil {
			return false, err
		}
		count := len(f.streams)
		f.reading.Go(func() { s.start(ctx, f.chunks, true, count) })
	}
	if len(f.open) > 0 {
		return false, nil
	}
	if !f.hasEnded(w) {
		f.explain(w)
		return false, nil
	}
	if f.store != nil && !f.relisted { // A pod may have come and gone between two observations.
		if f.awaitsLines(w) {
			return false, nil
		}
		f.relisted = true
		if f.listStored(ctx, w) != nil {
			f.reportOnce(&f.batch.Lost, storeUnavailable)
		}
		for _, s := range f.streams {
			if stored := f.stored[s.pod]; stored != nil && s.summary == nil && !s.begun {
				s.summary = stored.containers[s.container]
			}
		}
		return f.schedule(ctx)
	}
	if m := (*Message)(nil); errors.As(missing, &m) && len(f.cursor.positions) == 0 {
		f.batch.Lost = append(f.batch.Lost, *m)
	} else if len(f.cursor.positions) == 0 {
		f.batch.Notices = append(f.batch.Notices, Message{Code: NotStarted, Text: w.Name() + " ended without a log"})
	}
	return true, nil
}

// awaitsLines reports whether the lines of a pod that was never seen running may still be on their way to the store.
func (f *follower) awaitsLines(w *Workload) bool {
	if f.ended.IsZero() {
		f.ended = earlier(time.Now(), w.Finished)
	}
	missed := slices.ContainsFunc(f.streams, func(s *stream) bool { return !s.begun && s.summary == nil && w.pod(s.pod) == nil })
	return (missed || f.observer.wasInterrupted()) && time.Since(f.ended) < storeLag
}

// hasEnded reports whether no selected container will start any more.
func (f *follower) hasEnded(w *Workload) bool {
	// Spark never starts an executor with the same number again.
	executor := w.Kind.Label == jobview.Spark.Label && strings.HasPrefix(f.role, "executor-") && len(f.cursor.positions) > 0
	return w.isOver() || executor || !f.query.Until.IsZero() && time.Now().After(f.query.Until)
}

// explain adds a notice if the log has not started after a few seconds, and whenever the reason changes.
func (f *follower) explain(w *Workload) {
	const interval = 5 * time.Second
	if len(f.cursor.positions) > 0 || time.Since(later(f.opened, f.explained)) < interval {
		return
	}
	f.explained = time.Now()
	if why := f.whyWaiting(w); why != f.why {
		f.why, f.batch.Notices = why, append(f.batch.Notices, Message{Code: Waiting, Text: "waiting for the log: " + why})
	}
}

// relay emits the lines of the open streams, until the next tick or until the last stream stops.
func (f *follower) relay(ctx context.Context, tick <-chan time.Time) error {
	for {
		if len(f.batch.Lost)+len(f.batch.Notices)+len(f.batch.Lines) > 0 || time.Since(f.sent) >= Heartbeat-pollInterval {
			if err := f.flush(); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick:
			return nil
		case c := <-f.chunks:
			for i := range c.entries {
				if err := f.add(c.from, &c.entries[i]); err != nil {
					return err
				}
			}
			if !c.last {
				continue
			}
			delete(f.open, c.from)
			if err := errors.Join(c.err, f.flush()); err != nil || len(f.open) == 0 {
				return err
			}
		}
	}
}
