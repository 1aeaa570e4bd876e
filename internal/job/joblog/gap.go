package joblog

import (
	"context"
	"fmt"
	"time"
)

const (
	// statusPrecision is the error of a time in a pod's status, which has only whole seconds.
	statusPrecision = 2 * time.Second
	// moment is a time in which no container fills a log file.
	moment = 3 * pollInterval
)

// gap describes the time between the position of a stream and the beginning of the node's file. Its methods are pure.
type gap struct {
	run *run
	pos position
	// first is the first line of the file, or nil if the file is empty. since is the beginning of the selected time.
	first      *Line
	since, now time.Time
	// atStart reports whether no line of the run has been read. Only the time can then show that lines are missing.
	atStart bool
	// watched reports whether the stream saw the end of the log a moment ago.
	watched  bool
	hasStore bool
}

func (s *stream) gapBefore(run *run, first *Line) *gap {
	now := time.Now()
	endedSilently := first == nil && s.idle && now.Sub(s.closed) < moment
	followsLastRun := s.pos.ended && run.number <= s.pos.run+1
	return &gap{
		run: run, pos: s.pos, first: first, since: s.query.Since, now: now, hasStore: s.store != nil,
		atStart: s.pos.time == 0 || followsLastRun, watched: now.Sub(s.sawEmpty) < moment || endedSilently,
	}
}

// exists reports whether the file begins after the position.
func (g *gap) exists() bool { return g.first == nil || g.first.Time.After(later(g.pos.at(), g.since)) }

func (g *gap) end() time.Time {
	switch {
	case g.first != nil:
		return g.first.Time
	case g.run.running:
		return g.now
	}
	return g.run.finished
}

// silence returns the time from the start of the run to the end of the gap.
func (g *gap) silence() time.Duration { return g.end().Sub(g.run.started) }

// needsStore reports whether the store can have lines of the gap. Even a file that was empty a moment ago can begin with the
// rest of a line.
func (g *gap) needsStore() bool {
	mayContinueLine := g.first != nil && !g.atStart
	return g.hasStore && (!g.watched || mayContinueLine)
}

// expectsLines reports whether it is worth waiting for the collector.
func (g *gap) expectsLines() bool {
	skipsRuns := g.pos.time == 0 && g.run.number > 0
	return !g.atStart || g.silence() > moment || skipsRuns
}

// gapClass is the conclusion about a gap.
type gapClass int

const (
	nothingMissing gapClass = iota
	// linesLost means that the lines after the position are in no source.
	linesLost
	// startUnverified means that the store, which might have the first lines of the run, is unavailable.
	startUnverified
	// startUnknown means that the program was silent at first, or that its first lines are lost. See checkStart.
	startUnknown
)

// classify returns the class of a gap. filled reports whether the store had all its lines.
func (g *gap) classify(filled, storeFailed bool) gapClass {
	// The store moves the position into a run, even if it lacks the later lines.
	isWithinRun := !g.atStart || g.hasStore && g.pos.time != 0 && !g.pos.ended
	switch {
	case filled, g.watched:
		return nothingMissing
	case isWithinRun:
		return linesLost
	case storeFailed && g.silence() > moment:
		return startUnverified
	}
	return startUnknown
}

// bridge reads the lines of a gap from the store, or else reports them as lost.
func (s *stream) bridge(ctx context.Context, w *Workload, g *gap, live bool) error {
	var filled bool
	var storeErr error
	if g.needsStore() {
		if filled, storeErr = s.fill(ctx, w, g.run, g.first, g.expectsLines()); ctx.Err() != nil {
			return ctx.Err()
		}
		if s.awaitsRestart(storeErr, g.now) {
			return storeErr
		}
	}
	switch g.pos = s.pos; g.classify(filled, storeErr != nil) {
	case nothingMissing:
	case linesLost:
		until := time.Unix(0, max(s.pos.time, g.end().UnixNano())).UTC() // An earlier report can reach past the end of the run.
		m := &Message{Code: Rotated, Pod: s.pod, Fix: s.fix(), Text: fmt.Sprintf("lines of pod %s from %s to %s may be missing, "+
			"because its node no longer has them", s.pod, s.pos.at().Format(time.RFC3339), until.Format(time.RFC3339))}
		if storeErr != nil {
			m.Code, m.Text = StoreUnavailable, m.Text+" and the log store is unavailable"
		}
		s.pos = position{time: until.UnixNano(), run: g.run.number, ended: g.first == nil && !g.run.running}
		s.push(entry{lost: m})
	case startUnverified:
		s.push(entry{lost: &Message{Code: StoreUnavailable, Pod: s.pod, Fix: storeUnavailable.Fix,
			Text: fmt.Sprintf("the first lines of pod %s may be missing, because the log store is unavailable", s.pod)}})
	case startUnknown:
		s.checkStart(ctx, g.run, g.end(), g.first == nil, live)
	}
	if s.sawEmpty = (time.Time{}); g.first == nil {
		s.sawEmpty = g.now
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
