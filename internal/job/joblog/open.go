package joblog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/pod/logsource"
)

// Sources are the systems that a Reader reads from.
type Sources struct {
	// Observe returns the current state of the workload.
	Observe func(context.Context) (*Workload, error)
	Node    Node
	// Store may be nil.
	Store Store
	// Reserve is called before the Reader uses more memory, and ends the log if it fails. It may be nil.
	Reserve func(bytes int64) error
}

// Open prepares to read a log. It returns a *Message if the query is invalid or selects nothing, and passes on the
// errors of the sources.
func Open(ctx context.Context, from Sources, q Query) (*Reader, error) {
	r := &Reader{
		query: q, node: from.Node, store: from.Store, reserve: from.Reserve, observer: &observer{observe: from.Observe},
		matches: q.matcher(), container: q.Container, byKey: map[key]*stream{}, reported: map[Code]bool{}, opened: time.Now(),
	}
	if r.reserve == nil {
		r.reserve = func(int64) error { return nil }
	}
	if q.Cursor != "" {
		r.observer.resumed = r.opened
	}
	w, err := r.observer.get(ctx, 0)
	if err != nil {
		return nil, err
	}
	r.namespace = w.Object.GetNamespace()
	if err := r.parseQuery(w); err != nil {
		return nil, err
	}
	storeErr := r.openStore(ctx, w)
	if storeErr != nil {
		if len(w.Pods) == 0 && (w.isOver() || !r.query.Follow) || q.Cursor != "" || r.storeOnly() {
			return nil, storeErr
		}
		r.reportOnce(&r.batch.Lost, storeUnavailable)
	}
	// A role that is not found may belong to a pod that starts later.
	if err := r.selectStreams(w); err != nil && q.Cursor == "" && (!r.query.Follow || w.isOver() || r.role != "" || r.container != "") {
		return nil, err
	}
	if err := r.skipCovered(); err != nil {
		return nil, err
	}
	if q.Cursor == "" {
		if err := r.check(ctx, w); err != nil {
			return nil, err
		}
	}
	return r, r.reserveStreams(min(len(r.streams), maxOpen))
}

var storeUnavailable = Message{
	Code: StoreUnavailable, Fix: "try again later",
	Text: "the log store is unavailable, so if any pods were deleted, their logs are missing",
}

// parseQuery validates the query, and derives the fields of r that depend on it.
func (r *Reader) parseQuery(w *Workload) error {
	q := &r.query
	switch {
	case q.Cursor == "" && !q.Until.IsZero() && q.Since.After(q.Until):
		return &Message{Code: InvalidQuery, Fix: "use a value for since that is earlier than until", Text: fmt.Sprintf(
			"the time range is empty, because since (%s) is after until (%s)",
			q.Since.UTC().Format(time.RFC3339), q.Until.UTC().Format(time.RFC3339))}
	case q.Source == "stdout":
		r.output = ptr.To(corev1.LogStreamStdout)
	case q.Source == "stderr":
		r.output = ptr.To(corev1.LogStreamStderr)
	case q.Source != "" && q.Container != "":
		return &Message{Code: InvalidQuery, Text: "a container can be combined only with the sources stdout and stderr"}
	case q.Source != "":
		r.container = logsource.Prefix + q.Source
	}
	if q.Previous || !q.Until.IsZero() && q.Until.Before(time.Now()) {
		q.Follow = false
	}
	r.cursor = &cursor{workload: keyOf(string(w.Object.GetUID()), ""), positions: map[key]position{}}
	// Times outside of this range do not fit in a cursor.
	if q.Since.After(time.Unix(0, 0)) {
		r.cursor.since = earlier(q.Since, r.opened.AddDate(10, 0, 0)).UnixNano()
	}
	if q.Cursor != "" {
		given, valid := decodeCursor(q.Cursor)
		if !valid || given.workload != r.cursor.workload {
			return &Message{Code: InvalidQuery, Text: "the cursor is invalid, or belongs to another log",
				Fix: "use the cursor of the last batch"}
		}
		r.cursor, q.Tail = given, 0
	}
	q.Since = position{time: r.cursor.since}.at()
	return nil
}

// openStore lists the workload's pods in the store. If the workload has just ended and its pods are gone, openStore
// first waits for their last lines.
func (r *Reader) openStore(ctx context.Context, w *Workload) error {
	if r.store == nil || r.query.Previous && len(w.Pods) > 0 {
		return nil
	}
	if end := earlier(w.Finished, w.Deleted); len(w.Pods) == 0 && !end.IsZero() {
		if err := pause.For(ctx, min(time.Until(end.Add(storeLag)), storeLag)); err != nil {
			return err
		}
	}
	return r.listStored(ctx, w)
}

// check returns an error if the selected log cannot be read, so that the caller can report that before it starts a
// response.
func (r *Reader) check(ctx context.Context, w *Workload) error {
	stored := slices.ContainsFunc(r.streams, func(s *stream) bool { return s.summary != nil })
	for _, s := range r.streams {
		runs := s.runs(w)
		if len(runs) == 0 {
			continue
		}
		options := &corev1.PodLogOptions{Previous: runs[0].previous && r.query.Previous, LimitBytes: ptr.To[int64](firstBytes)}
		if !r.storeOnly() {
			options.Stream = r.output
		}
		_, err := s.oneLine(ctx, options)
		if r.query.Previous && r.store != nil && !isDenied(err) {
			return nil
		}
		if r.query.Previous && len(r.streams) == 1 && errors.As(err, new(nodeError)) {
			return &Message{Code: Rotated, Fix: r.fix(),
				Text: fmt.Sprintf("the previous run of pod %s is no longer on its node: %v", s.pod, err)}
		}
		isOnlySource, isPermanent := !stored && len(r.streams) == 1, apierrors.IsNotFound(err) || !r.query.Follow
		if isDenied(err) || isOnlySource && isPermanent {
			return err
		}
		return nil
	}
	switch {
	case stored, r.query.Follow && !w.isOver():
		return nil
	case r.query.Previous && len(w.Pods)+len(r.stored) > 0:
		return &Message{Code: InvalidQuery, Text: "the container has not restarted, so it has no previous log"}
	case !w.isOver():
		return &Message{Code: NotStarted, Text: r.whyWaiting(w), Fix: "follow the log to wait for the pod"}
	case len(w.Pods) > 0:
		return &Message{Code: NotStarted, Text: w.Name() + " has no log, because it ended before its containers started"}
	case r.store != nil:
		return &Message{Code: PodDeleted, Text: w.Name() + " has no pods, and the log store has no lines of its pods"}
	}
	return &Message{Code: PodDeleted, Text: w.Name() + " has no pods any more, so its log is gone", Fix: enableStore}
}

// whyWaiting explains why no selected container has started.
func (r *Reader) whyWaiting(w *Workload) string {
	why := ""
	if w.Why != nil {
		why = w.Why()
	}
	switch {
	case len(r.streams) > 0:
		return fmt.Sprintf("pod %s is not running yet: %s", r.streams[0].pod, cmp.Or(why, "it has just been created"))
	case len(w.Pods) > 0:
		return fmt.Sprintf("%s has no pod %s yet", w.Name(), cmp.Or(r.query.Role, "with a log"))
	}
	return fmt.Sprintf("%s has no pods: %s", w.Name(), cmp.Or(why, "it is "+w.State))
}

// isDenied reports whether an error will not go away when the request is repeated.
func isDenied(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) || errors.As(err, new(*Message))
}
