// Package queue implements the tenants' queues. It tracks the limits and usage of each queue, orders the waiting gangs,
// and decides whether a queue has quota for a gang.
package queue

import (
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/resource"
)

// Default is the queue of gangs that name no queue. It always exists.
const Default = "default"

// Root is the ancestor of all other queues. It always exists, and gangs cannot use it directly.
const Root = "root"

// Spec is the declaration of a queue.
type Spec struct {
	Name string `json:"name"`
	// Parent is the name of the parent queue. A queue without a parent is directly below the root.
	Parent string `json:"parent,omitempty"`
	// Created is the queue's creation time. If the specs of sibling queues conflict, the older queue stays valid.
	Created time.Time `json:"created"`
	// Warnings describes the policies that do not work as they are set.
	Warnings []string `json:"warnings,omitempty"`
	// Weight is the queue's relative share of the parent's capacity, after the Deserved amounts of sibling queues are
	// subtracted. Weight is at least 1.
	Weight int64 `json:"weight"`
	// Priority takes precedence over shares: the queue with the highest priority is served first.
	Priority int64 `json:"priority,omitempty"`
	// Guarantee is the capacity that is reserved for the queue and never lent, even if it is unused.
	Guarantee resource.Vector `json:"guarantee,omitzero"`
	// Deserved sets the queue's share of specific resources. For other resources, the share follows from Weight.
	Deserved Limits `json:"deserved,omitempty"`
	// Capability is the maximum that the queue may use. Resources that are not listed have no limit.
	Capability Limits `json:"capability,omitempty"`
	// Backfill lets later gangs of the queue overtake a gang that lacks quota, or that waits for capacity that the
	// later gangs do not use.
	Backfill bool `json:"backfill,omitempty"`
	// NotReclaimable is true if other queues cannot reclaim the capacity that this queue has borrowed.
	NotReclaimable bool `json:"keeps,omitempty"`
	// MaxPriority caps the priority of the queue's gangs. If it is nil, only the caps of ancestors apply.
	MaxPriority *int64 `json:"maxPriority,omitempty"`
	// MaxRuntime is how long the queue's gangs may run if another gang waits for their capacity. If it is zero, only
	// the limits of ancestors apply.
	MaxRuntime time.Duration `json:"maxRuntime,omitempty"`
	// MaxExpected is the maximum that the queue and its descendants may hold for members that have no pod yet.
	// Resources that are not listed have no limit.
	MaxExpected Limits `json:"maxExpected,omitempty"`
	// MaxNonPreemptible is the maximum that non-preemptible gangs of the queue and its descendants may use. If neither
	// the queue nor an ancestor sets it, all gangs are preemptible.
	MaxNonPreemptible Limits `json:"maxNonPreemptible,omitempty"`
	// MaxRunning is the number of gangs that the queue and its descendants may run at once, or zero for any number.
	MaxRunning int64 `json:"maxRunning,omitempty"`
	// MaxPerUser is the maximum that each user may have in the queue and its descendants.
	MaxPerUser Limits `json:"maxPerUser,omitempty"`
	// UserTurns is true if the users of the queue take turns. If it is nil, the parent's value applies.
	UserTurns *bool `json:"userTurns,omitempty"`
	// UsageHalfLife is the half-life of the past usage that orders the queue, its siblings and its descendants when they borrow.
	UsageHalfLife time.Duration `json:"usageHalfLife,omitempty"`
	// Budget is the number of GPU hours in a month after which the queue and its descendants go last, or zero.
	Budget float64 `json:"budget,omitempty"`
	// IdleGPUTimeout and OnlyReportsIdleGPUs make up Tree.IdleGPUs.
	IdleGPUTimeout      *time.Duration `json:"idleGPUTimeout,omitempty"`
	OnlyReportsIdleGPUs *bool          `json:"onlyReportsIdleGPUs,omitempty"`
	// Class is the workload class of the queue's pods, and AllowsLent reports whether they may use lent capacity. If a field is
	// not set, the value of the parent applies.
	Class      string `json:"class,omitempty"`
	AllowsLent *bool  `json:"allowsLent,omitempty"`
	// Notice is the time that the queue's gangs get before they are preempted. If it is nil, the parent's period applies.
	Notice *time.Duration `json:"notice,omitempty"`
	// Closed is true if the queue starts no new gangs.
	Closed bool `json:"closed,omitempty"`
	// Namespaces lists the namespaces that may use the queue. If it is empty, the parent's list applies, and a
	// top-level queue admits all namespaces.
	Namespaces []string `json:"namespaces,omitempty"`
	// Listed is true if the queue declares a list of namespaces, even an empty list.
	Listed bool `json:"listed,omitempty"`
	// Refused describes the invalid part of the declaration, if any.
	Refused string `json:"refused,omitempty"`
}

// Limits holds amounts of some resources, sorted by name. Unlike in a Vector, an amount of zero differs from a missing
// amount.
type Limits []resource.Amount

// LimitsOf builds Limits from a map of resource names to amounts. It uses the same units as resource.Vector.
func LimitsOf(amounts map[string]int64) Limits {
	var l Limits
	for name, value := range amounts {
		l = append(l, resource.Amount{Name: name, Value: value})
	}
	slices.SortFunc(l, func(a, b resource.Amount) int { return strings.Compare(a.Name, b.Name) })
	return l
}

// Get returns the limit of a resource, and whether the resource has a limit.
func (l Limits) Get(name string) (int64, bool) {
	for _, a := range l {
		if a.Name == name {
			return a.Value, true
		}
	}
	return 0, false
}
