package joblog

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/pause"
)

// storeOnly reports whether all lines come from the store. A node separates stdout from stderr only with an alpha
// feature gate, so with a store, the node only shows where the log ends.
func (r *Reader) storeOnly() bool { return r.output != nil && r.store != nil }

// readOutput makes one attempt to read stdout or stderr of a run from the store, and reports whether it has reached the end.
func (s *stream) readOutput(ctx context.Context, w *Workload, run *run, live bool) (done bool, err error) {
	expired := !s.query.Until.IsZero() && time.Now().After(s.query.Until)
	if live && !expired {
		s.pos.ended = false // The run may not have written to the selected output yet.
		q := s.search(w, time.Time{})
		q.Since = later(q.Since, s.polled)
		newest, err := s.store.Newest(ctx, q)
		if err != nil {
			s.reportOutage()
			return false, err
		}
		if s.outage = false; newest.IsZero() || newest.Equal(s.polled) && time.Since(newest) > storeLag {
			return false, nil
		}
		if err := pause.For(ctx, storeSettle); err != nil {
			return false, err
		}
		q.Until = newest.Add(1)
		if err = s.readStored(ctx, q); err == nil {
			s.polled = newest
		}
		return false, err
	}
	newest, wanted, err := s.catchUp(ctx, w, run)
	if err == nil && !newest.IsZero() {
		err = s.readStored(ctx, s.search(w, newest.Add(1)))
	}
	if err != nil {
		return false, err
	}
	if newest.Before(wanted) {
		s.push(entry{lost: &Message{Code: StoreUnavailable, Pod: s.pod, Fix: "omit the source, or " + s.fix(),
			Text: fmt.Sprintf("the last lines of pod %s have not reached the log store", s.pod)}})
	}
	s.passed = expired && !run.previous && run.running
	return true, nil
}

// reportOutage explains once why a followed log has stopped.
func (s *stream) reportOutage() {
	if !s.outage {
		s.outage = true
		s.push(entry{notice: &Message{Code: StoreUnavailable, Text: "waiting for the log store, which is unavailable"}})
	}
}

// catchUp waits until the store has the lines that the node has now. It returns the time of the newest stored line, and
// the time of the node's newest line, which is zero if the node has no recent lines.
func (s *stream) catchUp(ctx context.Context, w *Workload, run *run) (newest, wanted time.Time, err error) {
	if newest, err = s.store.Newest(ctx, s.search(w, time.Time{})); err != nil {
		return newest, wanted, err
	}
	// The node reports an error in the response if it has removed the file of an earlier run.
	if wanted, err = s.lastLineTime(ctx, run, newest); err != nil && !run.isRemoved(err) {
		return newest, wanted, err
	}
	settled := time.Now().Add(storeLag)
	if wanted.IsZero() { // After a rotation, the node's file can be empty although lines are on their way.
		if settled = run.finished.Add(storeLag); run.running {
			settled = time.Now().Add(2 * storeSettle)
		}
	}
	newest, err = s.awaitStore(ctx, w, wanted, settled)
	return newest, wanted, err
}

// lastLineTime returns the time of the newest line in the node's file, or zero if the file has no line from since on.
func (s *stream) lastLineTime(ctx context.Context, run *run, since time.Time) (last time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	options := &corev1.PodLogOptions{Container: s.container, Timestamps: true, Previous: run.previous}
	if !since.IsZero() {
		options.SinceTime = &metav1.Time{Time: since}
	}
	log, err := s.open(ctx, options)
	if err != nil {
		return last, err
	}
	defer func() { _ = log.Close() }() // The log is only read.
	in := newScanner(log)
	for in.next() {
		last = later(last, in.line.Time)
	}
	if in.rest != nil && !run.running { // The collector holds back an unfinished line while the container runs.
		last = later(last, in.rest.Time)
	}
	if in.err != nil && !errors.As(in.err, new(nodeError)) { // A timestamp that is cut off looks like an error of the node.
		return last, in.err
	}
	// The API server ends its response normally even if its connection to the node breaks.
	end, err := s.oneLine(ctx, &corev1.PodLogOptions{Previous: run.previous, TailLines: new(int64(1))})
	if end != nil && !end.Partial && end.Time.After(since) {
		last = later(last, end.Time)
	}
	return last, err
}
