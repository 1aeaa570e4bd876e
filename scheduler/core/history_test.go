package core_test

import (
	"bytes"
	"crypto/sha256"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/journal"
	"muster.sh/muster/scheduler/numa"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// history is a random sequence of actions on a world. The invariants are checked after each step.
type history struct {
	*coretest.World
	t      *rapid.T
	steps  int
	names  int // number of gangs and pods so far
	before core.Snapshot

	// The faults that are currently injected.
	vetoed  map[string]bool  // role@node
	apart   map[gang.ID]bool // no node takes two of its members with constraints
	alone   map[gang.ID]bool // its members with constraints share no node with other gangs
	unready map[gang.ID]bool
	broken  map[string]bool // nodes to which every bind fails
	fates   bool
	slow    bool // volumes take long
	// tenants is true if the history declares queues. Histories without queues exercise the other features more.
	tenants bool
	// flavors is true if nodes, gangs and queues get random flavors. notices is true if queues get notice periods.
	flavors, notices bool
	// gpuShares is true if nodes share their GPUs by memory.
	gpuShares bool
	// budget refuses evictions temporarily, and forbidden refuses them permanently.
	budget, forbidden bool

	// recorded is the journal since the last restart.
	recorded bytes.Buffer
	journal  *journal.Writer
	replayed int
	written  written
	unharmed core.Unharmed
	heldUp   core.HeldUp
	moved    moved
	// onForecasts holds the gangs that were backfilled on a forecast, forecasted counts them, and gaveWay counts the
	// evictions among them.
	onForecasts         core.OnForecasts
	forecasted, gaveWay int
	// passed counts the gangs that overtook a booked gang, and booked counts the steps that ended with a booking.
	passed, booked int
	// parts counts, for each part of the demand that queues limit, the steps after which a gang waited for that part.
	// granted counts the steps with a non-preemptible gang, and protected counts the preemptions during those steps.
	parts              map[queue.Part]int
	granted, protected int
	// late counts the steps that ended with a delayed booking.
	late int
}

// enough reports whether so many histories run that even rare cases must occur. In the usual run of 100 histories they
// are only likely.
func enough() bool {
	checks, err := strconv.Atoi(flag.Lookup("rapid.checks").Value.String())
	return err == nil && checks >= 1000
}

// moved counts the preemptions that began and the preemptions that led to a start.
type moved struct {
	began, whole, led int
	// most is the largest number of concurrent preemptions.
	most int
	of   map[gang.ID]bool
}

func (v *moved) note(m *core.Machine) {
	now := m.Preemptions()
	for id, whole := range now {
		if _, known := v.of[id]; known {
			continue
		}
		if v.began++; whole {
			v.whole++
		}
	}
	for id := range v.of {
		if _, goesOn := now[id]; goesOn {
			continue
		}
		if r, ok := m.Record(id); ok && r.Phase != core.Waiting && r.Phase != core.Collecting {
			v.led++
		}
	}
	v.of, v.most = now, max(v.most, len(now))
}

// strategies lists the placement strategies. The invariants must hold for all of them.
var strategies = []func([]planner.Sample) planner.Strategy{
	nil,
	func([]planner.Sample) planner.Strategy { return planner.Spread{} },
	func(usual []planner.Sample) planner.Strategy { return planner.Fragmentation{Workload: usual} },
}

// budgetsFor draws the time for which disruption budgets can delay an eviction.
func budgetsFor(t *rapid.T) time.Duration {
	return rapid.SampledFrom([]time.Duration{0, 30 * time.Second}).Draw(t, "budgets for")
}

func newHistory(t *rapid.T) *history {
	o := core.DefaultOptions()
	o.MaxAttempts = 3 // so that gangs back off before a history ends
	o.AskAfter = 10 * time.Second
	o.Backfill = rapid.SampledFrom([]int{100, 1, 0}).Draw(t, "backfill")
	o.ForecastGrace = rapid.SampledFrom([]time.Duration{10 * time.Second, 0}).Draw(t, "forecasts")
	o.MaxStarts = rapid.SampledFrom([]int{4, 1}).Draw(t, "starts")
	if o.MaxStarts == 1 { // an unrelated option, reused as a random draw
		o.BindNamespaces, o.MaxChoosing = true, 1
	}
	o.BackOff = rapid.SampledFrom([]time.Duration{0, 10 * time.Second}).Draw(t, "backoff")
	o.Strategy = rapid.SampledFrom(strategies).Draw(t, "strategy")
	if rapid.Bool().Draw(t, "moves") {
		o.Consolidation = preemption.Limits{MaxPods: 3, MaxTries: 100, After: 5 * time.Second, MinRuntime: 20 * time.Second, Cooldown: 20 * time.Second, Timeout: time.Minute}
	}
	if rapid.Bool().Draw(t, "reclaims") {
		o.Reclaim = preemption.Limits{MaxPods: 6, MaxTries: 100, After: time.Second, MinRuntime: 2 * time.Second, Cooldown: 20 * time.Second, Timeout: time.Minute, AtOnce: 3, BudgetsFor: budgetsFor(t)}
	}
	o.RunningGangsReclaim, o.CheckPlans = rapid.IntRange(0, 5).Draw(t, "running gangs") < 5, rapid.IntRange(0, 3).Draw(t, "checks") < 3
	h := &history{t: t, World: coretest.NewWith(o), vetoed: map[string]bool{}, apart: map[gang.ID]bool{}, alone: map[gang.ID]bool{}, unready: map[gang.ID]bool{}, broken: map[string]bool{}, written: written{}, unharmed: core.Unharmed{}, heldUp: core.HeldUp{}, onForecasts: core.OnForecasts{}, parts: map[queue.Part]int{}}
	h.Async, h.tenants = true, rapid.Bool().Draw(t, "tenants")
	h.World.Observe = h.observe
	h.Again = func(core.Event) bool { return h.chance("again", 15) }
	h.Veto = func(m *core.Member, node string) string {
		if h.vetoed[m.Role+"@"+node] {
			return "no volume"
		}
		return ""
	}
	h.Missing = func(m *core.Member) string {
		if m.Shape.NeedsFullCycle && h.vetoed[m.Role+"@n5"] {
			return "no claim"
		}
		return ""
	}
	h.Conflict = func(a, b *core.Member, nodeOfA, nodeOfB string) bool {
		if a.Gang == b.Gang {
			return nodeOfA == nodeOfB && a.Shape.NeedsFullCycle && h.apart[a.Gang]
		}
		return nodeOfA == nodeOfB && (a.Shape.NeedsFullCycle && h.alone[a.Gang] || b.Shape.NeedsFullCycle && h.alone[b.Gang])
	}
	h.Claims = func(m *core.Member) bool { return m.Shape.NeedsFullCycle && !m.Shape.HasSoftPodAffinity }
	h.Hangs = func(m *core.Member) bool { return h.slow && m.Shape.NeedsFullCycle }
	h.StoreFails = func(id gang.ID) string {
		if h.unready[id] {
			return "forbidden"
		}
		return ""
	}
	h.Budget = func(gang.PodID) (string, bool) {
		switch {
		case h.forbidden:
			return "forbidden", false
		case h.budget:
			return "a budget", true
		}
		return "", false
	}
	h.World.Fate = func(_ gang.PodID, node string) coretest.Fate {
		switch {
		case h.broken[node]:
			return coretest.Fails
		case h.fates:
			return coretest.Fate(h.number("fate", 0, 2))
		}
		return coretest.Binds
	}
	return h
}

func (h *history) observe(e core.Stamped, out []core.Decision) {
	h.steps++
	if h.journal == nil {
		h.record()
	}
	h.journal.Record(e, out)
	seen := core.Seen{
		Machine: h.Machine, Board: h.Board, Event: e.Event, Out: out, Before: h.before,
		Stored:  func(id gang.ID) []core.ReservedSlot { return h.Stored[id] },
		Leaving: func(id gang.ID) bool { return h.Leaving[id] },
	}
	h.passed += seen.Passed()
	if known, late := h.Machine.Books(); known {
		h.booked++
		if late {
			h.late++
		}
	}
	h.countParts()
	for _, i := range core.Invariants {
		if err := i.Holds(seen); err != nil {
			h.fail("%s: %v", i.Name, err)
		}
	}
	if err := h.written.note(h.Machine, e.Event, out); err != nil {
		h.fail("no write is repeated: %v", err)
	}
	if err := h.unharmed.Note(h.Machine, func(id gang.PodID) bool { return h.Bound[id] != "" && !h.Dying[id] }); err != nil {
		h.fail("raising the minimum does not end running members: %v", err)
	}
	if err := h.heldUp.Note(h.Machine, out); err != nil {
		h.fail("disruption budgets are respected until their time limit: %v", err)
	}
	passed, gaveWay, err := h.onForecasts.Note(seen)
	if err != nil {
		h.fail("only gangs that overtook another gang are evicted for a forecast: %v", err)
	}
	h.forecasted, h.gaveWay = h.forecasted+passed, h.gaveWay+gaveWay
	if len(h.Faults) > 0 {
		h.fail("%s", strings.Join(h.Faults, "; "))
	}
	h.moved.note(h.Machine)
	h.before = h.Machine.Snap()
}

func (h *history) countParts() {
	waits, granted := h.Machine.Parts()
	for part := range waits {
		h.parts[part]++
	}
	if granted == 0 {
		return
	}
	h.granted++
	for id := range h.Machine.Preemptions() {
		if _, known := h.moved.of[id]; !known {
			h.protected++
		}
	}
}

func (h *history) fail(format string, args ...any) {
	for _, line := range h.Log {
		h.t.Log(line)
	}
	for _, r := range h.Machine.Records() {
		h.t.Log(record(r))
	}
	h.t.Fatalf(format, args...)
}

func (h *history) number(label string, low, high int) int {
	return rapid.IntRange(low, high).Draw(h.t, label)
}

func (h *history) chance(label string, of int) bool { return h.number(label, 0, of) == of }

// pick draws a key of a map. It returns false if no key matches.
func pick[K ~string, V any](h *history, label string, from map[K]V, test func(K) bool) (K, bool) {
	var keys []K
	for _, k := range slices.Sorted(maps.Keys(from)) {
		if test == nil || test(k) {
			keys = append(keys, k)
		}
	}
	if len(keys) == 0 {
		return "", false
	}
	return rapid.SampledFrom(keys).Draw(h.t, label), true
}

func (h *history) name(prefix string) string {
	h.names++
	return fmt.Sprintf("%s%d", prefix, h.names)
}

func (h *history) shape() gang.Shape {
	s := gangtest.Shape(int64(h.number("cores", 1, 2)), int64(h.number("gib", 1, 4)))
	if h.chance("zoned", 4) {
		s.Affinity = []gang.Term{{{Key: "zone", Operator: gang.In, Values: []string{"a"}}}}
	}
	if h.chance("with devices", 9) || h.flavors && h.chance("with GPUs", 1) {
		s.Request = s.Request.With("example.com/gpu", int64(h.number("gpus", 1, 2)))
	}
	if h.gpuShares && h.chance("with shares", 1) {
		s = h.withSomeGPUs(s)
	}
	if h.chance("aligned", 6) {
		s.Aligned = &numa.Demand{Pinned: true, Containers: []numa.Claim{{Asks: s.Request.With(resource.Pods, 0)}}}
	}
	s.NeedsFullCycle, s.HasSoftPodAffinity = h.chance("opaque", 2), h.chance("sociable", 3)
	s.HasPodAffinity = s.NeedsFullCycle && s.Request.MilliCPU == 1000
	if h.chance("tolerant", 9) {
		s.Tolerations = []gang.Toleration{{Key: "dedicated", AnyValue: true}}
	}
	if h.chance("ported", 9) {
		s.HostPorts = []string{"TCP/0.0.0.0/80"}
	}
	return s
}

// crash kills the scheduler, and sends the existing objects to the next scheduler in random order.
func (h *history) crash() {
	h.checkReplay()
	h.Crash(func(line string) bool { return h.chance(line, 1) })
	h.before, h.written = h.Machine.Snap(), written{}
	found := map[gang.ID][]core.ReservedSlot{}
	for _, e := range rapid.Permutation(h.Existing()).Draw(h.t, "existing") {
		if r, ok := e.(core.ReservationFound); ok {
			found[r.Gang] = r.Slots
			h.written[r.Gang] = &last{slots: r.Slots, lost: r.Lost, stored: true}
		}
		h.Step(e)
	}
	h.Step(core.Synced{})
	if err := h.Machine.LostReservations(found); err != nil {
		h.fail("a reservation outlives the scheduler: %v", err)
	}
	h.checkLearned()
	for id := range h.Leaving {
		if r, _ := h.Machine.Record(id); h.Leaving[id] && r.Bound > 0 && r.Phase != core.Leaving {
			h.fail("a gang's eviction survives a restart: %s is %s", id, r.Phase)
		}
	}
}

// checkLearned checks that the next scheduler has the same number of runs for each class of gangs.
func (h *history) checkLearned() {
	now, _ := h.Machine.Learned(0)
	for _, before := range h.Learned.Runs {
		if !slices.ContainsFunc(now.Runs, func(r booking.Runs) bool { return r.Class == before.Class && len(r.Seconds) >= len(before.Seconds) }) {
			h.fail("the runtime history survives a restart: had %+v, got %+v", before, now.Runs)
		}
	}
}

var decisions = flag.String("decisions", "", "append a digest of each history's events and decisions to this file; a change that "+
	"preserves decisions produces the same digests")

func noteDecisions(t *rapid.T, recorded []byte) {
	file, err := os.OpenFile(*decisions, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := fmt.Fprintf(file, "%x\n", sha256.Sum256(recorded)); err != nil {
		t.Fatal(err)
	}
}

// record starts the journal of a new Machine.
func (h *history) record() {
	var err error
	if h.journal, err = journal.NewWriter(&h.recorded, journal.Header{Options: h.Options}, 1<<30); err != nil {
		h.t.Fatal(err)
	}
}

// checkReplay replays the journal on a new Machine.
func (h *history) checkReplay() {
	if h.journal == nil {
		return
	}
	h.journal.Close()
	if err := h.journal.Run(); err != nil {
		h.t.Fatal(err)
	}
	if *decisions != "" {
		noteDecisions(h.t, h.recorded.Bytes())
	}
	recorded, err := journal.NewReader(&h.recorded)
	if err != nil {
		h.t.Fatal(err)
	}
	options := recorded.Header.Options
	options.Strategy = h.Options.Strategy
	report, err := journal.Replay(recorded, core.NewMachine(options), nil)
	if err != nil {
		h.t.Fatal(err)
	}
	if d := report.Difference; d != nil {
		h.fail("the same events give the same decisions: %s", d)
	}
	if h.replayed += report.Steps; h.replayed != h.steps {
		h.fail("%d of %d events are replayed", h.replayed, h.steps)
	}
	h.recorded.Reset()
	h.journal = nil
}
