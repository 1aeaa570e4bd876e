package notebook

import (
	"sync"
	"time"

	"muster.sh/muster/internal/notebook/notebookpod"
)

// idleTracker tracks how long a server has been idle, and decides when to warn and when to stop.
type idleTracker struct {
	limit time.Duration // zero means no limit

	mu      sync.Mutex
	lastUse time.Time
	busy    bool // at the last check
	warned  bool
}

// idleAction is the result of an idle check.
type idleAction int

const (
	keepRunning idleAction = iota
	// warnUser means that the server will be stopped soon. The check returns this action once, early enough for the
	// user to prevent the stop.
	warnUser
	stopServer
)

// newIdleTracker returns a tracker that counts idle time from when the server became ready.
func newIdleTracker(limit time.Duration, started time.Time) *idleTracker {
	return &idleTracker{limit: limit, lastUse: started}
}

// notice returns the time between the warning to the user and the stop of the idle server.
func (v *idleTracker) notice() time.Duration {
	const (
		longest = 10 * time.Minute
		divisor = 4
	)
	return min(longest, v.limit/divisor)
}

// checkInterval returns the time between two checks.
func (v *idleTracker) checkInterval() time.Duration {
	const (
		longest = 30 * time.Second
		divisor = 20
	)
	if v.limit == 0 {
		return longest
	}
	return max(time.Second, min(longest, v.limit/divisor))
}

// check records when the server was last used and whether it is busy now, and returns the action to take.
func (v *idleTracker) check(now, used time.Time, busy bool) idleAction {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.busy = busy; busy {
		used = now
	}
	if used.After(v.lastUse) && !used.After(now) {
		v.lastUse, v.warned = used, false
	}
	switch left := v.lastUse.Add(v.limit).Sub(now); {
	case v.limit == 0 || left > v.notice():
		return keepRunning
	case !v.warned: // Warn first even after a jump in time, for example if the machine was suspended.
		v.warned = true
		return warnUser
	case left > 0:
		return keepRunning
	}
	return stopServer
}

// activity returns the response for the activity endpoint.
func (v *idleTracker) activity() notebookpod.Activity {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.busy {
		return notebookpod.Activity{}
	}
	activity := notebookpod.Activity{IdleSince: v.lastUse.UTC().Truncate(time.Second)}
	if v.limit > 0 {
		activity.StopsAt = activity.IdleSince.Add(v.limit)
	}
	return activity
}
