package queue

import (
	"fmt"

	"muster.sh/muster/internal/resource"
)

// SetSpent records the GPU hours that the gangs of each queue have used in this month.
func (t *Tree) SetSpent(hours map[string]float64) {
	t.spent = hours
	t.sumSpent(t.root)
}

func (t *Tree) sumSpent(n *node) {
	was := n.isOverBudget()
	n.spent = t.spent[n.Name]
	for _, c := range n.children {
		t.sumSpent(c)
		n.spent += c.spent
	}
	if was != n.isOverBudget() {
		t.version++
	}
}

func (n *node) isOverBudget() bool { return n.Budget > 0 && n.spent >= n.Budget }

// overBudget returns the first queue from leaf up to this queue that has used up its budget, or nil.
func (n *node) overBudget(leaf *node) *node {
	for at := leaf; at != n.parent; at = at.parent {
		if at.isOverBudget() {
			return at
		}
	}
	return nil
}

// compareBudgets orders a queue last if it has used up its budget and exceeds its share. Within its share, it would reclaim anyway.
func compareBudgets(a, b *candidate) int {
	return trueFirst(!a.borrowsOverBudget(), !b.borrowsOverBudget())
}

func (c *candidate) borrowsOverBudget() bool {
	borrows := !c.fair || c.usesAncestorsShare
	return c.overBudget && borrows
}

// withinBudget limits the demand of a queue that has used up its budget to its static share or its usage. The queue then cannot
// reclaim in order to borrow, and its fair share still covers the same running gangs.
func (n *node) withinBudget(demand resource.Vector) resource.Vector {
	if !n.isOverBudget() {
		return demand
	}
	return demand.Sub(demand.Short(n.entitled.Max(n.used.All)))
}

// DescribeBudget explains that a queue or an ancestor has used up its budget.
func (t *Tree) DescribeBudget(queue string) []string {
	if n := t.root.overBudget(t.nodes[queue]); n != nil {
		const text = "Queue %s has used its %g GPU hours for this month, so other queues go first when it borrows."
		return []string{fmt.Sprintf(text, n.Name, n.Budget)}
	}
	return nil
}
