package core

import (
	"cmp"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// Prediction is the predicted outcome for a gang that is submitted now.
type Prediction struct {
	// Queue is the queue that would be charged. Ahead is the number of gangs that wait ahead in that queue.
	Queue string
	Ahead int
	// Verdict explains why the gang would wait. Its code is Reserved if the gang would start.
	Verdict gang.Verdict
	// Placings lists the nodes of the members, if the gang would start.
	Placings []Placing
	// Evicted describes the pods that would be evicted for the gang. It is empty if there would be no preemption.
	Evicted string
	// Start is the estimated start, if the gang would wait.
	Start Estimate
	// WhyNoStart is set if a policy prevents an estimate.
	WhyNoStart string
	// RequestsNodes is true if the gang is too large for the cluster, and autoscalers would be asked for more nodes.
	RequestsNodes bool
}

// Placing is the number of members of one role on one node.
type Placing struct {
	Role, Node string
	Count      int
	Flavor     string
}

// WhatIf predicts the outcome for a gang with the given priority whose pods do not exist yet. It changes nothing. The
// prediction can include nodes that kube-scheduler would reject because of volumes or pod affinity.
func (m *Machine) WhatIf(decl gang.Gang, priority int64) Prediction {
	defer m.pools.keepSelectors()()
	defer m.supposeTolerations(&decl)()
	p := m.predictWithout(supposedGroup(m, decl, priority), maxLine)
	p.RequestsNodes = p.Verdict.Code == gang.TooBig && m.opts.AskAfter > 0
	return p
}

// supposedGroup returns a waiting gang that the Machine does not know.
func supposedGroup(m *Machine, decl gang.Gang, priority int64) *group {
	g := newGroup(decl.ID, m.environment)
	g.decl, g.declared, g.phase = decl, true, Waiting
	g.decl.Priority = &priority
	if running := m.groups[decl.AddsTo]; running != nil {
		g.submitter = running.user()
	}
	return g
}

// WhatIfInstead predicts the outcome for a waiting gang if it had the given roles and, unless queue is empty, were
// charged to that queue. The gang keeps its position and its reserved capacity. WhatIfInstead returns false if the gang
// does not exist or is not waiting. Any given flavors replace the gang's own list.
func (m *Machine) WhatIfInstead(id gang.ID, queue string, roles []gang.Role, flavors ...string) (Prediction, bool) {
	old := m.groups[id]
	if old == nil || old.phase != Waiting {
		return Prediction{}, false
	}
	if old.hasClaimProblem() {
		return Prediction{Queue: cmp.Or(queue, old.queueName()), Verdict: m.verdict(old)}, true
	}
	defer m.pools.keepSelectors()()
	return m.predictVariant(old, old.variant(queue, roles, flavors), maxLine), true
}

// variant is like withRoles, and also replaces the queue and the flavors unless they are empty.
func (g *group) variant(queue string, roles []gang.Role, flavors []string) *group {
	v := g.withRoles(roles)
	v.decl.Queue = cmp.Or(queue, g.decl.Queue)
	if len(flavors) > 0 {
		v.decl.Flavors = flavors
	}
	return v
}

// predictVariant predicts the outcome for the hypothetical gang g in the place of the waiting gang old. The estimate
// simulates at most line starts.
func (m *Machine) predictVariant(old, g *group, line int) Prediction {
	restore := m.queues.SupposeWithdrawn(old.decl.ID)
	f := m.predictWithout(g, line)
	restore()
	if old.preempts != nil && waitsForTurn(f.Verdict.Code) && g.queueName() == old.queueName() {
		departing := m.departingPods() // The other preemptors are charged, so their victims must count as gone.
		starts := func() bool { return m.startsAfter(g, m.request(g, g.need()).Request, departing) }
		if starts() || g.firstAssignment(m.pools.mightFitLater, starts) {
			f.Verdict, f.Start = m.verdict(old), Estimate{At: m.victimsGoneBy(old)}
		}
	}
	return f
}

// predictWithout predicts the outcome for the hypothetical gang g, as if the waiting gang with its ID blocked no other gang.
func (m *Machine) predictWithout(g *group, line int) Prediction {
	e := g.queueEntry()
	f := m.predict(g, e)
	if g.preempts == nil && waitsForTurn(f.Verdict.Code) {
		switch q, found := m.predictEvictions(g, e, f.Verdict.Code); {
		case found == nil:
			if m.opts.Reclaim.MaxPods > 0 {
				restore := m.queues.SupposePending(e, g.demand(g.need()).All)
				g.blockedSince = m.now
				g.borrower = m.describeBorrower(g, m.victimsQuery(g, e, preemption.Reclaim))
				f.Verdict = g.preferBorrower(f.Verdict)
				restore()
			}
		case len(found.Units) > 0:
			if q.Kind == preemption.Reclaim && f.Verdict.Code != gang.OverQuota {
				g.spared.until = m.fitsWithoutEvictions(g, q, found.Units)
			}
			if notes := g.describeSpared(); notes != nil {
				f.Verdict = f.Verdict.Add(notes...)
				break
			}
			f.Evicted = m.describeVictims(g, found.Units) + m.describeNoticePeriod(found.Units)
			f.Verdict.Words.Fix = "No action is needed: Muster would evict " + f.Evicted + "."
		case f.Verdict.Code == gang.Behind && len(q.Leaving) == 0: // The gang takes booked capacity instead of reclaiming.
			f.Verdict, f.Placings = gang.Verdict{Code: gang.Reserved}, placings(m.book, q.Request, found.Shares)
		case len(q.Leaving) > 0:
			if shares, lacks := m.plan(g, q.Request); f.Verdict.Code == gang.Behind && lacks.Code == "" { // It needs no departing pod.
				f.Verdict, f.Placings = gang.Verdict{Code: gang.Reserved}, placings(m.book, q.Request, shares)
				break
			}
			// The verdict has counted the quota of both a preemptor and its victims.
			if d := m.supposeDecision(g, g.demand(g.need()).All, g.hasQuotaNow(m.holds)); d.Obstacle == admission.None {
				f.Verdict, f.Placings = gang.Verdict{Code: gang.Reserved}, placings(m.book, q.Request, d.Shares)
				break
			}
			f.Verdict.Words.Fix = "No action is needed: the job would replace " + m.describeVictims(g, nil) + "."
			if end := m.noticesEnd(preemption.New(m.book, e.Gang, q, found, f.Verdict.Code == gang.OverQuota)); end.After(m.now) {
				f.Start.At = end.Add(GraceAfterNotice)
				return f
			}
		}
	}
	if f.Verdict.Code == gang.InWindow {
		f.Verdict, f.WhyNoStart = withWindows(m, g, f.Verdict), startAfterWindows(m, g).Unknown
		return f
	}
	if f.Verdict.Code == gang.AtLimit {
		f.WhyNoStart = waitsForLimit
	}
	if f.Start = m.estimate(g, e, f.Verdict.Code, line); f.Start.Flavor != "" && len(g.decl.Flavors) != 1 {
		f.Verdict = f.Verdict.Add("The flavor " + f.Start.Flavor + " becomes available first.")
	}
	f.Verdict = m.withLimitsOfNodes(g, withWindows(m, g, withSizeOfCluster(m, g, f.Verdict)))
	f.Verdict = f.Verdict.Add(g.describeOrder(f.Verdict.Code)...).Add(g.describeUnknownFlavors()...)
	f.Verdict = f.Verdict.Add(describeOutlook(m, g, f.Verdict.Code, f.Start.At)...)
	return f
}

// withRoles returns a hypothetical copy of a waiting gang that has the given roles and no pods.
func (g *group) withRoles(roles []gang.Role) *group {
	variant := newGroup(g.decl.ID, g.environment)
	variant.decl, variant.declared, variant.phase, variant.preempts = g.decl, true, Waiting, g.preempts
	variant.decl.Roles, variant.decl.MinMember, variant.decl.MinResources, variant.decl.MaxNeeded = roles, 0, resource.Vector{}, nil
	variant.submitter, variant.decl.NeverPreempts = g.submitter, g.neverPreempts()
	variant.labels = map[string]gang.Labeled{}
	for _, mem := range g.order {
		variant.labels[mem.Role] = mem.labeled()
	}
	if first := g.topPriority(); variant.decl.Priority == nil && first != nil {
		variant.decl.Priority = &first.Priority
	}
	return variant
}

func (m *Machine) predict(g *group, e queue.Entry) Prediction {
	f := Prediction{Queue: e.Queue}
	if why := g.deniedReason(); why != "" {
		f.Verdict = gang.Verdict{Code: gang.Barred, Queue: f.Queue, Detail: why}
		return f
	}
	if why := g.explainBackoff(); !why.IsZero() {
		f.Verdict = gang.Verdict{Code: gang.BackedOff, Queue: f.Queue, Words: why}
		return f
	}
	f.Ahead = m.queues.Ahead(e)
	m.supposePools(g)
	n := g.need()
	demand := queue.Demand{All: g.quotaWithReserve(n)}
	if r := predictCaps(m, g, demand.All); r != nil {
		f.Verdict = quotaVerdict(m, r, f.Queue)
		return f
	}
	refusal := m.turn.Predict(f.Queue, demand)
	if refusal != nil && refusal.Behind {
		withholds := func(earlier *group) bool {
			lacks := earlier.quota.lacks
			return lacks != nil && !lacks.Never && (earlier.queueName() == e.Queue || !lacks.Behind && lacks.Queue == refusal.Queue)
		}
		if own := m.queues.CheckLimits(f.Queue, demand); own != nil || !m.waitsBefore(g, e, withholds) {
			refusal = own
		}
	}
	if refusal != nil && refusal.OfCluster() && !refusal.Never {
		if v, big := m.pools.exceedsEmptyCluster(m.request(g, n).Request); big && !v.Unsure {
			f.Verdict = v
			return f
		}
	}
	if refusal != nil {
		f.Verdict = quotaVerdict(m, refusal, f.Queue)
		if refusal.Behind {
			f.Verdict = g.behind(f.Ahead + 1)
		} else if m.queues.IsBookable(refusal) {
			_, nodes := m.plan(g, m.request(g, n).Request)
			f.Verdict = withMissingNodes(f.Verdict, nodes, refusal)
		}
		return f
	}
	switch r, d := m.request(g, n).Request, m.supposeDecision(g, demand.All, false); {
	case d.Obstacle == admission.Capacity:
		if f.Verdict = m.whyNotPlaced(g, r, d.Verdict); f.Verdict.Code == gang.NoRoom && f.Ahead > 0 && m.isBlockedBefore(g, e) {
			f.Verdict = f.Verdict.Add("It must also wait for its turn behind an earlier job.")
		}
	case d.Obstacle != admission.None || m.isBlockedBefore(g, e):
		f.Verdict = m.cutOff.explain(g.behind(f.Ahead+1).Add(heldReasons[d.Obstacle]...), e, reachOf(m, g))
	default:
		f.Verdict, f.Placings = gang.Verdict{Code: gang.Reserved}, placings(m.book, r, d.Shares)
	}
	return f
}

// supposeDecision returns the admission decision for a hypothetical gang that adds pending demand to its queue. If hasQuota is
// true, it checks no limits.
func (m *Machine) supposeDecision(g *group, pending resource.Vector, hasQuota bool) admission.Decision {
	j := m.jobOf(g, g.need(), new(m.request(g, g.need())))
	j.Admitted = hasQuota
	defer m.queues.SupposePending(j.Entry, pending)()
	holds := m.supposeHolds(g)
	return holds.RenewAndDecide(j, func(h *admission.Hold) { holds.Renew(h, "") })
}

// supposeHolds returns a copy of the holds for a hypothetical gang whose demand is pending. That demand can raise the queue's
// share, so that an earlier gang wins a booking.
func (m *Machine) supposeHolds(g *group) *admission.Table {
	holds, e := m.holds.Clone(), g.queueEntry()
	for _, c := range holds.Unbooked(e.Queue) {
		if first := m.groups[c.Gang]; first != nil && c.Before(e) && m.deservesHold(first) && holds.CanHold(&c.Rank, c.Class) {
			holds.Renew(holds.Hold(m.claimToBook(first)), "")
		}
	}
	return holds
}

// predictEvictions returns the victims of a hypothetical gang with the given verdict, and their query, or nil.
func (m *Machine) predictEvictions(g *group, e queue.Entry, code gang.Code) (*preemption.Query, *preemption.Found) {
	quota := code == gang.OverQuota
	if g.checkCaps(g.demand(g.need()).All) != nil {
		return nil, nil
	}
	if quota && g.lacksQuotaOfPart() || (code == gang.Behind || m.queues.Ahead(e) > 0) && m.isBlockedBefore(g, e) {
		return nil, nil
	}
	// After a search for reclaim has failed, the next search may choose more victims.
	for _, search := range []struct {
		kind         preemption.Kind
		afterFailure bool
	}{{preemption.Consolidate, false}, {preemption.Reclaim, false}, {preemption.Reclaim, true}} {
		if m.opts.limitsOf(search.kind).MaxPods == 0 || code != gang.NoRoom && search.kind == preemption.Consolidate {
			continue
		}
		g.foundNoVictims = search.afterFailure
		q, found, ok := m.searchInAnyPool(g, search.kind, false, func() (q *preemption.Query, found preemption.Found, ok bool) {
			defer m.queues.SupposePending(e, g.demand(g.need()).All)()
			if !m.wouldSearch(g, e) {
				return nil, found, false
			}
			q = m.victimsQuery(g, e, search.kind)
			if found, ok = g.findVictims(m.supposeHolds(g), m.preemptorOf(g, q)); !ok && search.afterFailure {
				losers, other, displacing := m.searchDisplacing(g, e)
				return other, displacing, len(losers) > 0
			}
			if other, better := m.searchInsteadOfGang(g, &found); better != nil {
				return other, *better, true
			}
			return q, found, ok
		})
		if ok {
			return q, &found
		}
	}
	return nil, nil
}

// wouldSearch reports whether a hypothetical gang would be the first of its line, or could reclaim out of turn. It
// also sets wouldHold.
func (m *Machine) wouldSearch(g *group, e queue.Entry) bool {
	own, lacks := line{e.Queue, m.classOf(g)}, m.queues.CheckLimits(e.Queue, g.demand(g.need()))
	isLimited := lacks != nil && !lacks.OfCluster()
	isFirst := m.queues.Ahead(e) == 0 || !slices.ContainsFunc(m.queues.Before(e, maxAhead), func(before queue.Entry) bool {
		other := m.groups[before.Gang]
		return before.Gang != e.Gang && other.leads.class.IsQuota() == isLimited && (isLimited || other.leads == own) && m.deservesHold(other)
	})
	rank := g.rank()
	rank.Asks = g.demand(g.need()).All
	g.wouldHold = isFirst && (isLimited || m.holds.CanHold(&rank, own.class))
	return isFirst && m.supposeDecision(g, rank.Asks, false).Obstacle != admission.HeldShare || m.mayClaimShare(g)
}

// lacksQuotaOfPart reports whether a gang exceeds its queue's separate limit for expected or non-preemptible capacity,
// so that reclaiming quota would not let the gang start.
func (g *group) lacksQuotaOfPart() bool {
	r := g.queues.CheckLimits(g.queueName(), g.demand(g.need()))
	return r != nil && r.OfPart()
}

// isBlockedBefore reports whether a gang that waits ahead of e cannot be passed. e is the entry of the hypothetical gang.
func (m *Machine) isBlockedBefore(hypothetical *group, e queue.Entry) bool {
	backfills := m.opts.Backfill > 0 && m.holds.Preemptions().Exclusive() == nil
	return m.unfinished || m.cutOff.omits(e, reachOf(m, hypothetical)) || m.waitsBefore(hypothetical, e, func(g *group) bool {
		if g.queueName() == e.Queue && !m.queues.Backfills(e.Queue) {
			return m.deservesHold(g) || g.quota.lacks != nil && !g.quota.lacks.Never && !g.quota.lacks.OfPart() && !g.isUnplaceable()
		}
		return !backfills && g.attempt.blocksOthers && m.deservesHold(g)
	})
}

// waitsBefore reports whether a matching gang would have its turn before the hypothetical gang.
func (m *Machine) waitsBefore(hypothetical *group, e queue.Entry, matches func(*group) bool) bool {
	more := hypothetical.quotaWithReserve(hypothetical.need())
	for _, g := range m.groups {
		if g.phase != Waiting || g.decl.ID == e.Gang || !matches(g) || g.overCap() != nil {
			continue
		}
		if h := m.holds.Booking(g.decl.ID); h != nil && !m.holds.Outranks(&admission.Rank{Entry: e, Asks: more}, h) {
			return true
		}
		if other := g.queueEntry(); other.Queue == e.Queue && other.Before(e) ||
			other.Queue != e.Queue && !m.turn.GoesBefore(e, more, other) {
			return true
		}
	}
	return false
}

func placings(book *ledger.Book, r planner.Request, shares []planner.Share) []Placing {
	var out []Placing
	for _, s := range shares {
		out = append(out, Placing{Role: r.Wants[s.Want].Role, Node: s.Node, Count: s.Count, Flavor: book.Node(s.Node).Flavor})
	}
	return out
}
