package admission

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// Preemptions returns the preemptions in progress. The list is valid until the table changes.
func (t *Table) Preemptions() preemption.UnderWay { return t.preemptions }

// Begin holds the capacity and the quota that a preemption frees, in place of the booking of its gang. A promised booking stays,
// because the preemption can fail. An exclusive preemption needs no quota, because no other gang starts meanwhile.
func (t *Table) Begin(pre *preemption.Preemption, c *Claim) {
	for _, h := range t.Against(&c.Rank) {
		if slices.ContainsFunc(h.On, pre.IsOn) || (h.Promised || h.Entitled && h.Queue != c.Queue) && t.shareLimit(&h.Claim, c) {
			h.passedBy = append(h.passedBy, pre)
		}
	}
	if t.preemptions = append(t.preemptions, pre); pre.Exclusive {
		return
	}
	t.cluster.Queues.Promise(pre.For, c.Queue, c.Demand)
	if h := t.Of(pre.For); h != nil && !h.Promised {
		t.Drop(pre.For)
	} else if h != nil {
		t.movePromise(h, pre)
	}
}

// movePromise books the nodes of a gang's preemption if the promise can be kept there, so that the gang does not hold two places.
func (t *Table) movePromise(h *Hold, pre *preemption.Preemption) {
	elsewhere := func(node string) bool { return !pre.IsOn(node) }
	if !slices.ContainsFunc(h.On, elsewhere) {
		return
	}
	moved, ok := t.Future(h).Earliest(t.Others(h.Gang).Promised().Avoid(h.Request).Excluding(elsewhere))
	if !ok || moved.At.After(h.At) {
		return
	}
	moved.At = h.At
	h.Booking = moved
	t.version++
	for _, other := range t.Others(h.Gang) {
		other.disturbed = other.disturbed || other.Class.Overlaps(h.Class)
	}
}

// End releases the capacity and the quota of a preemption.
func (t *Table) End(pre *preemption.Preemption) {
	isEnded := func(other *preemption.Preemption) bool { return other == pre }
	t.preemptions = slices.DeleteFunc(t.preemptions, isEnded)
	for _, h := range t.holds {
		h.passedBy = slices.DeleteFunc(h.passedBy, isEnded)
		// The forecast has avoided the preemptor's capacity, which a canceled preemption returns without freeing any slot.
		h.disturbed = h.disturbed ||
			!h.Promised && slices.ContainsFunc(pre.Layout.Shares, func(s planner.Share) bool { return h.suits(s.Node) })
	}
	t.cluster.Queues.Withdraw(pre.For)
	t.cluster.Book.Release(pre.Kept(t.cluster.Book)...)
}

// VictimsUsage returns, for each queue, the quota of the pods that the preemptions wait for.
func (t *Table) VictimsUsage() []queue.Loss { return t.victimsUsage(t.preemptions) }

// HasPromisedQuota reports whether a preemptor's quota is available now. While its own victims remain, the gang must leave the
// quota that is freed for other preemptors. Otherwise their victims would have been evicted in vain.
func (t *Table) HasPromisedQuota(id gang.ID, name string, d queue.Demand) bool {
	queues := t.cluster.Queues
	i := slices.IndexFunc(t.preemptions, func(pre *preemption.Preemption) bool { return pre.For == id })
	if i < 0 || len(t.preemptions) == 1 || len(t.preemptions[i].Departing) == 0 {
		return queues.HasQuota(name, d)
	}
	others := slices.Concat(t.preemptions[:i], t.preemptions[i+1:])
	return queues.HasQuota(name, d) && queues.LeavesPromises(id, name, d, t.victimsUsage(others))
}

func (t *Table) victimsUsage(of preemption.UnderWay) (losses []queue.Loss) {
	usage := map[string]resource.Vector{}
	for _, id := range of.Departing(nil) {
		pod, _ := t.cluster.Book.Pod(id)
		name := t.cluster.Queues.ChargedTo(pod.Gang)
		usage[name] = usage[name].Add(t.cluster.Book.PodQuota(&pod))
	}
	for name, used := range usage {
		losses = append(losses, queue.Loss{Queue: name, Of: used})
	}
	return losses
}

// Pin holds whole nodes for a preempting gang until its members are bound. Capacity is not enough, because a pod that needs none
// of it can still violate a constraint such as anti-affinity.
type Pin struct {
	Gang  gang.ID
	Nodes []string
	// Blockers describes the pods that were evicted because they violated a constraint. Their replacements do not start at all.
	Blockers map[Blocker]bool
}

// Blocker identifies the pods of a namespace by the signature of their shape.
type Blocker struct{ Namespace, Signature string }

// Pins is a list of pins.
type Pins []Pin

// Pin adds a pin.
func (t *Table) Pin(p Pin) {
	slices.Sort(p.Nodes)
	p.Nodes = slices.Compact(p.Nodes)
	t.pins = append(t.pins, p)
	t.cluster.Book.NoteTaken() // A gang that waits for these nodes must check again whether it will fit.
}

// Unpin removes the pins of the matching gangs.
func (t *Table) Unpin(matches func(gang.ID) bool) {
	before := len(t.pins)
	if t.pins = slices.DeleteFunc(t.pins, func(p Pin) bool { return matches(p.Gang) }); len(t.pins) < before {
		t.cluster.Book.NoteFreed()
	}
}

// Pins returns all pins.
func (t *Table) Pins() Pins { return t.pins }

// PinsAgainst returns the pins that a gang must respect. A preempting gang is exempt, because its plan conflicts with no pin.
func (t *Table) PinsAgainst(id gang.ID) Pins {
	if len(t.pins) == 0 || slices.ContainsFunc(t.preemptions, func(pre *preemption.Preemption) bool { return pre.For == id }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(t.pins), func(p Pin) bool { return p.Gang == id })
}

// Nodes returns the pinned nodes.
func (all Pins) Nodes() (nodes []string) {
	for _, p := range all {
		nodes = append(nodes, p.Nodes...)
	}
	return nodes
}

// Excluding extends a node filter for the pods of a namespace. The filter may be nil.
func (all Pins) Excluding(namespace string, excluded func(*gang.Shape, string) bool) func(*gang.Shape, string) bool {
	if len(all) == 0 {
		return excluded
	}
	signatures := map[*gang.Shape]string{}
	return func(s *gang.Shape, node string) bool {
		if signatures[s] == "" {
			signatures[s] = s.Signature()
		}
		return excluded != nil && excluded(s, node) || slices.ContainsFunc(all, func(p Pin) bool {
			_, pinned := slices.BinarySearch(p.Nodes, node)
			return pinned || p.Blockers[Blocker{namespace, signatures[s]}]
		})
	}
}
