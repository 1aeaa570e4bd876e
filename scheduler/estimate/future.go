package estimate

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// horizon is the time after which a future ends.
const horizon = 365 * 24 * time.Hour

// future is one possible course of events.
type future struct {
	*Snapshot
	// sample selects the runtimes.
	sample   uint64
	now      time.Time
	book     *ledger.Book
	queues   *queue.Tree
	holds    *admission.Table
	calendar *window.Calendar
	runtimes *booking.Runtimes
	waiting  map[gang.ID]*waiter
	running  map[gang.ID]*booking.Run
	podsOf   map[gang.ID][]gang.PodID
	// inadmissible lists the waiting gangs that the passes skip.
	inadmissible []*waiter
	// agenda holds the ends of running gangs and of backoffs.
	agenda *ordered.Heap[event]
	starts map[gang.ID]time.Time
	// work estimates the computing time so far, in microseconds.
	work int
}

type waiter struct {
	*Waiter
	rank admission.Rank
	stay *window.Stay
	// cost orders the gangs in a backfill round.
	cost float64
}

type event struct {
	at   time.Time
	ends gang.ID
}

func newFuture(s *Snapshot, runtimes *booking.Runtimes, sample uint64) *future {
	f := &future{
		Snapshot: s, sample: sample, now: s.Now, book: ledger.New(), queues: s.Queues.Copy(), runtimes: runtimes,
		waiting: map[gang.ID]*waiter{}, running: map[gang.ID]*booking.Run{}, podsOf: map[gang.ID][]gang.PodID{},
		starts: map[gang.ID]time.Time{}, work: 3*len(s.Nodes) + 3*len(s.Pods) + 3*len(s.Waiters),
		agenda: ordered.NewHeap(func(a, b *event) bool { return a.at.Before(b.at) || a.at.Equal(b.at) && a.ends < b.ends }),
	}
	f.holds = admission.NewTable(admission.Cluster{
		Book: f.book, Queues: f.queues, Now: func() time.Time { return f.now }, Outlook: f.outlook, Launched: f.launched,
	})
	waits := func(id gang.ID) bool { return f.waiting[id] != nil }
	blocks := func(id gang.ID) bool { return !f.waiting[id].NotBefore.After(f.now) }
	f.queues.SetWaiters(admission.Waiters(func() *admission.Table { return f.holds }, waits, blocks))
	for _, n := range s.Nodes {
		bare := *n
		bare.NUMA, bare.Images = nil, nil
		f.book.SetNode(bare)
	}
	for i := range s.Pods {
		f.addPod(s.Pods[i])
	}
	f.setWindows(slices.Clone(s.Windows))
	for i := range s.Running {
		f.run(&s.Running[i], time.Time{})
	}
	for i := range s.Waiters {
		f.enqueue(&s.Waiters[i])
	}
	return f
}

func (f *future) setWindows(all []window.Window) {
	f.calendar = window.NewCalendar(all, f.book.Empty().Rows)
	if len(all) == 0 || !f.queues.HasGuarantees() {
		return
	}
	for _, n := range f.Nodes {
		closure, isActive := f.calendar.Closure(n.Name)
		f.book.SetWindow(n.Name, closure, isActive)
	}
	f.countClosedNodes()
}

// countClosedNodes updates the capacity that cannot keep the guarantees of all queues.
func (f *future) countClosedNodes() {
	if len(f.Windows) > 0 && f.queues.HasGuarantees() {
		tolerates := func([]gang.Taint) bool { return true }
		f.queues.SetUnusable(f.book.Unusable(tolerates))
		f.queues.SetInMaintenance(f.book.InMaintenance())
		f.queues.SetReserved(f.book.Reserved(tolerates))
	}
}

func (f *future) addPod(p cluster.Pod) {
	f.book.SetPod(p)
	f.podsOf[p.Gang] = append(f.podsOf[p.Gang], p.ID)
}

func (f *future) enqueue(given *Waiter) {
	w, id, awaited := &waiter{Waiter: given, rank: given.Rank}, given.Rank.Gang, &given.Options[0]
	w.stay = new(given.Stay)
	w.stay.IsIn = func(above string) bool { return f.queues.IsIn(given.Rank.Queue, above) }
	w.cost = f.History.Cost(new(f.runOf(w)), awaited.Demand.All.Share(f.book.ForGangs()), f.now)
	f.waiting[id] = w
	f.queues.AddAtTurn(w.rank.Entry)
	f.queues.SetRequest(id, awaited.Demand.All)
	f.queues.SetPending(id, w.rank.Queue, awaited.Demand)
	if w.NotBefore.After(f.now) {
		f.agenda.Push(event{at: w.NotBefore})
	}
	if w.IsInadmissible {
		f.skip(w)
	} else if w.Booking != nil {
		h := f.holds.Hold(f.claimOf(w, awaited))
		h.Forecast, h.Promised, h.Drains, h.DrainsFrom = w.Booking.Forecast, w.Booking.Promised, w.Booking.Drains, w.Booking.DrainsFrom
	}
}

// runOf returns the run of a waiting gang that starts now.
func (f *future) runOf(w *waiter) booking.Run {
	r := w.Run
	r.Launched, r.Start = f.now, r.Start+uint64(len(f.starts))
	return r
}

// run draws the end of a running gang. If evictedAt is set, the gang is gone by then.
func (f *future) run(r *booking.Run, evictedAt time.Time) {
	f.running[r.Gang] = r
	end := f.runtimes.DrawEnd(r, f.now, f.sample)
	if !evictedAt.IsZero() && (end.IsZero() || end.After(evictedAt)) {
		end = evictedAt
	}
	if !end.IsZero() {
		f.agenda.Push(event{end, r.Gang})
	}
}

func (f *future) start(w *waiter, j *admission.Job, d *admission.Decision) {
	id, run := j.Gang, f.runOf(w)
	f.starts[id] = f.now
	delete(f.waiting, id)
	f.holds.Drop(id)
	f.queues.Charge(id, j.Queue, queue.Demand{All: j.Demand.All, NonPreemptible: j.Demand.NonPreemptible, Gangs: 1, User: j.User})
	f.queues.SetPending(id, "", queue.Demand{})
	f.queues.Remove(id)
	slots := make([]ledger.Slot, len(d.Shares))
	for i, share := range d.Shares {
		slots[i].Node, run.Node = share.Node, cmp.Or(run.Node, share.Node)
		f.place(id, &j.Request.Wants[share.Want].Shape, share)
	}
	f.holds.NoteStart(j.Queue, slots)
	f.countClosedNodes()
	var evictedAt time.Time
	if d.Passes != "" && j.Evictable {
		evictedAt = j.End.At.Add(f.ForecastGrace)
	}
	f.run(&run, evictedAt)
}

// place adds the pods of a share. One pod stands for all of them, unless they share GPUs.
func (f *future) place(id gang.ID, s *gang.Shape, share planner.Share) {
	pods, request := 1, s.Request.Scale(int64(share.Count))
	if s.GPUs != nil {
		pods, request = share.Count, s.Request
	}
	for range pods {
		name := gang.PodID(string(id) + " " + strconv.Itoa(len(f.podsOf[id])))
		f.addPod(cluster.Pod{ID: name, Gang: id, Node: share.Node, Request: request, HostPorts: s.HostPorts, GPUs: s.GPUs})
	}
	f.work += 3 * pods
}

func (f *future) end(id gang.ID) {
	for _, pod := range f.podsOf[id] {
		f.book.RemovePod(pod)
	}
	f.work += 2 * len(f.podsOf[id])
	f.queues.Charge(id, f.queues.ChargedTo(id), queue.Demand{})
	delete(f.podsOf, id)
	delete(f.running, id)
	f.countClosedNodes()
}

// play runs the future until the needed gangs have started or nothing more happens. It returns false if the work exceeds
// a limit before that.
func (f *future) play(maxWork int) bool {
	for f.work < maxWork {
		f.offer()
		if _, hasStarted := f.starts[f.Only]; hasStarted || len(f.waiting) == 0 || !f.advance() {
			return true
		}
	}
	return false
}

// advance moves to the next event, and returns false if there is none. In a large cluster, several gangs end together, which
// delays a start by at most the runtime of a gang divided by endsTogether.
func (f *future) advance() bool {
	const endsTogether = 100
	change := window.NextChange(f.calendar.All)
	isEventNext := func() bool { return f.agenda.Len() > 0 && (change.IsZero() || f.agenda.Items()[0].at.Before(change)) }
	switch {
	case isEventNext():
		for n := len(f.running)/endsTogether + 1; isEventNext() && (n > 0 || f.agenda.Items()[0].at.Equal(f.now)); n-- {
			e := f.agenda.Pop()
			if f.now = e.at; e.ends != "" {
				f.end(e.ends)
			}
		}
	case change.IsZero():
		return false
	default:
		f.now, f.work = change, f.work+len(f.Nodes)*len(f.Windows)/10
		for i := range f.calendar.All {
			f.calendar.All[i].Advance(f.now)
		}
		f.setWindows(f.calendar.All)
		f.requeueAdmissible()
		f.book.NoteFreed()
		f.holds.NoteQueueChange()
	}
	f.queues.Advance(f.now)
	return f.now.Sub(f.Now) < horizon
}

func (f *future) outlook(owner gang.ID, under string) *booking.Outlook {
	if f.work += len(f.running) / 10; under == queue.Root { // The caller goes on to book nodes.
		f.work += 30 + len(f.running) + len(f.Nodes)
	}
	return &booking.Outlook{
		Now: f.now, Book: f.book, History: f.History, Exists: func(id gang.ID) bool { return f.running[id] != nil },
		Runs: func(yield func(booking.Run) bool) {
			for id, r := range f.running {
				counts := id != owner && (under == queue.Root || f.queues.IsIn(f.queues.ChargedTo(id), under))
				if counts && !yield(*r) {
					return
				}
			}
		},
	}
}

func (f *future) launched(id gang.ID) (time.Time, bool) {
	if r := f.running[id]; r != nil {
		return r.Launched, true
	}
	return time.Time{}, false
}
