package core

import (
	"cmp"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// minIndexedNodes is the cluster size from which the planner uses an index.
const minIndexedNodes = 400

// stillFitsWithout is like fitsWithout, but considers only the nodes that the gang already waits for.
func (g *group) stillFitsWithout(r planner.Request, gone func(gang.ID) bool) bool {
	_, v := planner.Plan(g.book.Without(gone, g.attempt.awaitedNodes), r.Eventually())
	return v.Code == ""
}

// tryStart starts a waiting gang if it is admitted, and otherwise records why it lacks capacity.
func (m *Machine) tryStart(g *group) {
	n := g.need()
	r := m.request(g, n)
	g.checks.obstacle = admission.None
	d := m.startIfFits(g, n, &r)
	if d.Obstacle == admission.Quota {
		return
	}
	if d.Obstacle != admission.Capacity {
		m.reviewed[g.decl.ID] = true
		g.attempt = attempt{}
		return
	}
	g.attempt.failed, g.attempt.changes, g.checks.fitsLaterIn = true, m.book.Changes(), 0
	g.attempt.verdict = m.whyNotPlaced(g, r.Request, d.Verdict)
	if g.attempt.blocksOthers {
		m.blocking[g.decl.ID] = true
		recheckAtNextWindow(m, g)
	}
	g.noteHeldPools(&r.Request)
	m.reviewed[g.decl.ID] = true
}

// startsNow starts a waiting gang if there is capacity, and reports whether it did. It records no failure.
func (m *Machine) startsNow(g *group) bool {
	n := g.need()
	r := m.request(g, n)
	r.Unexplained = true
	if g.preempts == nil && m.pools.lacksCapacity(&r.Request) {
		return false
	}
	return m.startIfFits(g, n, &r).Obstacle == admission.None
}

// startIfFits starts a gang if it is admitted.
func (m *Machine) startIfFits(g *group, n need, r *request) admission.Decision {
	d := m.holds.RenewAndDecide(m.jobOf(g, n, r), m.renew)
	if (d.Obstacle == admission.HeldQuota) != (g.heldBack == admission.HeldQuota) {
		m.reviewed[g.decl.ID] = true
	}
	if d.Obstacle > admission.Quota && g.attempt.failed && g.preempts == nil { // A lack of capacity no longer explains the wait.
		g.attempt.invalidate()
		m.reviewed[g.decl.ID] = true
	}
	if g.obeysRules = r.HasRules(); g.obeysRules && d.Obstacle != admission.None && g.recheckAt.IsZero() {
		g.recheckAt = m.now.Add(g.nextPause())
		m.alarmAt(g, g.recheckAt)
	}
	g.heldBack = d.Obstacle
	if g.checks.obstacle = max(g.checks.obstacle, d.Obstacle); d.Obstacle != admission.None {
		return d
	}
	if err := m.startOn(g, r.slots(g, n, d.Shares)); err != nil {
		return admission.Decision{Obstacle: admission.Capacity, Verdict: gang.Verdict{Code: gang.NoRoom}.Add(err.Error())}
	}
	if d.Passes != "" {
		m.noteBackfilled(g, m.groups[d.Passes])
	}
	return d
}

// startOn holds the given slots for a gang and starts it. It returns an error if the slots cannot be held.
func (m *Machine) startOn(g *group, slots []ledger.Slot) error {
	lendCaps(m, g)
	txn := g.beginFor()
	txn.Hold(slots...)
	if _, err := txn.Commit(); err != nil {
		return err
	}
	m.start(g)
	m.holds.NoteStart(g.queueName(), slots)
	return nil
}

// plan chooses nodes for a gang, and can use the capacity that is reserved for that gang. If possible, it avoids nodes
// on which the gang's pods have failed.
func (m *Machine) plan(g *group, r planner.Request) ([]planner.Share, gang.Verdict) {
	return (&admission.Job{Kept: keptSlots(m.book, g.preempts), Failed: m.failures.nodesToAvoid(g)}).Plan(m.book, r)
}

// beginFor starts a transaction in which the slots reserved for a gang's preemption are free.
func (g *group) beginFor() *ledger.Txn {
	txn := g.book.Begin()
	txn.Release(keptSlots(g.book, g.preempts)...)
	return txn
}

// whyNotPlaced refines the verdict of a failed plan. If the gang will fit once other gangs have ended, whyNotPlaced
// marks the gang as blocking, which keeps later gangs from taking that capacity. The exception is capacity that only
// services (gangs that never end) use. If the gang will not fit, whyNotPlaced returns a more specific reason.
func (m *Machine) whyNotPlaced(g *group, r planner.Request, v gang.Verdict) gang.Verdict {
	if g.attempt.usesLent = usesLent(r); v.RuledOut[gang.OtherPods] > 0 {
		v.Code, v.Veto = gang.Vetoed, cmp.Or(g.veto, gang.ByOtherPods)
	}
	if g.attempt.blocksOthers && !g.attempt.heldByServices && g.stillFitsWithout(r, m.endsByItself) {
		return v
	}
	if g.attempt.blocksOthers, g.attempt.heldByServices = g.fitsWithout(r, m.endsByItself), false; g.attempt.blocksOthers {
		return v
	}
	if g.attempt.blocksOthers = g.fitsWithout(r, func(gang.ID) bool { return true }); g.attempt.blocksOthers {
		g.attempt.heldByServices = true
		v.HeldBy = gang.Services
		return v
	}
	if w, big := m.pools.exceedsEmptyCluster(r); big {
		return w
	}
	if v = g.blameVetoes(v); v.Code == gang.NoRoom {
		v.HeldBy = gang.Others
	}
	return v
}

// blameVetoes changes the verdict of a failed plan to Vetoed if the plan excluded any node that kube-scheduler's checks
// had rejected.
func (g *group) blameVetoes(v gang.Verdict) gang.Verdict {
	if v.RuledOut[gang.Excluded] == 0 {
		return v
	}
	if v.Code, v.Veto = gang.Vetoed, g.veto; len(g.vetoes) == 0 {
		v.Veto = gang.Veto{Reason: "its nodes are kept for a job that has preempted pods"}
	}
	return v.Add(g.describeExcludedDomains()...)
}

// fitsWithout reports whether a gang will fit once the gangs selected by gone have ended, and records the nodes that it
// would use.
func (g *group) fitsWithout(r planner.Request, gone func(gang.ID) bool) bool {
	shares, v := planWithout(g.book, r, gone)
	if v.Code != "" {
		return false
	}
	g.attempt.awaitedNodes = map[string]bool{}
	for _, s := range shares {
		g.attempt.awaitedNodes[s.Node] = true
	}
	return true
}

// sampleNodes is the size of a sample of nodes, in addition to two nodes for each pod.
const sampleNodes = 64

// sampleRows returns evenly spaced rows that are usually enough to show that a request can fit. It returns nil if a sample
// would save little.
func sampleRows(v cluster.View, r *planner.Request) []cluster.Row {
	size := sampleNodes
	for i := range r.Wants {
		size += 2 * r.Wants[i].Count
	}
	if len(v.Rows) < 2*size || !r.Anywhere() {
		return nil
	}
	rows := make([]cluster.Row, size)
	for i := range rows {
		rows[i] = v.Rows[i*len(v.Rows)/size]
	}
	return rows
}

// planWithout returns some placement for a request once the gangs selected by gone have ended.
func planWithout(book *ledger.Book, r planner.Request, gone func(gang.ID) bool) ([]planner.Share, gang.Verdict) {
	r = r.Eventually()
	sample := map[string]bool{}
	book.Read(func(v cluster.View) {
		for _, row := range sampleRows(v, &r) {
			sample[row.Node.Name] = true
		}
	})
	if len(sample) > 0 {
		if shares, v := planner.Plan(book.Without(gone, sample), r); v.Code == "" {
			return shares, v
		}
	}
	return planner.Plan(book.Without(gone, nil), r)
}
