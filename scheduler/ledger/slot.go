// Package ledger reserves capacity for the pods of gangs. Each reservation is a slot on a specific node of the node
// table. A gang's placement is applied as one atomic transaction. What-if queries use the same mechanism, but are never
// committed.
package ledger

import (
	"fmt"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// SlotID identifies a slot. IDs are never reused.
type SlotID uint64

// Slot is capacity on a node that is reserved for one pod of a gang. The slot reduces the node's free capacity before
// that pod is bound, and again after the pod ends. While the pod is recorded on the node, the pod's own request counts
// instead. The order in which the scheduler observes these events does not matter.
type Slot struct {
	ID       SlotID
	Gang     gang.ID
	Role     string
	Node     string
	Shape    gang.Shape
	Claimant gang.PodID
	// KeptFor is the gang that will get this capacity after other pods have been evicted. A slot with KeptFor set has
	// no Gang yet, and does not count against the quota of any queue.
	KeptFor gang.ID
	// Placeholder is true if the slot reserves capacity for future pods whose requests and constraints are unknown. A
	// placeholder slot is included in the gang's charge. Such a slot has no role, is never claimed by a pod, and is not
	// in the gang's Holding.
	Placeholder bool
	// Flavored is the quota in a flavor that a placeholder uses in addition to its request, on whatever node it is.
	Flavored resource.Vector
	// Elastic is true if the slot is for an optional pod, beyond the gang's minimum number of pods. The slot is
	// released when that pod ends.
	Elastic bool
}

// NeedsGPUs reports whether the slot is for one pod that needs GPUs or shares of them.
func (s *Slot) NeedsGPUs() bool {
	return s.KeptFor == "" && !s.Shape.GPUDemand().IsZero()
}

// OverdrawnError indicates that a transaction requested more capacity than a node has free.
type OverdrawnError struct {
	Node string
	Slot Slot
}

func (e *OverdrawnError) Error() string {
	return fmt.Sprintf("node %s has no capacity left for a %s of %s", e.Node, e.Slot.Role, e.Slot.Gang)
}
