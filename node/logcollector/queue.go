package logcollector

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"

	"muster.sh/muster/internal/pod/logrow"
)

// queue holds compressed batches of rows in numbered files, until the store has written them to its disk.
type queue struct {
	dir     string
	limit   int64
	encoder *zstd.Encoder
	decoder *zstd.Decoder
	// added wakes the sender.
	added chan struct{}

	mu sync.Mutex
	// The batches have the numbers from first to next-1, and size is their total size.
	first, next, size int64
	// accepted holds the times at which the store accepted the batches from first on.
	accepted []time.Time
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
	if q.decoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1)); err != nil {
		return nil, err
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
	for notices := q.makeSpace(len(batch)); len(notices) > 0; notices = q.makeSpace(len(batch)) {
		rows = append(notices, rows...)
		batch = q.encoder.EncodeAll(rows, nil)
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

// makeSpace drops the oldest batches until a new batch fits, and returns the notices for the lost rows.
func (q *queue) makeSpace(size int) (notices []byte) {
	for q.limit > 0 && q.size+int64(size) > q.limit && q.first < q.next {
		if len(q.accepted) == 0 {
			slog.Warn("dropping the oldest lines, because the buffer is full: check the log store, or raise logs.buffer")
			notices = append(notices, q.noticesFor(q.first)...)
		}
		q.removeFirst()
	}
	return notices
}

// noticesFor returns one notice for each log that has rows in a lost batch.
func (q *queue) noticesFor(number int64) []byte {
	batch, _ := os.ReadFile(q.path(number)) // An unreadable batch has no rows.
	rows, _ := q.decoder.DecodeAll(batch, nil)
	droppedBytes.WithLabelValues(reasonBuffer).Add(float64(len(rows)))
	return logrow.Notices(rows, bufferNotice)
}

// removeFirst deletes the oldest batch. The caller holds the lock.
func (q *queue) removeFirst() {
	if info, err := os.Stat(q.path(q.first)); err == nil && os.Remove(q.path(q.first)) == nil {
		q.size -= info.Size()
	}
	q.first, q.accepted = q.first+1, q.accepted[min(1, len(q.accepted)):]
}

// pending returns the number of the next batch to send, and reports whether that batch exists. It also returns the
// number of batches that have been sent and are still kept.
func (q *queue) pending() (number int64, exists bool, kept int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	number = q.first + int64(len(q.accepted))
	return number, number < q.next, len(q.accepted)
}

// accept records that the store has accepted a batch.
func (q *queue) accept(number int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if number >= q.first { // A full queue may have dropped the batch.
		q.accepted = append(q.accepted, time.Now())
	}
}

// release deletes the batches that the store accepted before a time, and reports whether there were any.
func (q *queue) release(before time.Time) (released bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.accepted) > 0 && q.accepted[0].Before(before) {
		q.removeFirst()
		released = true
	}
	return released
}

// rewind marks all batches as unsent, and reports whether any batch had been sent.
func (q *queue) rewind() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	sent := len(q.accepted) > 0
	q.accepted = nil
	return sent
}
