package admission

import (
	"slices"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// Small gangs can keep their queue at its fair share forever. An earlier large gang would then always have to borrow, so it
// could neither reclaim nor get a booking. The first gang of a queue in each class therefore keeps the share that it needs.

// AwaitShare makes later gangs of a queue leave its fair share to a gang that has no hold, until ForgetShares.
func (t *Table) AwaitShare(c *Claim) { t.unbooked[c.Queue] = append(t.unbooked[c.Queue], *c) }

// Unbooked returns the claims in a queue that were passed to AwaitShare.
func (t *Table) Unbooked(name string) []Claim { return t.unbooked[name] }

// Turn records that a booking goes before other queues.
type Turn struct {
	// Behind holds the queues that wait for the booked nodes.
	Behind   map[string]bool
	Promised bool
}

// TurnOf returns the turn of a gang that has a booking within its static share, or a promise.
func (t *Table) TurnOf(id gang.ID) Turn {
	h := t.Booking(id)
	if h == nil || !h.Entitled && !h.Promised {
		return Turn{}
	}
	queues := map[string]bool{}
	for name, claims := range t.unbooked {
		queues[name] = slices.ContainsFunc(claims, func(c Claim) bool { return c.Class.Overlaps(h.Class) })
	}
	for _, other := range t.holds {
		queues[other.Queue] = queues[other.Queue] || other.Class.Overlaps(h.Class)
	}
	return Turn{Behind: queues, Promised: h.Promised}
}

// ForgetShares undoes all calls of AwaitShare.
func (t *Table) ForgetShares() { clear(t.unbooked) }

// ShareOwners returns the earlier competing gangs that need the fair share that a job would use. A job that preempts has none.
func (t *Table) ShareOwners(j *Job) (owners []*Claim) {
	if j.Preempts {
		return nil
	}
	for i := range t.unbooked[j.Queue] {
		if first := &t.unbooked[j.Queue][i]; t.needsShare(first, j) {
			owners = append(owners, first)
		}
	}
	return owners
}

// apartFrom confines a job to the nodes that none of its ShareOwners can use, and places it there if it can. A job that accepts more
// nodes must not wait longer than one that selects only those.
func (t *Table) apartFrom(owners []*Claim, j *Job) (confined *Job, shares []planner.Share) {
	var wanted Class
	for _, first := range owners {
		wanted = wanted.Union(first.Class)
	}
	if wanted.Union(j.Class) == wanted {
		return j, nil
	}
	isWanted := map[string]bool{}
	for _, name := range wanted.Nodes(t.cluster.Book) {
		isWanted[name] = true
	}
	confined = new(*j)
	confined.Request = j.Request.Excluding(func(node string) bool { return isWanted[node] })
	confined.Request.Unexplained = true
	if shares, v := confined.Plan(t.cluster.Book, confined.Request); v.Code == "" {
		return confined, shares
	}
	return j, nil
}

func (t *Table) needsShare(first *Claim, j *Job) bool {
	if !first.Before(j.Entry) || !first.Class.Overlaps(j.Class) || t.Booking(j.Gang) != nil {
		return false
	}
	queues := t.cluster.Queues
	both := first.Asks
	first.Asks.Each(func(name string, asked int64) { both = both.With(name, asked+j.Asks.Get(name)) })
	unused := queues.UnusedShare(j.Queue, first.Asks)
	if both.Short(unused).Equal(first.Asks.Short(unused)) || !queues.Admits(first.Entry) || !queues.IsShared() {
		return false
	}
	ahead := t.holds.Where(func(h *Hold) bool { return h.Found && h.Class.Overlaps(first.Class) })
	if len(ahead) == 0 || slices.ContainsFunc(ahead, func(h *Hold) bool { return t.EndsBefore(j, h) }) {
		return false
	}
	// The job may use the share until enough gangs of the queue have ended. If that never happens, the first gang must borrow anyway.
	endsSooner := false
	for _, e := range t.endingsBefore(first) {
		if first.Asks.Fits(unused) {
			break
		}
		unused, endsSooner = unused.Add(t.cluster.Book.Charge(e.Gang)), e.Known && j.End.Known && !j.End.At.After(e.At)
	}
	return first.Asks.Fits(unused) && !endsSooner
}

// endingsBefore returns the expected ends in the queue of a waiting gang. All later gangs of the queue ask for them in one pass.
func (t *Table) endingsBefore(first *Claim) []booking.Ending {
	if now := t.state(); t.endings == nil || t.endingsIn != now {
		t.endings, t.endingsIn = map[gang.ID][]booking.Ending{}, now
	}
	if t.endings[first.Gang] == nil {
		t.endings[first.Gang] = (&booking.Forecast{}).Future(t.cluster.Outlook(first.Gang, first.Queue)).Endings
	}
	return t.endings[first.Gang]
}
