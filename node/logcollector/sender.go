package logcollector

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptrace"
	"os"
	"regexp"
	"strings"
	"time"

	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/pod/logrow"
)

const (
	// durableAfter is the time after which an accepted batch is on the store's disk. VictoriaLogs buffers rows for a second,
	// and then keeps them in memory for up to twice its -inmemoryDataFlushInterval, which defaults to 5 seconds.
	durableAfter = 30 * time.Second
	// checkInterval is the time between two requests for the store's start time, unless a restart is likely.
	checkInterval = 10 * time.Second
	// heartbeatInterval is the time after which an idle sender posts an empty batch, to notice an outage.
	heartbeatInterval = time.Second
	// maxRewinds limits how often failed requests repeat the same batches, so that an overloaded store can catch up.
	maxRewinds = 3
)

// sender posts the batches of a queue. VictoriaLogs responds before the rows are on its disk, so the sender keeps each
// batch for durableAfter, and repeats the kept batches if a request fails or the store's start time changes.
type sender struct {
	queue  *queue
	client *http.Client
	store  string

	// start is the store's start time, or empty if the store does not report it. starts holds all start times so far,
	// because a URL can lead to several replicas.
	start  string
	starts map[string]bool
	// checked is the time of the last request for the start time. It is zero if the store may have restarted since then.
	checked time.Time
	// rewinds counts the failures that have repeated the oldest batch.
	rewinds int
}

func newSender(q *queue, client *http.Client, store string) *sender {
	return &sender{queue: q, client: client, store: strings.TrimRight(store, "/"), starts: map[string]bool{}}
}

// run posts the batches until ctx ends. It posts one batch at a time, so that a stored line shows readers that all
// earlier lines have arrived.
func (s *sender) run(ctx context.Context) {
	var reported time.Time
	for ctx.Err() == nil {
		if _, exists, kept := s.queue.pending(); !exists {
			var heartbeat <-chan time.Time
			if kept > 0 {
				heartbeat = time.After(heartbeatInterval)
			}
			select {
			case <-ctx.Done():
				return
			case <-s.queue.added:
				continue
			case <-heartbeat:
			}
		}
		if err := s.step(ctx); err != nil && ctx.Err() == nil {
			if time.Since(reported) > time.Minute {
				reported = time.Now()
				slog.Warn("cannot send lines to the log store, so they are buffered", "error", err)
			}
			s.checked = time.Time{}
			s.rewindAfterFailure()
			_ = pause.For(ctx, 2*time.Second)
		}
	}
}

// step posts the next batch, or else an empty batch, and then deletes the batches that are durable.
func (s *sender) step(ctx context.Context) (err error) {
	if time.Since(s.checked) >= checkInterval {
		s.checkStart(ctx)
	}
	var batch []byte
	number, exists, _ := s.queue.pending()
	if exists {
		if batch, err = os.ReadFile(s.queue.path(number)); errors.Is(err, fs.ErrNotExist) {
			err = errDamaged
		}
	}
	if err == nil {
		err = s.post(ctx, batch)
	}
	if errors.Is(err, errDamaged) {
		slog.Warn("dropping lines", "error", err)
		s.queue.accept(number)
		return nil
	} else if err != nil {
		return err
	}
	if exists {
		s.queue.accept(number)
	}
	if s.checked.IsZero() {
		s.checkStart(ctx)
	} else if s.queue.release(s.checked.Add(-durableAfter)) {
		s.rewinds = 0
	}
	return nil
}

func (s *sender) rewindAfterFailure() {
	if s.rewinds < maxRewinds && s.queue.rewind() {
		s.rewinds++
	}
}

// checkStart repeats the kept batches if the store has restarted, or has stopped reporting its start time.
func (s *sender) checkStart(ctx context.Context) {
	previous := s.start
	s.checked = time.Now()
	switch s.start = s.fetchStart(ctx); {
	case s.start == "" && previous != "":
		s.rewindAfterFailure()
	case s.start != "" && !s.starts[s.start]:
		if s.starts[s.start] = true; s.queue.rewind() {
			slog.Info("the log store has restarted, so the last lines are sent again")
		}
	}
}

var startMetric = regexp.MustCompile(`(?m)^vm_app_start_timestamp \d{1,20}$`)

// fetchStart returns the metric with the store's start time, or an empty string. A proxy may allow only inserts.
func (s *sender) fetchStart(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.store+"/metrics", nil)
	if err != nil {
		return ""
	}
	resp, err := s.client.Do(request)
	if err != nil {
		return ""
	}
	defer func() { _ = resp.Body.Close() }()                   // The body is only read.
	metrics, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<20)) // A part of the body can have the metric.
	return string(startMetric.Find(metrics))
}

var errDamaged = errors.New("a file in the buffer is missing or damaged")

func (s *sender) post(ctx context.Context, batch []byte) error {
	// An overloaded VictoriaLogs discards a request after a minute, and still responds with status 200.
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) {
		if !c.Reused && s.start != "" { // A restart closes all connections.
			s.checked = time.Time{}
		}
	}})
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.store+logrow.InsertPath, bytes.NewReader(batch))
	if err != nil {
		return err
	}
	if request.Header.Set("Content-Type", "application/stream+json"); len(batch) > 0 {
		request.Header.Set("Content-Encoding", "zstd")
	}
	resp, err := s.client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()                 // The body is only read.
	message, _ := io.ReadAll(io.LimitReader(resp.Body, 500)) // The status is enough if the body cannot be read.
	if resp.StatusCode/100 == 2 {
		return nil
	}
	if _, err := s.queue.decoder.DecodeAll(batch, nil); err != nil {
		return errDamaged
	}
	return fmt.Errorf("the log store returned %s: %s", resp.Status, bytes.TrimSpace(message))
}
