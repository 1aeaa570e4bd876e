package audit

import (
	"cmp"
	"slices"
	"time"
)

// Kind is the kind of a finding.
type Kind string

// The kinds of findings. All except Delayed and Overdrawn count as faults.
const (
	Stranded      Kind = "stranded gang"
	OverCommitted Kind = "over-commit"
	Stolen        Kind = "stolen room"
	// Delayed means that a gang was bound slowly, but in a correct order.
	Delayed Kind = "delayed gang"
	// Overdrawn means that a node's allocatable resources shrank below the requests of its bound pods.
	Overdrawn Kind = "overdrawn node"
	// MissingPermission means that RBAC denied a request from a Muster component.
	MissingPermission Kind = "missing right"
)

// Finding is one fault.
type Finding struct {
	Kind   Kind
	Object string // the gang, node or pod at fault
	At     time.Time
	Until  time.Time // equals At if the fault has no duration
	Detail string    // one sentence, with numbers
}

// Lasted returns the duration of the fault.
func (f Finding) Lasted() time.Duration { return f.Until.Sub(f.At) }

// Lasted returns the total duration of the findings. For stranded gangs, the total is the time, summed over all gangs,
// for which a gang held capacity but had too few bound pods to run.
func Lasted(findings []Finding) time.Duration {
	var sum time.Duration
	for _, finding := range findings {
		sum += finding.Lasted()
	}
	return sum
}

func sortFindings(findings []Finding) []Finding {
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Object, b.Object),
			cmp.Compare(a.Detail, b.Detail))
	})
	return findings
}
