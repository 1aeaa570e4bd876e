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
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"
)

// queue holds compressed batches of rows in numbered files, until the store has accepted them.
type queue struct {
	dir     string
	limit   int64
	encoder *zstd.Encoder
	// added wakes the sender.
	added chan struct{}

	mu sync.Mutex
	// The batches have the numbers from first to next-1, and size is their total size.
	first, next, size int64
}

func openQueue(dir string, limit int64) (*queue, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	q := &queue{dir: dir, limit: limit, added: make(chan struct{}, 1)}
	for _, entry := range entries {
		number, invalid := strconv.ParseInt(entry.Name(), 10, 64)
		if info, err := entry.Info(); err == nil && invalid == nil {
			if q.next == 0 {
				q.first = number
			}
			q.next, q.size = number+1, q.size+info.Size()
		}
	}
	q.encoder, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	return q, err
}

func (q *queue) path(number int64) string { return filepath.Join(q.dir, fmt.Sprintf("%016d", number)) }

// add stores a batch, and drops the oldest batches if the queue is full.
func (q *queue) add(rows []byte) error {
	if len(rows) == 0 {
		return nil
	}
	batch := q.encoder.EncodeAll(rows, nil)
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.limit > 0 && q.size+int64(len(batch)) > q.limit && q.first < q.next {
		slog.Warn("dropping the oldest lines, because the buffer is full: check the log store, or raise logs.buffer")
		q.removeFirst()
	}
	if err := writeFile(q.path(q.next), batch); err != nil {
		return err
	}
	q.next, q.size = q.next+1, q.size+int64(len(batch))
	select {
	case q.added <- struct{}{}:
	default:
	}
	return nil
}

// removeFirst deletes the oldest batch. The caller holds the lock.
func (q *queue) removeFirst() {
	if info, err := os.Stat(q.path(q.first)); err == nil && os.Remove(q.path(q.first)) == nil {
		q.size -= info.Size()
	}
	q.first++
}

// send posts the batches until ctx ends. It posts one batch at a time, so that a stored line shows readers that all
// earlier lines have arrived.
func (q *queue) send(ctx context.Context, url string) {
	var reported time.Time
	for ctx.Err() == nil {
		q.mu.Lock()
		number, empty := q.first, q.first == q.next
		q.mu.Unlock()
		if empty {
			select {
			case <-ctx.Done():
			case <-q.added:
			}
			continue
		}
		if err := post(ctx, url, q.path(number)); errors.Is(err, errDamaged) {
			slog.Warn("dropping lines", "error", err)
		} else if err != nil {
			if time.Since(reported) > time.Minute && ctx.Err() == nil {
				reported = time.Now()
				slog.Warn("cannot send lines to the log store, so they are buffered", "error", err)
			}
			pause(ctx, 2*time.Second)
			continue
		}
		q.mu.Lock()
		if q.first == number {
			q.removeFirst()
		}
		q.mu.Unlock()
	}
}

var errDamaged = errors.New("a file in the buffer is missing or damaged")

func post(ctx context.Context, url, path string) error {
	batch, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return errDamaged
	} else if err != nil {
		return err
	}
	// An overloaded VictoriaLogs discards a request after a minute, and still responds with status 200.
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(batch))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/stream+json")
	request.Header.Set("Content-Encoding", "zstd")
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // The body is only read.
	if resp.StatusCode/100 == 2 {
		return nil
	}
	if _, err := zstd.DecodeTo(nil, batch); err != nil {
		return errDamaged
	}
	message, _ := io.ReadAll(io.LimitReader(resp.Body, 500)) // The status is enough if the body cannot be read.
	return fmt.Errorf("the log store returned %s: %s", resp.Status, bytes.TrimSpace(message))
}
