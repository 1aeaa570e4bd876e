// Package core makes the scheduling decisions. It is the only package that changes gangs, slots and
// queues. It takes timestamped events, returns decisions, and publishes state for other goroutines
// on a Board. It does no I/O, reads no clock, and starts no goroutine except the loop, so a recorded
// history of events replays to the same decisions.
//
// A rule that depends on the calendar, such as a queue that is closed on weekends, belongs in package
// source, as a timer that sends QueueSet. Such a rule cannot live in core, because every timer in core
// belongs to a gang, and packages without I/O cannot load time zones.
//
// # Gang lifecycle
//
//	              minimum exists           capacity and quota        every member has a node
//	Collecting ───────────────────▶ Waiting ────────────▶ Storing ──▶ Starting ────────────▶ Started
//	     ▲                             ▲                     │            │                     │
//	     │                             └─────────────────────┴────────────┘                     │
//	     │                               a check refuses a node, or a member changes            │
//	     │            no member is bound                               evicted as a whole       │
//	     └──────────────────────────────────────── Leaving ◀────────────────────────────────────┘
//
// Storing is skipped if all members have a pod, because a Reservation is stored only for expected
// members. A gang that has bound pods when a new leader takes over is Started immediately.
//
// # The stages of Step
//
//  1. apply records the event and marks the affected gangs as touched.
//  2. expire handles the deadlines that are due.
//  3. settle reconciles each touched gang: the gang joins or leaves its queue, its new members take
//     their reserved slots, and the gang is evicted if it has lacked required members for too long.
//  4. offer assigns capacity in this order: to started gangs that lack required members, to preempting
//     gangs, to waiting gangs in queue order, and to optional members of started gangs.
//  5. review updates the stored and published state of all gangs that changed.
//
// # How a pod gets bound
//
// Package source posts a PodSet. apply records the member (upsertMember), settle queues the gang once
// its required pods exist (enqueue), and offer considers the gang in queue order (consider). If the planner
// can place all required members (tryStart), slots reserve the capacity (startOn), and each member is
// released with the one node that it may run on (releaseMember). The member goes through
// kube-scheduler's cycle and waits just before binding. When all members have reached that point (openIfReady),
// OpenLatch allows the members to be bound, and the next PodSet of each member reports its node.
//
// # Preemption and backfill
//
// Package preemption decides which pods can be evicted for a gang (Gang), when to search for victims
// (Pace), which victims to choose (Search), and which capacity to reserve in the meantime
// (Preemption). Package booking forecasts when a waiting gang will start (Forecast). Package admission
// keeps these reservations (Table), and decides whether another gang may start (Decide).
// Package core supplies their input and applies their results in this order: evict the victims,
// reserve the freed capacity, then start the gang or cancel.
//
// noteBackfilled records each gang that is backfilled only because similar gangs had short runtimes.
// If that forecast is wrong and the gang delays the booked gang, holdsUp allows evicting the late gang.
//
// Before the first eviction, kube-scheduler's filters check the plan (CheckPlan). Running gangs also
// preempt, to replace lost members and to grow (claim).
//
// Two preemption decisions stay in this package, because only core has the information. Whether a
// preemption has failed (whyPreemptionFailed) depends on the last attempt to place the gang. Whether a
// terminating pod frees capacity (terminatingPods) depends on whether its gang replaces that pod.
//
// A victim whose queue grants a notice period is evicted only after its notice: see notice.go.
//
// # Explanations for users
//
// verdictCode returns a gang's state and reason returns the cause, using the messages of package gang.
// Add new information for users in the verdict method, whose result every view of a gang shows in full.
// Machine-readable information needs its own field in Record, in api/explain/v1, and in gangOf of
// package explain, which converts between the two.
//
// # Glossary
//
//   - Minimum: the required members, which must start together. Additional members are optional (elastic):
//     they are placed last and evicted first.
//   - Expected member: a member whose pod does not exist yet, such as a Spark executor.
//   - Slot: capacity on a node that is held for one member. A slot is claimed by the member's pod, and
//     is unclaimed while that pod does not exist. See package ledger.
//   - Placeholder: capacity that is held for a gang's MinResources, for members of unknown shape.
//   - Pool: the nodes of one flavor and GPU model. Members are assigned to a pool before they are planned: see pools.go.
//   - Hold: where members wait, outside kube-scheduler's queue, until they are released.
//   - Latch: where released members wait for each other before they are bound.
//   - Roam: a member roams if its own scheduling cycle chooses its node. Members roam if the planner
//     cannot evaluate all of their constraints.
//   - Veto: the rejection of a node by a kube-scheduler check that the planner does not model.
//   - Stray: a member that has lost its placement and has not returned to the hold.
//   - Turn: one pass over all waiting gangs, in the order in which queues are served.
//   - Verdict: the published explanation of a gang's state.
//   - Booked start: the time and the nodes at which the first gang that waits for a set of nodes will start.
//     Other gangs are backfilled only if they do not delay that start.
//   - Preemption: the eviction of other pods for a waiting gang. Reclaim takes capacity that the gang is
//     entitled to, and consolidation moves pods that fit elsewhere.
//   - Window: a period in which nodes are in maintenance, or reserved for some queues. See windows.go.
//   - Unplaceable: a waiting gang that kube-scheduler's filters would reject even after all other gangs end.
//   - Inadmissible: a waiting gang that cannot start until the cluster gets another node or the limit of
//     its queue is raised. The scheduler skips such a gang.
package core
