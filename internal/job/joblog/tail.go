package joblog

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// maxTail is the largest tail that is computed. A larger tail selects the whole log.
const maxTail = 1_000_000

// newest keeps the highest of the times that are added to it.
type newest struct {
	limit   int
	reserve func(bytes int64) error

	mu    sync.Mutex
	times []int64
}

func (n *newest) add(times ...int64) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	before := cap(n.times)
	if n.times = append(n.times, times...); len(n.times) > 2*n.limit {
		n.trim()
	}
	if grown := cap(n.times) - before; grown > 0 {
		return n.reserve(8 * int64(grown))
	}
	return nil
}

func (n *newest) trim() []int64 {
	slices.Sort(n.times)
	n.times = slices.Delete(n.times, 0, max(0, len(n.times)-n.limit))
	return n.times
}

// seekTail turns a tail into the time of its first line. The log is then read forward like any other log, so no lines
// are held in memory.
func (r *Reader) seekTail(ctx context.Context) error {
	if r.query.Tail <= 0 || r.query.Tail > maxTail {
		return nil
	}
	w, err := r.observer.get(ctx, pollInterval)
	if err != nil {
		return err
	}
	all := &newest{limit: int(r.query.Tail), reserve: r.reserve}
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(maxOpen)
	for _, s := range r.streams {
		s.pageBytes = min(pageBytes(len(r.streams)), max(64<<10, all.limit*2*lineOverhead))
		group.Go(func() error { return s.addTail(groupCtx, w, all) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	times := all.trim()
	if len(times) == all.limit {
		r.cursor.since = max(r.cursor.since, times[0])
		r.query.Since = position{time: r.cursor.since}.at()
	}
	if len(times) > 0 && !r.query.Follow && !w.isOver() { // Lines that are written from now on would lengthen the tail.
		r.query.Until = earlier(r.query.Until, time.Unix(0, times[len(times)-1]+1))
	}
	return nil
}

// addTail adds the times of the stream's last selected lines to all. It ignores sources that fail, because reading the
// lines reports these failures.
func (s *stream) addTail(ctx context.Context, w *Workload, all *newest) error {
	missing, until := all.limit, s.query.Until
	runs := s.runs(w)
	if s.storeOnly() && len(runs) > 0 {
		newest, _, _ := s.catchUp(ctx, w, &runs[len(runs)-1])
		until, runs = earlier(until, later(newest, time.Unix(0, 0)).Add(1)), nil
	} else if s.summary != nil {
		until = earlier(until, s.summary.Last.Add(1))
	}
	for i := len(runs) - 1; i >= 0 && missing > 0; i-- {
		times, first, err := s.tailOfFile(ctx, &runs[i], missing)
		if isDenied(err) {
			return err
		}
		if len(times) > 0 && times[0] == first.UnixNano() && s.beginsWithRest(ctx, w, first) {
			times, until = times[1:], earlier(s.query.Until, first)
		}
		if err := all.add(times...); err != nil {
			return err
		}
		if missing, until = missing-len(times), earlier(until, first); missing == 0 && i > 0 {
			s.finished = append(s.finished, runs[i-1].id) // The tail does not need that run, so its loss is not reported.
		}
		if s.store != nil {
			break
		}
	}
	mayBeStored := s.summary != nil || s.storeOnly() || s.query.Previous
	if s.store == nil || !mayBeStored || missing == 0 {
		return nil
	}
	q := s.search(w, until)
	q.Since, q.NewestFirst = later(q.Since, s.query.Since), true
	var counted time.Time
	for l, err := range s.store.Lines(ctx, q) {
		if err != nil || missing == 0 {
			break
		}
		// The parts of a long line count as one line.
		if !l.Placeholder && s.matches(l.Text) && (!l.Partial || !l.Anchor.Equal(counted)) {
			if missing, counted = missing-1, l.Anchor; all.add(l.Anchor.UnixNano()) != nil {
				break
			}
		}
	}
	return ctx.Err()
}

// beginsWithRest reports whether the first line of the node's file, which has the time first, is the rest of a stored line.
func (s *stream) beginsWithRest(ctx context.Context, w *Workload, first time.Time) bool {
	if s.store == nil || s.summary == nil || !s.summary.First.Before(first) {
		return false
	}
	if _, err := s.awaitStore(ctx, w, first, first.Add(storeLag)); err != nil {
		return false
	}
	parts, _ := s.restParts(ctx, w, first) // Reading the lines reports a failure.
	return parts > 0
}

// tailOfFile returns the times of the last selected lines in the node's file. If it finds fewer lines than count, it
// also returns the time of the first line that it has seen.
func (s *stream) tailOfFile(ctx context.Context, run *run, count int) (times []int64, first time.Time, err error) {
	options := &corev1.PodLogOptions{Container: s.container, Timestamps: true, Previous: run.previous, Stream: s.output}
	if s.query.Text == "" && s.query.Level == "" && s.query.Until.IsZero() && s.output == nil {
		// The kubelet counts the parts of long lines, so its first line may be incomplete, and it may return too few lines.
		options.TailLines = new(int64(count) + 1)
		if times, _, err = s.scanTimes(ctx, options, count+1); err != nil || len(times) > count {
			return times[min(1, len(times)):], first, err
		}
		options.TailLines = nil
	}
	if !s.query.Since.IsZero() {
		options.SinceTime = &metav1.Time{Time: s.query.Since}
	}
	return s.scanTimes(ctx, options, count)
}

func (s *stream) scanTimes(ctx context.Context, options *corev1.PodLogOptions, count int) (times []int64, first time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	log, err := s.open(ctx, options)
	if err != nil {
		return nil, first, err
	}
	defer func() { _ = log.Close() }() // The log is only read.
	found, in := &newest{limit: count, reserve: s.reserve}, newScanner(log)
	var counted bool
	// visit reports whether the scan continues.
	visit := func(l *Line) bool {
		if counted = counted && !in.starts; first.IsZero() && in.starts {
			first = l.Time
		}
		if !s.query.Until.IsZero() && !l.Time.Before(s.query.Until) {
			return false
		}
		if !counted && !l.Time.IsZero() && s.matches(l.Text) {
			counted, err = true, found.add(l.Time.UnixNano())
		}
		return err == nil
	}
	for in.next() && visit(&in.line) {
	}
	if in.rest != nil {
		visit(in.rest)
	}
	return found.trim(), first, err
}
