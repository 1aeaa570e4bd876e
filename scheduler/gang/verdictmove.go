package gang

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Victims are pods of one owner that are evicted for a gang. An owner of another tenant has no
// name.
type Victims struct {
	Owner string
	Pods  int
}

// SayVictims says whose pods are evicted: "4 pods of first, 2 of other tenants".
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
		parts = append(parts, Count(others, "")+" of other tenants")
	}
	return strings.Join(parts, ", ")
}

// lentTo says that a queue has what another one is entitled to.
func lentTo(queue string) string {
	return "waiting for its share, which queue " + queue + " has borrowed"
}

// NotReclaimable says that a queue gives nothing back that it has borrowed.
func NotReclaimable(queue string) Words {
	return Words{
		Summary: lentTo(queue), Evidence: []string{"That queue has reclaimable: false."},
		Cure: "Can start once jobs of queue " + queue + " have ended. Sooner: have an administrator set reclaimable: true there.",
	}
}

// KeptByBudget says that a disruption budget keeps pods that have borrowed: it lets so many go.
// One of another tenant has no name. It may do so until a time, if there is one.
func KeptByBudget(queue, budget string, allowed int, until time.Time) Words {
	w := Words{
		Summary: lentTo(queue), Evidence: []string{"A disruption budget keeps its pods."},
		Cure: "Can start once pods of queue " + queue + " have ended. Sooner: have their owner relax the budget.",
	}
	if budget != "" {
		w.Evidence = []string{fmt.Sprintf("Disruption budget %s lets %s go now.", budget, Count(allowed, ""))}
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

// Unplaceable describes a gang that kube-scheduler's filters would reject even if all other gangs ended. The filters
// accept the given number of its pods.
func Unplaceable(v Veto, placed int) Verdict {
	v.Node = "" // all nodes reject the pod
	w := Verdict{Veto: v}.vetoed()
	if placed > 0 {
		w.Evidence = append(w.Evidence, "Only "+Plural(placed, "pod", "pods")+" could be placed, even if all other jobs ended.")
	}
	w.Evidence = append(w.Evidence, "No pods are preempted, because that would not help. Other jobs can start first.")
	return Verdict{Unplaceable: true, Veto: v, Words: w}
}

// WaitingForVictims says for which victims a gang waits: those who are moved have capacity elsewhere.
// Where nobody is evicted it is for pods that end anyway.
func WaitingForVictims(victims []Victims, moved bool) Words {
	switch {
	case len(victims) == 0:
		return Words{Summary: "waiting for pods that are already ending"}
	case moved:
		return Words{Summary: "waiting for pods to move to other nodes", Evidence: []string{SayVictims(victims) + "."}}
	}
	return Words{Summary: "waiting for preempted pods to end", Evidence: []string{SayVictims(victims) + "."}}
}

// Backfilled says to a gang, when it started, that this was before another one because it was expected to
// end by a time, from so many earlier runs, and from when on it can be preempted for that. A gang of
// another tenant has no name.
func Backfilled(before string, started, until, preemptible time.Time, runs int) []string {
	expected := "Expected to end by " + clockAfter(started, until)
	if runs > 0 {
		expected += ", from " + Plural(runs, "earlier run", "earlier runs")
	}
	before = cmp.Or(before, "another tenant's job")
	return []string{
		expected + ".",
		fmt.Sprintf("Backfilled before %s, and preemptible for it from %s on.", before, clockAfter(started, preemptible)),
	}
}

// clockAfter says a time as on a clock, with the day if that is another than a time before it.
func clockAfter(before, t time.Time) string {
	if before.UTC().Format(time.DateOnly) == t.UTC().Format(time.DateOnly) {
		return Clock(t)
	}
	return t.UTC().Format("2 Jan 15:04 UTC")
}
