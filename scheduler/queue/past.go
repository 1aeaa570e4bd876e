package queue

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
)

// Past usage is an exponentially weighted average of a queue's usage. It is integrated at each change of the usage, because
// samples would miss bursts. It only orders the queues that borrow, and gives no right to evict.

// PastUsage is the average usage of a queue and its descendants.
type PastUsage struct {
	Queue   string             `json:"queue"`
	At      time.Time          `json:"at"`
	Average map[string]float64 `json:"average,omitempty"`
	// Used is the usage since At.
	Used resource.Vector `json:"used,omitzero"`
}

// past is the state of a queue that has a half-life.
type past struct {
	PastUsage
	halfLife time.Duration
	// score orders the queue among its siblings, lowest first. It changes only in Advance, so the order is stable within a step.
	score float64
}

// integrate advances the average to a time.
func (p *past) integrate(now time.Time) {
	if !now.After(p.At) {
		return
	}
	kept := math.Exp2(-float64(now.Sub(p.At)) / float64(p.halfLife))
	for name, value := range p.Average {
		const negligible = 1e-3
		if p.Average[name] = value * kept; value*kept < negligible {
			delete(p.Average, name)
		}
	}
	p.Used.WithoutLent().With(resource.Pods, 0).Each(func(name string, used int64) { p.Average[name] += float64(used) * (1 - kept) })
	p.At = now
}

// average returns the average at the last integration.
func (p *past) average() (v resource.Vector) {
	for name, value := range p.Average {
		v = v.With(name, int64(math.Round(value)))
	}
	return v
}

// meter records a change of the actual usage of a queue.
func (t *Tree) meter(n *node, change resource.Vector) {
	for at := n; at != nil && t.scoreInterval > 0; at = at.parent {
		if p := at.past; p != nil {
			p.integrate(t.now)
			p.Used = p.Used.Add(change)
			t.metered++
		}
	}
}

// assignHalfLives gives the descendants of a queue their half-life: the longest that they or their siblings set, or else that
// of their parent. Siblings are compared, so they need the same value.
func (t *Tree) assignHalfLives(n *node, inherited time.Duration) {
	var halfLife time.Duration
	for _, c := range n.children {
		halfLife = max(halfLife, c.UsageHalfLife)
	}
	halfLife = cmp.Or(halfLife, inherited)
	for _, c := range n.children {
		if halfLife == 0 || !c.exists() {
			c.past = nil
		} else {
			if c.past == nil {
				c.past = &past{PastUsage: PastUsage{Queue: c.Name, At: t.now, Average: map[string]float64{}}}
			} else {
				c.past.integrate(t.now)
			}
			c.past.halfLife, c.past.Used = halfLife, resource.Vector{}
			const scoresPerHalfLife, longestInterval = 1000, 10 * time.Second
			t.scoreInterval = min(cmp.Or(t.scoreInterval, longestInterval), max(halfLife/scoresPerHalfLife, time.Second))
		}
		t.assignHalfLives(c, halfLife)
	}
}

// restartMeters applies changed half-lives and parents.
func (t *Tree) restartMeters() {
	t.scoreInterval, t.scoredAt = 0, time.Time{}
	t.assignHalfLives(t.root, t.root.UsageHalfLife)
	for id, a := range t.accounts {
		if !t.promises[id] {
			t.meter(t.nodes[a.queue], a.charge.All)
		}
	}
}

// Advance sets the time, and orders the queues by their past usage if the order is old.
func (t *Tree) Advance(now time.Time) {
	if t.now = now; t.scoreInterval == 0 || now.Sub(t.scoredAt) < t.scoreInterval {
		return
	}
	t.scoredAt = now
	t.version++
	for _, n := range t.list {
		if n.past != nil {
			n.past.integrate(now)
			n.past.score = n.pastScore(t.nominal)
		}
	}
}

// pastScore returns the largest fraction of the cluster that a queue has used beyond its deserved amounts, divided by its weight.
func (n *node) pastScore(total resource.Vector) (score float64) {
	for name, value := range n.past.Average {
		deserved, _ := n.deserved(name)
		if all := total.Get(name); all > 0 && !resource.HasFlavor(name) {
			score = max(score, (value-float64(max(deserved, n.guarantee().Get(name))))/float64(all))
		}
	}
	return score / float64(n.Weight)
}

// comparePast orders two siblings that both borrow by their past usage.
func comparePast(a, b *candidate) int {
	if a.ignoresPast || b.ignoresPast || a.child.past == nil || b.child.past == nil {
		return 0
	}
	return cmp.Compare(a.child.past.score, b.child.past.score)
}

// isWithinCappedShare reports whether a queue stays within its part of each ancestor's capability. Static shares ignore capabilities,
// so all queues under a low capability would otherwise count as entitled.
func (b branch) isWithinCappedShare(more resource.Vector) bool {
	for at := b.parent; at != nil; at = at.parent {
		for _, limit := range at.Capability {
			asked, whole := more.Get(limit.Name), at.entitled.Get(limit.Name)
			isCapped := asked > 0 && limit.Value < whole
			if isCapped && float64(b.taken.Get(limit.Name)+asked) > float64(b.entitled.Get(limit.Name))*float64(limit.Value)/float64(whole) {
				return false
			}
		}
	}
	return true
}

// PastChanges returns a number that grows when the result of Past changes.
func (t *Tree) PastChanges() uint64 { return t.metered }

// Past returns the past usage of the queues that have a half-life, for the next leader.
func (t *Tree) Past() (all []PastUsage) {
	for _, n := range t.list {
		if n.past != nil {
			all = append(all, n.past.PastUsage)
			all[len(all)-1].Average = maps.Clone(n.past.Average)
		}
	}
	return all
}

// RestorePast restores the result of Past, once all gangs are charged. For the time without a record, it counts the usage
// that existed both before and after that time. A queue that was created later starts without a past.
func (t *Tree) RestorePast(all []PastUsage) {
	t.update()
	for _, stored := range all {
		n := t.nodes[stored.Queue]
		if n == nil || n.past == nil || n.Created.After(stored.At) {
			continue
		}
		p, used := n.past, n.past.Used
		p.At, p.Used = stored.At, used.Sub(used.Short(stored.Used))
		clear(p.Average)
		maps.Copy(p.Average, stored.Average)
		p.integrate(t.now)
		p.Used = used
	}
	t.scoredAt = time.Time{}
	t.Advance(t.now)
}

// DescribePast explains that a gang borrows while a sibling queue with less past usage waits. Within its fair share, a
// queue could reclaim from a sibling that has passed it, so only the siblings within theirs can go first.
func (t *Tree) DescribePast(queue string, more resource.Vector) []string {
	leaf := t.nodes[queue]
	for at := leaf; at != nil && at != t.root; at = at.parent {
		goesFirst := func(n *node) bool {
			return n.past != nil && n.past.score < at.past.score && n.hasWaiting() && !n.isOverBudget()
		}
		if at.past != nil && !at.branchOf(leaf).isEntitledTo(at.forShares(more)) && slices.ContainsFunc(at.parent.children, goesFirst) {
			if t.divide(); at.branchOf(leaf).isWithinFair(at.forShares(more)) {
				return []string{"Queue " + at.Name + " is within its fair share, so it goes before queues beyond theirs, whatever their past usage."}
			}
			return []string{"Among the queues that borrow, those with less past usage than queue " + at.Name + " go first."}
		}
	}
	return nil
}

func (n *node) hasWaiting() bool {
	return n.admissible.Len() > 0 || slices.ContainsFunc(n.children, (*node).hasWaiting)
}
