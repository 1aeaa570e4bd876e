package mirror

import (
	"context"
	"errors"
	"maps"
	"time"

	"muster.sh/muster/node/mirror/blobcache"
	"muster.sh/muster/node/mirror/tracker"
)

const (
	// maxFailedParents is the number of parents in a row that may deliver nothing before a node uses the registry.
	maxFailedParents = 4
	// refusalTime is how long containerd uses the registry for a layer after the mirror has failed to download it. It
	// covers the kubelet's first retries.
	refusalTime = time.Minute
)

// sourceError is a failure of a registry or a node, after which a download can continue.
type sourceError struct{ error }

// withStallTimeout returns a context that ends after a timeout, unless progress sets the next one.
func withStallTimeout(ctx context.Context, timeout time.Duration) (_ context.Context, progress func(time.Duration), stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(timeout, func() { cancel(errors.New("the download has stalled")) })
	return ctx, func(next time.Duration) { timer.Reset(next) }, func() {
		timer.Stop()
		cancel(nil)
	}
}

// download fills the cache with a layer, and reports the result to the tracker.
func (m *mirror) download(ctx context.Context, l *layer, w *blobcache.Writer) {
	started := time.Now()
	parent, err := m.fetch(ctx, l, w)
	log := m.Log.With("registry", l.registry, "digest", l.digest, "bytes", int64(w.Size()), "source", sourceName(parent))
	if err == nil {
		w.Close(nil)
		m.report(ctx, l, tracker.Complete, "")
		log.Info("downloaded a layer", "took", time.Since(started).Round(time.Millisecond))
		return
	}
	if !errors.Is(err, blobcache.ErrAbandoned) {
		m.refuse(l.key) // This comes first, because containerd reconnects as soon as its response ends.
	}
	if !errors.Is(err, blobcache.ErrDigest) {
		parent = ""
	}
	m.report(ctx, l, tracker.Left, parent)
	w.Close(err)
	log.Warn("cannot download a layer, so containerd uses the registry", "error", err)
}

func sourceName(parent string) string {
	if parent == "" {
		return "registry"
	}
	return parent
}

// fetch downloads a layer from the parents that the tracker assigns, or else from the registry. It returns the last parent,
// or "" if the last source was the registry.
func (m *mirror) fetch(ctx context.Context, l *layer, w *blobcache.Writer) (string, error) {
	buffer := m.buffers.Get().(*frameBuffer)
	defer m.buffers.Put(buffer)
	state, failed := tracker.NeedsParent, ""
	for failures := 0; ; {
		parent := m.report(ctx, l, state, failed)
		if parent == "" {
			return "", l.download(ctx, w, buffer[:])
		}
		before := w.Next()
		switch err := m.downloadFromPeer(ctx, parent, l.key, w, buffer[:]); {
		case errors.Is(err, errParentBehind):
			state, failed = tracker.UsesRegistry, ""
		case errors.As(err, &sourceError{}) && ctx.Err() == nil:
			m.Log.Warn("cannot download from a node, so the download continues from another source", "digest", l.digest,
				"source", parent, "error", err)
			if failures, failed = failures+1, parent; w.Next() > before {
				failures = 0
			} else if failures >= maxFailedParents {
				state = tracker.UsesRegistry
			}
		default:
			return parent, err
		}
	}
}

// report sends the state of a download to the tracker. It returns the address of the assigned parent, or "".
func (m *mirror) report(ctx context.Context, l *layer, state tracker.State, failed string) string {
	ctx, cancel := context.WithTimeout(ctx, m.PeerTimeout/2)
	defer cancel()
	report := &tracker.Report{Key: string(l.key), Node: m.Node, Address: m.address, State: state, Failed: failed}
	parent, err := tracker.Send(ctx, m.peers, m.Tracker, report)
	if err != nil && state == tracker.NeedsParent {
		m.Log.Warn("cannot reach the tracker, so the layer comes from the registry", "digest", l.digest, "error", err)
	}
	return parent
}

// refuse makes the mirror refuse a layer for refusalTime.
func (m *mirror) refuse(key blobcache.Key) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.refused, func(_ blobcache.Key, since time.Time) bool { return time.Since(since) > refusalTime })
	m.refused[key] = time.Now()
}

func (m *mirror) isRefused(key blobcache.Key) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Since(m.refused[key]) <= refusalTime
}
