package core

import (
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/preemption"
)

// Phase is the lifecycle stage of a gang.
type Phase string

// The phases of a gang, in their usual order.
const (
	// Collecting means that the gang's declaration or some of its required members are still missing.
	Collecting Phase = "Collecting"
	// Waiting means that the gang is complete and waits in its queue for capacity.
	Waiting Phase = "Waiting"
	// Storing means that capacity is held and the Reservation is being stored.
	Storing Phase = "Storing"
	// Starting means that the members are going through their scheduling cycles, and wait for each other before they
	// are bound.
	Starting Phase = "Starting"
	// Started means that the gang's members may be bound, now and later, without waiting for each other.
	Started Phase = "Started"
	// Leaving means that the gang has fewer members than it requires, and its remaining members are being evicted.
	Leaving Phase = "Leaving"
)

// group is the Machine's state of one gang and its members. The gang's slots are in the ledger (Machine.book).
type group struct {
	*environment
	decl     gang.Gang
	declared bool
	// wasDeclared is true if the gang has ended and only leftover members remain.
	wasDeclared bool
	refused     gang.Verdict
	phase       Phase
	// epoch identifies the plan that started or is starting the gang, and launched is the time of that plan.
	epoch    Epoch
	launched time.Time
	// revision changes when the gang's declaration changes, and when a required member is created or changes.
	revision uint64
	// submitter is the last user that a member has named.
	submitter string
	// admission records the queue that admitted the gang. It is set while the gang holds capacity.
	admission *admitted
	// classes caches the classes of similar gangs that predict this gang's runtime.
	classes []booking.Class
	roster
	minimumKept
	queueing
	searches
	choosing
	pooling
	storing
	reporting

	// startedAhead is set if the gang was backfilled on booked nodes.
	startedAhead backfilled
	// batched is set while the gang waits as part of a batch.
	batched *batched
	// eviction is the progress of the eviction of the whole gang.
	eviction gangEviction
	// wasEvicted is true if the last run ended with such an eviction.
	wasEvicted bool
	// grant is the non-preemptible capacity that the gang's queue has granted.
	grant grant
	// alarm is the next time at which the gang must be reevaluated.
	alarm time.Time
	// deadlines holds the expiry of each slot that waits for a member.
	deadlines map[ledger.SlotID]time.Time
	// returnBy is the time by which members that lost their placement must have left kube-scheduler and be held again.
	returnBy time.Time
	// preBinds is true once every member has a node and may bind its volumes.
	preBinds bool
	// fillResults caches the result of offering capacity to a started gang. quotaLimited is true if the queue has no
	// quota for an optional member.
	fillResults  fillResults
	quotaLimited bool
	// reserve is the capacity held for MinResources.
	reserve reserve
	// capacityRequest is the gang's request to cluster autoscalers.
	capacityRequest capacityRequest
}

// minimumKept tracks whether a gang has kept its required members since the gang started.
type minimumKept struct {
	// complete is true once the pods of all required members have been created. wasComplete is true once all required
	// members have run. Members that are missing after that count as lost.
	complete, wasComplete bool
	// needsQuota is true if the required members that are missing were never admitted by the queue, and so still need
	// quota.
	needsQuota bool
	// raised is how much the gang's minimum size has increased since all required members last ran. The added members
	// do not count as lost.
	raised raise
	// restoreBy is the time by which lost members must be replaced, if the gang's policy requires that. It is zero
	// while no member is lost.
	restoreBy time.Time
	// ended counts, by role, the required members that succeeded or will not be replaced. lost counts the members whose
	// pods were never created. Both counts reduce the number of members that the gang requires.
	ended, lost map[string]int
}

// queueing is the state of a waiting gang. Each field is cleared when its value becomes invalid.
type queueing struct {
	attempt attempt
	checks  checks
	quota   quotaResult
	// waitsSince is the time at which the gang became complete and began to wait.
	waitsSince time.Time
	// firstSince is the time at which the gang became the first of its line. passed is the last pass that considered the gang.
	firstSince time.Time
	passed     uint64
	// turn describes the booking with which the gang last started. A change of queues cancels its promise.
	turn admission.Turn
	// overruns is true if the gang has exceeded its runtime.
	overruns bool
	// lentCapsUntil is the end of the gangs that use this booked gang's room under a limit on running gangs or per user.
	lentCapsUntil time.Time
	// cappedIn is the last pass in which a cap has refused the gang.
	cappedIn uint64
	// wouldHold is true for a hypothetical gang that would get a hold.
	wouldHold bool
	// leads is the line of which the last pass found the gang to be the first, if any.
	leads line
	// heldBack is the obstacle of the last admission decision.
	heldBack admission.Obstacle
	compared poolComparison
	// bookedFor is the last booked start time. delayedByOverrun is true if that time last moved because other gangs ran late.
	bookedFor        time.Time
	delayedByOverrun bool
	// wasBooked and hadPreemption are true if the gang had a hold or a preemption when it last started.
	wasBooked, hadPreemption bool
	// inherited lists the nodes of the gang's predecessor, during replaceGang.
	inherited []string
	// entitled is the value of admission.Rank.Entitled.
	entitled bool
	// interrupted is true if the previous leader might have stopped while it bound the gang.
	interrupted bool
	// addsNoDemand is the result of cannotStart when the gang's demand was last reported.
	addsNoDemand bool
	// attempts is the number of consecutive failed starts. retryAt is the earliest time of the next attempt.
	attempts int
	retryAt  time.Time
}

// searches is the state of the search for victims whose eviction would let the gang start.
type searches struct {
	// preempts is the preemption in progress for the gang, or nil.
	preempts *preemption.Preemption
	// growth is the number of optional members for which the gang searches for victims or preempts. It is zero if the
	// search is for required members. forRunning is true if the gang was running when the preemption began.
	growth     int
	forRunning bool
	check      *planCheck
	// growsFirst is the role and shape of the members for which the gang reclaims capacity first. Defaults to the
	// oldest members.
	growsFirst string
	// foundNoVictims is true once a search for victims has failed for the members that currently need capacity.
	foundNoVictims bool
	// hasYieldedSearch is true once the gang has left its victims to an earlier gang: see yieldSearch.
	hasYieldedSearch bool
	// searchObstacle is the obstacle of the last search.
	searchObstacle admission.Obstacle
	// rejection is the reason why kube-scheduler's filters rejected the last plan.
	rejection gang.Veto
	// unplaceable is the reason why kube-scheduler's filters would reject the gang even if all other gangs ended.
	// probed identifies such a test (a probe) that is in progress.
	unplaceable gang.Verdict
	probed      Epoch
	// claimProblem is set if a required member of a waiting gang has a ClaimProblem. Unlike a probe, it needs no turn.
	claimProblem gang.Veto
	// provisionedBy is the time until which that problem is an ordinary wait for a provisioner, or zero.
	provisionedBy time.Time
	// beyondShare reports whether the gang needed more than its queue's fair share at the last search.
	beyondShare bool
	// usedInVain is the queue's usage at the last search in which the share of a pool applied.
	usedInVain resource.Vector
	// pinned is the placement that the preemption planned, if the gang must start on exactly those nodes. rechecks
	// counts how often kube-scheduler's filters have rejected that placement since the victims ended.
	pinned   []preemption.PlannedMember
	rechecks int
	futile   futility
	// pace schedules the next search for victims, for each kind of preemption.
	pace [preemption.Kinds]preemption.Pace
	// contested is the time at which the gang last took over notices.
	contested time.Time
	// withdrew is the time at which the queues last ceased to justify the notices for the gang.
	withdrew time.Time
	// awaitsDrainUntil ends the pause of awaitDrain.
	awaitsDrainUntil time.Time
	// reclaimEnded is the time at which the gang's last reclaim ended.
	reclaimEnded time.Time
	// spared is the period in which the gang waits for other gangs to end instead of evicting them.
	spared period
	// awaitsBindUntil is the end of the period in which the gang waits for possible victims to be bound.
	awaitsBindUntil time.Time
	// preemptionFailure is the reason why the last preemption failed.
	preemptionFailure string
	// borrower describes the queue that uses the capacity to which the gang's queue is entitled, if the gang waits for
	// that capacity.
	borrower gang.Words
	// blockedSince is the time since which only disruption budgets have protected the victims.
	blockedSince time.Time
}

type period struct{ since, until time.Time }

// choosing records the nodes that kube-scheduler's checks rejected (vetoes), and which members may choose their own
// node (roam) as a result.
type choosing struct {
	// vetoes holds the vetoes by shape and node, and veto is the most recent veto.
	vetoes map[string]map[string]veto
	veto   gang.Veto
	// roaming holds the role and shape keys of the members that choose their own node. allRoam is true if this applies
	// to every member that is able to choose. roamPause is the length of the last pause after such a member found no
	// node.
	roaming   map[string]bool
	allRoam   bool
	roamPause time.Duration
	// obeysRules is true if other pods limited the gang's last plan. If that plan failed, it is made again at recheckAt, because
	// a new pod or label can allow it although no capacity is freed.
	obeysRules bool
	recheckAt  time.Time
	// labels holds the labels of each role, if the gang is a hypothetical variant of a waiting gang.
	labels map[string]gang.Labeled
	// ignorePreferences is true if preferred pod affinity no longer lets a member choose its own node.
	ignorePreferences bool
	// excludedDomains holds the domains in which members found no node.
	excludedDomains map[domain]exclusion
	choices         choices
}

// storing mirrors the content of the gang's Reservation.
type storing struct {
	// stored and storedLost are the slots and the number of lost members in the last StoreReservation. storedAt is the
	// version of the gang's slots at that time.
	stored     []ReservedSlot
	storedLost int
	storedAt   uint64
	// found is the Reservation that a previous leader stored. It is cleared when this leader adopts the Reservation.
	found *ReservationFound
}

// reporting records the gang's published verdict and status, and when the next updates are allowed.
type reporting struct {
	// since holds the current verdict code and the time at which that code took effect, even if the code was never
	// published.
	since struct {
		code gang.Code
		at   time.Time
	}
	// explained is the verdict code that was published last.
	explained  gang.Code
	shown      shown
	extraShown extraShown
	// explainsAt is the time at which a delayed update can be published.
	explainsAt time.Time
	// collectingUntil is the time at which missing members are reported. The delay exists because a gang's pods are
	// rarely created all at once.
	collectingUntil time.Time
	// reported is the last published status. recountsAt is the earliest time at which the number of running members can
	// be updated.
	reported   Status
	recountsAt time.Time
}

func newGroup(id gang.ID, env *environment) *group {
	return &group{
		environment: env, decl: gang.Gang{ID: id}, phase: Collecting, roster: newRoster(), deadlines: map[ledger.SlotID]time.Time{},
		minimumKept: minimumKept{ended: map[string]int{}, lost: map[string]int{}},
		choosing:    choosing{vetoes: map[string]map[string]veto{}, roaming: map[string]bool{}, excludedDomains: map[domain]exclusion{}},
	}
}

// forgetObstacles clears the reasons why earlier searches for victims failed.
func (s *searches) forgetObstacles() {
	s.preemptionFailure, s.borrower, s.rejection, s.beyondShare = "", gang.Words{}, gang.Veto{}, false
	s.hasYieldedSearch = false
	s.unplaceable, s.probed, s.foundNoVictims, s.searchObstacle = gang.Verdict{}, 0, false, admission.None
}

// isNonBlocking reports whether other gangs may overtake g while g waits for capacity, because making them wait would
// not help g start.
func (g *group) isNonBlocking() bool {
	return g.attempt.heldByServices || g.attempt.usesLent || g.isUnplaceable()
}

// starting reports whether the gang holds capacity but its members may not be bound yet.
func (g *group) starting() bool { return g.phase == Storing || g.phase == Starting }

// awaitsReturns reports whether a waiting gang still has members in kube-scheduler from an earlier start attempt.
func (g *group) awaitsReturns() bool { return g.phase == Waiting && g.inFlight() }

// minimum returns the number of members that a role requires, minus the members that ended, were lost, or are no longer
// needed.
func (g *group) minimum(r gang.Role) int {
	return capped(capped(max(r.Min-g.ended[r.Name]-g.lost[r.Name], 0), r.MaxNeeded), g.decl.MaxNeeded)
}

// minimumInAll is like minimum, for the whole gang. Before the gang has started, MaxNeeded never lowers the result to
// zero, because a gang starts with at least one member.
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

// meetsMinimum reports whether the gang has at least the required number of bound members.
func (g *group) meetsMinimum() bool { return g.meetsMinimumBut(raise{}) }

func (g *group) meetsMinimumBut(more raise) bool {
	return g.all[bound] >= g.minimumInAll()-more.inAll &&
		!slices.ContainsFunc(g.decl.Roles, func(r gang.Role) bool { return g.running[r.Name] < g.minimum(r)-more.byRole[r.Name] })
}

func sum(counts map[string]int) int {
	total := 0
	for _, n := range counts {
		total += n
	}
	return total
}

// missing returns how many more pods must be created before a gang that holds no capacity is complete. Expected
// members, whose pods are created after the start, do not count.
func (g *group) missing() int {
	missing, perRole, rest := 0, 0, sum(g.waiting)
	for _, r := range g.decl.Roles {
		least := g.minimum(r)
		present := min(least, g.waiting[r.Name])
		perRole += least
		rest -= present
		if !r.Expected {
			missing += least - present
		}
	}
	return missing + max(g.minimumInAll()-perRole-rest, 0)
}
