package queue

import "slices"

// Ahead returns the number of waiting gangs that would go before e in its queue, apart from inadmissible gangs.
func (t *Tree) Ahead(e Entry) int {
	n := t.nodes[e.Queue]
	if n == nil {
		return 0
	}
	i, _ := slices.BinarySearchFunc(n.admissible.entries, e, compare)
	return i
}

// Before reports whether e goes before another entry of the same queue.
func (e Entry) Before(other Entry) bool { return compare(e, other) < 0 }

// Predict returns the result that RequestQuota would give to a gang that arrived now, after all gangs of this pass.
// Unlike RequestQuota, Predict withholds no quota from later gangs.
func (t *Turn) Predict(queue string, more Demand) *Refusal {
	t.tree.update()
	n := t.tree.nodes[queue]
	if n == nil {
		return nil
	}
	r := t.tree.refusal(n, more)
	if r != nil && (r.Never || r.AwaitsWindow) {
		return r
	}
	if behind := t.behind(n, more); behind != nil {
		return behind
	}
	return r
}
