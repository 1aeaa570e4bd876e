package queue

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// The caps of a queue are MaxRunning and MaxPerUser. Unlike quota, a cap justifies no eviction, and a gang that exceeds one holds nothing
// and blocks no gang of another user. Two rules keep such a gang from starving: a booked gang counts toward the caps as if it ran,
// except for gangs that end before its start, and a user's later gangs take none of a resource for which the user's first gang
// has no room. Gangs in other queues under the cap also leave that room.

// Waiters describes the waiting gangs.
type Waiters struct {
	// Holders yields the gangs that have a hold, and Version changes with them.
	Holders iter.Seq[Entry]
	Version func() uint64
	// Booked returns a holder that waits to start and is not charged yet, with its start if that is known.
	Booked func(gang.ID) (e Entry, start time.Time, ok bool)
	// Blocks reports whether a waiting gang would start sooner if later gangs left it room.
	Blocks func(gang.ID) bool
}

// SetWaiters sets the Waiters.
func (t *Tree) SetWaiters(w Waiters) { t.waiters = w }

// HasCaps reports whether any queue has a cap.
func (t *Tree) HasCaps() bool { return t.hasCaps }

// CheckCaps returns the cap that a gang would exceed with an additional demand, or nil. The demand replaces the capacity that is
// promised to the gang. end is the time by which the gang would have ended, or zero.
func (t *Tree) CheckCaps(e Entry, more Demand, end time.Time) *Refusal {
	n := t.nodes[e.Queue]
	if !t.hasCaps || n == nil {
		return nil
	}
	t.update()
	if r := n.exceedsCapAlone(more.All); r != nil {
		return r
	}
	c := capRequest{Entry: e, more: more, end: end}
	if len(t.promises) > 0 && t.promises[promised+e.Gang] {
		c.own = t.accounts[promised+e.Gang].charge
		return t.exceedsCap(n, &c)
	}
	if r := t.exceedsCap(n, &c); r != nil {
		return r
	}
	return t.followsFirst(n, e, &more)
}

// ExceedsCapAlone reports whether a request exceeds a cap of a queue whatever else runs.
func (t *Tree) ExceedsCapAlone(queue string, more resource.Vector) bool {
	return t.nodes[queue].exceedsCapAlone(more) != nil
}

// exceedsCapAlone returns the refusal of a request that exceeds a cap whatever else runs.
func (n *node) exceedsCapAlone(more resource.Vector) *Refusal {
	for at := n; at != nil; at = at.parent {
		for _, limit := range at.MaxPerUser {
			if asked := more.Get(limit.Name); asked > limit.Value {
				return &Refusal{Queue: at.Name, Part: OfUser, Resource: limit.Name, Asked: asked, Limit: limit.Value, Never: true}
			}
		}
	}
	return nil
}

// capRequest is a gang's request for more, apart from the charge in own.
type capRequest struct {
	Entry
	more, own Demand
	end       time.Time
}

// exceedsCap compares the caps with the sum of the usage, the booked gangs and a request.
func (t *Tree) exceedsCap(n *node, e *capRequest) *Refusal {
	more, own := &e.more, &e.own
	for at := n; at != nil; at = at.parent {
		if at.MaxRunning > 0 && more.Gangs > 0 {
			used := at.used.Gangs - own.Gangs
			booked := t.sumBooked(at, e, used < at.MaxRunning, func(Entry) int64 { return 1 })
			if used+booked >= at.MaxRunning {
				return &Refusal{Queue: at.Name, Part: Running, Asked: 1, Used: used, Booked: booked, Limit: at.MaxRunning}
			}
		}
		for _, limit := range at.MaxPerUser {
			asked, used := more.All.Get(limit.Name), -own.All.Get(limit.Name)
			if u := at.users.byUser[e.User]; u != nil {
				used += u.used.Get(limit.Name)
			}
			booked := t.sumBooked(at, e, asked > 0 && used+asked <= limit.Value, func(other Entry) int64 {
				if other.User != e.User {
					return 0
				}
				return t.requests[other.Gang].Get(limit.Name)
			})
			if asked > 0 && used+booked+asked > limit.Value {
				return &Refusal{
					Queue: at.Name, Part: OfUser, User: e.User, HasSubmitter: e.HasSubmitter,
					Resource: limit.Name, Asked: asked, Used: used, Booked: booked, Limit: limit.Value,
				}
			}
		}
	}
	return nil
}

// sumBooked adds up an amount of the other booked gangs below a queue, except for lower priorities. It returns 0 unless that matters.
func (t *Tree) sumBooked(under *node, e *capRequest, matters bool, amountOf func(Entry) int64) (sum int64) {
	if !matters || t.waiters.Booked == nil {
		return 0
	}
	for _, id := range t.holdersUnder(under) {
		other, start, isBooked := t.waiters.Booked(id)
		yields := !isBooked || other.Gang == e.Gang || other.Queue == e.Queue && other.Priority < e.Priority
		startsLater := !e.end.IsZero() && !start.Before(e.end)
		if amount := amountOf(other); amount > 0 && !yields && !startsLater {
			sum += amount
		}
	}
	return sum
}

// holdersUnder returns the gangs that have a hold in a queue or its descendants.
func (t *Tree) holdersUnder(n *node) []gang.ID {
	if now := [2]uint64{t.waiters.Version(), t.built}; t.holders == nil || t.holdersIn != now {
		t.holders, t.holdersIn = map[*node][]gang.ID{}, now
		for e := range t.waiters.Holders {
			for at := t.nodes[e.Queue]; at != nil; at = at.parent {
				if at.MaxRunning > 0 || len(at.MaxPerUser) > 0 {
					t.holders[at] = append(t.holders[at], e.Gang)
				}
			}
		}
	}
	return t.holders[n]
}

// capState holds everything that the caps' refusals of a queue's gangs depend on.
type capState struct {
	versions []uint64
	booked   []bookedStart
}

type bookedStart struct {
	Entry
	start time.Time
}

func (s *capState) equal(other *capState) bool {
	return slices.Equal(s.versions, other.versions) && slices.Equal(s.booked, other.booked)
}

func (t *Tree) capStateOf(n *node) *capState {
	t.update()
	s := &capState{versions: []uint64{t.built, n.list}}
	for at := n; at != nil; at = at.parent {
		if at.MaxRunning == 0 && len(at.MaxPerUser) == 0 {
			continue
		}
		s.versions = append(s.versions, uint64(at.used.Gangs), at.users.changes)
		for _, id := range t.holdersUnder(at) {
			if e, start, isBooked := t.waiters.Booked(id); isBooked {
				s.booked = append(s.booked, bookedStart{e, start})
			}
		}
	}
	return s
}

// followsFirst refuses a resource for which an earlier gang of the user has no room, in the gang's queue or in another queue under
// the same cap.
func (t *Tree) followsFirst(n *node, e Entry, more *Demand) *Refusal {
	if t.waiters.Blocks == nil {
		return nil
	}
	e.Turn = 0
	var examined *node
	for shared := n; shared != nil && shared.users.isLimited; examined, shared = shared, shared.parent {
		if r := t.followsFirstUnder(shared, examined, shared, e, more); r != nil {
			return r
		}
	}
	return nil
}

// followsFirstUnder applies followsFirstIn to a queue and its descendants, except for one subtree.
func (t *Tree) followsFirstUnder(n, except, shared *node, e Entry, more *Demand) *Refusal {
	if n == except {
		return nil
	}
	r := t.followsFirstIn(n, shared, e, more)
	for i := 0; r == nil && i < len(n.children); i++ {
		r = t.followsFirstUnder(n.children[i], except, shared, e, more)
	}
	return r
}

// followsFirstIn compares a gang with its user's first gang in one queue, under the caps of shared and its ancestors. A booked gang
// follows no other. Optional members also follow the later gangs.
func (t *Tree) followsFirstIn(n, shared *node, e Entry, more *Demand) *Refusal {
	const maxExamined = 8
	u := n.users.byUser[e.User]
	if u == nil {
		return nil
	}
	for _, first := range u.waiting.entries[:min(u.waiting.Len(), maxExamined)] {
		isLater := !first.Before(e)
		if isLater && (!more.Grows || first.Priority < e.Priority) {
			break
		}
		// If the two gangs cannot run side by side, the running one keeps its speed.
		if !t.waiters.Blocks(first.Gang) || isLater && shared.exceedsCapAlone(more.All.Add(t.requests[first.Gang])) != nil {
			continue
		}
		needed := t.requests[first.Gang]
		// The order of the queues ignores age, so the gang could also take room that has just become enough.
		if _, _, isBooked := t.waiters.Booked(first.Gang); first.Queue != e.Queue && !isBooked {
			needed = needed.Add(more.All)
		}
		r := t.exceedsCap(shared, &capRequest{Entry: first, more: Demand{All: needed}})
		if r == nil || more.All.Get(r.Resource) <= 0 {
			break
		}
		if _, _, isBooked := t.waiters.Booked(e.Gang); isBooked {
			break
		}
		r.Behind, r.Asked = true, more.All.Get(r.Resource)
		return r
	}
	return nil
}

// OfCap reports whether the refusal comes from a cap.
func (r *Refusal) OfCap() bool { return r.Part == Running || r.Part == OfUser }

// userHas begins a sentence about the usage of the refused user.
func (r *Refusal) userHas() string {
	if r.HasSubmitter {
		return fmt.Sprintf("%.80s has", r.User)
	}
	return "the namespace's service accounts and unrecorded users have"
}

// capWords explains a refusal by a cap.
func (r *Refusal) capWords() gang.Words {
	fix := "To start sooner, ask an administrator to raise " + r.field() + "."
	if r.Part == Running {
		w := gang.Words{
			Summary:  fmt.Sprintf("waiting for a limit: queue %s runs at most %s at once", r.Queue, gang.Plural(int(r.Limit), "job", "jobs")),
			Evidence: []string{gang.Plural(int(r.Used), "job is running.", "jobs are running.")},
			Fix:      "The job can start when another has ended. " + fix,
		}
		if r.Booked > 0 {
			w.Evidence = append(w.Evidence, gang.Plural(int(r.Booked), "job is booked to start next.", "jobs are booked to start next."))
		}
		return w
	}
	asked, limit := resource.Describe(r.Resource, r.Asked), resource.Describe(r.Resource, r.Limit)
	if r.Never {
		return gang.Words{
			Summary: fmt.Sprintf("can't start: it needs %s, and each user of queue %s may have at most %s", asked, r.Queue, limit),
			Fix:     "Request less, or ask an administrator to raise " + r.field() + ".",
		}
	}
	w := gang.Words{
		Summary:  fmt.Sprintf("waiting for a limit: each user of queue %s may have at most %s", r.Queue, limit),
		Evidence: []string{fmt.Sprintf("The job needs %s, and %s %s.", asked, r.userHas(), resource.Describe(r.Resource, r.Used))},
		Fix:      "The job can start when other jobs of its user have ended. " + fix,
	}
	if r.Booked > 0 {
		w.Evidence = append(w.Evidence, "The user's booked jobs need "+resource.Describe(r.Resource, r.Booked)+".")
		w.Fix = "The job can start when other jobs of its user have ended, including the booked ones. " + fix
	}
	if r.Behind {
		w.Evidence = append(w.Evidence, "An earlier job of the user waits for the rest.")
	}
	return w
}
