package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/resource"
)

// branch is a queue with its depth in the queue tree.
type branch struct {
	explainv1.Queue
	depth int
	// waiting is the number of waiting gangs, and pending is the sum of their requests. Both include the queue's
	// descendants.
	waiting int
	pending map[string]float64
}

// tree returns the queues in depth-first order, each parent before its children.
func tree(list []explainv1.Queue) []branch {
	below := map[string][]explainv1.Queue{}
	for _, q := range list {
		below[q.Parent] = append(below[q.Parent], q)
	}
	var out []branch
	var add func(parent string, depth int) (from int)
	add = func(parent string, depth int) int {
		from := len(out)
		for _, q := range below[parent] {
			b := branch{Queue: q, depth: depth, waiting: q.Waiting, pending: map[string]float64{}}
			for name := range q.Pending {
				b.pending[name] = amountOf(q.Pending, name) - amountOf(q.Blocked, name)
			}
			at := len(out)
			out = append(out, b)
			for _, child := range out[add(q.Name, depth+1):] {
				if child.depth != depth+1 {
					continue // The parent's totals already include this queue.
				}
				out[at].waiting += child.waiting
				for name, amount := range child.pending {
					out[at].pending[name] += amount
				}
			}
		}
		return from
	}
	add("", 0)
	return out
}

func (b *branch) label() string { return strings.Repeat("  ", b.depth) + b.Name }

func queuesTable(queues []branch, u unit) *output.Table {
	l := &output.Table{Numbers: 3, Headings: []string{u.heading, "GUARANTEED", "DESERVED", "AT MOST", "STATE"}}
	notOpen := 0
	for i := range queues {
		b := &queues[i]
		state, color := b.State, output.ToneNormal
		if state != explainv1.QueueOpen {
			notOpen++
		}
		if b.Problem != "" {
			state, color = state+": "+b.Problem, output.ToneAction
		}
		l.Rows = append(l.Rows, output.Row{
			Cells: []string{b.label(), u.format(b.Guaranteed), u.format(b.Deserved), u.limit(b.Capability), state}, Tone: color,
		})
	}
	l.Summary = "All queues are open."
	if notOpen > 0 {
		verb := "are"
		if notOpen == 1 {
			verb = "is"
		}
		l.Summary = fmt.Sprintf("%d of %s %s not open.", notOpen, output.Count(len(queues), "queue"), verb)
	}
	return l
}

func topTable(queues []branch, u unit) *output.Table {
	l := &output.Table{Numbers: 6, Headings: []string{u.heading, "USED", "DESERVED", "BORROWED", "PENDING", "WAITING", "FAIR SHARE"}}
	waiting, pending := 0, 0.0
	for i := range queues {
		b := &queues[i]
		if b.depth == 0 {
			waiting, pending = waiting+b.waiting, pending+b.pending[u.name]
		}
		l.Rows = append(l.Rows, output.Row{Cells: []string{
			b.label(), u.format(b.Used), u.format(b.Deserved), u.format(b.Borrowed), u.number(b.pending[u.name]), strconv.Itoa(b.waiting),
			u.format(b.FairShare),
		}})
	}
	if _, inFlavor := flavorUnit(u.name); inFlavor { // The scheduler does not count waiting jobs by flavor.
		at := slices.Index(l.Headings, "WAITING")
		l.Headings, l.Numbers = slices.Delete(l.Headings, at, at+1), l.Numbers-1
		for i := range l.Rows {
			l.Rows[i].Cells = slices.Delete(l.Rows[i].Cells, at, at+1)
		}
	}
	l.Summary = "No job is waiting."
	if waiting > 0 {
		l.Summary = output.CountWithVerb(waiting, "job") + " waiting."
	}
	if pending > 0 {
		l.Summary += fmt.Sprintf(" They request %s %s.", u.number(pending), u.heading)
	}
	if slices.ContainsFunc(queues, func(b branch) bool { return b.borrowsFlavorOf(u) }) {
		l.Summary += " Borrowing is counted for each flavor."
	}
	return l
}

// borrowsFlavorOf reports whether a queue borrows one flavor of a resource, which it can do while its total is within DESERVED.
func (b *branch) borrowsFlavorOf(u unit) bool {
	for name := range b.Borrowed {
		if plain, flavor := resource.CutFlavor(name); plain == u.name && flavor != "" && amountOf(b.Borrowed, name) > 0 {
			return true
		}
	}
	return false
}
