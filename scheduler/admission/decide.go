package admission

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
)

// Job is a claim that might start now.
type Job struct {
	Claim
	// End is the expected end if the job starts now.
	End         booking.Ending
	RunsForever bool
	// Evictable is true if the job can be evicted when it outlasts a predicted runtime.
	Evictable bool
	// KeepsRuntime is true if the job can be held to the runtime that it declares now.
	KeepsRuntime bool
	// Preempts is true if pods are evicted for the job on the nodes in Planned. Holds on those nodes yield to the job, unless
	// they are promised. Kept lists the capacity that is already free.
	Preempts bool
	Planned  []string
	Kept     []ledger.SlotID
	// AwaitsVictims is true while those pods still run. The job has no right to held quota until then.
	AwaitsVictims bool
	// Search, if set, describes the pods that the job may evict. VictimsEnd is the time by which they would have ended, for
	// which End must allow.
	Search     *preemption.Query
	VictimsEnd time.Time
	// Noticed lists the nodes of other queues' pods that a previous leader has given notice, and that no preemption has taken over.
	Noticed []string
	// Grows is true if the job consists of optional members of a running gang.
	Grows bool
	// Admitted is true if the job replaces members whose quota the queue has already granted.
	Admitted bool
	// Failed lists the nodes on which the job's pods have failed. They are used only if no other nodes fit.
	Failed []string
	// Avoided, if set, selects more such nodes.
	Avoided func(node string) bool
}

// Obstacle is the reason why a job cannot start now.
type Obstacle int

// The obstacles. Only freed capacity removes Capacity. The others also depend on the job's runtime, the holds and the queues.
const (
	None Obstacle = iota
	Capacity
	// Quota means that the job would exceed a limit of its queue or of an ancestor.
	Quota
	// HeldNodes and HeldQuota mean that the job would delay a hold.
	HeldNodes
	HeldQuota
	// HeldShare means that an earlier gang of the queue needs the fair share that the job would use.
	HeldShare
)

// Decision is a placement, with the victims that it needs, or an obstacle.
type Decision struct {
	preemption.Found
	Obstacle Obstacle
	// Verdict explains a lack of capacity.
	Verdict gang.Verdict
	// Passes is the gang that the job delays if it runs longer than expected, or "".
	Passes gang.ID
}

func placedOn(shares []planner.Share) Decision {
	return Decision{Found: preemption.Found{Shares: shares}}
}

// Plan places a request of the job on the free capacity, and ignores the holds.
func (j *Job) Plan(book *ledger.Book, r planner.Request) (shares []planner.Share, v gang.Verdict) {
	book.ReadWithout(j.Kept, func(view cluster.View) {
		if len(j.Failed) > 0 {
			if shares, v = planner.Plan(view, r.Excluding(func(node string) bool { return slices.Contains(j.Failed, node) })); v.Code == "" {
				return
			}
		}
		shares, v = planner.Plan(view, r)
		if j.Avoided != nil && slices.ContainsFunc(shares, func(s planner.Share) bool { return j.Avoided(s.Node) }) {
			r.Unexplained = true
			if others, lacks := planner.Plan(view, r.Excluding(j.Avoided)); lacks.Code == "" {
				shares = others
			}
		}
	})
	return shares, v
}

// EndsBefore reports whether a job ends before a hold begins, without relying on an eviction. The runtimes of unrelated gangs
// do not justify starting a job that the hold's gang could preempt.
func (t *Table) EndsBefore(j *Job, h *Hold) bool {
	if !j.End.Known && j.End.Runs == 0 && j.Queue == h.Queue && j.Priority < h.Priority && t.cluster.Queues.Policy().Reclaims {
		return false
	}
	return h.EndsBefore(j.End, j.RunsForever, false, t.cluster.Launched) || j.End.Known && t.LacksNodesAt(h, j.End.At)
}

// hasQuota reports whether a job is within the limits of its queue and the queue's ancestors.
func (t *Table) hasQuota(j *Job) bool {
	switch {
	case j.Admitted:
		return true
	case j.Preempts:
		return t.HasPromisedQuota(j.Gang, j.Queue, j.Demand)
	}
	return t.cluster.Queues.CheckLimits(j.Queue, j.Demand) == nil
}

// Decide returns the placement with which a job can start now, or the obstacle. For a job with a Search, it returns the
// victims and the placement after their end. It changes no hold.
func (t *Table) Decide(j *Job) Decision {
	if j.Search != nil {
		return t.victims(j, j.Search)
	}
	if !t.hasQuota(j) {
		return Decision{Obstacle: Quota}
	}
	shares, v := j.Plan(t.cluster.Book, j.Request)
	switch {
	case v.Code != "":
		return Decision{Obstacle: Capacity, Verdict: v}
	case len(t.holds) == 0:
		return placedOn(shares)
	}
	if owners := t.ShareOwners(j); len(owners) > 0 {
		if j, shares = t.apartFrom(owners, j); shares == nil {
			return Decision{Obstacle: HeldShare}
		}
	}
	outlasted := t.holds.withNodes().Where(func(h *Hold) bool {
		return h.Found && h.Gang != j.Gang && !t.DefersTo(h, j) && (j.mayRisk(h) || !t.EndsBefore(j, h))
	})
	binding := t.Against(&j.Rank).withNodes().Where(func(h *Hold) bool {
		return slices.Contains(outlasted, h) && (h.Promised || !slices.ContainsFunc(j.Planned, h.Covers)) && !t.skipsFutileDrain(j, h)
	})
	d := t.placeBeside(j, shares, binding, outlasted)
	for _, h := range binding {
		if d.Obstacle != None && j.mayRisk(h) && h.EndsBefore(j.End, j.RunsForever, true, t.cluster.Launched) {
			d = t.placeBeside(j, shares, binding.Where(func(other *Hold) bool { return other != h }), nil)
			d.Passes = h.Gang
		}
	}
	if d.Obstacle == None && j.KeepsRuntime {
		d.Passes = t.awaitsEnd(j, d.Shares)
	}
	return d
}

// awaitsEnd returns the first gang whose promised start needs the nodes of a job, or "".
func (t *Table) awaitsEnd(j *Job, shares []planner.Share) gang.ID {
	for _, h := range t.Against(&j.Rank) {
		if h.Promised && !t.KeepsNodes(h, planner.Layout{Wants: j.Request.Wants, Shares: shares}) {
			return h.Gang
		}
	}
	return ""
}

// mayRisk reports whether the job may rely on a predicted runtime to pass a hold, at the risk of an eviction.
func (j *Job) mayRisk(h *Hold) bool { return j.Evictable && !h.Repairs && !h.Class.IsQuota() }

// placeBeside returns a placement that leaves the binding holds their quota and capacity. If possible, it uses no nodes of the
// avoided holds, which include the binding ones, or else only their spare capacity. shares is the placement that ignores all holds.
func (t *Table) placeBeside(j *Job, shares []planner.Share, binding, avoided Holds) Decision {
	needsQuota := func(h *Hold) bool { return !t.KeepsQuota(h, &j.Claim) && !t.lendsQuotaTo(h, j) }
	if (!j.Preempts || j.AwaitsVictims) && slices.ContainsFunc(binding, needsQuota) {
		return Decision{Obstacle: HeldQuota}
	}
	r := j.Request
	if r.Unexplained = true; !j.Preempts && t.lacksMinFree(&r, binding) {
		return Decision{Obstacle: HeldNodes}
	}
	var lacksSpare Holds
	if slices.ContainsFunc(shares, func(s planner.Share) bool { return avoided.Covers(s.Node) }) {
		if others, v := j.Plan(t.cluster.Book, avoided.Avoid(r)); v.Code == "" {
			shares = others
		} else if others = t.planOnSpare(j, r, avoided); others != nil {
			return placedOn(others)
		} else {
			lacksSpare = avoided
		}
	}
	for narrowed := r; ; {
		delayed := binding.Where(func(h *Hold) bool { return !t.KeepsNodes(h, planner.Layout{Wants: r.Wants, Shares: shares}) })
		if len(delayed) == 0 {
			return placedOn(shares)
		}
		var v gang.Verdict
		narrowed = delayed.Avoid(narrowed)
		if shares, v = j.Plan(t.cluster.Book, narrowed); v.Code == "" {
			continue
		}
		if !slices.Equal(binding, lacksSpare) {
			shares = t.planOnSpare(j, r, binding)
		}
		if shares == nil {
			return Decision{Obstacle: HeldNodes}
		}
	}
}

// lacksMinFree reports whether a request's MinFree needs capacity on the nodes of the holds.
func (t *Table) lacksMinFree(r *planner.Request, held Holds) bool {
	if r.MinFree.IsZero() {
		return false
	}
	rows := slices.DeleteFunc(slices.Clone(t.cluster.Book.View().Rows), func(row cluster.Row) bool { return held.Covers(row.Node.Name) })
	return !r.MissingFree(cluster.View{Rows: rows}).IsZero()
}

// KeepsNodes reports whether the gang of a hold fits at its start, even if other pods still run then.
func (t *Table) KeepsNodes(h *Hold, l planner.Layout) bool {
	if h.isRepelledBy(l) {
		return false
	}
	return !slices.ContainsFunc(l.Shares, func(s planner.Share) bool { return h.Covers(s.Node) }) ||
		t.Future(h).Keeps(&h.Booking, h.Request, slotsOf(l))
}
