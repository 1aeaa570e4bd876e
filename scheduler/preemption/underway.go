package preemption

import (
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
)

// Preemption tracks the eviction of other pods for a waiting gang, and the capacity that is reserved for the waiting
// gang during the eviction. The capacity and the corresponding quota stay reserved until the gang starts or the
// preemption is canceled.
type Preemption struct {
	*Capacity
	Kind Kind
	// Exclusive is true if other gangs must wait until this preemption ends. This is necessary if evicted pods need
	// capacity on other nodes.
	Exclusive bool
	// Victims lists the units that are evicted. It is empty if pods that are already terminating free enough capacity.
	Victims []Unit
	// MayRelocate is true if the plan may exceed the gang's rights with victims that fit on other nodes. That includes a plan
	// without victims, which can adopt the notices of such a plan.
	MayRelocate bool
	// AwaitsNotice is true if a victim had a notice when the preemption began.
	AwaitsNotice bool
	// Until is the deadline of the preemption.
	Until time.Time
	// TriedAt is the last time that the scheduler tried to place the gang while some of the promised capacity was still
	// in use. TriedIn is the ledger's count of freed capacity at that time.
	TriedAt time.Time
	TriedIn uint64
	// AwaitsDeletionUntil is the time by which the pods of a deleted victim should be terminating.
	AwaitsDeletionUntil time.Time
	orphans             []gang.PodID
	// Rejected is true if kube-scheduler's filters rejected the last plan that would have replaced this one.
	Rejected bool
	// Offered is true once gangs with a better claim could take over the capacity.
	Offered bool
	// Words describes the victims, for the explanation of why the gang is waiting. Obstacle is the reason why an
	// eviction has not succeeded yet.
	Words    gang.Words
	Obstacle string
}

// New returns the Preemption that evicts the victims that a search found for a gang. If the gang lacks quota or
// needs free capacity beyond its pods, the preemption also depends on the end of all terminating pods, on any node.
func New(book *ledger.Book, id gang.ID, q *Query, found *Found, lacksQuota bool) *Preemption {
	p := &Preemption{
		Capacity: newCapacity(id, q.Request.Wants, found.Shares), Kind: q.Kind, Victims: found.Units,
		Exclusive: q.Kind == Consolidate, MayRelocate: q.Relocate != nil || len(found.Units) == 0,
	}
	if !p.Exclusive && !q.Request.MinFree.IsZero() {
		p.takeMinFree(book, q, found)
	}
	for _, id := range q.Leaving {
		if pod, _ := book.Pod(id); lacksQuota || !q.Request.MinFree.IsZero() || p.IsOn(pod.Node) {
			p.Departing[id] = false
		}
	}
	for _, u := range found.Units {
		for _, pod := range u.Pods {
			p.Departing[pod.ID] = !u.Whole
		}
	}
	return p
}

// Narrow adopts the result of a search among the preemption's own victims. Its capacity must have been released.
func (p *Preemption) Narrow(book *ledger.Book, q *Query, found *Found, lacksQuota bool) {
	next, spared := New(book, p.For, q, found, lacksQuota).Capacity, map[gang.PodID]bool{}
	for _, id := range (&Found{Units: q.Units}).Pods() {
		_, needed := next.Departing[id]
		spared[id] = !needed
	}
	for id, alone := range p.Departing {
		if !spared[id] {
			next.Departing[id] = alone
		}
	}
	p.Capacity, p.Victims = next, slices.DeleteFunc(slices.Clone(p.Victims), func(u Unit) bool {
		return slices.ContainsFunc(u.Pods, func(pod Pod) bool { return spared[pod.ID] })
	})
}

// RetryAt returns the earliest time for the next attempt to place the gang, if capacity is still being freed. Otherwise
// it returns the zero time.
func (p *Preemption) RetryAt(interval time.Duration) time.Time {
	if len(p.Incomplete) > 0 && len(p.Departing) > 0 {
		return p.TriedAt.Add(interval)
	}
	return time.Time{}
}

// WhyTimedOut returns the reason why the preemption missed its deadline.
func (p *Preemption) WhyTimedOut(l *Limits) string {
	switch n := len(p.Departing); {
	case n == 0 && p.Obstacle == "":
		return "others that lack members went first"
	case p.Obstacle != "":
		return p.Obstacle
	default:
		return fmt.Sprintf("%s had not ended after %s", gang.Count(n, ""), gang.Duration(l.Timeout))
	}
}

// UnderWay lists the preemptions in progress, oldest first.
type UnderWay []*Preemption

// Exclusive returns the preemption that prevents other gangs from starting, or nil.
func (all UnderWay) Exclusive() *Preemption {
	return all.first(func(p *Preemption) bool { return p.Exclusive })
}

// Evicts returns the preemption that evicts a pod individually, or nil.
func (all UnderWay) Evicts(pod gang.PodID) *Preemption {
	return all.first(func(p *Preemption) bool { return p.Departing[pod] })
}

// CountsOn returns the first preemption that is waiting for the given pod to end, or nil if there is none. It skips the
// preemption in the argument except.
func (all UnderWay) CountsOn(pod gang.PodID, except *Preemption) *Preemption {
	return all.first(func(p *Preemption) bool { _, counts := p.Departing[pod]; return counts && p != except })
}

// EvictorFirst returns the preemptions, beginning with the one that chose a gang's pod as its victim.
func (all UnderWay) EvictorFirst(of gang.ID, pod gang.PodID) UnderWay {
	for i := 1; i < len(all); i++ {
		if slices.ContainsFunc(all[i].Victims, func(u Unit) bool {
			return u.Gang == of && slices.ContainsFunc(u.Pods, func(p Pod) bool { return p.ID == pod })
		}) {
			return slices.Concat(all[i:i+1], all[:i], all[i+1:])
		}
	}
	return all
}

func (all UnderWay) first(matches func(*Preemption) bool) *Preemption {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return nil
}

// Promised returns the capacity that is promised to waiting gangs but not reserved yet. It skips the preemption in the
// argument except.
func (all UnderWay) Promised(book *ledger.Book, except *Preemption) []ledger.Slot {
	var out []ledger.Slot
	for _, p := range all {
		if p != except {
			out = append(out, p.Promised(book)...)
		}
	}
	return out
}

// Departing returns the given pods plus all pods whose end a preemption is waiting for, sorted and without duplicates.
func (all UnderWay) Departing(pods []gang.PodID) []gang.PodID {
	for _, p := range all {
		pods = append(pods, ordered.Keys(p.Departing)...)
	}
	slices.Sort(pods)
	return slices.Compact(pods)
}

// Drop removes a pod from all preemptions, because the pod has ended or is no longer being evicted.
func (all UnderWay) Drop(pod gang.PodID) {
	for _, p := range all {
		delete(p.Departing, pod)
	}
}

// deletionLag is how much later than its PodGroup the pods of a deleted job might be deleted.
const deletionLag = 5 * time.Second

// NoteOrphan records that the gang of a running pod is gone, which cancels the pod's eviction.
func (all UnderWay) NoteOrphan(pod gang.PodID, now time.Time) {
	for _, p := range all {
		if _, awaited := p.Departing[pod]; awaited {
			p.orphans, p.AwaitsDeletionUntil = append(p.orphans, pod), now.Add(deletionLag)
		}
	}
}

// NoteTerminating makes the preemptions that needed an orphan wait for its end again.
func (all UnderWay) NoteTerminating(pod gang.PodID) {
	for _, p := range all {
		if slices.Contains(p.orphans, pod) {
			p.Departing[pod] = false
		}
	}
}

// NoteLost records that a slot was released because the slot's node can no longer provide the reserved capacity.
func (all UnderWay) NoteLost(s *ledger.Slot) {
	for _, p := range all {
		if s.KeptFor == p.For {
			p.Incomplete[s.Node] = true
		}
	}
}
