package joblog

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/pod/logrow"
)

const (
	// maxLineBytes is the length at which a line is split. A position counts the parts, so the store has the same parts.
	maxLineBytes = logrow.MaxText
	// probeTimeout limits a request for a single line.
	probeTimeout = 15 * time.Second
	// idleTimeout is the silence after which a log is opened again. The kubelet can miss a rotation and then stays silent.
	idleTimeout = 2 * time.Minute
)

// Cluster is the Node of a cluster.
type Cluster struct{ Cluster kubernetes.Interface }

// Open implements Node.
func (c Cluster) Open(ctx context.Context, namespace, pod string, options *corev1.PodLogOptions) (io.ReadCloser, error) {
	return c.Cluster.CoreV1().Pods(namespace).GetLogs(pod, options).Stream(ctx)
}

// nodeError is the text that the kubelet returned instead of a log.
type nodeError string

func (e nodeError) Error() string { return fmt.Sprintf("the node returned %.200q", string(e)) }

// scanner splits a log with timestamps into lines.
type scanner struct {
	in *bufio.Reader
	// line is the current line. starts reports whether the line has its own timestamp, and does not continue a line.
	line   Line
	starts bool
	// rest is the text after the last line end, which is either the end of the output or a line that was cut off.
	rest *Line
	err  error
}

func newScanner(log io.Reader) *scanner { return &scanner{in: bufio.NewReaderSize(log, maxLineBytes)} }

// next advances to the next line, and reports whether there is one.
func (s *scanner) next() bool {
	data, err := s.read()
	full := errors.Is(err, bufio.ErrBufferFull)
	if err != nil && !full && (len(data) == 0 || !errors.Is(err, io.EOF)) {
		if !errors.Is(err, io.EOF) {
			s.err = err
		}
		return false
	}
	l, continues := Line{Time: s.line.Time, Text: string(bytes.TrimSuffix(data, []byte("\n"))), Partial: err != nil}, s.line.Partial
	if s.starts = false; !continues {
		stamp, text, found := strings.Cut(l.Text, " ")
		if at, err := time.Parse(time.RFC3339Nano, stamp); found && err == nil {
			l.Time, l.Text, s.starts = at.UTC(), text, true
		}
	}
	switch {
	case err == nil || full:
		s.line = l
		return true
	case s.starts || continues:
		s.rest = &l
	default: // After it has sent status 200, the kubelet reports errors in the body.
		s.err = nodeError(l.Text)
	}
	return false
}

// read returns the next line or part. The timestamp does not count toward the length of a part.
func (s *scanner) read() ([]byte, error) {
	data, err := s.in.ReadSlice('\n')
	if !errors.Is(err, bufio.ErrBufferFull) || s.line.Partial {
		return data, err
	}
	data = bytes.Clone(data)
	for range bytes.IndexByte(data[:len(time.RFC3339Nano)+1], ' ') + 1 {
		b, err := s.in.ReadByte()
		if err != nil {
			return data, err
		}
		if data = append(data, b); b == '\n' {
			return data, nil
		}
	}
	return data, err
}

// mayBlock reports whether the next line has not arrived completely.
func (s *scanner) mayBlock() bool {
	buffered, _ := s.in.Peek(s.in.Buffered()) // Peeking at buffered bytes cannot fail.
	return bytes.IndexByte(buffered, '\n') < 0
}

func (s *stream) open(ctx context.Context, options *corev1.PodLogOptions) (io.ReadCloser, error) {
	log, err := s.node.Open(ctx, s.namespace, s.pod, options)
	if options.Stream != nil && apierrors.IsInvalid(err) {
		return nil, &Message{Code: InvalidQuery, Text: "the nodes cannot separate stdout from stderr",
			Fix: "omit the source, or read the log through a Muster server that has the chart value logs.enabled"}
	}
	return log, err
}

// oneLine returns the first line of a response, or nil if the response is empty.
func (s *stream) oneLine(ctx context.Context, options *corev1.PodLogOptions) (*Line, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	options.Container, options.Timestamps = s.container, true
	log, err := s.open(ctx, options)
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }() // The log is only read.
	in := newScanner(log)
	if !in.next() {
		return in.rest, in.err
	}
	if !in.starts {
		return nil, nodeError(in.line.Text)
	}
	return &in.line, nil
}

// firstLine returns the beginning of the first line in the node's file, or nil if the file is empty.
func (s *stream) firstLine(ctx context.Context, previous bool) (*Line, error) {
	return s.oneLine(ctx, &corev1.PodLogOptions{Previous: previous, LimitBytes: ptr.To[int64](firstBytes)})
}

const firstBytes = 512

// watchdog ends a request that has been silent for too long, or whose container is no longer followed.
type watchdog struct {
	// waiting is the time since which the stream waits for the node in Unix nanoseconds, or zero.
	waiting atomic.Int64
}

var errIdle = errors.New("the node sent nothing")

func (d *watchdog) run(ctx context.Context, cancel context.CancelCauseFunc, s *stream, live bool) {
	for pause.For(ctx, pollInterval) == nil {
		if since := d.waiting.Load(); since != 0 && time.Since(time.Unix(0, since)) > idleTimeout {
			cancel(errIdle)
		}
		if live && (s.observer.outlives(s.pod, s.container) || !s.query.Until.IsZero() && time.Since(s.query.Until) > pollInterval) {
			cancel(errIdle)
		}
	}
}

// next advances a scanner, and returns how long that took. If it may have to wait, it first sends the pending lines.
func (d *watchdog) next(ctx context.Context, s *stream, in *scanner, live bool) (more bool, waited time.Duration) {
	if !in.mayBlock() {
		return in.next(), 0
	}
	if live {
		if s.push(entry{}); s.send(ctx) != nil {
			in.err = ctx.Err()
			return false, 0
		}
	}
	began := time.Now()
	d.waiting.Store(began.UnixNano())
	defer d.waiting.Store(0)
	return in.next(), time.Since(began)
}

// readFile reads the node's file from the position on, and reports whether it has reached the end. The file began with
// the line first a moment ago, and that line is not after the position.
func (s *stream) readFile(ctx context.Context, run *run, first *Line, live bool) (done bool, err error) {
	request, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	dog := &watchdog{}
	go dog.run(request, cancel, s, live)
	anchor, skip, opened := s.pos.at(), s.pos.count, time.Now()
	dog.waiting.Store(opened.UnixNano())
	log, err := s.open(request, &corev1.PodLogOptions{
		Container: s.container, Timestamps: true, Follow: live, Previous: run.previous, Stream: s.output,
		SinceTime: &metav1.Time{Time: anchor.Add(-time.Second)}, // Lines after the anchor can be slightly older than the anchor.
	})
	if err != nil {
		return false, err
	}
	defer func() { _ = log.Close() }() // The log is only read.
	s.closed, s.sawEmpty = time.Time{}, time.Time{}
	in := newScanner(log)
	var seen, reached, delivered, behind bool
	// isNew reports whether a line is after the position.
	isNew := func(l *Line) bool {
		if !reached && l.Time.After(anchor) {
			skip = 0
		}
		if reached = reached || !l.Time.Before(anchor); reached && skip > 0 {
			skip--
			return false
		}
		return reached
	}
	for {
		more, waited := dog.next(ctx, s, in, live)
		// If the client is slow, the kubelet can skip whole files. Such a gap is a jump in time that the stream did not wait for.
		skipped := func(until time.Time) bool { return until.Sub(later(s.pos.at(), opened))-waited > lateStart/2 }
		if !more {
			s.idle, behind = waited >= time.Second, skipped(time.Now())
			break
		}
		l := &in.line
		if !seen && l.Time.After(anchor) {
			if now, err := s.firstLine(ctx, run.previous); err != nil || now == nil || !now.Time.Equal(first.Time) {
				return false, errors.Join(errStale, err)
			}
		}
		if seen = !l.Time.IsZero(); !isNew(l) {
			continue
		}
		if live && skipped(l.Time) && time.Since(opened) > lateStart/2 {
			return false, nil // The next attempt finds out whether lines are missing.
		}
		// If the kubelet skips a file within a line, it joins two lines. Only a line that is older than a whole file is affected.
		if live && s.store != nil && time.Since(later(l.Time, opened))-waited > lateStart {
			return false, nil
		}
		if err := s.deliver(ctx, l); err != nil || s.passed {
			return s.passed, err
		}
		delivered = true
	}
	if live {
		if idle := errors.Is(context.Cause(request), errIdle); idle || in.err == nil {
			if !behind {
				s.closed = time.Now()
			}
			s.unterminated, s.passed = in.rest, idle && !s.query.Until.IsZero() && time.Now().After(s.query.Until)
			return s.passed, nil
		}
	}
	if in.err != nil {
		return false, in.err
	}
	if complete := s.isComplete(ctx, run, in, !delivered && (skip == 0 || seen && !reached)); !complete {
		s.unterminated = in.rest
		return false, nil
	}
	if s.unterminated = nil; in.rest != nil && !run.running && isNew(in.rest) {
		return true, s.deliver(ctx, in.rest)
	}
	return true, nil
}

// isComplete reports whether a response contained the end of the file. The API server ends its response normally even
// if its connection to the node breaks. repeated reports whether the response contained no new line.
func (s *stream) isComplete(ctx context.Context, run *run, in *scanner, repeated bool) bool {
	if run.running && s.pos.at().After(s.opened) && !s.query.Follow {
		return true
	}
	end := &in.line
	if in.rest != nil {
		end = in.rest
	}
	last, err := s.oneLine(ctx, &corev1.PodLogOptions{Previous: run.previous, TailLines: ptr.To[int64](1)})
	switch {
	case err != nil || last == nil:
		return false
	case isSame(last, end), in.rest == nil && last.Time.Before(s.pos.at().Add(-2*time.Second)):
		return true
	}
	// The file's last line can differ from the response's, because the kubelet counts the parts of a long line.
	same := isSame(&in.line, &s.lastEnd) && (run.running || in.rest == nil && s.unterminated == nil || isSame(in.rest, s.unterminated))
	s.lastEnd = in.line
	return repeated && same
}

func isSame(a, b *Line) bool {
	return a != nil && b != nil && a.Time.Equal(b.Time) && a.Text == b.Text && a.Partial == b.Partial
}
