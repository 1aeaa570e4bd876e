// Package core decides. It is the only place that changes gangs, slots and the queues: events with
// their times go in, decisions come out, and what concurrent code may read is published on a Board.
// It does no I/O, reads no clock, and starts no goroutine but the loop's own. So a recorded history
// of events replays to the same decisions.
//
// # The life of a gang
//
//	              minimum is there         capacity and quota        every member has a node
//	Collecting ───────────────────▶ Waiting ────────────▶ Storing ──▶ Starting ────────────▶ Started
//	     ▲                             ▲                     │            │                     │
//	     │                             └─────────────────────┴────────────┘                     │
//	     │                               a check refuses a node, or a member changes            │
//	     │            nothing of it is bound                           evicted as a whole       │
//	     └──────────────────────────────────────── Leaving ◀────────────────────────────────────┘
//
// Storing is skipped if all members have a pod: a Reservation is only stored for members that are
// expected. A gang of which pods are bound when a new leader takes over is Started at once.
//
// # The steps of Step
//
//  1. apply takes the event in, and touches the gangs that it concerns.
//  2. expire does what is due by now.
//  3. settle brings each gang that was touched in order: it joins or leaves its queue, its new
//     members claim slots, and it is evicted if it is below its minimum for too long.
//  4. offer gives capacity away: to started gangs that are below their minimum, to gangs for which
//     others were evicted, to waiting gangs in queue order, and last to members above a minimum.
//  5. review orders what is stored and shown of all gangs that have changed.
//
// # From a pod to its bind
//
// Package source posts a PodSet. apply records the member (upsertMember), settle puts its gang into
// the queue once the minimum is there (enqueue), and offer considers it in its turn (consider). If
// the planner finds a place for the whole minimum (tryStart), slots hold it (startOn), and each
// member is released with one node that it may run on (releaseMember). It goes through
// kube-scheduler's own cycle, and waits at the latch. When all are there (openIfReady) OpenLatch has
// them bound, and the next PodSet of each says on which node.
//
// # Preemption and backfill
//
// Package preemption decides who may be evicted for a gang (Gang), when to search (Pace), who it is
// (Search), and what is kept for the gang meanwhile (Preemption). Package booking decides when the
// first gang that waits will start (Forecast), and whether another may start before it. Core tells
// them what there is, and carries out what they find in this order: evict, keep what becomes free,
// start the gang, or cancel.
//
// Who is backfilled only because similar gangs took little time is noted (noteBackfilled). If that was wrong,
// and the first gang waits for it, holdsUp has it evicted.
//
// Before the first eviction, kube-scheduler's filters check the plan (CheckPlan). Running gangs preempt
// too, for lost members and to grow (claim).
//
// Two decisions about them stay here. Whether a preemption has failed (whyPreemptionFailed) hangs on
// the last attempt to place the gang, and whether a pod that terminates leaves capacity
// (terminatingPods) on whether its gang replaces it: only core knows either.
//
// # What people are told
//
// verdictCode says where a gang stands and reason why, in words of package gang. To tell more, add to
// them in verdict: whatever shows a gang shows all of them. What programs are to read needs a field of
// its own in Record, in api/explain/v1, and in gangOf of package explain, which converts one to the
// other.
//
// # Glossary
//
//   - Minimum: the members that start together. More of them are elastic: they come last, and are
//     evicted first.
//   - Slot: capacity on a node that is held for one member. The pod that it is for has claimed it;
//     the slots of members that have no pod yet are unclaimed. See package ledger.
//   - Placeholder: capacity that is held for a gang's MinResources, for members of unknown shape.
//   - Hold: where members wait, outside kube-scheduler's queue, until they are released.
//   - Latch: where released members wait for each other before they are bound.
//   - Roam: to choose a node oneself. Members do if the planner can't judge all that they ask for.
//   - Veto: the refusal of a node by a check of kube-scheduler's that the planner doesn't know.
//   - Stray: a member that has lost its place, and hasn't come back to the hold.
//   - Turn: one walk over all waiting gangs, in the order in which queues are served.
//   - Booked start: when and where the first gang that waits for capacity will start. Others are
//     backfilled only if that doesn't change it.
//   - Preemption: the eviction of others for a gang that waits. Reclaim takes what the gang has the
//     better right to, consolidation moves pods that fit elsewhere.
//   - Unplaceable: a waiting gang that kube-scheduler's filters would reject even after all other gangs end.
//   - Inadmissible: said of a waiting gang that only another node can help. Turns skip it.
package core
