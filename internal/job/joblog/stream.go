package joblog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"muster.sh/muster/internal/pause"
)

const (
	// chunkBytes is the size at which a stream passes its entries on.
	chunkBytes = 32 << 10
	// lineOverhead estimates the memory of a line without its text.
	lineOverhead = 150
)

// entry is a line, a message or only a new position.
type entry struct {
	pos          position
	isLine       bool
	line         Line
	lost, notice *Message
}

// chunk holds consecutive entries of a stream. The last chunk also holds the stream's error.
type chunk struct {
	from    *stream
	entries []entry
	last    bool
	err     error
}

func (c *chunk) time() time.Time {
	if len(c.entries) == 0 {
		return time.Time{}
	}
	return c.entries[0].line.Time
}

// stream reads the output of one container name in one pod name. Only one goroutine at a time uses a stream.
type stream struct {
	*Reader
	key                  key
	pod, role, container string
	// created is the creation time of the pod.
	created time.Time
	// summary describes the stream's lines in the store when the stream was selected. It is nil if there were none.
	summary *StoredRun

	// previous is the restart count of the run that Query.Previous selects.
	previous int64

	pos position
	// begun reports whether a container of the stream is known to have started.
	begun bool
	// checked reports whether the stream has reported the runs that the node has discarded.
	checked bool
	// finished lists the IDs of the last runs that have been read.
	finished []string
	// drained reports whether the end of a deleted pod has been handled, and passed whether Query.Until has been reached.
	drained, passed bool
	// closed is the time at which the node ended a followed log that the stream had kept up with, and idle reports whether
	// the log was silent before that. sawEmpty is the time at which no lines were missing and the node's file was empty.
	closed, sawEmpty time.Time
	idle             bool
	// lastEnd is the last line of the previous response, and unterminated is the text that followed that line.
	lastEnd      Line
	unterminated *Line
	// partialAt is the time of the last line that was passed on, if it had no line end.
	partialAt time.Time
	// polled is the time up to which a followed output has been read from the store, and outage reports whether the last
	// poll failed.
	polled time.Time
	outage bool
	// storeFailed is the time since which the store has failed to fill a gap, or zero.
	storeFailed time.Time

	out       chan<- chunk
	pending   []entry
	size      int
	pageBytes int
}

// runs returns the runs that the query selects.
func (s *stream) runs(w *Workload) []run {
	runs := runsOf(w.pod(s.pod), s.container)
	if !s.query.Previous {
		return runs
	}
	if len(runs) == 1 && (runs[0].running || runs[0].number == 0) {
		return nil
	}
	return runs[:min(1, len(runs))]
}

// nextRun returns the oldest run that has not been read, or nil.
func (s *stream) nextRun(w *Workload) *run {
	for _, run := range s.runs(w) {
		if !slices.Contains(s.finished, run.id) && !s.isPast(&run) {
			return &run
		}
	}
	return nil
}

// isPast reports whether a run ended before the position, or before the selected time.
func (s *stream) isPast(run *run) bool {
	return run.previous && later(s.pos.at(), s.query.Since).After(run.finished.Add(statusPrecision))
}

// hasWork reports whether the stream has lines to read, or an end to report.
func (s *stream) hasWork(w *Workload) bool {
	return !s.passed && (s.nextRun(w) != nil || len(s.runs(w)) == 0 && !s.drained && (s.begun || s.summary != nil))
}

// start sends the stream's lines to out until no more lines are available. With follow, a running container is read
// until it stops. among is the number of streams that share the memory for stored lines.
func (s *stream) start(ctx context.Context, out chan<- chunk, follow bool, among int) {
	s.out, s.pageBytes = out, pageBytes(among)
	err := s.read(ctx, follow)
	last := chunk{from: s, entries: s.pending, last: true, err: err}
	s.pending, s.size = nil, 0
	select {
	case out <- last:
	case <-ctx.Done():
	}
}

func (s *stream) read(ctx context.Context, follow bool) error {
	progressed := time.Now()
	for {
		w, err := s.observer.get(ctx, pollInterval)
		if err != nil || !s.hasWork(w) {
			return err
		}
		run := s.nextRun(w)
		if run == nil {
			return s.drain(ctx, w)
		}
		if s.query.Follow && !follow && run.running {
			return nil // The container has restarted, and the follower continues with it.
		}
		s.begun, s.drained, s.pos.final = true, false, false
		live := follow && run.running && !s.observer.outlives(s.pod, s.container)
		before := s.pos
		done, err := s.readRun(ctx, w, run, live)
		if isDenied(err) || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		if s.pos != before || live {
			progressed = time.Now()
		}
		if !done && time.Since(progressed) > s.patience(run, err) {
			done = true
			if err := s.giveUp(ctx, w, run, err); err != nil {
				return err
			}
		}
		if done {
			s.finished, progressed = append(s.finished[max(0, len(s.finished)-2):], run.id), time.Now()
			s.pos.ended, s.pos.run = !run.running && !s.passed, run.number
			s.pos.final = s.pos.ended && !run.previous && isFinal(w.pod(s.pod), s.container)
			s.sawEmpty, s.idle = time.Time{}, false // These fields do not apply to the next run.
			s.passed = s.passed || s.query.Previous // After another restart, the status shows a later run as the previous one.
		}
		s.push(entry{})
		if err := s.send(ctx); err != nil {
			return err
		}
		if !done && (err != nil || live || s.pos == before) {
			if err := pause.For(ctx, pollInterval); err != nil {
				return err
			}
		}
	}
}

// patience returns how long a run that makes no progress is tried again after an error, which may be nil.
func (s *stream) patience(run *run, err error) time.Duration {
	mayRecover := s.query.Follow && !run.isRemoved(err)
	if mayRecover || err == nil || errors.Is(err, errStale) {
		return time.Minute
	}
	return 3 * time.Second
}

// readRun makes one attempt to read a run from the position on, and reports whether it has reached the end.
func (s *stream) readRun(ctx context.Context, w *Workload, run *run, live bool) (done bool, err error) {
	if s.storeOnly() {
		return s.readOutput(ctx, w, run, live)
	}
	if !s.checked && s.store == nil && s.pos == (position{}) && len(s.finished) == 0 {
		s.checkEarlierRuns(run)
	}
	first, err := s.firstLine(ctx, run.previous)
	g := s.gapBefore(run, first)
	if err == nil {
		err = s.identify(ctx, w.pod(s.pod), g)
	}
	if err != nil {
		return false, err
	}
	switch {
	case g.exists():
		if err := s.bridge(ctx, w, g, live); err != nil || first == nil || s.passed {
			return err == nil && (!live || s.passed), err
		}
		if !s.pos.at().Equal(first.Time) { // The position can already be past the rest of a line.
			s.pos = position{time: first.Time.UnixNano()}
		}
		s.pos.run = run.number
	case s.pos.time == 0:
		s.pos = position{time: s.query.Since.UnixNano(), run: run.number}
	}
	return s.readFile(ctx, run, first, live)
}

// drain reads the rest of a stream whose pod has been deleted.
func (s *stream) drain(ctx context.Context, w *Workload) error {
	s.drained = true
	unfinished := s.begun && !s.pos.ended
	m := &Message{Code: PodDeleted, Pod: s.pod, Fix: s.fix(), Text: "pod " + s.pod + " was deleted before its log was read to the end"}
	if s.store == nil {
		if !unfinished || time.Since(later(s.closed, s.sawEmpty)) < lateStart {
			m = nil
		}
		if l := s.unterminated; unfinished && m == nil && l != nil {
			if err := s.deliver(ctx, l); err != nil {
				return err
			}
		}
	} else {
		var settled time.Time
		mayHaveNewLines := s.query.Follow && s.summary != nil && time.Since(s.summary.Last) < storeLag
		if unfinished || mayHaveNewLines {
			settled = earlier(time.Now(), w.Finished).Add(storeLag)
		}
		switch _, err := s.readRest(ctx, w, settled); {
		case err == nil:
			m = nil
		case ctx.Err() != nil || !s.query.Follow:
			return err
		default:
			m.Code, m.Text = StoreUnavailable, m.Text+", and the log store is unavailable"
		}
	}
	s.pos.ended, s.pos.final = true, true
	s.push(entry{lost: m})
	return nil
}

// giveUp reads a run from the store, because its node does not serve it.
func (s *stream) giveUp(ctx context.Context, w *Workload, run *run, cause error) error {
	code := NodeUnavailable
	if s.store != nil {
		found, err := s.readRest(ctx, w, earlier(time.Now(), run.finished).Add(storeLag))
		if ctx.Err() != nil || err == nil && found && !run.running {
			return ctx.Err()
		}
		if err != nil && s.storeOnly() {
			code, cause = StoreUnavailable, errors.New("the log store is unavailable")
		}
	}
	if run.isRemoved(cause) {
		s.push(entry{lost: &Message{Code: Rotated, Pod: s.pod, Fix: s.fix(),
			Text: fmt.Sprintf("lines from run %d of pod %s may be missing, because its node no longer has that run", run.number+1, s.pod)}})
		return nil
	}
	if cause == nil {
		cause = errors.New("the connection keeps breaking")
	}
	s.push(entry{lost: &Message{Code: code, Pod: s.pod, Text: fmt.Sprintf("cannot read the log of pod %s: %v", s.pod, cause)}})
	return nil
}

// deliver advances the position past a line from the node, and passes the line on if the query selects it.
func (s *stream) deliver(ctx context.Context, l *Line) error {
	if s.passed = !s.query.Until.IsZero() && !l.Time.Before(s.query.Until); s.passed {
		return nil
	}
	s.pos.advance(l.Time)
	return s.offer(ctx, l)
}

// offer passes a line on if it has the text and the level of the query.
func (s *stream) offer(ctx context.Context, l *Line) error {
	if !s.matches(l.Text) {
		return nil
	}
	e := entry{isLine: true, line: *l}
	e.line.Pod, e.line.Role, e.line.Level = s.pod, s.role, levelOf(l.Text)
	e.line.AfterPartial = !s.partialAt.IsZero() && !l.Time.Equal(s.partialAt) // The parts of one line have the same time.
	if s.partialAt = (time.Time{}); l.Partial {
		s.partialAt = l.Time
	}
	if !utf8.ValidString(l.Text) {
		e.line.Bytes = []byte(l.Text)
	}
	if s.push(e); s.size >= chunkBytes {
		return s.send(ctx)
	}
	return nil
}

func (s *stream) push(e entry) {
	e.pos = s.pos
	s.pending, s.size = append(s.pending, e), s.size+len(e.line.Text)+lineOverhead
}

// send passes the pending entries on.
func (s *stream) send(ctx context.Context) error {
	if len(s.pending) == 0 {
		return nil
	}
	select {
	case s.out <- chunk{from: s, entries: s.pending}:
		s.pending, s.size = nil, 0
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
