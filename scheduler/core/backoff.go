package core

import (
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// Holding capacity for pods that are never created delays other gangs needlessly. When that happens, the gang's tenant
// (namespace) backs off: the tenant's later gangs wait for Options.BackOff if they also need capacity for future pods.
// The wait doubles with each repetition. The backoff is reset when one of the tenant's gangs creates all of its
// expected pods.

// maxBackOff is the longest backoff of a tenant.
const maxBackOff = 30 * time.Minute

// backoff records how many consecutive times a tenant's expected pods were not created, and how long the tenant must
// now wait.
type backoff struct {
	times int
	wait  time.Duration
	until time.Time
	// last is the owner of the most recent gang that did not create all of its expected pods.
	last gang.Object
}

// backOffTenant starts or extends the backoff of a tenant after one of its gangs did not create its expected pods in
// time.
func (m *Machine) backOffTenant(g *group) {
	if m.opts.BackOff == 0 || g.complete {
		return
	}
	b := m.backoffs[g.decl.Owner.Namespace]
	b.times++
	b.wait = max(m.opts.BackOff, min(2*b.wait, maxBackOff))
	b.until, b.last = m.now.Add(b.wait), g.decl.Owner
	m.backoffs[g.decl.Owner.Namespace] = b
	m.touchWaiting(g.decl.Owner.Namespace)
}

// noteComplete records that all expected members of a started gang have arrived, and resets the tenant's backoff.
func (m *Machine) noteComplete(g *group) {
	if g.phase != Started || g.complete || sum(g.lost) > 0 || !g.meetsMinimum() {
		return
	}
	g.complete = true
	if _, waits := m.backoffs[g.decl.Owner.Namespace]; waits && g.decl.Expects() {
		delete(m.backoffs, g.decl.Owner.Namespace)
		m.touchWaiting(g.decl.Owner.Namespace)
	}
}

// touchWaiting marks all waiting gangs of a tenant for reevaluation.
func (m *Machine) touchWaiting(namespace string) {
	for _, id := range ordered.Keys(m.groups) {
		if g := m.groups[id]; g.phase == Waiting && g.decl.Owner.Namespace == namespace {
			m.touch(g)
		}
	}
}

// backedOffUntil returns the end of the tenant backoff that applies to a gang, or the zero time if none applies.
func (g *group) backedOffUntil() time.Time {
	b := g.backoffs[g.decl.Owner.Namespace]
	if !b.until.After(g.now) || !g.decl.Expects() {
		return time.Time{}
	}
	return b.until
}

// explainBackoff returns the explanation of a gang's tenant backoff. It is empty if no backoff applies.
func (g *group) explainBackoff() gang.Words {
	until, namespace := g.backedOffUntil(), g.decl.Owner.Namespace
	if until.IsZero() {
		return gang.Words{}
	}
	b := g.backoffs[namespace]
	return gang.NeverCame(namespace, b.times, until, b.last)
}
