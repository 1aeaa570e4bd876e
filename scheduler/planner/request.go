package planner

import (
	"maps"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// Want is a group of identical pods to place: all have the same role and the same shape (requests and constraints).
type Want struct {
	Role  string
	Shape gang.Shape
	Count int
	// Pods describes the pods that exist already.
	Pods gang.Labeled
	// Obeys lists the rules that limit these pods, and CountsIn lists the rules that count them.
	Obeys, CountsIn []*Rule
}

// Request is a set of members to place together.
type Request struct {
	Wants []Want
	// MinFree is the capacity that must be free across the cluster, including the capacity for the requested pods. It
	// is usually empty.
	MinFree resource.Vector
	// MinFreeInPool is true if free capacity counts toward MinFree only on nodes where at least one of the requested
	// pods may run.
	MinFreeInPool bool
	// Excluded reports whether kube-scheduler has already rejected a pod of the given shape on the given node. Excluded
	// is nil if there were no rejections.
	Excluded func(s *gang.Shape, node string) bool
	// Closed reports whether a window keeps the pods off a node. It is nil if no node is closed. ClosedAt, if set, returns Closed for
	// a later start.
	Closed   func(node string) bool
	ClosedAt func(start time.Time) func(node string) bool
	// Gaps is nil unless the pods may wait for closed nodes to open again.
	Gaps *Gaps
	// Strategy defaults to Pack.
	Strategy Strategy
	// Near is the topology constraint for all pods together. NearByRole holds the topology constraint for the pods of
	// each role.
	Near       Near
	NearByRole map[string]Near
	// Quick is true if the planner should use only its heuristics and skip the exhaustive search. Quick is meant for
	// callers that plan thousands of times.
	Quick bool
	// Unexplained is true if the caller does not need to know why the request does not fit.
	Unexplained bool
}

// Excludes reports whether a node is excluded or closed for a pod.
func (r *Request) Excludes(s *gang.Shape, node string) bool {
	return r.Closed != nil && r.Closed(node) || r.Excluded != nil && r.Excluded(s, node)
}

// Gaps describes the times between the occurrences of windows.
type Gaps struct {
	// Next returns the start of the first gap after a time, or after the present for the zero time. It returns the zero
	// time if there is none.
	Next func(after time.Time) time.Time
	// Closed replaces Request.Closed, and omits the nodes that open again.
	Closed func(node string) bool
}

// Eventually returns the request that decides whether waiting helps.
func (r Request) Eventually() Request {
	if r.Gaps != nil {
		r.Closed, r.Gaps = r.Gaps.Closed, nil
	}
	return r
}

// At returns the request for a later start.
func (r Request) At(start time.Time) Request {
	if r.ClosedAt != nil {
		r.Closed = r.ClosedAt(start)
	}
	return r
}

// MissingFree returns how much more capacity must become free to reach MinFree.
func (r *Request) MissingFree(v cluster.View) resource.Vector {
	return r.MinFree.Short(r.CountedFree(v))
}

// CountedFree returns the free capacity that counts toward MinFree.
func (r *Request) CountedFree(v cluster.View) resource.Vector {
	if !r.MinFreeInPool {
		return v.Total()
	}
	var free resource.Vector
	for i := range v.Rows {
		if row := &v.Rows[i]; slices.ContainsFunc(r.Wants, func(w Want) bool { return row.Takes(&w.Shape) }) {
			free = free.Add(row.Free.Positive())
		}
	}
	return free
}

// Exact reports whether the heuristics are guaranteed to find an assignment for the request if one exists.
func (r *Request) Exact() bool {
	for _, near := range r.NearByRole {
		if near.Required && len(r.Wants) > 1 {
			return false
		}
	}
	return len(r.Wants) < 2 || (len(r.Wants) == 2 && !r.HasRules() && min(r.Wants[0].Count, r.Wants[1].Count) == 1)
}

// Unvetoed returns a copy of the request without the exclusions that result from failed scheduling cycles.
func (r Request) Unvetoed() Request {
	r = r.WithoutRules()
	r.Excluded, r.Near.Excluded = nil, nil
	if len(r.NearByRole) > 0 {
		r.NearByRole = maps.Clone(r.NearByRole)
		for role, near := range r.NearByRole {
			near.Excluded = nil
			r.NearByRole[role] = near
		}
	}
	return r
}

// Detached returns a copy of the request that another goroutine can use. It keeps only the requests, the constraints of the shapes
// and the topology, and uses the quickest planning.
func (r Request) Detached() Request {
	r = r.Unvetoed()
	return Request{
		Wants: r.Wants, MinFree: r.MinFree, MinFreeInPool: r.MinFreeInPool, Near: r.Near, NearByRole: r.NearByRole,
		Quick: true, Unexplained: true,
	}
}

// Anywhere reports whether the choice of nodes is restricted only by the pods' own requests and constraints (their
// shapes), and by Closed.
func (r *Request) Anywhere() bool {
	return r.Excluded == nil && len(r.Near.Levels)+len(r.NearByRole) == 0 && !r.HasRules()
}

// dropPreferences removes the optional topology constraints of the roles, because optional constraints must not prevent
// a gang from starting. It reports whether it removed any constraint.
func (r *Request) dropPreferences() bool {
	required, dropped := map[string]Near{}, false
	for role, near := range r.NearByRole {
		if near.Required {
			required[role] = near
		} else {
			dropped = true
		}
	}
	r.NearByRole = required
	return dropped
}

// Share is the number of pods of one Want that a plan places on one node.
type Share struct {
	Want  int
	Node  string
	Count int
}

// Layout is a plan together with the wants that its shares refer to.
type Layout struct {
	Wants  []Want
	Shares []Share
}

// Excluding returns a request that also excludes some nodes for all pods.
func (r Request) Excluding(isExcluded func(node string) bool) Request {
	vetoed := r.Excluded
	r.Excluded = func(s *gang.Shape, node string) bool { return isExcluded(node) || vetoed != nil && vetoed(s, node) }
	return r
}
