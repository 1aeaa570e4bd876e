package core

import (
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/affinity"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// Machine is the state machine of all gangs. It is not safe for concurrent use.
//
// Maps of per-step work are replaced, not cleared, when that work is done. A Go map never shrinks, and iteration takes
// time proportional to its largest size, so the step that loads the whole cluster would otherwise slow down every later
// step.
type Machine struct {
	*environment
	synced bool
	// resuming is true in the step that takes over the state of a previous leader.
	resuming bool
	// resumesLeft is the number of gangs that may still try to resume a preemption that was not stored, in that step.
	resumesLeft int
	epoch       Epoch
	// revision grows with every step in which more than the time can have changed.
	revision uint64

	groups  map[gang.ID]*group
	cohorts cohorts
	members map[gang.PodID]*member
	// neighbors holds the bound pods, for constraints that depend on other pods.
	neighbors *affinity.Index
	// totalAt is the version of the ledger at which the total capacity was last reported to the queues.
	totalAt   ledger.Changes
	usualWork workload
	// tolerances decides which tainted nodes count as capacity.
	tolerances tolerances
	// quotaAwaited is true if a gang waits for quota in the current pass over the waiting gangs.
	quotaAwaited bool
	// blocked holds the workloads that found no pods to evict for a scheduling constraint, in the current pass over the
	// waiting gangs.
	blocked map[string]bool
	trail   preemption.Trail
	// turn is the most recent pass that offered capacity to the queued gangs.
	turn   *queue.Turn
	passes uint64
	// inadmissible holds the gangs that are too big for the cluster or for their queue, and are therefore skipped: see
	// skipIfInadmissible. inadmissibleIn is the version of the cluster for which these gangs were last checked.
	inadmissible   map[gang.ID]*group
	inadmissibleIn clusterVersion

	changedNodes map[string]bool // nodes whose change is not on the Board yet
	// assumed holds the pods that belong to no gang and whose binding is not confirmed yet.
	assumed map[gang.PodID]bool
	// budgets holds the number of evictions that each disruption budget currently allows.
	budgets map[string]int
	// searcher is the one gang for which this step has searched for victims, and searchTook is the estimated duration of that search.
	searcher   *group
	searchTook time.Duration
	notices    notices
	// sleeping holds the searches that are not repeated until something changes.
	sleeping map[search]bool
	// vacancies holds the slots that each started gang lost together with their node, and must get again on another
	// node.
	vacancies map[gang.ID][]vacancy
	// reserving holds the gangs that hold, or might get, extra capacity (placeholders) for their MinResources.
	reserving map[gang.ID]bool
	failures  failures
	// holds reserves nodes and quota for waiting gangs. holdsIn is the version of the nodes for which their classes are valid.
	holds   *admission.Table
	holdsIn uint64
	classes admission.Classes
	// earlierHolds lists the holds of a previous leader, until they are restored.
	earlierHolds []StoredHold
	// earlierRaising and earlierPast are the values of RunsLearned that a previous leader stored.
	earlierRaising []gang.ID
	earlierPast    []queue.PastUsage
	// backfilledAt is the time of the last backfill round, and backfillPause is the delay before the next round.
	backfilledAt  time.Time
	backfillPause time.Duration
	cutOff        cutOff
	// learnedBy is the time at which a previous leader saved its runtime history. earlierBackfilled holds the gangs
	// that were backfilled because of a predicted runtime before that time, and unsaved counts such gangs and the
	// promises after that time.
	learnedBy         time.Time
	earlierBackfilled map[gang.ID]Backfilled
	unsaved           uint64

	// unsettled holds the gangs that must be reconciled before the step ends.
	unsettled map[gang.ID]bool
	// grantsToReview holds the started gangs that have changed and that are non-preemptible or ask to be
	// non-preemptible.
	grantsToReview map[gang.ID]bool
	alarms         *ordered.Heap[alarm]
	// noCapacityFor holds the role and shape keys of members that do not fit. The entries are valid until capacity is
	// freed.
	noCapacityFor map[string]bool
	noCapacityIn  uint64
	// reviewed holds the gangs whose verdict is recomputed at the end of the step.
	reviewed map[gang.ID]bool
	// offeredIn and offeredQueues are the versions of the ledger and the queues when capacity was last offered.
	// nothingToOffer is true while nothing else has changed that could let a gang start.
	offeredIn      ledger.Changes
	offeredQueues  uint64
	nothingToOffer bool
	// starts counts the gangs that this step has started. unfinished is true if more gangs might fit, so that the next
	// step must continue.
	starts     int
	unfinished bool
	// choosing holds the single pods that were released to kube-scheduler and have not chosen their nodes yet. crowded
	// is true if other single pods must wait until these pods have chosen.
	choosing map[gang.PodID]bool
	crowded  bool
	// blocking holds the gangs that wait for capacity that other gangs must not take. Some entries can be stale.
	blocking map[gang.ID]bool
	// resizing holds the members that await a resize.
	resizing map[gang.PodID]*member
	// capacityAwaited is true if a gang waits for capacity to be freed: see isCapacityAwaited.
	capacityAwaited bool

	out []Decision
	// placed holds the placement changes to publish on the Board. A nil value removes the placement.
	placed map[gang.PodID]*Placement
}

// NewMachine returns an empty Machine.
func NewMachine(opts Options) *Machine {
	queues := queue.NewTree()
	if opts.BindNamespaces {
		queues.Bind()
	}
	m := &Machine{
		environment: newEnvironment(opts, queues), turn: queues.Turn(), inadmissible: map[gang.ID]*group{}, blocking: map[gang.ID]bool{},
		resizing: map[gang.PodID]*member{},
		cohorts:  newCohorts(),
		groups:   map[gang.ID]*group{}, members: map[gang.PodID]*member{}, neighbors: affinity.NewIndex(),
		changedNodes: map[string]bool{}, assumed: map[gang.PodID]bool{},
		budgets:        map[string]int{},
		unsettled:      map[gang.ID]bool{},
		grantsToReview: map[gang.ID]bool{}, noCapacityFor: map[string]bool{}, alarms: ordered.NewHeap(sooner),
		reviewed: map[gang.ID]bool{}, choosing: map[gang.PodID]bool{},
		placed: map[gang.PodID]*Placement{}, earlierBackfilled: map[gang.ID]Backfilled{},
		tolerances: tolerances{sets: map[string]*tolerance{}}, reserving: map[gang.ID]bool{},
		blocked: map[string]bool{}, sleeping: map[search]bool{}, vacancies: map[gang.ID][]vacancy{},
		notices: notices{gangs: map[gang.ID]bool{}},
	}
	queues.KeepCharged(m.recharge)
	queues.SetPolicy(queue.Policy{Reclaims: opts.Reclaim.MaxPods > 0, Backfills: opts.Backfill > 0})
	m.holds = admission.NewTable(admission.Cluster{
		Book: m.book, Queues: queues, Now: func() time.Time { return m.now }, Outlook: m.outlook,
		Launched: func(id gang.ID) (time.Time, bool) {
			if g := m.groups[id]; g != nil {
				return g.launched, true
			}
			return time.Time{}, false
		},
	})
	queues.SetVictims(m.holds.VictimsUsage)
	queues.SetWaiters(waitersOf(m))
	return m
}

// Step processes one event and returns the resulting decisions. Time never goes backward: an earlier timestamp is
// replaced by the time of the previous event.
func (m *Machine) Step(at time.Time, e Event) []Decision {
	if at.After(m.now) {
		m.now = at
	}
	m.searcher, m.starts, m.unfinished, m.resuming = nil, 0, false, false
	book, holds := m.book.Changes(), m.holds.Version()
	if _, isTick := e.(Tick); !isTick {
		m.revision++
		m.wakeSearches()
	}
	m.holds.BeginStep()
	m.queues.Advance(m.now)
	m.apply(e)
	m.expire()
	if m.synced {
		m.refreshPools()
		if m.settle(); m.resuming {
			m.queues.RestorePast(m.earlierPast)
		}
		m.offer()
		m.review()
	}
	if m.recharge(); len(m.out) > 0 || book != m.book.Changes() || holds != m.holds.Version() {
		m.revision++
		m.wakeSearches()
	}
	out := m.out
	m.out = nil
	return out
}

func (m *Machine) apply(e Event) {
	switch e := e.(type) {
	case NodeSet:
		m.nodeSet(e.Node)
	case NodesSet:
		for _, n := range e.Nodes {
			m.nodeSet(n)
		}
	case NodeGone:
		m.nodeGone(e.Name)
	case ZonesReported:
		m.book.ReportZones(e.Node, e.Report)
		m.checkSlots(e.Node)
	case PodSet:
		m.podSet(e)
	case PodGone:
		m.podGone(e)
	case Assumed:
		m.assume(e.Pod)
	case AssumeReverted:
		m.unassume(e.ID)
	case GangSet:
		if e.Replaces == "" {
			m.gangSet(e.Gang)
		} else {
			replaceGang(m, e.Replaces, e.Gang)
		}
	case GangRefused:
		m.gangRefused(e)
	case GangGone:
		m.gangGone(e.ID)
	case RunsLearned:
		m.relearn(e)
	case PastRun:
		m.pastRun(e)
	case ReservationFound:
		m.ensureGroup(e.Gang).found = &e
	case ReservationStored:
		m.reservationStored(e)
	case CapacityRequestFound:
		m.capacityRequestFound(e.Gang)
	case BudgetSet:
		m.budgets[e.Name] = e.Allowed
	case BudgetGone:
		delete(m.budgets, e.Name)
	case QueueSet, QueueGone, NamespaceSet, HoursSpent:
		applyToQueues(m, e)
	case WindowsSet:
		setWindows(m, e.Windows)
	case NodeChosen:
		m.nodeChosen(e)
	case AtPreBind:
		m.advance(reserved, e.ID, e.Epoch)
	case AtLatch:
		m.advance(latched, e.ID, e.Epoch)
	case Parked:
		m.parked(e)
	case Evicted:
		m.evicted(e)
	case PlanChecked:
		m.planChecked(e)
	case Synced:
		m.takeOver()
	}
}

// settle reconciles every gang that has changed. It runs before any capacity is offered.
func (m *Machine) settle() {
	for len(m.unsettled) > 0 {
		ids := ordered.Keys(m.unsettled)
		m.unsettled = map[gang.ID]bool{}
		for _, id := range ids {
			g := m.groups[id]
			before := m.settledPhase(g)
			if g != nil {
				m.settleGroup(g)
			}
			m.nothingToOffer = m.nothingToOffer && before != "" && before == m.settledPhase(g)
		}
	}
	m.reviewGrants()
}

// settledPhase identifies gangs whose changes cannot let another gang start, as long as their phase stays the same. It
// returns Collecting for a gang that still lacks required members, Started for a starting or running gang with slots
// for all members, and "" for any other gang. If such a gang frees capacity, the ledger records that change.
func (m *Machine) settledPhase(g *group) Phase {
	switch {
	case g == nil:
		return ""
	case g.phase == Collecting:
		return Collecting
	case !g.reserve.until.IsZero():
		return ""
	case (g.starting() || g.phase == Started) && m.belowMinimum.Position(g.decl.ID) == 0 && m.withUnplaced.Position(g.decl.ID) == 0:
		return Started
	}
	return ""
}

func (m *Machine) decide(d Decision) { m.out = append(m.out, d) }

func (m *Machine) touch(g *group) {
	m.unsettled[g.decl.ID] = true
	m.cohorts.note(g)
	m.recheckNotices(g.decl.ID)
	g.reserve.triedAt = ledger.Changes{}
	if g.quota.current {
		g.quota.current = false
		m.queues.Changed(g.decl.ID)
	}
}

func (m *Machine) nextEpoch() Epoch {
	m.epoch++
	return m.epoch
}

func (m *Machine) ensureGroup(id gang.ID) *group {
	g, ok := m.groups[id]
	if !ok {
		g = newGroup(id, m.environment)
		m.groups[id] = g
	}
	return g
}
