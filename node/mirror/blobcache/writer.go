package blobcache

import (
	"encoding/hex"
	"errors"
	"hash"
	"os"
	"path/filepath"
	"time"
)

// linger is how long a download continues without a reader. Peers and parallel downloads use a series of requests.
const linger = 30 * time.Second

// The errors of Writer.Append, besides ErrCorrupt and the errors of the disk.
var (
	ErrDigest    = errors.New("the content does not match its digest")
	ErrAbandoned = errors.New("no client reads the layer")
)

// Writer adds the pieces of one blob in order.
type Writer struct {
	cache  *Cache
	blob   *blob
	file   *os.File
	digest string
	hash   hash.Hash
	next   int64
}

// Size returns the size of the blob's content.
func (w *Writer) Size() Size { return w.blob.size }

// Next returns the index of the next piece.
func (w *Writer) Next() int64 { return w.next }

// IsComplete reports whether the blob has all pieces, and matches its digest.
func (w *Writer) IsComplete() bool { return w.next == w.blob.size.Pieces() }

// Append adds the next frame. After ErrCorrupt, the caller can append that frame from another source. After any other
// error, it must call Close.
func (w *Writer) Append(frame []byte) error {
	piece, err := unseal(w.next, frame)
	if err != nil {
		return err
	}
	w.hash.Write(piece)
	isLast := w.next == w.blob.size.Pieces()-1
	if isLast && "sha256:"+hex.EncodeToString(w.hash.Sum(nil)) != w.digest {
		return ErrDigest
	}
	// The file is not synced, because the checksums detect the damage from a power loss.
	if _, err := w.file.Write(frame); err != nil {
		return err
	}
	c, b := w.cache, w.blob
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case b.err != nil:
		return errors.New("the layer was removed from the cache: " + b.err.Error()) // The source is not at fault.
	case isLast:
		if err := os.Rename(c.path(b), filepath.Join(c.dir, string(b.key))); err != nil {
			return err
		}
	case b.readers == 0 && time.Since(b.lastUsed) > linger:
		return ErrAbandoned
	}
	w.next++
	b.pieces = w.next
	b.notify()
	return nil
}

// Close ends the download. If the blob is incomplete, Close deletes it, and its readers get the cause.
func (w *Writer) Close(cause error) {
	_ = w.file.Close() // The checksums detect a lost write.
	w.cache.mu.Lock()
	defer w.cache.mu.Unlock()
	if !w.blob.isComplete() {
		w.cache.remove(w.blob, errors.Join(errors.New("the download has failed"), cause))
	}
}
