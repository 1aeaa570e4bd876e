package joblog

import (
	"context"
	"time"

	"muster.sh/muster/internal/pause"
)

const (
	// storeLag is the time within which a line reaches the store, even on a busy node. Both the collector and
	// VictoriaLogs buffer lines for a second.
	storeLag = 15 * time.Second
	// storeSettle is the time within which a line is searchable after a later line is.
	storeSettle = 2 * time.Second
)

// pageBytes returns a stream's share of the memory for stored lines.
func pageBytes(streams int) int { return max(4<<20/streams, 64<<10) }

// search returns the query for the stream's stored lines before a time, which may be zero.
func (s *stream) search(w *Workload, until time.Time) Search {
	q := Search{
		Namespace: s.namespace, Pod: s.pod, Container: s.container, Text: s.query.Text, Output: s.output, PageBytes: s.pageBytes,
		Since: w.Object.GetCreationTimestamp().Time, Until: time.Now().AddDate(0, 0, 1), Level: s.query.Level,
	}
	// Workloads with the same name can have pods with the same name, but never at the same time.
	if s.summary != nil {
		q.Since, q.Interval = s.summary.First, s.summary.Last.Sub(s.summary.First)/time.Duration(max(1, s.summary.Lines))+1
		if !w.Deleted.IsZero() && !s.begun {
			q.Until = s.summary.Last.Add(1)
		}
	} else if runs := s.runs(w); len(runs) > 0 && runs[0].number == 0 {
		q.Since = later(q.Since, earlier(runs[0].started, s.created)) // A line can be older than the reported start.
	}
	if s.query.Previous {
		q.Run = &s.previous
	}
	q.Until = earlier(q.Until, until)
	return q
}

// awaitStore waits until the store has a line at or after the time wanted, or has received no lines since the time
// settled. It returns the time of the newest stored line.
func (s *stream) awaitStore(ctx context.Context, w *Workload, wanted, settled time.Time) (newest time.Time, err error) {
	const patience = time.Minute
	q, succeeded := s.search(w, time.Time{}), time.Now()
	for polls := 0; ; polls++ {
		at, err := s.store.Newest(ctx, q)
		switch {
		case err != nil && (!s.query.Follow || s.pos.time == 0 || time.Since(succeeded) > patience):
			return newest, err
		case err != nil:
			settled = later(settled, time.Now().Add(storeLag)) // The collectors must send their buffers.
		case !wanted.IsZero() && !at.Before(wanted):
			if polls > 0 || time.Since(wanted) < storeLag {
				err = pause.For(ctx, storeSettle)
			}
			return at, err
		default:
			if succeeded = time.Now(); polls > 0 && at.After(newest) {
				settled = later(settled, time.Now().Add(3*storeSettle))
			}
			if newest = at; !time.Now().Before(settled) {
				return newest, nil
			}
		}
		if err := pause.For(ctx, pollInterval); err != nil {
			return newest, err
		}
	}
}

// fill reads the stored lines from the position up to the first line of the node's file, and reports whether the store
// had all of them. The line first is nil if the file is empty. If lines are expected, fill waits for the collector.
func (s *stream) fill(ctx context.Context, w *Workload, run *run, first *Line, expected bool) (complete bool, err error) {
	if first == nil {
		var settled time.Time
		if expected && !run.running {
			settled = run.finished.Add(storeLag)
		} else if expected && s.query.Follow {
			settled = time.Now().Add(storeLag)
		}
		return s.fillEmpty(ctx, w, run, settled)
	}
	boundary := first.Time
	wanted, settled := boundary, time.Time{}
	if expected {
		settled = later(boundary.Add(storeLag), time.Now().Add(storeSettle))
	}
	if !expected && time.Since(boundary) < storeLag && s.summary == nil {
		return true, nil
	}
	if s.summary != nil && s.summary.Last.After(boundary.Add(storeSettle)) {
		complete = true
	} else {
		newest, err := s.awaitStore(ctx, w, wanted, settled)
		if err != nil {
			return false, err
		}
		// The collector holds back an unfinished line.
		complete = !newest.Before(boundary) || first.Partial && !newest.IsZero() || !expected
	}
	// An earlier release stored a klog line under the slightly earlier time in its text, which must not look like a rotation.
	if s.pos.time == 0 && run.number == 0 && s.summary != nil && !s.summary.LastLegacy.IsZero() {
		const tolerance = 100 * time.Millisecond
		if at, err := s.store.Newest(ctx, s.search(w, boundary.Add(-tolerance))); err != nil || at.IsZero() {
			return complete && err == nil, err
		}
	}
	if err := s.readStored(ctx, s.search(w, boundary)); err != nil {
		return false, err
	}
	parts, err := s.restParts(ctx, w, boundary)
	if parts > 0 {
		s.pos.time, s.pos.count, s.pos.ended = boundary.UnixNano(), parts, false
	}
	return complete && err == nil, err
}

// restParts returns the number of parts in the first line of the node's file, which has the time first, if that line is
// only the rest of a line that spans a rotation. Otherwise, it returns zero.
func (s *stream) restParts(ctx context.Context, w *Workload, first time.Time) (parts int64, err error) {
	q := s.search(w, first.Add(1))
	if !q.Since.Before(first) {
		return 0, nil
	}
	q.Since, q.Text, q.Level, q.Output = first, "", "", nil
	for l, err := range s.store.Lines(ctx, q) {
		if err != nil || !l.Placeholder {
			return parts, err
		}
		parts++
	}
	return parts, nil
}

// fillEmpty reads the stored lines of a run whose file on the node is empty.
func (s *stream) fillEmpty(ctx context.Context, w *Workload, run *run, settled time.Time) (complete bool, err error) {
	until := time.Now() // Later lines are in the node's file.
	if !run.running {
		until = earlier(until, run.finished.Add(time.Second))
	}
	newest, err := s.awaitStore(ctx, w, until, settled)
	if err == nil {
		err = s.readStored(ctx, s.search(w, until))
	}
	return err == nil && (s.pos.count == 0 || !newest.Before(s.pos.at())), err
}

// readRest reads all stored lines after the position, and reports whether the store has any line of the stream.
func (s *stream) readRest(ctx context.Context, w *Workload, settled time.Time) (found bool, err error) {
	newest, err := s.awaitStore(ctx, w, time.Time{}, settled)
	if err != nil || newest.IsZero() {
		return false, err
	}
	until := newest.Add(1)
	if !w.Deleted.IsZero() && s.begun { // A later workload may have a pod with the same name by now.
		own := &Reader{store: s.store}
		if err := own.listStored(ctx, w); err != nil || own.stored[s.pod] == nil || own.stored[s.pod].containers[s.container] == nil {
			return false, err
		}
		until = own.stored[s.pod].containers[s.container].Last.Add(1)
	}
	return true, s.readStored(ctx, s.search(w, until))
}

var rebuiltLines = Message{Code: Rebuilt, Text: "an earlier release stored JSON and klog lines as fields, " +
	"so their field order, nesting, types and empty values can differ from the original"}

// readStored delivers the stored lines that q selects and that are after the position.
func (s *stream) readStored(ctx context.Context, q Search) error {
	q.Since, q.Until = later(q.Since, later(s.pos.at(), s.query.Since)), earlier(q.Until, s.query.Until)
	noted := false
	for l, err := range s.store.Lines(ctx, q) {
		if err != nil {
			return err
		}
		if l.Anchor.Equal(s.pos.at()) && l.Index < s.pos.count {
			continue
		}
		if l.Rebuilt && !noted {
			noted = true
			s.push(entry{notice: &rebuiltLines})
		}
		s.pos.time, s.pos.count, s.pos.ended = l.Anchor.UnixNano(), l.Index+1, false
		if l.Placeholder {
			continue
		}
		if err := s.offer(ctx, &l.Line); err != nil {
			return err
		}
	}
	return nil
}
