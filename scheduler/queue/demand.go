package queue

import "muster.sh/muster/internal/resource"

// Demand is the capacity that a gang requests from its queue, or is charged for.
type Demand struct {
	// All is the total capacity.
	All resource.Vector
	// Expected is the part of All that is held for members that have no pod yet.
	Expected resource.Vector
	// NonPreemptible is the part of All that cannot be preempted.
	NonPreemptible resource.Vector
	// Gangs is 1 for a whole gang, and 0 for additional members. User is the gang's user.
	Gangs int64
	User  string
	// Flexible is true if the gang could also run in other pools, where it would use other quota.
	Flexible bool
	// Grows is true for the optional members of a running gang.
	Grows bool
}

// Part names a part of a Demand, such as the non-preemptible capacity. Queues limit each part separately.
type Part string

// The parts of a demand.
const (
	// Whole is the total demand.
	Whole Part = ""
	// Expected is the demand of members that have no pod yet.
	Expected Part = "expected"
	// NonPreemptible is the demand that cannot be preempted.
	NonPreemptible Part = "non-preemptible"
	// Running is the number of gangs, and OfUser is the demand of one user. Only CheckCaps refuses them.
	Running Part = "running"
	OfUser  Part = "user"
)

// capped lists the parts that have their own limit, in the order in which they are checked.
var capped = [...]Part{Expected, NonPreemptible}

func (d *Demand) of(p Part) resource.Vector {
	switch p {
	case Expected:
		return d.Expected
	case NonPreemptible:
		return d.NonPreemptible
	default:
		return d.All
	}
}

// hasParts reports whether the demand includes expected or non-preemptible capacity, which queues limit separately.
func (d *Demand) hasParts() bool { return !d.Expected.IsZero() || !d.NonPreemptible.IsZero() }

func (d Demand) plus(o Demand) Demand {
	return Demand{
		All: d.All.Add(o.All), Expected: d.Expected.Add(o.Expected), NonPreemptible: d.NonPreemptible.Add(o.NonPreemptible),
		Gangs: d.Gangs + o.Gangs,
	}
}

func (d Demand) negative() Demand {
	return Demand{All: d.All.Scale(-1), Expected: d.Expected.Scale(-1), NonPreemptible: d.NonPreemptible.Scale(-1), Gangs: -d.Gangs}
}

func (d Demand) equal(o Demand) bool {
	return d.All.Equal(o.All) && d.Expected.Equal(o.Expected) && d.NonPreemptible.Equal(o.NonPreemptible) &&
		d.Gangs == o.Gangs && d.User == o.User
}

// limitOf returns the limit of a queue, including its descendants, for one resource of a capped part. It returns false
// if there is no limit.
//
// The non-preemptible limit never exceeds the queue's entitlement. Otherwise other queues could not reclaim the
// capacity that the queue has borrowed.
func (n *node) limitOf(p Part, name string) (limit int64, limited bool) {
	switch p {
	case Expected:
		return n.MaxExpected.Get(name)
	case NonPreemptible:
		limit, limited = n.MaxNonPreemptible.Get(name)
		if entitled := n.entitled.Get(name); n.parent != nil && (!limited || entitled < limit) {
			return entitled, true
		}
		return limit, limited
	}
	return 0, false
}

// limitsPartsOf reports whether a queue or one of its ancestors might limit the expected or non-preemptible part of a
// demand.
func (n *node) limitsPartsOf(d *Demand) bool {
	limited := false
	for at := n; at != nil; at = at.parent {
		limited = limited || len(at.MaxExpected) > 0
	}
	return limited && !d.Expected.IsZero() || !d.NonPreemptible.IsZero()
}

// matters reports whether charging d can affect a quota decision of the queue.
func (n *node) matters(d *Demand) bool {
	return !d.All.IsZero() || len(n.MaxExpected) > 0 && !d.Expected.IsZero() || !d.NonPreemptible.IsZero()
}

// Grants reports whether a queue supports non-preemptible gangs, that is, whether the queue or an ancestor sets
// MaxNonPreemptible.
func (t *Tree) Grants(queue string) bool {
	for at := t.nodes[queue]; at != nil; at = at.parent {
		if len(at.MaxNonPreemptible) > 0 && at.problem == "" {
			return true
		}
	}
	return false
}

// CheckLimits returns the limit of a queue or its ancestors that an additional demand would exceed, or nil. It ignores
// other gangs that wait for the same quota.
func (t *Tree) CheckLimits(queue string, more Demand) *Refusal {
	t.update()
	return t.refusal(t.ensureQueue(queue), more)
}
