package core_test

import (
	"maps"

	"muster.sh/muster/scheduler/queue"
)

// referenceShares divides one resource as "Fair shares" in docs/concepts/queues.md describes it. It shares no
// code with package queue: it hands out small drops, each to the queue that is furthest behind.
//
// Demand is by leaf queue. The result has the share of every queue below parent.
func referenceShares(specs []queue.Spec, parent, resource string, capacity float64, demand map[string]float64) map[string]float64 {
	const drop = 1.0 / 256
	var queues []*referenceQueue
	unnamed := capacity
	for _, spec := range specs {
		if spec.Parent == parent {
			q := newReferenceQueue(specs, spec, resource, demand)
			queues, unnamed = append(queues, q), unnamed-max(q.deserved, q.guarantee)
		}
	}
	pour := func(amount float64, level func(*referenceQueue) (level float64, open bool)) {
		for ; amount >= drop && capacity >= drop; amount, capacity = amount-drop, capacity-drop {
			var lowest *referenceQueue
			var least float64
			for _, q := range queues {
				if l, open := level(q); open && q.share < q.demand && (lowest == nil || l < least) {
					lowest, least = q, l
				}
			}
			if lowest == nil {
				return
			}
			lowest.share += drop
		}
	}
	pour(capacity, func(q *referenceQueue) (float64, bool) { return q.share / q.guarantee, q.share < q.guarantee })
	pour(capacity, func(q *referenceQueue) (float64, bool) { return q.share / q.deserved, q.share < q.deserved })
	pour(unnamed, func(q *referenceQueue) (float64, bool) { return q.share / q.weight, !q.named })
	for _, q := range queues {
		q.before = q.share
	}
	pour(capacity, func(q *referenceQueue) (float64, bool) { return (q.share - q.before) / q.weight, true })

	shares := map[string]float64{}
	for _, q := range queues {
		shares[q.name] = q.share
		maps.Copy(shares, referenceShares(specs, q.name, resource, q.share, demand))
	}
	return shares
}

type referenceQueue struct {
	name                                string
	weight, demand, guarantee, deserved float64
	named                               bool
	share, before                       float64
}

func newReferenceQueue(specs []queue.Spec, spec queue.Spec, resource string, demand map[string]float64) *referenceQueue {
	q := &referenceQueue{name: spec.Name, weight: float64(spec.Weight), demand: demand[spec.Name]}
	for _, child := range specs {
		if child.Parent == spec.Name {
			c := newReferenceQueue(specs, child, resource, demand)
			q.demand, q.guarantee = q.demand+c.demand, q.guarantee+c.guarantee
		}
	}
	q.guarantee = max(q.guarantee, inUnits(resource, spec.Guarantee.Get(resource)))
	q.demand = max(q.demand, q.guarantee)
	if limit, limited := spec.Capability.Get(resource); limited {
		q.demand = min(q.demand, inUnits(resource, limit))
	}
	deserved, named := spec.Deserved.Get(resource)
	q.deserved, q.named = inUnits(resource, deserved), named
	return q
}

// inUnits converts an amount to whole CPUs or devices.
func inUnits(resource string, amount int64) float64 {
	if resource == "cpu" {
		return float64(amount) / 1000
	}
	return float64(amount)
}
