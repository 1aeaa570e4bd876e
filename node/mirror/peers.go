package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"muster.sh/muster/node/mirror/blobcache"
)

const (
	// peerPath is followed by the key of a layer. The ranges of requests refer to the layer's frames.
	peerPath = "/v1/frames/"
	// framesPerResponse limits the time for which a frozen child holds a buffer of its parent.
	framesPerResponse = 16
	// maxParentWait is how long a node waits for a responsive parent that lacks the next piece.
	maxParentWait = time.Minute
)

// errParentBehind means that a parent responds, but has not received the next piece.
var errParentBehind = errors.New("the parent makes no progress")

// servePeer sends another node the frames that are available from an offset on.
//
// If the first frame does not arrive soon, the response is 204 and the child asks again. A child can therefore distinguish
// a frozen parent from a parent that waits, and only the children of a frozen node leave their place in the tree.
func (m *mirror) servePeer(w http.ResponseWriter, r *http.Request) {
	key, isPeerPath := strings.CutPrefix(r.URL.Path, peerPath)
	blob := m.cache.Get(blobcache.Key(key))
	if blob != nil {
		defer blob.Close()
	}
	if !isPeerPath || blob == nil {
		http.NotFound(w, r)
		return
	}
	offset, ok := rangeStart(r)
	first, stored := offset/blobcache.FrameSize, blob.Size().Stored()
	if !ok || offset%blobcache.FrameSize != 0 || offset >= stored {
		w.WriteHeader(http.StatusRequestedRangeNotSatisfiable)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), m.PeerTimeout/4)
	defer cancel()
	available, err := blob.Wait(ctx, first)
	if err != nil {
		w.WriteHeader(map[bool]int{false: http.StatusNotFound, true: http.StatusNoContent}[errors.Is(err, ctx.Err())])
		return
	}
	available = min(available, first+framesPerResponse)
	setRange(w, offset, min(available*blobcache.FrameSize, stored), stored)
	buffer := m.buffers.Get().(*frameBuffer)
	defer m.buffers.Put(buffer)
	for i := first; i < available; i++ {
		frame, err := blob.Frame(r.Context(), i, buffer[:])
		if err == nil {
			//nolint:gosec // Only other mirrors read these frames.
			_, err = w.Write(frame)
		}
		if err != nil {
			return
		}
	}
}

// downloadFromPeer appends the missing pieces from another node.
func (m *mirror) downloadFromPeer(ctx context.Context, parent string, key blobcache.Key, w *blobcache.Writer, buffer []byte) error {
	for lastProgress := time.Now(); !w.IsComplete(); {
		before := w.Next()
		switch err := m.requestFrames(ctx, "https://"+parent+peerPath+string(key), w, buffer); {
		case err != nil:
			return err
		case w.Next() > before:
			lastProgress = time.Now()
		case time.Since(lastProgress) > maxParentWait:
			return errParentBehind
		}
	}
	return nil
}

// requestFrames appends the frames of one response.
func (m *mirror) requestFrames(ctx context.Context, url string, w *blobcache.Writer, buffer []byte) error {
	ctx, progress, stop := withStallTimeout(ctx, m.PeerTimeout)
	defer stop()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return sourceError{err}
	}
	request.Header.Set("Range", fmt.Sprintf("bytes=%d-", w.Next()*blobcache.FrameSize))
	response, err := m.peers.Do(request)
	if err != nil {
		return sourceError{err}
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNoContent {
		return nil
	} else if response.StatusCode != http.StatusPartialContent || response.ContentLength <= 0 {
		return sourceError{fmt.Errorf("the node responded with %s", response.Status)}
	}
	for left := response.ContentLength; left > 0 && !w.IsComplete(); progress(m.PeerTimeout) {
		frame := buffer[:w.Size().FrameSize(w.Next())]
		if _, err := io.ReadFull(response.Body, frame); err != nil {
			return sourceError{err}
		}
		if err := w.Append(frame); errors.Is(err, blobcache.ErrCorrupt) {
			return sourceError{err}
		} else if err != nil {
			return err
		}
		left -= int64(len(frame))
	}
	return nil
}
