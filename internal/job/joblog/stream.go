package joblog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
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
	return run.previous && later(s.pos.at(), s.query.Since).After(run.finished.Add(2*time.Second))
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
		}
		s.push(entry{})
		if err := s.send(ctx); err != nil {
			return err
		}
		if !done && (err != nil || live || s.pos == before) {
			if err := sleep(ctx, pollInterval); err != nil {
				return err
			}
		}
	}
}

// patience returns how long a run that makes no progress is tried again after an error, which may be nil.
func (s *stream) patience(run *run, err error) time.Duration {
	isRemoved := !run.running && errors.As(err, new(nodeError))
	if s.query.Follow && !isRemoved || err == nil || errors.Is(err, errStale) {
		return time.Minute
	}
	return 3 * time.Second
}

// errStale means that the node serves another run or file than expected.
var errStale = errors.New("the log changed while it was opened")

// readRun makes one attempt to read a run from the position on, and reports whether it has reached the end.
func (s *stream) readRun(ctx context.Context, w *Workload, run *run, live bool) (done bool, err error) {
	if s.storeOnly() {
		return s.readOutput(ctx, w, run, live)
	}
	if !s.checked && s.store == nil && s.pos == (position{}) && len(s.finished) == 0 {
		s.checkEarlierRuns(run)
	}
	first, err := s.firstLine(ctx, run.previous)
	if err == nil && first != nil {
		err = s.checkIdentity(ctx, w, run, first)
	}
	if err != nil {
		return false, err
	}
	from := later(s.pos.at(), s.query.Since)
	switch {
	case first == nil || first.Time.After(from):
		if err := s.bridge(ctx, w, run, first, live); err != nil || first == nil || s.passed {
			return err == nil && (!live || s.passed), err
		}
		if !s.pos.at().Equal(first.Time) { // The position can already be past the rest of a line.
			s.pos = position{time: first.Time.UnixNano()}
		}
		s.pos.run = run.number
	case s.pos.time == 0:
		s.pos = position{time: from.UnixNano(), run: run.number}
	}
	return s.readFile(ctx, run, first, live)
}

// checkIdentity returns errStale if the line first belongs to a later run than the given run, which has ended.
func (s *stream) checkIdentity(ctx context.Context, w *Workload, run *run, first *Line) error {
	switch pod := w.pod(s.pod); {
	case !run.finished.IsZero() && first.Time.After(run.finished.Add(2*time.Second)):
		return errStale
	case run.previous && !first.Time.Before(run.finished) && !isFinal(pod, s.container): // The times have only whole seconds.
		return s.confirm(ctx, run)
	}
	return nil
}

// bridge handles the lines between the position and the first line of the node's file, which is nil if the file is
// empty. It reads these lines from the store, or else reports them as lost.
func (s *stream) bridge(ctx context.Context, w *Workload, run *run, first *Line, live bool) error {
	const moment = 3 * pollInterval
	probed := time.Now()
	// At the start of a run there is no earlier line, so only the time can show that lines are missing.
	atStart := s.pos.time == 0 || s.pos.ended && run.number <= s.pos.run+1
	watched := time.Since(s.sawEmpty) < moment || first == nil && s.idle && time.Since(s.closed) < moment
	begins := run.finished
	if first != nil {
		begins = first.Time
	} else if run.running {
		begins = time.Now()
	}
	silence := begins.Sub(run.started)
	// The container may have restarted before its status shows that. The missing lines are then in the previous log.
	var err error
	switch pod := w.pod(s.pod); {
	case first == nil || !first.Time.After(s.pos.at()), !atStart && watched:
	case !atStart:
		err = s.confirm(ctx, run)
	case run.previous || pod.Spec.RestartPolicy == corev1.RestartPolicyNever || isFinal(pod, s.container):
	case run.number == 0:
		err = s.confirmFirstRun(ctx, first)
	case silence >= time.Second && time.Since(begins) < storeLag:
		err = s.confirm(ctx, run)
	}
	if err != nil {
		return err
	}
	complete := watched
	// Even a file that was empty a moment ago can begin with the rest of a line.
	if s.store != nil && (!watched || first != nil && !atStart) {
		expected := !atStart || silence > moment || s.pos.time == 0 && run.number > 0
		if complete, err = s.fill(ctx, w, run, first, expected); ctx.Err() != nil {
			return ctx.Err()
		}
		if s.awaitsRestart(err, probed) {
			return err
		}
	}
	switch {
	case complete, watched:
	case !atStart, s.store != nil && s.pos.time != 0 && !s.pos.ended:
		m := &Message{Code: Rotated, Pod: s.pod, Fix: s.fix(), Text: fmt.Sprintf("lines of pod %s from %s to %s may be missing, "+
			"because its node no longer has them", s.pod, s.pos.at().Format(time.RFC3339), begins.UTC().Format(time.RFC3339))}
		if err != nil {
			m.Code, m.Text = StoreUnavailable, m.Text+" and the log store is unavailable"
		}
		s.pos = position{time: max(s.pos.time, begins.UnixNano()), run: run.number}
		if first == nil && !run.running {
			s.pos.ended = true
		}
		s.push(entry{lost: m})
	case err != nil && silence > moment:
		s.push(entry{lost: &Message{Code: StoreUnavailable, Pod: s.pod, Fix: storeUnavailable.Fix,
			Text: fmt.Sprintf("the first lines of pod %s may be missing, because the log store is unavailable", s.pod)}})
	default:
		s.checkStart(ctx, run, begins, first == nil, live)
	}
	if s.sawEmpty = (time.Time{}); first == nil {
		s.sawEmpty = probed
	}
	return nil
}

// awaitsRestart reports whether an attempt to fill a gap in a followed log is repeated, because the store may be
// restarting. The attempt began at the given time, and returned err.
func (s *stream) awaitsRestart(err error, began time.Time) bool {
	const patience = 30 * time.Second
	if err == nil || !s.query.Follow || s.pos.time == 0 {
		s.storeFailed = time.Time{}
		return false
	}
	s.storeFailed = earlier(s.storeFailed, began)
	return time.Since(s.storeFailed) < patience
}

// confirm returns errStale if the run turns out not to be the run that the node serves.
func (s *stream) confirm(ctx context.Context, expected *run) error {
	if err := sleep(ctx, 2*pollInterval); err != nil {
		return err
	}
	w, err := s.observer.get(ctx, pollInterval)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(s.runs(w), func(r run) bool { return r.id == expected.id && r.previous == expected.previous }) {
		return errStale
	}
	return nil
}

// confirmFirstRun returns errStale if the node has a run before the one that begins with the line first. The first restart
// has no delay, so the times of the lines cannot show it.
func (s *stream) confirmFirstRun(ctx context.Context, first *Line) error {
	// While a container waits to restart, its last run is also its previous run.
	before, err := s.firstLine(ctx, true)
	if before != nil && before.Time.Before(first.Time) || errors.As(err, new(nodeError)) {
		return errStale
	}
	if apierrors.IsBadRequest(err) { // The container has not restarted.
		return nil
	}
	return err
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
		if unfinished || s.query.Follow && s.summary != nil && time.Since(s.summary.Last) < storeLag {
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
	if !run.running && errors.As(cause, new(nodeError)) {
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
