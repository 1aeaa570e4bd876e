package core_test

import (
	"flag"
	"os"
	"strings"
	"testing"
)

// mutant is a seeded bug. It is injected through a compiler overlay, so the product needs no hook and the change reads
// like a patch. The old text must be within one function body.
type mutant struct {
	bug      string
	file     string // relative to the directory of this test
	old, new string
}

var mutants = []mutant{
	{"a slot still counts after its claimant has arrived", "../ledger/book.go",
		"return !ok || p.Node != s.Node", "return !ok || p.Node != \"\""},
	{"a released slot stays on the board", "../ledger/book.go",
		"	b.unfile(s)\n	b.slotChanged(s)", "	b.unfile(s)\n	b.changed(s.Node)"},
	{"a plan takes one member more than there is capacity for", "../planner/plan.go",
		"limit = int(s.Request.Times(p.free(i), int64(limit)))", "limit = min(int(s.Request.Times(p.free(i), int64(limit)))+1, limit)"},
	{"the youngest gang starts first", "../queue/fifo.go",
		"a.Created.Compare(b.Created)", "b.Created.Compare(a.Created)"},
	{"priority does not count", "../queue/fifo.go",
		"cmp.Compare(b.Priority, a.Priority)", "0"},
	{"the capability of a queue is ignored", "../queue/refusal.go",
		"limit, limited := n.Capability.Get(name)\n\tswitch", "limit, limited := int64(0), false\n\tswitch"},
	{"guaranteed capacity is lent to other queues", "../queue/refusal.go",
		"grows := committed > has.committed.Get(name)", "grows := false"},
	{"the capability of parent queues is ignored", "../queue/refusal.go",
		"for at := n; at != nil; at = at.parent {", "for at := n; at == n; at = at.parent {"},
	{"capacity that is only held is not charged", "../ledger/charge.go",
		"if s != nil && s.KeptFor == \"\" && b.Counts(s) {\n		b.charges", "if s != nil && s.KeptFor == \"\" && b.Counts(s) && s.Claimant != \"\" {\n		b.charges"},
	{"an inadmissible gang is never requeued", "inadmissible.go",
		"m.queues.Requeue(id)", ""},
	{"a namespace uses a queue that it may not use", "queues.go",
		"return !g.backedOffUntil().IsZero() || g.deniedReason() != \"\"", "return !g.backedOffUntil().IsZero()"},
	{"a tenant whose members never came doesn't back off", "queues.go",
		"return !g.backedOffUntil().IsZero() || g.deniedReason() != \"\"", "return g.deniedReason() != \"\""},
	{"members above the minimum need no quota", "fill.go",
		"if (elastic || g.needsQuota) && want.Count > 0 {", "if false {"},
	{"gangs are not reevaluated when queues change", "queues.go",
		"		m.touch(g)\n", ""},
	{"capacity that others have taken is still promised", "nodes.go",
		"if !had {", "if !had && p.Node == \"\" {"},
	{"a pod that seemed to fail to bind is taken off its node", "nodes.go",
		"if m.assumed[id] {", "if true {"},
	{"a veto never expires", "veto.go",
		"old := !v.until.After(now)", "old := false"},
	{"the latch opens before all members have arrived", "latch.go",
		"case g.present[reserved] == 0:", "case g.present[reserved] <= 1:"},
	{"volumes are bound before all members have a node", "latch.go",
		"g.present[released] > 0:", "g.present[released] > 0 && (g.preBinds || g.present[reserved] == 0):"},
	{"the acknowledgement of an earlier plan is accepted", "start.go",
		"g.phase != Storing || g.epoch != e.Epoch", "g.phase != Storing"},
	{"a stray member is waited for", "strays.go",
		"		g.setStray(mem, true)\n", ""},
	{"a failed bind is tried on the same node for ever", "latch.go",
		"case e.Veto || mem.retries > maxRetries:", "case e.Veto:"},
	{"members are released before the reservation is stored", "start.go",
		"if m.book.Holding(g.decl.ID).Unclaimed() == 0 {", "if true {"},
	{"a gang starts before another that waits for capacity", "offer.go",
		"			return p.backfill(g)\n		}\n	}\n", "			p.backfill(g)\n		}\n	}\n"},
	{"the capacity of an aborted start stays held", "start.go",
		"	m.freeAllSlots(g)\n	for _, mem := range g.order {", "	for _, mem := range g.order {"},
	{"members of an aborted start are not turned back", "start.go",
		"m.decide(ShutLatch{Gang: g.decl.ID, Epoch: g.epoch, Reason: reason})", ""},
	{"capacity that others took is still waited for", "offer.go",
		"if !g.attempt.blocksOthers || now.Taken == g.attempt.changes.Taken {", "if true {"},
	{"elastic members do not wait for whole gangs", "offer.go",
		"else if considered {", "else if considered || true {"},
	{"a failed member is not waited for", "members.go",
		"case end == Succeeded, end == Deleted && role.ScalesDown:", "case end == Succeeded, end == Failed, end == Deleted && role.ScalesDown:"},
	{"the next leader forgets how long gangs run", "endings.go",
		"	m.history.Relearn(e.Runs)\n", ""},
	{"the capacity of a gang that has ended stays held", "members.go",
		"	m.dropReservation(g)\n	m.freeAllSlots(g)", "	m.dropReservation(g)"},
	{"a gang that is changed while it starts goes by its old minimum", "members.go",
		"	if g.starting() {\n		m.abortStart(g, \"the gang was changed\")\n	}", ""},
	{"a member that is bound externally keeps the latch shut", "members.go",
		"	m.openIfReady(g)\n	if s == nil", "	if s == nil"},
	{"a pod whose deletion hangs keeps its capacity", "members.go",
		"		g.memberReturned(mem)\n		m.vacateSlot(g, mem, Deleted)", ""},
	{"a slot is given to a member of another role", "serve.go",
		"return s.Role == mem.Role && ", "return "},
	{"a gang that is bound in part waits like any other", "serve.go",
		"if g.runs() && !g.awaitsReturns() {", "if false {"},
	{"an elastic member doesn't make up for a lost one of the minimum", "serve.go",
		"case s.Elastic && lack > 0:", "case false:"},
	{"a member that can't be bound waits beside the capacity of others that wait for it", "fill.go",
		"if g.stuck() {", "if false {"},
	{"a gang gets capacity for more members than its maximum", "fill.go",
		"return r.Max - t.Minimum - t.Elastic", "return r.Max - t.Elastic"},
	{"reservations of a previous leader are not restored", "recover.go",
		"		m.restoreSlots(g)\n", ""},
	{"members are evicted before the eviction of their gang is stored", "leave.go",
		"case g.eviction.stored:", "case g.eviction.requested:"},
	{"the members of a gang are evicted before the owner that replaces them", "leave.go",
		"(mem == owner || !ownerOnly)", "(mem == owner || !ownerOnly || true)"},
	{"a gang that has its minimum again is evicted", "leave.go",
		"case g.restoreBy.After(m.now), !g.hasLost():", "case g.restoreBy.After(m.now):"},
	{"a gang that raises its minimum is evicted", "raise.go",
		"!g.meetsMinimumBut(g.raised)", "!g.meetsMinimumBut(raise{})"},
	{"a gang that is evicted keeps the slots of members to come", "leave.go",
		"			g.freeSlots(s.ID)\n", "			_ = s\n"},
	{"the next leader completes a gang that is evicted", "serve.go",
		"if g.found != nil && g.found.Leaving && m.resumeEviction(g) {", "if false {"},
	{"capacity is held for members that never come", "deadline.go",
		"if !t.After(now) {\n			out", "if t.IsZero() {\n			out"},
	{"every change of a count is written", "explain.go",
		"if code == g.explained && !m.shouldRepublish(g) ||", "if code == g.explained && code != gang.Reserved && !m.shouldRepublish(g) ||"},
	{"a gang behind other gangs requests no capacity", "capacityrequest.go",
		"m.reviewed[e.Gang] = true", "_ = e"},
	{"an ended gang keeps requesting capacity", "serve.go",
		"	m.withdrawCapacityRequest(m.groups[id])\n", ""},
	{"capacity is asked for that a started gang may not use", "capacityrequest.go",
		"limited && n <= 0 {", "limited && n < 0 {"},
	{"gangs are processed in map order", "../ordered/keys.go",
		"	slices.Sort(keys)\n", "	slices.Sort(keys[:0])\n"},
	{"the board shows placements that were withdrawn", "publish.go",
		"b.dropPlacement(id)", ""},
}

// mutantsOfBookings are bugs in booking and backfill.
var mutantsOfBookings = []mutant{
	{"a backfilled gang takes booked capacity", "../admission/decide.go",
		"t.Future(h).Keeps(", "true || t.Future(h).Keeps("},
	{"a backfilled gang takes booked nodes", "../admission/hold.go",
		"return h.IsOn(node)", "return false"},
	{"a gang that ends too late is backfilled", "../booking/backfill.go",
		"&& !runsForever) && !e.At.After(f.At)", "&& !runsForever)"},
	{"gangs of a strict queue are backfilled", "../queue/turn.go",
		"n := t.tree.ensureQueue(queue); !n.Backfill", "n := t.tree.ensureQueue(queue); false && !n.Backfill"},
	{"a start is booked before there is enough capacity", "../booking/booking.go",
		"ended := low + sort.Search(high-low, func(k int) bool { return fits(low + k) })", "ended := min(low, f.least(&r))"},
	{"a booked start relies on gangs that have overrun", "../booking/run.go",
		"known && at.After(now)", "known"},
}

// mutantsOfForecasts are bugs in preemption after a wrong forecast.
var mutantsOfForecasts = []mutant{
	{"a gang that overtook no gang is evicted for a forecast", "forecasts.go",
		"return g.backfilled().before == first.decl.ID &&", "return g.backfilled().before != \"\" ||"},
	{"a backfilled gang is evicted without a grace period", "forecasts.go",
		"return g.backfilled().until.Add(g.opts.ForecastGrace)", "return g.backfilled().until"},
}

// mutantsOfConsolidation are bugs in consolidation.
var mutantsOfConsolidation = []mutant{
	{"members of the minimum are moved", "evictable.go",
		"s.Elastic && mem != nil", "mem != nil"},
	{"a pod is moved that has just started", "../preemption/evictable.go",
		"m.Ran >= l.MinRuntime", "true"},
	{"a pod is moved that fits nowhere else", "../preemption/proof.go",
		"return missing{want: -1, unit: u}", "return nothing"},
	{"a non-preemptible gang is moved", "../preemption/evictable.go",
		"!g.NonPreemptible && len(g.Slots)", "len(g.Slots)"},
	{"a preemption never times out", "preemptions.go",
		"case !pre.Until.After(m.now):", "case false:"},
	{"evictions of a canceled preemption go on", "preemptions.go",
		"mem.evicting = false; mem.runs() {", "mem.evicting = false; false {"},
}

// mutantsOfReclaim are bugs in reclaim.
var mutantsOfReclaim = []mutant{
	{"capacity within a queue's entitlement is reclaimed from it", "../queue/reclaim.go",
		"return left <= share", "return left <= min(share, 0)"},
	{"a queue that borrows reclaims from others", "../queue/reclaim.go",
		"if own.isWithinFair(part) {", "if true {"},
	{"more is reclaimed than was lent", "../queue/reclaim.go",
		"- gone[n].Get(name) + l.Of.Get(name)", ""},
	{"a higher priority is preempted", "../queue/reclaim.go",
		"(l.Priority < r.priority && !r.neverPreempts)", "true"},
	{"a pod is preempted that has just started", "../preemption/evictable.go",
		"m.Ran >= l.MinRuntime", "true"},
	{"more is preempted than necessary", "../preemption/greedy.go",
		"return g.reduce()", "return g.set"},
	{"disruption budgets are ignored", "budgets.go",
		"!until.IsZero() && !until.After(e.now)", "!until.IsZero()"},
	{"capacity is promised to two gangs", "preempt.go",
		"Promised: m.holds.Preemptions().Promised(m.book, g.preempts),", ""},
	{"more preemptions are under way than allowed", "preempt.go",
		"hasReachedAtOnce(m, g, kind)", "false"},
}

// mutantsOfShares are bugs in fair shares and growth. The reference shares expose them.
var mutantsOfShares = []mutant{
	{"idle queues keep their weight", "../queue/fair.go",
		"n.withinBudget(n.demand).Max(n.guarantee())", "n.withinBudget(n.demand).Max(n.entitled)"},
	{"cordoned and tainted nodes count as capacity", "queues.go",
		"		m.queues.SetUnusable(m.book.Unusable(m.tolerances.tolerate))\n", ""},
	{"members above a minimum add no demand", "shares.go",
		"case g.phase == Collecting, g.phase == Leaving, g.addsNoDemand:", "case g.phase != Waiting, g.addsNoDemand:"},
	{"a running gang does not grow by reclaim", "offer.go",
		"			m.reclaimForRunning(m.withUnplaced, true)\n", ""},
	{"resources that are not scarce limit a claim for devices", "../queue/fair.go",
		"return append(t.namedParts(more), nonEmpty(lacking)...)", "return []resource.Vector{more, lacking.Add(more)}"},
}

// mutantsOfConvergence are bugs that cause useless or endless evictions.
var mutantsOfConvergence = []mutant{
	{"victims are evicted before the filters have seen the plan", "preempt.go",
		"case m.opts.CheckPlans && len(g.claim().members) > 0 &&", "case false &&"},
	{"a gang evicts for a plan that the filters have rejected", "plancheck.go",
		"if c.result.Rejection != nil || !m.isPlanOf(g, c.members) {", "if !m.isPlanOf(g, c.members) {"},
}

// mutantsOfScenarios are caught by the named tests.
var mutantsOfScenarios = map[string]mutant{
	"TestATerminatingVictimDoesNotReplaceADeletedMember": {"a terminating member joins the minimum", "serve.go",
		"case s.Elastic != g.isDeparting(s):", "case s.Elastic:"},
	"TestAGangStopsBlockingOthersWhenItsEmptyNodeIsLost": {"a gang that waits for a lost node keeps waiting", "../ledger/book.go",
		"b.table.RemoveNode(name) })\n\tb.changed(name)\n\tb.changes.Nodes++\n\tb.changes.Freed++",
		"b.table.RemoveNode(name) })\n\tb.changed(name)\n\tb.changes.Nodes++"},
	"TestATerminatingPodIsChargedToTheQueueOfALateDeclaration": {"a gang that changes its queue is charged to the old one", "members.go",
		"	m.charge(decl.ID)\n", ""},
	"TestMinResourcesHoldInAFlavor": {"minResources use no quota of a flavor", "minresources.go",
		"if !g.usesPools() || g.minResources().IsZero() {", "if true {"},
	"TestAPreemptionIsJudgedOnlyByItsOwnVictims": {"a preemption must justify the victims of a later one", "justify.go",
		"case isChosen:", "case isChosen && false:"},
	"TestANoticeStaysIfItsVictimCanMove": {"the end of a notice ignores relocation", "justify.go",
		"allowed || !pre.MayRelocate", "true"},
	"TestABookingOutlastsAReclaimOnItsNodes": {"a reclaim on booked nodes ends the booking", "../admission/hold.go",
		"h.Promised || h.Entitled && h.Found", "h.Promised"},
	"TestALaterPreemptionDoesNotInvalidateAnEarlierNotice": {"a notice is withdrawn and given again forever", "justify.go",
		"Layout.Wants, kept...)", "Layout.Wants, kept[:0]...)"},
	"TestAReclaimLeavesTheQuotaOfAnEarlierGangWithinItsShare": {"a reclaim takes the quota of a booking", "../admission/victims.go",
		"return h.Entitled && queues.Exceeds(", "return false && queues.Exceeds("},
	"TestQuotaFromASiblingGivesNoRightToBookedNodes": {"quota from a sibling takes booked nodes", "../admission/victims.go",
		"return h.Entitled && len(found.Units) > 0", "return false && len(found.Units) > 0"},
	"TestHistoriesOfOverruns": {"an overrun goes unnoticed", "endings.go", "		m.alarmAt(g, from)\n", ""},
	"TestHistoriesOfGPUShares": {"a gang that is too big keeps withholding quota", "inadmissible.go",
		"if skipped && withheld {", "if skipped && withheld && false {"},
	"TestQueuesReachTheirShares": {"a gang is evicted whole although only its elastic members borrow", "../queue/reclaim.go",
		" - l.AboveMinimum.Get(name)", ""},
	"TestEvictionsStopAfterAStartThatFailed": {"a gang evicts again after a failed bind", "futile.go",
		"return f.stuckAt == nil || *f.stuckAt != g.circumstances()", "return true"},
	"TestPodsThatViolateAConstraintArePreempted": {"a vetoed gang does not preempt", "preempt.go",
		"if !m.opts.CheckPlans || g.phase != Waiting ||", "if true ||"},
	"TestALostMemberPreemptsLikeAWaitingGang": {"a lost member waits for free capacity", "offer.go",
		"		m.reclaimForRunning(m.belowMinimum, false)\n", ""},
	"TestAGangDoesNotWaitForPodsThatItsOwnerWillNotCreate": {"the minimum ignores the owner's MaxNeeded", "group.go",
		"return min(n, *limit)", "return n"},
	"TestManagersCannotFillTheCluster": {"minResources is not reserved", "placeholders.go",
		"txn.Hold(piece)", "_ = piece"},
	"TestGuaranteeAcrossARestart": {"a new leader restores only promises", "storedholds.go",
		"if g == nil || !m.deservesHold(g)", "if g == nil || e.Promised.IsZero() || !m.deservesHold(g)"},
	"TestARestartDuringReclaimEvictsNoFurtherPods": {"a new leader resumes no preemption", "recover.go",
		"!m.resuming || m.resumesLeft <= 0 && nodes == nil", "true"},
	"TestAReservationMovesForAGangThatNeedsItsNode": {"placeholders never move", "preempt.go",
		"c == nil && m.movePlaceholdersFor(g)", "false"},
	"TestManagersWithEqualDemandDoNotEvictEachOther": {"a gang reclaims for a part of its minResources", "evictable.go",
		"if g.growth > 0 && !grows {", "if false {"},
	"TestARunningGangCannotLeaveOrExceedItsQueue": {"a running gang follows its queue label", "queues.go",
		"if g.admission != nil {", "if false {"},
	"TestAReplacementAvoidsTheNodeWhereItsPredecessorsFailed": {"failures on a node are not counted", "members.go",
		"		m.failures.note(g, mem)\n", ""},
	"TestAGangWithAMissingClaimAddsNoDemandBeyondItsShare": {"a gang without victims is never checked", "probe.go",
		"if len(p.Members) == 0 {", "if true {"},
	"TestGangWhosePodsExcludeEachOtherDoesNotBlock": {"a probe places only one member", "../preemption/probe.go",
		"range p.Members {", "range p.Members[:1] {"},
	"TestAGangReclaimsQuotaFromASiblingWhileItsParentIsBehind": {"a gang behind another parent never searches", "preempt.go",
		"(!lacks.Behind || g.isOwedQuota())", "!lacks.Behind"},
	"TestAGangKeepsFreedCapacityWhileTheCacheStillHasItsVictim": {"a stale cache aborts a start after evictions", "latch.go",
		"if g.triesAgain(mem, e) {", "if false {"},
	"TestTheRuntimeOfAQueueIsNoForecast": {"a gang that has a runtime is backfilled on a forecast", "forecasts.go",
		"g.maxRuntime() == 0 && !g.decl.RunsForever", "!g.decl.RunsForever"},
	"TestAGangThatWaitsForServicesDoesNotCancelALaterConsolidation": {"a gang that others may pass cancels their preemption", "preempt.go",
		" && !g.isNonBlocking(): // the other preemptor", ": // the other preemptor"},
	"TestMembersThatCannotStartDoNotStopTheGrowthOfOthers": {"a gang grows only by its oldest members", "claim.go",
		"len(wants) > 1 {", "false {"},
	"TestReplacementsOfSucceededMembersJoinTheMinimum": {"replacements of succeeded members stay elastic", "serve.go",
		"	g.refillMinimum()\n", ""},
	"TestQueuesReachTheirShares/two_queues_share_the_node_that_both_select": {"capacity that neither gang can use counts between them", "preempt.go",
		"g.foundNoVictims = true", "g.foundNoVictims = false"},
	"TestAWaitForQuotaDoesNotCountOnNodesThatItCanReclaim": {"a larger share does not end the pause between searches", "preempt.go",
		"case g.beyondShare && !g.isBeyondShare():", "case false:"},
}

// mutantsOfParts are bugs in the separate limits for expected members and non-preemptible gangs.
var mutantsOfParts = []mutant{
	{"the limit for expected members is ignored", "../queue/demand.go",
		"return n.MaxExpected.Get(name)", "return 0, false"},
	{"the non-preemptible limit is ignored", "../queue/demand.go",
		"limit, limited = n.MaxNonPreemptible.Get(name)", "limit, limited = 0, false"},
	{"more is non-preemptible than its queue deserves", "../queue/demand.go",
		"return entitled, true", "return 0, false"},
	{"a gang that grows stays non-preemptible", "grant.go",
		"case g.whyNotGranted(more) == \"\":", "case true:"},
	{"a non-preemptible gang is preempted", "../preemption/evictable.go",
		"!g.NonPreemptible && !slices", "!slices"},
	{"other gangs take from the part that a gang waits for", "../queue/turn.go",
		"			t.keep(n, key)\n", "			_ = key\n"},
}

// mutantsOfTurns are caught by the named tests of queue order and backfill.
var mutantsOfTurns = map[string]mutant{
	"TestAGangWaitsForTheQuotaOfItsQueueAndOthersGo": {"others of the queue start before a gang that waits for quota", "../queue/turn.go",
		"t.ended[n] = true", "t.ended[n] = false"},
	"TestBorrowerDoesNotBlockQueuesWithinShare": {"a queue that would borrow goes before one that need not", "../queue/share.go",
		"		compareRights(a, b),\n		trueFirst(a.fair, b.fair),\n", ""},
	"TestLargeGangStartsDespiteStreamOfSmallGangs": {"nothing is reserved if the start of the first gang is unknown", "../admission/decide.go",
		"h.Found && h.Gang != j.Gang", "h.Known && h.Gang != j.Gang"},
	"TestAGangAsLargeAsTheClusterDoesNotEmptyIt": {"no gang is backfilled on booked nodes", "../booking/backfill.go",
		"at.Before(f.Since) && ", "at.Before(f.Since) && false && "},
}

var mutantsOfGuarantees = map[string]mutant{
	"TestRecreatedGangsDoNotKeepEvictingEachOther": {"a queue takes back capacity that was reclaimed from it", "../queue/branch.go",
		"return more.Fits(b.fairFor(more).Sub(b.taken))", "return true"},
	"TestWhatIfAgreesWithASubmission": {"a prediction ignores the rights that follow a failed search", "whatif.go",
		"g.foundNoVictims = search.afterFailure", "g.foundNoVictims = false"},
	"TestGuaranteeOfBackfill": {"copies of a request use up the backfill depth", "backfill.go",
		"if isReady && g.isTypical()", "if false && !g.isVetoed()"},
	"TestGuaranteeOfReclaim": {"only the first gang of a queue reclaims", "outofturn.go",
		"withinShare := m", "withinShare := isFirst && m"},
	"TestGuaranteeOfAStart": {"one gang in the cluster is booked", "../admission/table.go",
		"bookings == maxBookings", "bookings == 1"},
	"TestGuaranteeThatEvictionsEnd": {"an undone reclaim is repeated", "../preemption/trail.go",
		"protected[victim] = true", "protected[victim] = false"},
	"TestARaisedMinimumGoesFirstButKeepsPromises": {"a raised minimum takes promised nodes", "fill.go",
		"!elastic && g.isRaising()", "false"},
	"TestARaisedMinimumIsServedWhenAPromiseLapses": {"the end of a promise wakes no gang", "offer.go",
		"holds != m.holds.Version()", "holds > m.holds.Version()"},
	"TestAPromiseHoldsBesideAntiAffinity": {"bookings ignore the anti-affinity of other pods", "../gang/podterm.go",
		"return (len(t.Namespaces)", "return false && (len(t.Namespaces)"},
	"TestGuaranteeAGangThatDependsOnOtherPodsStarts": {"a gang that other pods exclude is not booked", "veto.go",
		"(isBooked || g.obeysRules || g.veto != gang.Veto{} || g.labels != nil)", "false"},
	"TestGuaranteeOfPromisesBesideAntiAffinity": {"a booked gang tries to start beside pods that repel it", "veto.go",
		"(isBooked || ", "("},
	"TestGuaranteeThatSpareCapacityIsUsed": {"jobs are only packed onto booked nodes", "../admission/spare.go",
		"if !helps {", "if helps || !helps {"},
	"TestGuaranteeThatNoticesBlockNoOtherPreemption": {"every notice counts toward atOnce", "preemptions.go",
		"pre.AwaitsNotice = !m.noticesEnd(pre).IsZero()", "pre.AwaitsNotice = false"},
	"TestGuaranteeOfAStartInAnyFlavor": {"a gang is booked only in its first flavor", "booking.go",
		"p.bookInEarliestPools(g)", "_ = p"},
	"TestGuaranteeOfPromises": {"every booked time is shown as a promise", "starttime.go",
		"case !b.Promised:", "case false:"},
	"TestGuaranteeOfAStartBesideAnotherPool": {"a borrower in another pool gives a right to booked nodes", "../admission/victims.go",
		"!takesNodes || t.runsOn(&u, h)", "!takesNodes || true"},
	"TestGuaranteeThatAPreemptorGetsFreedCapacityFirst": {"a preemptor checks for capacity only once a second", "preemptions.go",
		"len(m.noticedFor(pre)) == 0):", "true):"},
	"TestGuaranteeThatAnUrgentJobGetsTheShareOfItsQueue": {"a victim in the own queue returns no share", "../queue/replace.go",
		"r.replaceable = returning(most)", ""},
	"TestAGangThatANewNodeCanTakeGoesBeforeElasticPods": {"a requeued gang has no demand", "inadmissible.go",
		"g.notePending()", ""},
	"TestAVictimIsSparedOnlyForANodeThatTheFiltersAccept": {"a rejected plan spares victims", "pinned.go",
		"pre.Rejected = c.result.Rejection != nil", "pre.Rejected = false"},
	"TestARejectedGangDoesNotStandForItsKind": {"a missing volume blocks other gangs", "candidates.go",
		"if g.isTypical() ||", "if true ||"},
	"TestTakeoversOfNoticesDoNotHideACycle": {"the trail omits takeovers", "contest.go",
		"m.trail.Add(trailKey(g), trailKey(m.groups[pre.For]), q.Grievance)", "_ = q"},
	"TestLaterJobsUndoANoticeOnlyOnce": {"later jobs undo every notice", "obsolete.go", "g.withdrew = m.now", ""},
	"TestADriverAndItsExecutorsReclaimOneNode": {"roles cannot share the freed node", "../preemption/greedy.go",
		"competing > 1 &&", "competing > 2 &&"},
	"TestTheEvictionOfAnOptionalPodDoesNotJustifyThatOfItsGang": {"the wrong preemptor inherits a gang", "justify.go",
		"mem != nil && !alone", "mem != nil || alone"},
	"TestAPromisedGangStaysProtectedInAnotherFlavor": {"a promise protects only the booked flavor", "evictable.go",
		"return g.endsByItself() && g.turn.Promised", "return v.Loss.WentFirst && g.turn.Promised"},
	"TestAResumedPreemptorKeepsItsNodesWhileTheCacheIsStale": {"a stale cache aborts a resumed preemptor", "latch.go",
		"|| g.hadPreemption ", ""},
	"TestAnUrgentJobPassesABookingForMinResources": {"minResources block an urgent job", "poolchoice.go",
		"return !h.Request.MinFree.IsZero()", "return false"},
	"TestANewLeaderCountsOnAnUnfinishedEviction": {"a second gang is evicted", "departing.go", "return c.leaving", "return false"},
	"TestAPreemptorGetsANodeThatDrainsPodByPod":  {"a backlog takes a draining node", "members.go", "m.awaitDrain(mem)", ""},
	"TestPodsOfADeletedNodeTakeNoQuotaFromOtherNodes": {"lost pods use the remaining nodes", "../queue/tree.go",
		"all = all.Add(amount)", ""},
	"TestANewLeaderGivesTheFirstGangTheNoticesThatEndFirst": {"a new leader mixes up the notices", "recover.go",
		"After(ends[i])", "After(ends[len(ends)-1])"},
	"TestANewShareIsReclaimedWithoutAPause": {"a change of queues does not end the pause", "queues.go",
		"bool { return true })", "bool { return false })"},
	"TestGuaranteeThatEveryVictimIsStillNeeded": {"a better claim takes over no notices", "obsolete.go",
		"m.contestNotices(rival)", ""},
	"TestAVictimIsSparedIfALaterVictimFreesEnoughForBoth": {"no victim is spared", "obsolete.go",
		"m.spareVictims(g, noticed, due)", ""},
	"TestGuaranteeOfAFairShare": {"a gang reclaims no fair share", "../queue/reclaim.go",
		"grounds = append(grounds, ground{name, fairShare})", "_ = name"},
	"TestGuaranteeThatABetterClaimAwaitsOnlyOneNotice": {"a preemptor starts only to be evicted", "yield.go",
		"if !g.foundNoVictims ||", "if true ||"},
	"TestAReclaimMakesUpForTheGuaranteeOfItsVictim": {"a victim's guarantee prevents a reclaim", "../preemption/greedy.go",
		"s.lackedQuota = true", "s.lackedQuota = false"},
	"TestGuaranteeThatANoticeBlocksNoFreeCapacity": {"a preemptor reserves more capacity than it needs", "departing.go",
		"sum = sum.Add(mem.Shape.Request)", "continue"},
	"TestGuaranteeOfPriority": {"free capacity on booked nodes prevents a preemption", "../admission/victims.go",
		" || h.Queue != j.Queue && u.Loss.Priority < j.Priority", ""},
	"TestAnUrgentJobReplacesOwnJobsBesideHeldQuota": {"held quota prevents a preemption", "../admission/victims.go",
		"if !held.IsZero() {", "if false {"},
	"TestGuaranteeOfReclaimInATree": {"a sibling's borrowing prevents a reclaim", "../queue/reclaim.go",
		"r.busy != nil && own != r.claimant", "false"},
	"TestShortJobsInAnotherPoolDoNotMakeAGangABorrower": {"a stream in another pool ends an entitlement", "entitlement.go",
		"known && end.Sub(g.now) <= g.now.Sub(g.waitsSince)", "false"},
	"TestAPreemptorThatLacksQuotaDoesNotAwaitAnUnrelatedNotice": {"a preemptor awaits every notice", "preemptions.go",
		"m.releaseIfUnneeded(pre, pods)", "_ = pods"},
	"TestALaterGangDoesNotReclaimTheShareOfAPromisedGang": {"a queue gets its share twice", "../admission/victims.go",
		" || t.reclaimsPromisedShare(h, j, victims)", ""},
	"TestGuaranteeThatAPromisedStartLasts": {"a gang that waited behind a promise undoes it", "evictable.go",
		"g.turn.Promised && waited", "false && waited"},
	"TestGuaranteeThatOnlyBorrowersAreEvicted": {"shares are not checked when a notice ends", "obsolete.go",
		"{ return ended[id] }", "{ return false }"},
}

// Random histories hit these bugs too rarely, so each has a dedicated test.
var (
	mutantOfQuota = mutant{"a backfilled gang leaves the first no quota", "../admission/decide.go",
		"return !t.KeepsQuota(h, &j.Claim)", "return false"}
	mutantOfDetours = mutant{"no gang is backfilled on other nodes", "../admission/hold.go",
		"(r).Excluding(all.Covers)", "(r).Excluding(func(string) bool { return true })"}
	mutantOfDomains = mutant{"a member that must be near others chooses anywhere", "domain.go",
		"	if len(rules) == 0 {\n", "	if len(rules) >= 0 {\n"}
	mutantOfWaysBack = mutant{"a gang goes back to where it has found no nodes", "../planner/near.go",
		"return n.Excluded != nil && n.Excluded(level, domain)", "return false"}
	mutantOfZones = mutant{"a roaming member takes a node whose kubelet rejects it", "nodes.go",
		"(s.Shape.Aligned == nil || book.Aligned(name))", "(true || book.Aligned(name))"}
	mutantOfKept = mutant{"capacity that victims leave is not kept", "departing.go",
		"		m.keepForPreemptions(mem.node, mem, m.holds.Preemptions().EvictorFirst(mem.Gang, mem.ID))\n", ""}
	mutantOfGrowth = mutant{"a pod that is larger than its slot is taken to fit into it", "../ledger/book.go",
		"&& takes.Covers(&has)", "&& (takes.Covers(&has) || true)"}
	mutantOfEnds = mutant{"a member that ended unseen is waited for", "members.go",
		"if end == Succeeded {", "if false {"}
	mutantOfShrinking = mutant{"one above the minimum does not make up for one that was deleted", "members.go",
		", end == Deleted && g.hasSubstitute(s.Role):", ":"}
	mutantOfLeftovers = mutant{"a gang that shrinks keeps unclaimed slots", "serve.go",
		"case s.Claimant == \"\":\n\t\t\treturn 0", "case false:\n\t\t\treturn 0"}
	mutantOfHeirs = mutant{"a gang that raised its minimum is evicted by the next leader", "recover.go",
		"if m.resuming {", "if false {"}
	mutantOfPromises = mutant{"quota is promised to two gangs", "../queue/promise.go",
		"	t.charge(promised+to, queue, d)\n", ""}
)

// mutantOfPreferences needs node choices that leave no capacity for other members, so it has a dedicated test.
var mutantOfPreferences = mutant{"a preference keeps a gang from starting", "roam.go",
	"g.allRoam, g.ignorePreferences = false, true", "g.allRoam, g.ignorePreferences = false, false"}

// checks is the number of histories within which a seeded bug must be caught.
const checks = "2000"

var seededBugs = flag.Bool("seeded-bugs", false, "inject each seeded bug and check that the tests catch it")

// caughtBy returns the seeded bugs, keyed by the test that must catch them.
func caughtBy() map[string][]mutant {
	all := map[string][]mutant{
		"TestHistories": mutants, "TestHistoriesOfConsolidation": mutantsOfConsolidation, "TestHistoriesOfReclaim": mutantsOfReclaim,
		"TestHistoriesOfBookings": mutantsOfBookings, "TestHistoriesOfParts": mutantsOfParts,
		"TestHistoriesOfShares": mutantsOfShares, "TestHistoriesOfConvergence": mutantsOfConvergence,
		"TestHistoriesOfForecasts":                              mutantsOfForecasts,
		"TestBackfillDoesNotUseQuotaOfFirstGang":                {mutantOfQuota},
		"TestGangOnUnbookedNodesIsBackfilled":                   {mutantOfDetours},
		"TestASlotForAMemberToComeIsMovedWhenAPodGrowsIntoIt":   {mutantOfGrowth},
		"TestMemberThatEndedUnseenIsNotAwaited":                 {mutantOfEnds},
		"TestShrinkingGangFreesSurplusSlots":                    {mutantOfShrinking, mutantOfLeftovers},
		"TestRaisingMinimumKeepsRunningMembersAfterRestart":     {mutantOfHeirs},
		"TestQuotaIsNotPromisedTwice":                           {mutantOfPromises},
		"TestCapacityThatVictimsLeaveIsKept":                    {mutantOfKept},
		"TestMembersThatMustBeTogetherFollowAVolumeIntoItsZone": {mutantOfDomains, mutantOfWaysBack},
		"TestNodeChoiceIsUndoneIfNoZoneFits":                    {mutantOfZones},
		"TestPreferenceDoesNotPreventStart":                     {mutantOfPreferences},
	}
	for _, byTest := range []map[string]mutant{mutantsOfTurns, mutantsOfScenarios, mutantsOfGuarantees} {
		for test, m := range byTest {
			all[test] = append(all[test], m)
		}
	}
	return all
}

// The bugs are injected by text replacement. This test fails quickly when the source no longer matches, without waiting
// for the long test.
func TestSeededBugsFitTheSource(t *testing.T) {
	for _, list := range caughtBy() {
		for _, m := range list {
			text, err := os.ReadFile(m.file)
			if err != nil {
				t.Fatal(err)
			}
			if n := strings.Count(string(text), m.old); n != 1 {
				t.Errorf("%s: %q occurs %d times in %s", m.bug, m.old, n, m.file)
			}
		}
	}
}
