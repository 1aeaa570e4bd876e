package ledger

import "muster.sh/muster/scheduler/ordered"

// Txn is a set of changes that is applied atomically. The book is unchanged until Commit.
type Txn struct{ change }

// Begin starts a transaction.
func (b *Book) Begin() *Txn { return &Txn{newChange(b)} }

// Commit applies the changes and returns the new slots. If a new slot would overcommit a node, it changes nothing and
// returns an OverdrawnError.
func (t *Txn) Commit() ([]*Slot, error) {
	for _, s := range t.hold {
		if t.book.claims[s.Claimant] != nil && !t.drop[t.book.claims[s.Claimant].ID] {
			panic("ledger: a pod would claim two slots")
		}
	}
	for node, indices := range t.on {
		if err := t.check(node, indices); err != nil {
			return nil, err
		}
	}
	t.book.Release(ordered.Keys(t.drop)...)
	out := make([]*Slot, len(t.hold))
	for i, s := range t.hold {
		out[i] = t.book.insert(s)
	}
	return out, nil
}

func (t *Txn) check(node string, indices []int) error {
	row, ok := t.Row(node)
	gpusFit := row.GPUs.Fits()
	for _, i := range indices {
		s := &t.hold[i]
		// The slot's request is already subtracted from row.Free, so the slot fits if none of the requested resources
		// is negative in row.Free.
		if !ok || t.book.Counts(s) && (!s.Shape.Request.Fits(row.Free.Add(s.Shape.Request)) || !gpusFit && s.NeedsGPUs()) {
			return &OverdrawnError{Node: node, Slot: *s}
		}
	}
	return nil
}
