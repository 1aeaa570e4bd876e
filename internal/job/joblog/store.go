package joblog

import (
	"context"
	"time"
)

const (
	// storeLag is the time within which a line normally reaches the store. vlagent checks a silent file every 10
	// seconds, and both vlagent and VictoriaLogs buffer lines for a second.
	storeLag = 15 * time.Second
	// storeSettle is the time within which a line is searchable after a later line is.
	storeSettle = 2 * time.Second
)

// pageBytes returns a stream's share of the memory for stored lines.
func pageBytes(streams int) int { return max(4<<20/streams, 64<<10) }

// search returns the query for the stream's stored lines before a time, which may be zero.
func (s *stream) search(w *Workload, until time.Time) Search {
	q := Search{
		Namespace: s.namespace, Pod: s.pod, Container: s.container, Text: s.query.Text, PageBytes: s.pageBytes,
		Since: w.Object.GetCreationTimestamp().Time, Until: time.Now().AddDate(0, 0, 1),
	}
	// Workloads with the same name can have pods with the same name, but never at the same time.
	if s.summary != nil {
		q.Since, q.Interval = s.summary.First, s.summary.Last.Sub(s.summary.First)/time.Duration(max(1, s.summary.Lines))+1
		if !w.Deleted.IsZero() && !s.begun {
			q.Until = s.summary.Last.Add(1)
		}
	} else if runs := s.runs(w); len(runs) > 0 && runs[0].number == 0 {
		q.Since = later(q.Since, runs[0].started)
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
				err = sleep(ctx, storeSettle)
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
		if err := sleep(ctx, pollInterval); err != nil {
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
	boundary := earlier(first.Time, storedTime(first))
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
		// vlagent drops empty lines and a last line without a line end.
		dropped := first.Text == "" || first.Partial && len(first.Text) < firstBytes/2
		complete = !newest.Before(boundary) || dropped && !newest.IsZero() || !expected
	}
	q := s.search(w, boundary)
	// The stored times of the first lines can be slightly earlier than the node's, which must not look like a rotation.
	const tolerance = 100 * time.Millisecond
	if s.pos.time == 0 && run.number == 0 {
		if at, err := s.store.Newest(ctx, s.search(w, boundary.Add(-tolerance))); err != nil || at.IsZero() {
			return complete && err == nil, err
		}
	}
	unread := s.runs(w)
	for len(unread) > 0 && unread[0].id != run.id {
		unread = unread[1:]
	}
	err = s.readStored(ctx, q, &backdated{stream: s, unread: unread, boundary: boundary})
	return complete && err == nil, err
}

// fillEmpty reads the stored lines of a run whose file on the node is empty.
func (s *stream) fillEmpty(ctx context.Context, w *Workload, run *run, settled time.Time) (complete bool, err error) {
	until := time.Now() // Later lines are in the node's file.
	if !run.running {
		until = earlier(until, run.finished.Add(time.Second))
	}
	newest, err := s.awaitStore(ctx, w, until, settled)
	if err == nil {
		err = s.readStored(ctx, s.search(w, until), nil)
	}
	return err == nil && (s.pos.count == 0 || newest.After(s.pos.at().Add(-maxSkew))), err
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
	return true, s.readStored(ctx, s.search(w, until), nil)
}

// readStored delivers the stored lines that q selects and that are after the position. It omits the lines in onNode,
// which may be nil.
func (s *stream) readStored(ctx context.Context, q Search, onNode *backdated) error {
	from, skip := position{time: s.pos.time + s.pos.skew}.at(), s.pos.count
	q.Since, q.Until = later(q.Since, later(from, s.query.Since)), earlier(q.Until, s.query.Until)
	for l, err := range s.store.Lines(ctx, q) {
		if err != nil {
			return err
		}
		if onNode != nil && onNode.take(ctx, &l) {
			continue
		}
		if l.Time.Equal(from) && skip > 0 {
			// The count includes lines that the search omits, so with a search, all lines at this time have been read.
			if q.Text == "" {
				skip--
			}
			continue
		}
		if err := s.deliver(ctx, &l, l.Time); err != nil {
			return err
		}
	}
	return nil
}
