package queue

import (
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
)

// Record describes the configuration and usage of a queue.
type Record struct {
	Name   string `json:"name"`
	Parent string `json:"parent,omitempty"`
	// Declared is true if a Queue object with this name exists, and Created is its creation time. The default queue
	// needs no object. Other undeclared queues are listed while they have usage or waiting gangs.
	Declared bool      `json:"declared,omitempty"`
	Created  time.Time `json:"created,omitzero"`
	Warnings []string  `json:"warnings,omitempty"`
	// Problem describes the error in the queue's declaration and how to fix it.
	Problem  string `json:"problem,omitempty"`
	Closed   bool   `json:"closed,omitempty"`
	Weight   int64  `json:"weight"`
	Priority int64  `json:"priority,omitempty"`
	// Backfill is true if later gangs of the queue may start while the first gang lacks quota.
	Backfill bool `json:"backfill,omitempty"`
	// FairShare is the queue's share of the usable capacity at the current demand. It never exceeds the queue's own
	// demand.
	FairShare resource.Vector `json:"fairShare,omitzero"`
	// Guaranteed is the capacity that is never lent, Entitled is the static share, and Capability is the maximum that
	// the queue may use.
	Guaranteed resource.Vector `json:"guaranteed,omitzero"`
	Entitled   resource.Vector `json:"entitled,omitzero"`
	Capability Limits          `json:"capability,omitempty"`
	// Used is the usage of the queue and its descendants. Borrowed is the part of Used that exceeds Entitled.
	Used     resource.Vector `json:"used,omitzero"`
	Borrowed resource.Vector `json:"borrowed,omitzero"`
	// NotReclaimable is true if other queues cannot reclaim the capacity that this queue has borrowed.
	NotReclaimable bool `json:"notReclaimable,omitempty"`
	// Expected is the part of Used that is held for members that have no pod yet. MaxExpected is the queue's own limit
	// for that part.
	Expected    resource.Vector `json:"expected,omitzero"`
	MaxExpected Limits          `json:"maxExpected,omitempty"`
	// NonPreemptible is the part of Used that cannot be preempted. MaxNonPreemptible is the queue's own limit for that
	// part.
	NonPreemptible    resource.Vector `json:"nonPreemptible,omitzero"`
	MaxNonPreemptible Limits          `json:"maxNonPreemptible,omitempty"`
	// Running is the number of gangs that have capacity in the queue and its descendants. The next three fields come from Spec.
	Running    int64  `json:"running,omitempty"`
	MaxRunning int64  `json:"maxRunning,omitempty"`
	MaxPerUser Limits `json:"maxPerUser,omitempty"`
	UserTurns  bool   `json:"userTurns,omitempty"`
	// PastUsage is the average usage, in which the weight of the past halves every UsageHalfLife.
	PastUsage     resource.Vector `json:"pastUsage,omitzero"`
	UsageHalfLife time.Duration   `json:"usageHalfLife,omitempty"`
	// Budget is the number of GPU hours for a month, and Spent is the number that the queue and its descendants have used.
	Budget float64 `json:"budget,omitempty"`
	Spent  float64 `json:"spent,omitempty"`
	// IdleGPUs includes the inherited settings.
	IdleGPUs IdleGPUs `json:"idleGPUs,omitzero"`
	// Share is the highest ratio of usage to entitlement among the resources that the queue is entitled to. The queue's
	// usage of other resources appears only in Borrowed.
	Share float64 `json:"share"`
	// Waiting is the number of gangs that wait in the queue, excluding its descendants.
	Waiting int `json:"waiting"`
}

// Records returns the records of all queues except the root, ordered by name.
func (t *Tree) Records() []Record {
	t.divide()
	defer t.withoutPromises()()
	out := make([]Record, 0, len(t.list))
	for _, n := range t.list {
		if n != t.root {
			out = append(out, n.record(t.nominal))
		}
	}
	return out
}

func (n *node) record(total resource.Vector) Record {
	r := Record{
		Name: n.Name, Declared: n.declared, Created: n.Created, Problem: n.problem,
		Closed: n.Closed, Weight: n.Weight, Priority: n.Priority, Backfill: n.Backfill,
		Guaranteed: n.guarantee(), Entitled: n.withFlavorTotals(n.ownEntitlement(), total),
		FairShare: n.withinCapability(n.fair), Capability: n.Capability,
		Used: n.used.All, Borrowed: n.borrowed(), NotReclaimable: n.NotReclaimable,
		Expected: n.used.Expected, MaxExpected: n.MaxExpected,
		NonPreemptible: n.used.NonPreemptible, MaxNonPreemptible: n.MaxNonPreemptible,
		Share: n.shareOfEntitled(), Waiting: n.waiting.Len(),
		Running: n.used.Gangs, MaxRunning: n.MaxRunning, MaxPerUser: n.MaxPerUser, UserTurns: n.takesTurns(),
		Budget: n.Budget, Spent: n.spent, IdleGPUs: n.idleGPUs(), Warnings: slices.Clone(n.Warnings),
	}
	for _, limit := range n.MaxPerUser {
		if total.Get(limit.Name) == 0 && !total.IsZero() {
			r.Warnings = append(r.Warnings, "the limit per user names "+limit.Name+", which no node has")
		}
	}
	if n.past != nil {
		r.PastUsage, r.UsageHalfLife = n.past.average(), n.past.halfLife
	}
	if n.parent.parent != nil {
		r.Parent = n.parent.Name
	}
	return r
}
