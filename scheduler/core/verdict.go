package core

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// verdictCode returns the code of a gang's verdict.
func (g *group) verdictCode() gang.Code {
	switch {
	case !g.declared && g.refused.Code != "":
		return g.refused.Code
	case g.phase == Collecting:
		return gang.Collecting
	case g.isRetrying():
		return g.explained
	case g.preempts != nil && g.phase == Waiting:
		return gang.MakingRoom
	case g.phase == Waiting && g.deniedReason() != "":
		return gang.Barred
	case g.phase == Waiting && !g.backedOffUntil().IsZero():
		return gang.BackedOff
	}
	switch overCap := g.overCap(); {
	case overCap != nil:
		return quotaCode(overCap)
	case g.phase == Waiting && g.quota.lacks != nil:
		return quotaCode(g.quota.lacks)
	case g.phase == Waiting && !g.attempt.failed:
		return gang.Behind
	case g.phase == Waiting:
		return g.attempt.verdict.Code
	case g.phase == Leaving:
		return g.evictionVerdict(time.Time{}).Code
	case g.phase != Started || g.isStarting():
		return gang.Reserved
	case g.isBelowMinimum():
		return gang.Short
	default:
		return gang.Running
	}
}

// isRetrying reports whether a gang is between start attempts. Individual attempts are not published: the last verdict
// stays until an attempt succeeds or too many have failed.
func (g *group) isRetrying() bool {
	switch g.explained {
	case gang.Vetoed, gang.NotStored:
		return g.starting() || g.awaitsReturns()
	case gang.Reserved:
		return g.phase == Waiting && !g.attempt.failed && g.attempts > 0 && g.checks.obstacle == admission.None
	}
	return false
}

// headline returns a gang's verdict with its final summary.
func headline(m *Machine, g *group) gang.Verdict {
	return withWindows(m, g, withSizeOfCluster(m, g, m.reason(g)))
}

// verdict returns the full explanation of a gang's state, including the evidence.
func (m *Machine) verdict(g *group) gang.Verdict {
	v := m.withLimitsOfNodes(g, headline(m, g))
	v = v.Add(g.describeOrder(v.Code)...).Add(g.describeUnknownFlavors()...).Add(m.describeNotices(g)...).Add(g.describeSpared()...)
	takesOver := func(pre *preemption.Preemption) bool { return g.mayTakeOver(m.groups[pre.For]) }
	if waitsForTurn(v.Code) && slices.ContainsFunc(m.holds.Preemptions(), takesOver) {
		v = v.Add("A job with a lower priority in this queue is freeing capacity. This job gets it first, with the quota, if it fits there.")
	}
	if (v.Code == gang.OverQuota || v.Code == gang.NeverInQueue) && g.exceedsMinimum() {
		v = v.Add("The queue must have quota for all of the group's minResources: " + g.minResources().Describe() + ".")
	}
	switch v.Code {
	case gang.OverQuota:
		v = v.Add(m.describeHeldQuota(g)...)
	case gang.NoRoom, gang.TooBig, gang.Vetoed, gang.Short:
	default:
		return v
	}
	if notes := g.describePreemptionFailure(); len(notes) > 0 && !needsClosedNodes(m, g) {
		return v.Add(notes...)
	}
	return v
}

// behind returns the verdict of a gang that waits for its turn at a position in its queue.
func (g *group) behind(position int) gang.Verdict {
	name := g.queueName()
	return gang.Verdict{
		Code: gang.Behind, Queue: name, Position: position, HasRuntime: g.decl.Runtime > 0,
		InOrder: g.opts.Backfill == 0 || position > 1 && !g.queues.Backfills(name),
	}
}

// describeOrder names the policies that let other gangs go before a waiting gang.
func (g *group) describeOrder(code gang.Code) (sentences []string) {
	if !waitsForTurn(code) && code != gang.AtLimit || g.phase != Waiting {
		return nil
	}
	e := g.queueEntry()
	if code != gang.AtLimit {
		sentences = slices.Concat(g.queues.DescribeBudget(e.Queue), g.queues.DescribePast(e.Queue, g.quotaFor(g.need())))
	}
	if e.Turn > 0 && g.queues.Ahead(e) > 0 {
		sentences = append(sentences, "The users of this queue take turns, so its position can change.")
	}
	return sentences
}

// heldReasons explains why a gang that fits does not start.
var heldReasons = map[admission.Obstacle][]string{
	admission.HeldNodes: {"The free capacity is reserved for a job that goes first."},
	admission.HeldQuota: {"The remaining quota is reserved for a job that goes first."},
	admission.HeldShare: {"An earlier job needs the rest of the queue's fair share."},
}

// withLimitsOfNodes adds the causes of a wait that the figures of the queues hide.
func (m *Machine) withLimitsOfNodes(g *group, v gang.Verdict) gang.Verdict {
	if v.Code != gang.OverQuota && v.Code != gang.NeverInQueue && v.Code != gang.NoRoom || v.Unplaceable {
		return v
	}
	demand := g.demand(g.need())
	if v.Code != gang.NeverInQueue && slices.ContainsFunc(m.holds.Preemptions(), func(pre *preemption.Preemption) bool {
		other := m.groups[pre.For]
		return other != nil && other.queueName() != g.queueName() && m.queues.IsOwed(g.queueName(), demand.All) &&
			slices.ContainsFunc(m.classOf(g).Nodes(m.book), pre.IsOn)
	}) {
		v = v.Add("Another queue's job is preempting on these nodes. If it borrows, this job can reclaim them once its victims have ended.")
	} else if v.Code == gang.NoRoom && slices.ContainsFunc(m.holds.Preemptions(), func(pre *preemption.Preemption) bool {
		return len(keptSlots(m.book, pre)) > 0 && slices.ContainsFunc(m.classOf(g).Nodes(m.book), pre.IsOn)
	}) {
		v = v.Add("The free capacity on some of these nodes is reserved for a job that waits for preempted pods to end.")
	}
	if v.Code != gang.NeverInQueue && hasReachedAtOnce(m, g, preemption.Reclaim) && m.mightPreempt(g) {
		v = v.Add("No pods are evicted for this job yet, because as many jobs are preempting as reclaim.atOnce allows.")
	}
	if lacks := g.quota.lacks; v.Code == gang.OverQuota && lacks != nil && !g.isOwnLimit(lacks) && !g.entitled {
		v = v.Add(m.queues.DescribeBorrowing(g.queueName(), demand.All)...)
	}
	if v.Code == gang.NoRoom {
		v = v.Add(g.describeResize(m.resizing)...).Add(g.describeStuckPod(m.gangsIn(func(c cohort) bool { return c.terminating }))...)
		if h := m.holds.Of(g.decl.ID); !g.entitled && h != nil && !h.Promised {
			v = v.Add(m.queues.DescribeBorrowing(g.queueName(), demand.All)...).Add(m.describeLaterGangs(g)...)
		}
		if m.queues.IsGuaranteed(g.queueName(), demand.All) {
			return v.Add("The queue's guarantee reserves an amount, which can be spread over nodes on which the pods do not fit.")
		}
		return v
	}
	if m.holds.Of(g.decl.ID) != nil && g.borrower.Summary == "" && g == m.groups[g.decl.ID] {
		_, nodes := m.plan(g, m.request(g, g.need()).Request)
		v = withMissingNodes(v, nodes, g.quota.lacks)
	}
	if lacks := m.queues.CheckLimits(g.queueName(), demand); lacks != nil && lacks.OfCluster() {
		lost := m.Unavailable().Get(lacks.Resource)
		if lost > 0 {
			v = v.Add("Nodes that are cordoned, in maintenance or not ready have another " + resource.Describe(lacks.Resource, lost) + ".")
		}
		if v.Code == gang.NeverInQueue && lacks.Never && lost >= lacks.Used+lacks.Asked-lacks.Limit {
			v.Words.Fix = "Wait for the nodes that are cordoned or not ready: the job keeps its position. Or request less."
		}
		if tainted := m.book.Unusable(m.tolerances.tolerate).Get(lacks.Resource) - lost; tainted > 0 {
			v = v.Add("Nodes with taints that no job tolerates have another " + resource.Describe(lacks.Resource, tainted) + ".")
		}
		if windows := closedWindows(m, g, m.now); len(windows) > 0 && v.RuledOut[gang.NodeInWindow] == 0 {
			v = v.Add(describeClosed(windows))
		}
	}
	return v
}

// withMissingNodes corrects the explanation of a lack of quota, if the planner's verdict shows that nodes are missing too.
func withMissingNodes(v, nodes gang.Verdict, lacks *queue.Refusal) gang.Verdict {
	switch {
	case nodes.Code == "":
	case lacks != nil && lacks.OfCluster() && !lacks.Behind:
		full := nodes.Describe()
		v.Words.Fix = full.Fix
		v.Words.Evidence = slices.Concat([]string{"The job would not fit even without the guarantees."}, full.Evidence, v.Words.Evidence)
	default:
		v.Words.Fix = "The nodes are also full, so the job must still reclaim nodes or wait for them. " + nodes.Describe().Fix
	}
	return v
}

// describeResize names a pending resize on the nodes that a gang waits for.
func (g *group) describeResize(resizing map[gang.PodID]*member) []string {
	for _, id := range ordered.Keys(resizing) {
		if mem := resizing[id]; g.attempt.awaitedNodes[mem.node] {
			return []string{"The new size of " + g.describePod(mem) + " counts, although its resize is still pending."}
		}
	}
	return nil
}

// describeStuckPod names a pod of the given gangs that does not terminate, on a node that a gang can use.
func (g *group) describeStuckPod(terminating iter.Seq[*group]) []string {
	if g.preemptionFailure != "" { // That note names the pod.
		return nil
	}
	var first *member
	for other := range terminating {
		for _, mem := range other.order {
			node := g.book.Node(mem.node)
			if mem.stuck && node != nil && (first == nil || mem.ID < first.ID) && g.canUse(node) {
				first = mem
			}
		}
	}
	if first == nil {
		return nil
	}
	return []string{"It cannot rely on the end of " + g.describePod(first) + ", which is stuck terminating."}
}

func (g *group) canUse(node *cluster.Node) bool {
	wants, _ := g.wants(g.need())
	return slices.ContainsFunc(wants, func(w planner.Want) bool { return cluster.Takes(node, &w.Shape) })
}

// describePod identifies a bound pod, without revealing the names of other tenants.
func (g *group) describePod(mem *member) string {
	if mem.Namespace != g.decl.Owner.Namespace {
		return "a pod of another tenant on node " + mem.node
	}
	return "pod " + mem.Name + " on node " + mem.node
}

// withRuledOutNodes adds the reasons why the missing members of a running gang fit on no node.
func (m *Machine) withRuledOutNodes(g *group, v gang.Verdict) gang.Verdict {
	if n := g.need(); v.Code == gang.Short && !n.empty() {
		_, why := m.plan(g, m.request(g, n).Request)
		v.RuledOut, v.Nodes = why.RuledOut, why.Nodes
	}
	return v
}

// reason returns a gang's verdict without the details that are expensive to compute.
func (m *Machine) reason(g *group) gang.Verdict {
	code := g.verdictCode()
	if g.hasClaimProblem() && (AwaitsTurn(code) || code == gang.Vetoed) {
		return g.claimProblemVerdict(code)
	}
	if code == gang.AtLimit || code == gang.NeverInQueue {
		if r := g.overCap(); r != nil {
			return quotaVerdict(m, r, g.queueName()).Add(g.describeSecondCap(r)...)
		}
	}
	switch {
	case code == g.refused.Code:
		return g.refused
	case code == gang.Collecting:
		return g.whyCollecting()
	case code == gang.Behind:
		v := g.behind(m.queues.Position(g.decl.ID))
		if len(m.cutOff) > 0 {
			v = m.cutOff.explain(v, g.queueEntry(), reachOf(m, g))
		}
		first := m.goesBefore(g)
		if first == nil || first.isNonBlocking() {
			return v.Add(heldReasons[g.heldBack]...)
		}
		if first.decl.Owner.Namespace == g.decl.Owner.Namespace {
			v.WaitingFor = first.decl.Owner
		}
		switch isOther := first.queueName() != v.Queue; {
		case v.Position <= 1:
		case isOther && v.WaitingFor.Name != "":
			v = v.Add("That job is in queue " + first.queueName() + ", and is first only for the capacity that this job can use.")
		case isOther:
			v = v.Add("A job of another queue is first for the capacity that this job can use.")
		case !m.queues.Backfills(v.Queue):
			v = v.Add("The queue has dequeueStrategy: fifo, so its jobs start in order.")
		case !v.InOrder && v.WaitingFor.Name != "" && m.queues.Position(first.decl.ID) > 1:
			v = v.Add("That job is booked, and is first only for the capacity that this job can use.")
		}
		return v.Add(heldReasons[g.heldBack]...)
	case code == gang.Barred:
		name := g.queueName()
		return gang.Verdict{Code: code, Queue: name, Detail: g.deniedReason(), Closed: m.queues.IsOnlyClosed(name, g.decl.Owner.Namespace)}
	case code == gang.BackedOff:
		return gang.Verdict{Code: code, Queue: g.queueName(), Words: g.explainBackoff()}
	case g.isUnplaceable() && (code == gang.NoRoom || code == gang.OverQuota || code == gang.Vetoed): // capacity and quota are irrelevant
		v := g.unplaceable
		v.Code, v.Queue = code, g.queueName()
		return v
	case code == gang.OverQuota, code == gang.NeverInQueue, code == gang.InWindow && g.quota.lacks != nil:
		return g.preferBorrower(quotaVerdict(m, g.quota.lacks, g.queueName()))
	case code == gang.MakingRoom:
		return gang.Verdict{Code: code, Words: g.preempts.Words}
	case g.phase == Waiting && g.attempt.failed, code == gang.Vetoed, code == gang.NotStored:
		v := g.attempt.verdict
		if pace := &g.pace[preemption.Reclaim]; v.HeldBy == gang.Services && !pace.Next.IsZero() && !pace.WasInVain() && m.mightPreempt(g) {
			v.HeldBy = "" // The first search might find services that can be evicted.
		}
		return g.preferBorrower(v)
	case g.awaitsClaims():
		return g.claimsVerdict()
	case g.phase == Started:
		return m.startedVerdict(g, code)
	case g.phase == Leaving:
		return g.evictionVerdict(m.budgetsHoldUntil(g.eviction.since))
	default:
		return gang.Verdict{Code: code}
	}
}

func (g *group) whyCollecting() gang.Verdict {
	if !g.declared {
		return gang.Verdict{Code: gang.Collecting, Words: gang.Undeclared(g.decl.ID)}
	}
	if len(g.decl.Gates) > 0 {
		return gang.Verdict{Code: gang.Collecting, Words: gang.Gated(g.minimumInAll(), len(g.members), g.decl.Gates)}
	}
	if len(g.members) == 0 && !g.launched.IsZero() && !g.wasEvicted {
		return gang.Verdict{Code: gang.Collecting, Words: gang.Ended(g.minimumInAll())}
	}
	v := gang.Verdict{Code: gang.Collecting, Words: gang.Incomplete(g.minimumInAll(), len(g.members), g.missing(), g.decl.Owner)}
	if g.wasEvicted {
		v = v.Add("The job was evicted. A controller can take minutes to replace evicted pods.")
	}
	return v.Add(g.describeMissingRoles()...).Add(g.describeStrays()...)
}

// describeMissingRoles names the roles that lack pods, if the gang has enough pods in total.
func (g *group) describeMissingRoles() []string {
	var names []string
	for _, r := range g.decl.Roles {
		if !r.Expected && g.waiting[r.Name] < g.minimum(r) {
			names = append(names, r.Name)
		}
	}
	if len(names) == 0 || len(g.members) < g.minimumInAll() {
		return nil
	}
	return []string{fmt.Sprintf("These roles have too few pods: %.200s. "+
		"A pod counts toward minTaskMember only if it has the annotation volcano.sh/task-spec.", strings.Join(names, ", "))}
}

// preferBorrower refines a verdict with the result of the last search for victims, such as the queue that has borrowed
// the awaited capacity.
func (g *group) preferBorrower(v gang.Verdict) gang.Verdict {
	switch {
	case v.Code == gang.OverQuota && g.borrower.Summary != "":
		limit := v.Words.Summary
		v.Words = g.borrower // the queue's own usage is not the cause
		if r := g.queues.CheckLimits(g.queueName(), g.demand(g.need())); r != nil && !r.OfCluster() {
			v.Words.Summary, v.Words.Evidence = limit, append([]string{"The job is " + g.borrower.Summary + "."}, g.borrower.Evidence...)
		}
	case v.Code == gang.NoRoom && g.rejection.Reason != "":
		return v.OrBetter(gang.PreemptionWouldNotHelp(g.rejection))
	case v.Code == gang.NoRoom && g.beyondShare && g.borrower.Summary == "":
		return v.Add("The job needs more than its queue's fair share, so it cannot reclaim capacity from other queues. " +
			"To see the fair shares, run: muster top.")
	case v.Code == gang.NoRoom:
		return v.OrBetter(g.borrower)
	}
	return v
}

// describePreemptionFailure returns a note on why the gang's last preemption failed or could not begin, or nil.
func (g *group) describePreemptionFailure() []string {
	switch {
	case g.searchObstacle > admission.Capacity:
		return []string{"No pods are evicted for this job, because a job that goes first needs the nodes, quota or share that it would get."}
	case g.preemptionFailure == "":
		return nil
	}
	notes := []string{"Preemption failed: " + g.preemptionFailure + "."}
	if g.futile.onlyWaited {
		notes[0] = "The job no longer waits for the pods that were ending: " + g.preemptionFailure + "."
	}
	if f := &g.futile; f.until.After(g.now) && f.stuckAt == nil {
		notes = append(notes, "Muster tries to preempt again at "+gang.ExactClock(f.until)+".")
	}
	return notes
}

// goesBefore returns the gang whose turn a waiting gang awaits, or nil. That is the first gang of its queue, unless the two
// need different nodes and quota. Otherwise it is the first booked gang that needs the same.
func (m *Machine) goesBefore(g *group) *group {
	competes := func(other *group) bool {
		lacks := other.quota.lacks
		return m.classOf(g).Overlaps(m.classOf(other)) ||
			lacks != nil && m.queues.IsIn(g.queueName(), lacks.Queue) && g.demand(g.need()).All.Get(lacks.Resource) > 0
	}
	e, ok := m.queues.Head(g.decl.ID)
	if !ok {
		return nil
	}
	inOrder := m.opts.Backfill == 0 || !m.queues.Backfills(e.Queue)
	if head := m.groups[e.Gang]; head != g && g.heldBack != admission.HeldNodes && (inOrder || competes(head)) {
		return head
	}
	for _, h := range m.holds.Others(g.decl.ID) {
		if other := m.groups[h.Gang]; other != nil && competes(other) {
			return other
		}
	}
	return nil
}

// isBelowMinimum reports whether a started gang holds fewer slots than the number of members that it requires.
func (g *group) isBelowMinimum() bool {
	have := 0
	for _, t := range g.book.Holding(g.decl.ID).Roles {
		have += t.Minimum
	}
	return have < g.minimumInAll()
}

// isStarting reports whether a started gang has slots for all required members, but some of those members are not
// running yet. It checks the newest slots first, because they are filled last.
func (g *group) isStarting() bool {
	slots := g.book.Holding(g.decl.ID).Slots
	if len(slots) == g.all[bound] || g.isBelowMinimum() {
		return false
	}
	for _, s := range slices.Backward(slots) {
		if !s.Elastic && g.book.Counts(s) {
			return true
		}
	}
	return false
}

func (m *Machine) startedVerdict(g *group, code gang.Code) gang.Verdict {
	v := gang.Verdict{Code: code}
	switch code {
	case gang.Short:
		n := g.need()
		v.Wanted = n.absent
		for _, mem := range n.members {
			v.Role, v.Wanted = mem.Role, v.Wanted+1
		}
		for _, e := range n.expected {
			v.Role, v.Wanted = e.role.Name, v.Wanted+e.count
		}
		if v.Words = gang.MinimumRaised(v.Wanted, g.veto); g.hasLost() {
			v.Words = gang.Lost(v.Wanted, g.evictedAt(), g.veto)
		}
		if g.preempts != nil {
			v.Words.Fix = "The missing pods will start when the preempted pods have terminated."
		} else if g.awaitsQuota() {
			lacks := g.checkLimits(g.quotaFor(n))
			quota := lacks.Words()
			subject := "The missing pods are "
			if lacks.Never {
				subject = "The missing part "
			}
			v.Words.Evidence, v.Words.Fix = append(v.Words.Evidence, subject+quota.Summary+"."), quota.Fix
		}
	case gang.Reserved:
		waiting := 0
		for _, s := range m.book.Holding(g.decl.ID).Slots {
			if !s.Elastic && m.book.Counts(s) {
				waiting++
			}
		}
		v.Words = gang.ToRun(waiting, g.complete)
	case gang.Running:
		if lost := sum(g.lost); lost > 0 {
			v = v.Add(gang.Plural(lost, "expected pod was not created in time, so its reserved capacity was released.",
				"expected pods were not created in time, so their reserved capacity was released."))
		}
		if n := len(g.extraMembers()); n > 0 {
			v = v.Add(gang.Plural(n, "more pod is waiting.", "more pods are waiting."))
		}
		if held := g.heldInReserve(); !held.IsZero() {
			v = v.Add("Capacity is reserved for minResources until " + gang.Clock(g.reserve.until) + ": " + held.Describe() + ".")
		}
		v = v.Add(g.describeGrant()...).Add(m.describeBackfilled(g)...)
	}
	return v
}
