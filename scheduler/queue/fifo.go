package queue

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// Entry is a waiting gang.
type Entry struct {
	Gang gang.ID
	// Queue is the name of the queue that the gang is charged to.
	Queue string
	// Priority takes precedence over age in the queue order.
	Priority int64
	// Turn takes precedence over age if the users of the queue take turns. See Tree.TurnOf.
	Turn    uint64
	Created time.Time
	User    string
	// HasSubmitter is false if User stands for the workloads of a namespace that have no recorded user.
	HasSubmitter bool
}

// FIFO is a list of waiting gangs, ordered by descending priority, then by turn and age. Ties are ordered by name, so the
// order does not depend on the order in which events arrive.
type FIFO struct {
	entries []Entry
	known   map[gang.ID]Entry
}

// NewFIFO returns an empty FIFO.
func NewFIFO() *FIFO { return &FIFO{known: map[gang.ID]Entry{}} }

// Add inserts a gang at its position, or moves it there if it is already in the list.
func (q *FIFO) Add(e Entry) {
	if old, waits := q.known[e.Gang]; waits {
		if old == e {
			return
		}
		q.Remove(e.Gang)
	}
	q.known[e.Gang] = e
	i, _ := slices.BinarySearchFunc(q.entries, e, compare)
	q.entries = slices.Insert(q.entries, i, e)
}

// Remove removes a gang. It does nothing if the gang is not in the list.
func (q *FIFO) Remove(id gang.ID) {
	i := q.Position(id)
	switch i {
	case 0:
		return
	case 1: // the common case, which avoids shifting thousands of later entries
		q.entries[0] = Entry{}
		q.entries = q.entries[1:]
	default:
		q.entries = slices.Delete(q.entries, i-1, i)
	}
	delete(q.known, id)
}

// Position returns the position of a gang, starting at 1, or 0 if the gang is not in the list.
func (q *FIFO) Position(id gang.ID) int {
	e, waits := q.known[id]
	if !waits {
		return 0
	}
	i, _ := slices.BinarySearchFunc(q.entries, e, compare)
	return i + 1
}

// All yields the gangs in order. The list can be changed during the iteration, which continues after the last yielded
// entry.
func (q *FIFO) All() iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for e, ok := q.After(nil); ok && yield(e); {
			e, ok = q.After(&e)
		}
	}
}

// After returns the entry that follows last, which need not be in the list anymore. If last is nil, it returns the
// first entry.
func (q *FIFO) After(last *Entry) (Entry, bool) {
	i := 0
	if last != nil {
		at, still := slices.BinarySearchFunc(q.entries, *last, compare)
		if i = at; still {
			i++
		}
	}
	if i == len(q.entries) {
		return Entry{}, false
	}
	return q.entries[i], true
}

// Equals returns a waiting gang and the following gangs of the same priority, at most limit in total.
func (q *FIFO) Equals(e Entry, limit int) []Entry {
	from, _ := slices.BinarySearchFunc(q.entries, e, compare)
	to := from
	for to < len(q.entries) && to < from+limit && q.entries[to].Priority == e.Priority {
		to++
	}
	return slices.Clone(q.entries[from:to])
}

// Len returns the number of waiting gangs.
func (q *FIFO) Len() int { return len(q.entries) }

func compare(a, b Entry) int {
	return cmp.Or(cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Turn, b.Turn), a.Created.Compare(b.Created), cmp.Compare(a.Gang, b.Gang))
}
