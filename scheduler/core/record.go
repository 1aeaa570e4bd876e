package core

import (
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// Record describes a gang: its last verdict, its state, and the current or planned nodes of its members.
type Record struct {
	Gang    gang.ID      `json:"gang"`
	Owner   gang.Object  `json:"owner"`
	Queue   string       `json:"queue"`
	Phase   Phase        `json:"phase"`
	Verdict gang.Verdict `json:"verdict"`
	// Since is the time at which the verdict got its current code.
	Since   time.Time `json:"since,omitzero"`
	Created time.Time `json:"created"`
	// NonPreemptible is true if the gang's queue has granted that the gang's required members are never preempted.
	NonPreemptible bool `json:"nonPreemptible,omitempty"`
	// WaitsForLent is true if the gang's required members wait for lent capacity.
	WaitsForLent bool `json:"waitsForLent,omitempty"`
	// Position is the gang's position in its queue, starting at 1. It is 0 if the gang is not waiting.
	Position int `json:"position,omitempty"`
	Bound    int `json:"bound"`
	Min      int `json:"min"`
	// Extra describes the members beyond the gang's minimum size. It is nil if no such member waits.
	Extra *Extra `json:"extra,omitempty"`
	// Start is the expected start of a waiting gang. It is nil if the gang is not waiting.
	Start *Start `json:"start,omitempty"`
	// Ends is the expected end of a started gang, if known.
	Ends time.Time `json:"ends,omitzero"`
	// EvictingWindow names the first window that will evict pods of a running gang, with its times.
	EvictingWindow string `json:"evictingWindow,omitempty"`
	// Forecast is the predicted end of a started gang that declares no runtime.
	Forecast *Forecast `json:"forecast,omitempty"`
	// Slots lists the gang's slots, each with the pod that has claimed it.
	Slots []SlotRecord `json:"slots,omitempty"`
}

// SlotRecord is capacity held for one member.
type SlotRecord struct {
	Role    string          `json:"role"`
	Node    string          `json:"node"`
	Flavor  string          `json:"flavor,omitempty"`
	Pod     string          `json:"pod,omitempty"`
	Elastic bool            `json:"elastic,omitempty"`
	Request resource.Vector `json:"request"`
}

// Records returns the record of every gang, ordered by ID.
func (m *Machine) Records() []Record {
	out := make([]Record, 0, len(m.groups))
	for _, id := range ordered.Keys(m.groups) {
		out = append(out, m.record(m.groups[id]))
	}
	return out
}

// Record returns the record of one gang.
func (m *Machine) Record(id gang.ID) (Record, bool) {
	g, ok := m.groups[id]
	if !ok {
		return Record{}, false
	}
	return m.record(g), true
}

func (m *Machine) record(g *group) Record {
	r := m.brief(g)
	r.Extra, r.WaitsForLent = m.extraOf(g, true), g.need().sum().HasLent()
	if r.Verdict = m.withRuledOutNodes(g, r.Verdict); r.Verdict.Code == gang.Running && !r.NonPreemptible {
		r.Verdict = r.Verdict.Add(m.queues.DescribeExcess(r.Queue, m.book.Charge(r.Gang))...)
		if g.overruns && m.queues.Policy().Reclaims {
			r.Verdict = r.Verdict.Add("Its runtime has passed, so it can be evicted for a waiting job.")
		}
		if w := g.nextWindow((*member).runs); w != nil {
			r.Verdict, r.EvictingWindow = r.Verdict.Add("Unless it ends before, its pods are evicted because "+evictedFor(w)+"."), w.String()
		}
	}
	for _, s := range m.book.Holding(g.decl.ID).Slots {
		slot := SlotRecord{Role: s.Role, Node: s.Node, Elastic: s.Elastic, Request: s.Shape.Request}
		if n := m.book.Node(s.Node); n != nil {
			slot.Flavor = n.Flavor
		}
		if mem := m.members[s.Claimant]; mem != nil {
			slot.Pod = mem.Name
		}
		r.Slots = append(r.Slots, slot)
	}
	return r
}

// created returns a gang's creation time. For an undeclared gang, it returns the creation time of the oldest member.
func (g *group) created() time.Time {
	if g.decl.Created.IsZero() && len(g.order) > 0 {
		return g.order[0].Created
	}
	return g.decl.Created
}

// brief returns a gang's record without its slots.
func (m *Machine) brief(g *group) Record {
	r := Record{
		Gang: g.decl.ID, Owner: g.decl.Owner, Queue: g.queueName(), Phase: g.phase, Verdict: m.verdict(g), Created: g.created(),
		Position: m.queues.Position(g.decl.ID), Bound: g.all[bound], Min: g.minimumInAll(),
		NonPreemptible: g.isNonPreemptible(),
	}
	r.Extra = m.extraOf(g, false)
	if r.Verdict.Position > 0 {
		r.Verdict.Position = r.Position
	}
	if g.since.code == r.Verdict.Code {
		r.Since = g.since.at
	}
	r.Start, r.Forecast = m.startOf(g), g.forecast()
	if g.phase == Started {
		if at, known := g.expectedEnd(); known {
			r.Ends = at
		}
	}
	return r
}

// Figures holds totals over all gangs, for metrics.
type Figures struct {
	// Gangs counts the gangs by phase.
	Gangs map[Phase]int
	// Unclaimed is the capacity that is held for members whose pods have not been created yet.
	Unclaimed resource.Vector
}

// Figures returns the current totals.
func (m *Machine) Figures() Figures {
	f := Figures{Gangs: map[Phase]int{}}
	for _, g := range m.groups {
		f.Gangs[g.phase]++
		f.Unclaimed = f.Unclaimed.Add(m.book.Expected(g.decl.ID))
	}
	return f
}
