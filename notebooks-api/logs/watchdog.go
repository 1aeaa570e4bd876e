package logs

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

const (
	// probeInterval is the interval at which the store is probed while a query runs.
	probeInterval = 2 * time.Second
	// probeTimeout is the time within which a store that is busy, but not frozen, responds to a probe.
	probeTimeout = 5 * time.Second
)

var errFrozen = errors.New("the log store does not respond to a probe")

// watchdog distinguishes a frozen store from a slow query. It probes the store while a query runs. After a probe has
// timed out, all queries fail at once, until a probe no longer times out.
type watchdog struct {
	probe func(context.Context) error

	mu      sync.Mutex
	probing bool
	// frozen is closed while the store is frozen.
	frozen chan struct{}
}

// guard returns a context for a query, which ends with the cause errFrozen if the store is frozen or freezes.
func (w *watchdog) guard(ctx context.Context) (context.Context, context.CancelFunc) {
	w.mu.Lock()
	frozen := w.frozen
	w.mu.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-frozen:
				cancel(errFrozen)
				return
			case <-time.After(probeInterval):
				go w.check(context.WithoutCancel(ctx))
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}

// check probes the store until a probe does not time out. It returns at once if another check is running.
func (w *watchdog) check(ctx context.Context) {
	w.mu.Lock()
	running, frozen := w.probing, w.frozen
	w.probing = true
	w.mu.Unlock()
	if running {
		return
	}
	if w.timesOut(ctx) {
		close(frozen)
		for w.timesOut(ctx) {
			time.Sleep(probeInterval / 10) // A network can report a timeout immediately.
		}
		frozen = make(chan struct{})
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.probing, w.frozen = false, frozen
}

// timesOut reports whether a probe times out. Other errors need no watchdog, because they also end a query.
func (w *watchdog) timesOut(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var failure net.Error
	return errors.As(w.probe(ctx), &failure) && failure.Timeout()
}
