package booking

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Forecast is the expected start of a booked gang: the nodes that are reserved for the gang
// and, if known, the time.
type Forecast struct {
	// Since is the time at which the gang was booked.
	Since time.Time
	Booking
	// Known is true if the start time is known. Otherwise WhyUnknown gives the reason.
	Known      bool
	WhyUnknown string
	// Awaited lists the gangs that must end before the booked gang can start, while the start time is unknown.
	// If these gangs still run at the time Until, the forecast may wait for other gangs instead.
	Awaited  []Ending
	Until    time.Time
	patience time.Duration
	// WhyLater is the reason why the start is later than previously reported.
	WhyLater string
	// FoundIn is the state of the ledger at FoundAt, the time at which the booking was computed.
	FoundIn ledger.Changes
	FoundAt time.Time
}

// Outlook is the input of a forecast.
type Outlook struct {
	Now     time.Time
	Book    *ledger.Book
	History *History
	// Runs yields the runs of all other gangs that have capacity and will end. Exists reports whether a gang still exists.
	Runs   iter.Seq[Run]
	Exists func(gang.ID) bool
	// Leaving, Kept, Promised and Quota have the same meaning as the fields of Future.
	Leaving  []gang.PodID
	Kept     []ledger.SlotID
	Promised []ledger.Slot
	Quota    Quota
}

const (
	// rebookAfter is the interval between checks of whether a gang can start earlier than booked, because other gangs
	// ended earlier than expected.
	rebookAfter = 5 * time.Second
	// TookCapacity is the reason for a delay caused by gangs that were earlier in line, or by started gangs that lacked
	// required members.
	TookCapacity = "jobs that go before it took capacity"
)

// NewForecast returns the Forecast of a gang that has just been booked.
func NewForecast(now time.Time) Forecast { return Forecast{Since: now, patience: rebookAfter} }

// IsDue reports whether the booked start time has been reached.
func (f *Forecast) IsDue(now time.Time) bool { return f.Known && !f.At.After(now) }

// WhyStale returns the reason why a booking that is not due yet must be renewed, or "" if it is still valid.
func (f *Forecast) WhyStale(now time.Time, book ledger.Changes) string {
	switch {
	case f.isPatienceOver(now):
		return "jobs run longer than others did"
	case f.FoundIn.Nodes != book.Nodes:
		return "nodes have changed"
	case f.FoundIn.Taken != book.Taken:
		return "pods of another scheduler, or without a queue, took capacity"
	case f.FoundIn.Freed != book.Freed && (!f.Known || now.Sub(f.FoundAt) >= rebookAfter):
		return TookCapacity
	}
	return ""
}

// NextCheck returns the time at which the booking becomes stale or due, if the ledger does not change again.
func (f *Forecast) NextCheck(now time.Time, book ledger.Changes) time.Time {
	switch soon := f.FoundAt.Add(rebookAfter); {
	case !f.Known:
		return f.Until
	case f.FoundIn.Freed != book.Freed && soon.After(now) && soon.Before(f.At):
		return soon
	}
	return f.At
}

func (f *Forecast) isPatienceOver(now time.Time) bool { return f.Awaited != nil && !f.Until.After(now) }

// Renew recomputes the gang's start. An existing booking stays as long as it is
// feasible and no earlier start is found. If the start moves later, the argument why is recorded as the cause.
func (f *Forecast) Renew(r planner.Request, o *Outlook, why string) {
	wasKnown, wasAt := f.Known, f.At
	if !f.findEarlier(r, o) {
		f.Known, f.Awaited, f.WhyUnknown = false, nil, "jobs that go before it need these nodes"
		future := f.Future(o)
		if r.ClosedAt != nil {
			f.WhyUnknown += ", or a window begins before they are free"
		}
		if f.Booking, _ = future.Earliest(r); f.Found {
			f.avoidGuesses(r, *future)
			f.awaitEnds(o.Now)
		}
	}
	if wasKnown && (!f.Known || f.At.After(wasAt)) {
		f.WhyLater = why
	} else if wasKnown && f.At.Before(wasAt) {
		f.WhyLater = ""
	}
	f.FoundIn, f.FoundAt = o.Book.Changes(), o.Now
}

// avoidGuesses replaces the booking if the known ends allow an equally early start. Otherwise later gangs would get the capacity
// that is spare only if the guessed ends occur.
func (f *Forecast) avoidGuesses(r planner.Request, future Future) {
	isGuess := func(e Ending) bool { return !e.Known }
	if !slices.ContainsFunc(f.After, isGuess) || isGuess(f.After[len(f.After)-1]) {
		return
	}
	future.Endings = slices.DeleteFunc(slices.Clone(future.EndedBy(f.At)), isGuess)
	if certain, ok := future.Earliest(r); ok {
		f.Booking = certain
	}
}

// findEarlier moves the booking to an earlier start if possible, and otherwise keeps the booking if it is still
// feasible. If the start time is unknown, the booking can also move to other nodes. findEarlier returns false if the
// booking must be computed again from scratch.
func (f *Forecast) findEarlier(r planner.Request, o *Outlook) bool {
	if !f.Found || f.IsDue(o.Now) || f.isPatienceOver(o.Now) {
		return false
	}
	future := f.Future(o)
	found, ok := future.Earliest(r)
	switch {
	case ok && found.At.Before(f.At):
		f.Booking = found
	case future.HasQuota(future.EndedBy(f.At), f.At) && (len(r.Wants) == 0 || future.Keeps(&f.Booking, r, nil)):
		if f.Known { // Other gangs might have been backfilled.
			future.listEnds(&f.Booking, &r)
		}
	case ok && !f.Known:
		f.Booking = found // on other nodes, but without waiting for additional gangs
	default:
		return false
	}
	return true
}

// awaitEnds records whether the end time is known for every gang that must end first. If an end time is unknown, the
// booking waits for those gangs for a limited period. The period doubles each time, so that it eventually exceeds the
// runtime of most gangs.
func (f *Forecast) awaitEnds(now time.Time) {
	open, late := 0, 0
	for _, e := range f.After {
		if e.Late {
			late++
		} else if !e.Known {
			open++
		}
	}
	if f.Known = open+late == 0; f.Known {
		return
	}
	f.Awaited, f.Until, f.patience = f.After, now.Add(f.patience), 2*f.patience
	f.WhyUnknown = gang.Plural(open, "job on these nodes doesn't declare a runtime", "jobs on these nodes don't declare a runtime")
	if open == 0 {
		f.WhyUnknown = gang.Plural(late, "job on these nodes runs longer than expected", "jobs on these nodes run longer than expected")
	}
}

// Future returns the capacity that the gang can expect to become free.
func (f *Forecast) Future(o *Outlook) *Future {
	future := &Future{Book: o.Book, Kept: o.Kept, Promised: o.Promised, Quota: o.Quota, Endings: f.endings(o)}
	if len(future.Endings) > 0 {
		future.Leaving = o.Leaving
	}
	return future
}

// KnownFuture returns the capacity that becomes free if only the gangs with a known runtime end.
func (o *Outlook) KnownFuture() *Future { return (&Forecast{Known: true}).Future(o) }

// endings returns the expected ends of gangs that the start can rely on, in chronological order. A booking with a known
// start time relies only on gangs with a known runtime. A booking that waits for specific gangs relies only on those
// gangs. Before a start is booked, gangs without a known runtime are expected to run as long as earlier gangs did.
func (f *Forecast) endings(o *Outlook) []Ending {
	if f.Awaited != nil {
		return slices.DeleteFunc(slices.Clone(f.Awaited), func(e Ending) bool { return !o.Exists(e.Gang) })
	}
	var out []Ending
	for r := range o.Runs {
		if e := o.History.Ending(&r, o.Now); e.Known || !f.Known && !r.RunsForever {
			out = append(out, e)
		}
	}
	return chronological(out, o.Now)
}

// chronological sorts endings by time and gang. It sorts small keys, which is three times as fast.
func chronological(all []Ending, now time.Time) []Ending {
	type key struct {
		in    time.Duration
		index int
	}
	keys := make([]key, len(all))
	for i := range all {
		keys[i] = key{all[i].At.Sub(now), i}
	}
	slices.SortFunc(keys, func(a, b key) int {
		if a.in != b.in {
			return cmp.Compare(a.in, b.in)
		}
		return cmp.Or(all[a.index].At.Compare(all[b.index].At), cmp.Compare(all[a.index].Gang, all[b.index].Gang))
	})
	sorted := make([]Ending, len(all))
	for i, k := range keys {
		sorted[i] = all[k.index]
	}
	return sorted
}
