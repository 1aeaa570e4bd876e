package queue

import "muster.sh/muster/scheduler/gang"

// MarkInadmissible excludes a gang that cannot start, even if all other gangs end, from passes over the waiting gangs
// (turns). The gang keeps its position, and is considered again after Requeue or Add.
func (t *Tree) MarkInadmissible(id gang.ID) {
	if n := t.waits[id]; n != nil {
		n.list++
		n.admissible.Remove(id)
		n.noteGone(id)
		if !t.promises[promised+id] { // A preemptor keeps its user's turn.
			n.passOnTurn(n.waiting.known[id])
		}
	}
}

// Requeue reverses MarkInadmissible, so that the gang is considered again. It does nothing if the gang is not waiting.
func (t *Tree) Requeue(id gang.ID) {
	if n := t.waits[id]; n != nil {
		t.Add(n.waiting.known[id])
	}
}

// NextGangs returns the first gang of each queue that is not marked inadmissible.
func (t *Tree) NextGangs() []Entry {
	var out []Entry
	for _, n := range t.list {
		if e, ok := n.admissible.After(nil); ok {
			out = append(out, e)
		}
	}
	return out
}
