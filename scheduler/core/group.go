package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/preemption"
)

// Phase is where a gang is in its life.
type Phase string

// The phases of a gang, in their usual order.
const (
	// Collecting: its declaration or members of its minimum are to come.
	Collecting Phase = "Collecting"
	// Waiting: it is whole and waits in the queue for capacity.
	Waiting Phase = "Waiting"
	// Storing: capacity is held; the Reservation is being stored.
	Storing Phase = "Storing"
	// Starting: its members run through their cycles towards the latch.
	Starting Phase = "Starting"
	// Started: the latch is open, and stays open.
	Started Phase = "Started"
	// Leaving: it is below its minimum, and what is left of it is being evicted.
	Leaving Phase = "Leaving"
)

// group is a gang with its members. The slots that it holds are in the book.
type group struct {
	decl     gang.Gang
	declared bool
	// wasDeclared reports that the gang has ended, and that these members are left of it.
	wasDeclared bool
	refused     gang.Verdict
	phase       Phase
	// epoch of the plan by which it was, or is being, started, and launched when that was made.
	epoch    Epoch
	launched time.Time
	// revision changes with the declaration, and when a member that the minimum lacks comes or changes.
	revision uint64
	// admission is set while the gang holds capacity.
	admission *admission
	// classes are worked out when they are needed.
	classes []booking.Class
	roster
	minimumKept
	queueing
	searches
	choosing
	storing
	telling

	// backfilled is what it has passed on a forecast, if that was the reason for its start.
	backfilled backfilled
	// eviction is how far it has come, if the gang is evicted as a whole.
	eviction gangEviction
	// grant is what its queue has granted it as non-preemptible.
	grant grant
	// alarm is when the gang has to be looked at next.
	alarm time.Time
	// deadlines of slots that wait for a member.
	deadlines map[ledger.SlotID]time.Time
	// returnBy is when members must be back in the hold that have lost their places.
	returnBy time.Time
	// preBinds says that every member has a node, and may have its volumes bound.
	preBinds bool
	// fillResults is what came of offering capacity to a started gang. quotaLimited says that its
	// queue has no quota for some member above the minimum.
	fillResults  fillResults
	quotaLimited bool
	// reserve is for MinResources.
	reserve reserve
	// capacityRequest is what autoscalers were asked for.
	capacityRequest capacityRequest
}

// minimumKept is what has become of a gang's minimum since it started.
type minimumKept struct {
	// complete says that all of the minimum have come, and wasComplete that all that it needs ran
	// once. What it lacks from then on it has lost.
	complete, wasComplete bool
	// needsQuota reports that the missing members of the minimum were never admitted by the queue.
	needsQuota bool
	// raised is what the minimum has more than when all of it ran last. That is no loss.
	raised raise
	// restoreBy is when a gang that has lost members must have as many again, if its policy says so.
	// It is zero while it has lost none.
	restoreBy time.Time
	// ended counts, by role, members of the minimum that ended well, or are not replaced; lost those
	// that never came. The minimum is less by both.
	ended, lost map[string]int
}

// queueing is what is known of a gang that waits, each part for as long as it holds.
type queueing struct {
	attempt attempt
	checks  checks
	quota   quotaAnswer
	// waitsSince is when it was complete, and began to wait.
	waitsSince time.Time
	// cannotStart is the value of Machine.cannotStart when the gang's demand was last reported.
	cannotStart bool
	// attempts are the starts in a row that came to nothing. At retryAt the next may be made.
	attempts int
	retryAt  time.Time
	// startsAt is when it is booked to start, if it is.
	startsAt time.Time
}

// searches are those for victims whose eviction would let the gang start.
type searches struct {
	// preempts is what is under way; nil if nobody is evicted for it.
	preempts *preemption.Preemption
	// growth is the number of members above the minimum that the search or preemption is for. It is
	// zero if that is for the minimum. forRunning reports whether the gang ran when the preemption began.
	growth     int
	forRunning bool
	check      *planCheck
	// growsFirst is the role and shape of the members that the gang reclaims for first. Defaults to the oldest members.
	growsFirst string
	// foundNoVictims is true once a search for the current claim has failed.
	foundNoVictims bool
	// rejection is why the filters rejected the last plan.
	rejection gang.Veto
	// unplaceable is why the gang failed its last probe, and probed identifies a probe that is under way.
	unplaceable gang.Verdict
	probed      Epoch
	// beyondShare reports whether the gang needed more than its queue's fair share at the last search.
	beyondShare bool
	// pinned is the plan of the preemption, if the gang must start on exactly these nodes. The filters
	// have rejected it rechecks times since the victims ended.
	pinned   []preemption.PlannedMember
	rechecks int
	futile   futility
	// pace says when to search next.
	pace [preemption.Kinds]preemption.Pace
	// hasSpared says that it has waited for others to end before any was evicted for it.
	hasSpared bool
	// preemptionFailure is why the last preemption came to nothing.
	preemptionFailure string
	// borrower says who keeps what its queue is entitled to, if it waits for that.
	borrower gang.Words
	// blockedSince is since when nothing but disruption budgets keeps victims.
	blockedSince time.Time
}

// choosing is what kube-scheduler's own checks have said of nodes, and who chooses a node because of
// that.
type choosing struct {
	// vetoes by shape and node, and the last of them.
	vetoes map[string]map[string]veto
	veto   gang.Veto
	// roaming has the keys of members that roam; allRoam says that all do that may. roamPause was
	// made last because such a member had found no node.
	roaming   map[string]bool
	allRoam   bool
	roamPause time.Duration
	// ignorePreferences says that no member roams only because of what it prefers.
	ignorePreferences bool
	// excludedDomains are those in which members have found no node.
	excludedDomains map[domain]exclusion
	choices         choices
}

// storing is what the gang's Reservation has.
type storing struct {
	// stored are its slots, and storedLost how many members it says are lost, as it was ordered last.
	// storedAt is the version of what the gang held then.
	stored     []ReservedSlot
	storedLost int
	storedAt   uint64
	// found is what an earlier leader has left, until it is taken over.
	found *ReservationFound
}

// telling is what was said of the gang, and when more may be.
type telling struct {
	// since is when the verdict came to be of its kind, whether that is shown or not.
	since struct {
		code gang.Code
		at   time.Time
	}
	// explained is the kind of verdict that was shown last.
	explained  gang.Code
	shown      shown
	extraShown extraShown
	// explainsAt is when something may be said that could not be before.
	explainsAt time.Time
	// collectingUntil is when missing members are made known: the pods of a gang are rarely created
	// all at once.
	collectingUntil time.Time
	// reported is the last status. At recountsAt it may say anew how many members run.
	reported   Status
	recountsAt time.Time
}

func newGroup(id gang.ID) *group {
	return &group{
		decl: gang.Gang{ID: id}, phase: Collecting, roster: newRoster(), deadlines: map[ledger.SlotID]time.Time{},
		minimumKept: minimumKept{ended: map[string]int{}, lost: map[string]int{}},
		choosing:    choosing{vetoes: map[string]map[string]veto{}, roaming: map[string]bool{}, excludedDomains: map[domain]exclusion{}},
	}
}

// forgetObstacles clears the reasons why earlier searches for victims failed.
func (s *searches) forgetObstacles() {
	s.preemptionFailure, s.borrower, s.rejection, s.beyondShare = "", gang.Words{}, gang.Veto{}, false
	s.unplaceable, s.probed, s.foundNoVictims = gang.Verdict{}, 0, false
}

// blocksNobody reports whether other gangs may pass a gang that waits for capacity, because waiting would
// not let it start.
func (g *group) blocksNobody() bool { return g.attempt.heldByServices || g.isUnplaceable() }

// starting says whether capacity is held, and the latch still shut.
func (g *group) starting() bool { return g.phase == Storing || g.phase == Starting }

// awaitsReturns says whether members are still on their way back to the hold.
func (g *group) awaitsReturns() bool { return g.phase == Waiting && g.inFlight() }

// minimum returns the minimum of a role, less the members that ended, were lost, or are no longer needed.
func (g *group) minimum(r gang.Role) int {
	return capped(capped(max(r.Min-g.ended[r.Name]-g.lost[r.Name], 0), r.MaxNeeded), g.decl.MaxNeeded)
}

// minimumInAll is like minimum, for the whole gang. A cap alone does not lower it to zero before the gang
// has started, because a gang starts with at least one member.
func (g *group) minimumInAll() int {
	perRole, rest := 0, g.decl.MinMember-sum(g.ended)-sum(g.lost)
	remains := rest > 0
	for _, r := range g.decl.Roles {
		perRole += g.minimum(r)
		remains = remains || r.Min > g.ended[r.Name]+g.lost[r.Name]
	}
	if remains && g.phase != Started && g.phase != Leaving {
		perRole = max(perRole, 1)
	}
	return max(perRole, capped(rest, g.decl.MaxNeeded))
}

func capped(n int, limit *int) int {
	if limit == nil {
		return n
	}
	return min(n, *limit)
}

// meetsMinimum says whether as many members are bound as the minimum has.
func (g *group) meetsMinimum() bool { return g.meetsMinimumBut(raise{}) }

func (g *group) meetsMinimumBut(more raise) bool {
	return g.all[bound] >= g.minimumInAll()-more.inAll &&
		!slices.ContainsFunc(g.decl.Roles, func(r gang.Role) bool { return g.running[r.Name] < g.minimum(r)-more.of[r.Name] })
}

func sum(counts map[string]int) int {
	total := 0
	for _, n := range counts {
		total += n
	}
	return total
}

// missing is how many members a gang that holds nothing lacks to be whole,
// beside those that are expected.
func (g *group) missing() int {
	missing, perRole, rest := 0, 0, sum(g.waiting)
	for _, r := range g.decl.Roles {
		least := g.minimum(r)
		there := min(least, g.waiting[r.Name])
		perRole += least
		rest -= there
		if !r.Expected {
			missing += least - there
		}
	}
	return missing + max(g.minimumInAll()-perRole-rest, 0)
}
