// Package plan decides which nodes are quarantined. RunOf classifies pods, UpdateEvidence finds the failures that count
// against nodes, and Decide derives the state of each node.
package plan

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/kube/nodequarantine"
)

const (
	// Interval is the time between decisions. It is shorter than the 10 seconds after which a Job retries a pod.
	Interval = 2 * time.Second
	// suspicionTime is how long retries avoid a node after a failure. A bad node always has free capacity, so without this
	// preference a job returns to the node until it has no retries left, and never runs elsewhere.
	suspicionTime = 5 * time.Minute
	// relapseTime is how long after a release another quarantine counts as a relapse.
	relapseTime  = 7 * 24 * time.Hour
	maxDoublings = 6
)

// Node is the observed state of a node.
type Node struct {
	Name string
	// Created excludes the failures on an earlier node with the same name.
	Created time.Time
	nodequarantine.State
	// Probe is the result of the probe that is due.
	Probe nodequarantine.ProbeResult
}

// NeedsProbe reports whether a probe pod should exist for the node.
func (n *Node) NeedsProbe(now time.Time) bool {
	return n.Effect == nodequarantine.Quarantined && n.IsOpen() && !n.NextProbe.IsZero() && !now.Before(n.NextProbe)
}

// Counts reports whether a failure on the node happened after the node's creation and its last release.
func (n *Node) Counts(f *Failure) bool { return f.End.After(n.Released) && !f.End.Before(n.Created) }

// Plan is the result of Decide.
type Plan struct {
	// Changes lists the nodes whose state must change, with the new state.
	Changes []Node
	// OverLimit counts the nodes that stay out of quarantine only because of the limit.
	OverLimit int
}

// tally sums up the evidence against a node.
type tally struct {
	node *Node
	// jobs and namespaces count only confirmed failures.
	jobs, namespaces int
	isSuspect        bool
}

func tallyOf(n *Node, failures []*Failure, now time.Time) tally {
	t, all, confirmed, isRecent := tally{node: n}, sets.New[string](), sets.New[string](), false
	for _, f := range failures {
		if n.Counts(f) {
			all.Insert(f.Namespace)
			isRecent = isRecent || now.Sub(f.End) < suspicionTime
			if f.RanOn != "" {
				confirmed.Insert(f.Namespace)
				t.jobs++
			}
		}
	}
	t.namespaces, t.isSuspect = len(confirmed), isRecent && len(all) > 1
	return t
}

// Decide returns the changes for all nodes of the cluster. The limit applies separately to quarantined and to suspected nodes.
func Decide(c *config.Quarantine, nodes []Node, evidence []Failure, now time.Time) Plan {
	now = now.UTC().Truncate(time.Second)
	byNode := map[string][]*Failure{}
	for i := range evidence {
		byNode[evidence[i].Node] = append(byNode[evidence[i].Node], &evidence[i])
	}
	// A node counts until its taint is observed to be gone, so that the limit also holds if a write fails.
	tainted := map[corev1.TaintEffect]int{}
	var tallies []tally
	for i := range nodes {
		if n := &nodes[i]; n.Effect != "" || n.OverLimit || !n.Since.IsZero() || len(byNode[n.Name]) > 0 {
			tainted[n.Effect]++
			tallies = append(tallies, tallyOf(n, byNode[n.Name], now))
		}
	}
	slices.SortFunc(tallies, func(a, b tally) int { return cmp.Or(b.namespaces-a.namespaces, cmp.Compare(a.node.Name, b.node.Name)) })
	admit := func(effect corev1.TaintEffect) bool {
		tainted[effect]++
		return tainted[effect] <= max(1, len(nodes)**c.MaxPercent/100)
	}
	var p Plan
	for _, t := range tallies {
		next := *t.node
		switch isBad := t.namespaces >= c.MinNamespaces; {
		case next.IsOpen():
			next.review(&c.Probe, now)
		case next.Effect == nodequarantine.Quarantined: // An administrator added the taint.
		case isBad && admit(nodequarantine.Quarantined):
			next.quarantine(t, &c.Probe, now)
		default:
			if isBad {
				p.OverLimit++
			}
			next.watch(t.isSuspect && (next.Effect == nodequarantine.Suspected || admit(nodequarantine.Suspected)), c.Window.Duration, now)
			next.OverLimit = isBad
		}
		if next.State != t.node.State {
			p.Changes = append(p.Changes, next)
		}
	}
	return p
}

// watch updates a node that is not quarantined.
func (n *Node) watch(isSuspect bool, window time.Duration, now time.Time) {
	if n.Effect = ""; isSuspect {
		n.Effect = nodequarantine.Suspected
	}
	if now.Sub(n.Released) > max(relapseTime, window) {
		n.Record = nodequarantine.Record{}
	}
}

func (n *Node) quarantine(t tally, probe *config.QuarantineProbe, now time.Time) {
	record := nodequarantine.Record{Since: now, Jobs: t.jobs, Namespaces: t.namespaces}
	if now.Sub(n.Released) <= relapseTime {
		record.Relapses = n.Relapses + 1
		if n.LastProbe == nodequarantine.ProbeSucceeded { // The probe does not detect this fault, so each release would fail more jobs.
			record.NextProbe = now.Add(probe.After.Duration << maxDoublings)
		}
	}
	n.Effect, n.Record, n.Probe = nodequarantine.Quarantined, record, ""
	n.review(probe, now)
}

// review releases a quarantined node, or schedules its next probe. A missing taint means that an administrator released the node.
func (n *Node) review(probe *config.QuarantineProbe, now time.Time) {
	n.LastProbe = cmp.Or(n.Probe, n.LastProbe)
	switch {
	case n.Effect != nodequarantine.Quarantined || n.Probe == nodequarantine.ProbeSucceeded:
		n.Effect, n.Released, n.NextProbe = "", now, time.Time{}
	case len(probe.Command) == 0:
		n.NextProbe = time.Time{}
	case n.Probe != "" || n.NextProbe.IsZero():
		n.NextProbe = now.Add(probe.After.Duration << min(max(n.Relapses, 0), maxDoublings))
	}
}
