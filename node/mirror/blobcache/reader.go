package blobcache

import (
	"context"
	"io"
	"os"
	"time"
)

// Reader reads one blob. The cache does not evict a blob that has a reader.
type Reader struct {
	cache *Cache
	blob  *blob
	file  *os.File
}

// Size returns the size of the blob's content.
func (r *Reader) Size() Size { return r.blob.size }

// Wait waits until a piece is readable, and returns the number of readable pieces.
func (r *Reader) Wait(ctx context.Context, index int64) (int64, error) {
	for {
		r.cache.mu.Lock()
		pieces, changed, err := r.blob.pieces, r.blob.changed, r.blob.err
		r.cache.mu.Unlock()
		if err != nil || index < pieces {
			return pieces, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return pieces, ctx.Err()
		}
	}
}

// Frame waits for a piece, and reads its frame into a buffer of FrameSize bytes. The piece is the start of the frame. If
// the frame is damaged, Frame deletes the blob.
func (r *Reader) Frame(ctx context.Context, index int64, buffer []byte) ([]byte, error) {
	if _, err := r.Wait(ctx, index); err != nil {
		return nil, err
	}
	frame := buffer[:r.blob.size.FrameSize(index)]
	_, err := io.ReadFull(io.NewSectionReader(r.file, index*FrameSize, FrameSize), frame)
	if err == nil {
		_, err = unseal(index, frame)
	}
	if err != nil {
		r.cache.mu.Lock()
		defer r.cache.mu.Unlock()
		r.cache.remove(r.blob, err)
		return nil, err
	}
	return frame, nil
}

// Close ends the use of the blob.
func (r *Reader) Close() error {
	now := time.Now()
	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()
	if r.blob.isComplete() && r.blob.err == nil && now.Sub(r.blob.lastUsed) > time.Minute {
		_ = os.Chtimes(r.cache.path(r.blob), now, now) // The time only orders evictions after a restart.
	}
	r.blob.readers, r.blob.lastUsed = r.blob.readers-1, now
	return r.file.Close()
}
