package queue

import (
	"fmt"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// Words returns the user-facing explanation of the refusal.
func (r *Refusal) Words() gang.Words {
	asked := resource.Describe(r.Resource, r.Asked)
	switch {
	case r.OfCap():
		return r.capWords()
	case r.LentDenied:
		return gang.Words{
			Summary: fmt.Sprintf("can't start: queue %s does not allow lent capacity", r.Queue),
			Fix: "Submit the job again without muster.sh/lent-capacity, or ask an administrator to annotate the queue with " +
				"muster.sh/allow-lent-capacity=true.",
		}
	case r.Never:
		return r.never(asked)
	case r.Behind:
		where := "queue " + r.Queue
		if r.Queue == Root {
			where = "the cluster"
		}
		return gang.Words{
			Summary: fmt.Sprintf("waiting for quota: an earlier job needs %s in %s%s", resource.Nouns(r.Resource), where, r.part()),
			Fix:     "Wait until the earlier job has started, or reduce its request.",
		}
	}
	w := gang.Words{
		Summary:  fmt.Sprintf("waiting for quota: %s in queue %s%s", asked, r.Queue, r.part()),
		Evidence: []string{r.used()},
		Fix:      r.fix(),
	}
	if r.OfCluster() {
		w.Summary = fmt.Sprintf("waiting for capacity: %s in the cluster", asked)
	}
	return w
}

// String returns the whole explanation as one string.
func (r *Refusal) String() string { return r.Words().String() }

// WhyPreemptible explains why a running gang that asks to be non-preemptible is still preemptible.
func (r *Refusal) WhyPreemptible() string {
	return fmt.Sprintf("queue %s lets at most %s be non-preemptible, and it needs %s",
		r.Queue, resource.Describe(r.Resource, max(r.Limit-r.Used, 0)), resource.Number(r.Resource, r.Asked))
}

// never explains that a gang requests more than its queue can ever get.
func (r *Refusal) never(asked string) gang.Words {
	most := resource.Number(r.Resource, max(r.Limit-r.Used, 0))
	if r.OfCluster() {
		return gang.Words{
			Summary: fmt.Sprintf("can't start: it needs %s, and the guarantees of other queues leave only %s", asked, most),
			Fix:     "Request less, or ask an administrator to add nodes or lower the guarantees.",
		}
	}
	w := gang.Words{
		Summary: fmt.Sprintf("can't start: it needs %s%s, and queue %s may have at most %s", asked, r.part(), r.Queue, most),
		Fix:     fmt.Sprintf("Request less, or ask an administrator to raise %s.", r.field()),
	}
	if r.Used > 0 {
		w.Evidence = []string{fmt.Sprintf("The rest of the queue's %s is guaranteed to other queues.", resource.Number(r.Resource, r.Limit))}
		w.Fix = fmt.Sprintf("Request less, or ask an administrator to lower these guarantees or to raise %s of queue %s.", r.field(), r.Queue)
	}
	return w
}

// part returns the message suffix that names the part of the quota that is lacking.
func (r *Refusal) part() string {
	switch r.Part {
	case Expected:
		return ", for pods not created yet"
	case NonPreemptible:
		return ", non-preemptible"
	}
	return ""
}

// used returns a sentence that states how much of the limit is in use.
func (r *Refusal) used() string {
	if r.closed > 0 {
		return fmt.Sprintf("Of the %s in the cluster, jobs use %s, windows reserve %s for other queues, and guarantees keep %s free.",
			resource.Describe(r.Resource, r.Limit+r.closed), resource.Number(r.Resource, r.inUse), resource.Number(r.Resource, r.closed),
			resource.Number(r.Resource, max(min(r.Used, r.Limit)-r.inUse, 0)))
	}
	are, used := "are", r.Used
	if r.OfCluster() || r.doubled {
		used = min(used, r.Limit)
	}
	if resource.IsSingular(r.Resource, used) || used == 0 {
		are = "is"
	}
	text := fmt.Sprintf("%s of the queue's %s %s in use", resource.Number(r.Resource, used), resource.Number(r.Resource, r.Limit), are)
	if r.OfCluster() {
		text = fmt.Sprintf("%s of the %s in the cluster %s in use",
			resource.Number(r.Resource, used), resource.Describe(r.Resource, r.Limit), are)
	}
	if r.Reserved {
		text += " or guaranteed to others"
	}
	return text + "."
}

// fix returns advice on how much must be released, and on other ways to start sooner.
func (r *Refusal) fix() string {
	text := "At least " + resource.Describe(r.Resource, r.Asked+r.Used-r.Limit) + " must be released"
	if r.OfCluster() {
		return text + " or reclaimed. If that takes too long, add nodes."
	}
	if r.Reserved {
		return text + fmt.Sprintf(". To start sooner, ask for less, or lower the unused guarantees of the queues below %s.", r.Queue)
	}
	return text + fmt.Sprintf(". To start sooner, ask for less, or raise %s.", r.field())
}

// field returns the name of the Queue's field or annotation that sets the limit.
func (r *Refusal) field() string {
	switch {
	case r.Entitled:
		return "deserved"
	case r.Part == Running:
		return "muster.sh/max-running"
	case r.Part == OfUser:
		return "muster.sh/max-per-user"
	case r.Part == Expected:
		return "muster.sh/max-expected"
	case r.Part == NonPreemptible:
		return "muster.sh/max-non-preemptible"
	}
	return "capability"
}

// DescribeBorrowing explains that a request exceeds a static share, while a sibling queue is in use that can go first.
func (t *Tree) DescribeBorrowing(queue string, more resource.Vector) (sentences []string) {
	t.update()
	for at := t.nodes[queue]; at != nil && at != t.root; at = at.parent {
		if !slices.ContainsFunc(at.parent.children, func(n *node) bool { return n != at && !n.used.All.IsZero() }) {
			continue
		}
		at.forShares(more).Short(at.entitled.Sub(at.branchOf(t.nodes[queue]).taken)).Each(func(name string, _ int64) {
			limit, limited := at.Capability.Get(name)
			if share := at.entitled.Get(name); sentences == nil && (!limited || limit > share) {
				sentences = []string{fmt.Sprintf(
					"Queue %s would exceed its static share of %s if this job started now, so other queues can go first within their fair shares.",
					at.Name, resource.Describe(name, share))}
			}
		})
	}
	return sentences
}

// DescribeExcess explains that other queues can reclaim a gang's charge, if the gang's queue exceeds its share of any of it.
func (t *Tree) DescribeExcess(queue string, charge resource.Vector) (sentences []string) {
	t.update()
	n := t.nodes[queue]
	if n == nil || !n.hasReclaimers() {
		return nil
	}
	n.forShares(charge).Each(func(name string, _ int64) {
		used, share := n.used.All.Get(name), "has a static share of "+resource.Describe(name, n.entitled.Get(name))
		kept := t.keptShare(n, name)
		if used <= kept || sentences != nil && !resource.IsGPU(name) {
			return
		}
		if used <= n.entitled.Get(name) {
			share = "keeps only " + resource.Number(name, kept) + " of its static share, because the shares exceed the usable nodes"
		}
		sentences = []string{fmt.Sprintf(
			"Queue %s uses %s and %s, so this job can be evicted if other queues need theirs.", queue, resource.Describe(name, used), share)}
	})
	return sentences
}

// keptShare estimates how much of its static share a queue keeps if all queues demand theirs. Named amounts are served first.
func (t *Tree) keptShare(n *node, name string) int64 {
	if n == t.root {
		return max(t.total.Get(name), 0)
	}
	available, own, all := t.keptShare(n.parent, name), n.entitled.Get(name), int64(0)
	for _, sibling := range n.parent.children {
		if n.namedAmount(name) == 0 || sibling.namedAmount(name) > 0 {
			all += sibling.entitled.Get(name)
		}
	}
	if all <= available || n.parent.isUndivided(name) {
		return min(own, available)
	}
	return max(part(available, own, all), n.guarantee().Get(name))
}

// hasReclaimers reports whether another queue may reclaim from a queue. A non-reclaimable ancestor stops only the queues outside it.
func (n *node) hasReclaimers() bool {
	return n.parent != nil && !n.NotReclaimable && (len(n.parent.children) > 1 || n.parent.hasReclaimers())
}
