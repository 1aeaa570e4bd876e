package core

import (
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
)

// attempt is the result of the last attempt to place a waiting gang. The result becomes invalid when the gang changes:
// see invalidate. wouldFailAgain checks whether the cluster has changed since the attempt.
type attempt struct {
	// failed is true if the gang did not fit, and changes is the version of the ledger at that time. verdict is the
	// reason for the failure, and is shown to users until the next attempt.
	failed  bool
	changes ledger.Changes
	verdict gang.Verdict
	// blocksOthers is true if the gang waits for capacity that other gangs use, so later gangs must not take that
	// capacity. awaitedNodes are the nodes that the gang waits for. heldByServices is true if only gangs that never end
	// use that capacity, in which case later gangs may start first.
	blocksOthers, heldByServices bool
	awaitedNodes                 map[string]bool
	// usesLent is true if the gang needs lent capacity. That capacity can disappear, so the gang does not delay other gangs.
	usesLent bool
}

// invalidate forces a new placement attempt when the gang is next considered. Until then, later gangs still must not
// take the capacity that the gang waits for.
func (a *attempt) invalidate() { a.failed = false }

// end resets the attempt when the gang starts or restarts.
func (a *attempt) end() { a.failed, a.blocksOthers = false, false }

// fail records that the gang does not fit and that waiting for other gangs would not help.
func (a *attempt) fail(at ledger.Changes, why gang.Verdict) {
	a.failed, a.changes, a.verdict, a.blocksOthers = true, at, why, false
}

// checks caches the results of the checks that run before the scheduler tries to place a gang. Any change to the gang
// invalidates these results.
type checks struct {
	// tooBig is true if the gang would not fit the empty cluster, in the version tooBigIn of the nodes.
	tooBig   bool
	tooBigIn uint64
	// fitsLater is true if the gang would fit a cluster in which only services run, in the version fitsLaterIn.
	fitsLater   bool
	fitsLaterIn uint64
	// notBackfilledIn is the state of the cluster when the gang last failed to be backfilled.
	notBackfilledIn backfillState
	obstacle        admission.Obstacle
	// class and reach are valid for the version of the nodes in classIn.
	class   admission.Class
	reach   reach
	classIn uint64
	kinds   *kinds
}

// retryLater suspends the planning of a gang for the given duration.
func (m *Machine) retryLater(g *group, after time.Duration) {
	g.retryAt = m.now.Add(after)
	m.alarmAt(g, g.retryAt)
}

// startFailed counts a failed start. After too many consecutive failures the gang backs off, so that other gangs can
// start.
func (m *Machine) startFailed(g *group, code gang.Code) {
	if g.attempts++; g.attempts < m.opts.MaxAttempts {
		return
	}
	m.retryLater(g, m.opts.VetoTimeout)
	g.attempt.fail(m.book.Changes(), gang.Verdict{Code: code, Veto: g.veto})
}
