package gang

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Victims counts the pods of one owner that are evicted so that a gang can start. Owner is empty if the pods belong to
// another tenant.
type Victims struct {
	Owner string
	Pods  int
}

// SayVictims describes the evicted pods by owner, such as "4 pods of first, 2 pods in other namespaces".
func SayVictims(all []Victims) string {
	var parts []string
	others := 0
	for _, v := range all {
		if v.Owner == "" {
			others += v.Pods
			continue
		}
		parts = append(parts, fmt.Sprintf("%s of %s", Count(v.Pods, ""), v.Owner))
	}
	if others > 0 {
		parts = append(parts, Count(others, "")+" in other namespaces")
	}
	return strings.Join(parts, ", ")
}

// lentTo returns the summary for a gang whose share another queue uses. That queue may exceed only its share of a pool,
// so the text does not call it a borrower.
func lentTo(queue string) string {
	return "waiting for its share, which queue " + queue + " is using"
}

// NotReclaimable explains that borrowed capacity cannot be reclaimed from a queue.
func NotReclaimable(queue string) Words {
	return Words{
		Summary: lentTo(queue), Evidence: []string{"That queue has reclaimable: false."},
		Fix: "The job can start once jobs of queue " + queue + " have ended. " +
			"To start sooner, ask an administrator to set reclaimable: true on that queue.",
	}
}

// KeptByBudget explains that a disruption budget protects pods that use borrowed capacity, and how many evictions the
// budget allows. The budget name is empty if the budget belongs to another tenant. If the argument until is not zero,
// the scheduler respects the budget only up to that time.
func KeptByBudget(queue, budget string, allowed int, until time.Time) Words {
	w := Words{
		Summary: lentTo(queue), Evidence: []string{"A disruption budget keeps its pods."},
		Fix: "The job can start once pods of queue " + queue + " have ended. " +
			"To start sooner, ask their owner to relax the budget.",
	}
	if budget != "" {
		w.Evidence = []string{fmt.Sprintf("Disruption budget %s allows evicting %s now.", budget, Count(allowed, ""))}
	}
	if !until.IsZero() {
		w.Evidence = append(w.Evidence, fmt.Sprintf("That counts until %s.", Clock(until)))
	}
	return w
}

// PreemptionWouldNotHelp explains that a filter would reject a pod even after evictions.
func PreemptionWouldNotHelp(v Veto) Words {
	w := Verdict{Veto: v}.vetoed()
	w.Evidence = append(w.Evidence[:min(len(w.Evidence), 1)], "No pods are preempted, because that would not help.")
	return w
}

// Unplaceable returns the verdict for a gang that kube-scheduler's filters would reject even if all other gangs ended.
// placed is the number of the gang's pods that the filters accept.
func Unplaceable(v Veto, placed int) Verdict {
	v.Node = "" // all nodes reject the pod
	w := Verdict{Veto: v}.vetoed()
	if placed > 0 {
		w.Evidence = append(w.Evidence, "Only "+Plural(placed, "pod", "pods")+" could be placed, even if all other jobs ended.")
	}
	w.Evidence = append(w.Evidence, "No pods are preempted, because that would not help. Other jobs can start first.")
	return Verdict{Unplaceable: true, Veto: v, Words: w}
}

// WaitingForVictims explains which evicted pods (the victims) must terminate before a gang can start. moved is true if
// other nodes have capacity for the victims. If victims is empty, the gang is waiting for pods that were already
// terminating.
func WaitingForVictims(victims []Victims, moved bool) Words {
	switch {
	case len(victims) == 0:
		return Words{Summary: "waiting for pods that are already ending or have a notice"}
	case moved:
		return Words{Summary: "waiting for pods to move to other nodes", Evidence: []string{SayVictims(victims) + "."}}
	}
	return Words{Summary: "waiting for preempted pods to end", Evidence: []string{SayVictims(victims) + "."}}
}

// Backfilled explains that a gang started ahead of an earlier gang, because the scheduler expected it to finish soon.
// The text also states when the started gang becomes preemptible. The argument before is the name of the earlier gang,
// or empty if that gang belongs to another tenant. The argument until is the expected end time, and runs is the number
// of past runs behind that estimate.
func Backfilled(before string, started, until, preemptible time.Time, runs int) []string {
	expected := "At its start, it was expected to end by " + clockAfter(started, until)
	if runs > 0 {
		expected += ", from " + Plural(runs, "earlier run", "earlier runs")
	}
	before = cmp.Or(before, "another tenant's job")
	return []string{
		expected + ".",
		fmt.Sprintf("Backfilled before %s, and preemptible for it from %s on.", before, clockAfter(started, preemptible)),
	}
}

// clockAfter formats t like Clock, and adds the date if t is on a different day than the argument before.
func clockAfter(before, t time.Time) string {
	if before.UTC().Format(time.DateOnly) == t.UTC().Format(time.DateOnly) {
		return Clock(t)
	}
	return t.UTC().Format("2 Jan 15:04 UTC")
}
