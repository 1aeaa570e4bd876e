package plan

import (
	"cmp"
	"slices"
	"time"
)

const (
	// Retention is how long callers keep an ended run. It exceeds the 30 minutes for which peers commonly wait for a lost member.
	Retention = time.Hour
	// freshness is how long after its end a failed run can become evidence. Older runs may have lost their peers.
	freshness = 5 * time.Minute
	// proofMargin is added to twice the duration of a failed run. A run that lasts for this total has passed the failure.
	proofMargin = 5 * time.Minute
	// maxFailures keeps the evidence below the size limit of a ConfigMap.
	maxFailures = 1000
)

// Failure is the first failed run of an attempt of a job.
type Failure struct {
	Run
	// RanOn is another node on which a retry ran well. Until RanOn is set, the job itself may be broken.
	RanOn string `json:"ranOn,omitempty"`
}

// UpdateEvidence returns the failures that count against nodes, given the previous result and the current and recent runs.
// The result has at most one failure for each job and node. The runs of a namespace affect only its own failures.
func UpdateEvidence(previous []Failure, runs []*Run, window time.Duration, now time.Time) []Failure {
	failures := slices.Clone(previous)
	for _, r := range runs {
		if r.Outcome == Failed && now.Sub(r.End) < freshness {
			failures = append(failures, Failure{Run: *r})
		}
	}
	byJob, byNode := map[string][]*Run{}, map[string][]*Run{}
	for _, f := range failures {
		f.Outcome = Failed
		byJob[f.Job], byNode[f.Node] = append(byJob[f.Job], &f.Run), nil
	}
	for _, r := range runs {
		if known, isNeeded := byJob[r.Job]; isNeeded {
			byJob[r.Job] = append(known, r)
		}
		if known, isNeeded := byNode[r.Node]; isNeeded {
			byNode[r.Node] = append(known, r)
		}
	}
	slices.SortStableFunc(failures, func(a, b Failure) int {
		return cmp.Or(b.End.Compare(a.End), cmp.Compare(a.Job, b.Job), cmp.Compare(a.Pod, b.Pod))
	})
	var kept []Failure
	seen := map[[2]string]bool{}
	for _, f := range failures {
		key := [2]string{f.Job, f.Node}
		refutes := func(r *Run) bool { return r.Namespace == f.Namespace && f.isPassedBy(r, now) }
		if seen[key] || now.Sub(f.End) > window || slices.ContainsFunc(byJob[f.Job], f.follows) || slices.ContainsFunc(byNode[f.Node], refutes) {
			continue
		}
		f.confirm(byJob[f.Job], now)
		seen[key], kept = true, append(kept, f)
	}
	return truncate(kept)
}

// follows reports whether the end of a peer can explain the failure. Times have a resolution of one second, so
// simultaneous failures on different nodes count against no node.
func (f *Failure) follows(peer *Run) bool {
	switch {
	case peer.Outcome != Failed && peer.Outcome != Interrupted:
		return false
	case peer.End.Equal(f.End):
		return peer.Node != f.Node || peer.Outcome == Interrupted
	}
	return peer.End.Before(f.End) && !peer.End.Before(f.Start)
}

// isPassedBy reports whether a run started after the failure, and has succeeded or has lasted much longer.
func (f *Failure) isPassedBy(r *Run, now time.Time) bool {
	return !r.Start.Before(f.End) &&
		(r.Outcome == Succeeded || r.Outcome == Running && now.Sub(r.Start) >= 2*f.End.Sub(f.Start)+proofMargin)
}

// confirm sets RanOn if a retry ran well on another node, and clears RanOn if that retry failed later.
func (f *Failure) confirm(job []*Run, now time.Time) {
	var passedOn, failedOn []string
	for _, r := range job {
		switch {
		case r.Member != f.Member || r.Node == f.Node || f.Image != "" && r.Image != f.Image:
		case f.isPassedBy(r, now):
			passedOn = append(passedOn, r.Node)
		case r.Outcome == Failed && r.End.After(f.End):
			failedOn = append(failedOn, r.Node)
		}
	}
	if len(passedOn) > 0 {
		f.RanOn = slices.Min(passedOn)
	} else if slices.Contains(failedOn, f.RanOn) {
		f.RanOn = ""
	}
}

// truncate keeps at most maxFailures. It drops the last entries of the namespaces with the most failures, so that one
// tenant cannot displace the evidence of other tenants.
func truncate(failures []Failure) []Failure {
	if len(failures) <= maxFailures {
		return failures
	}
	counts := map[string]int{}
	rounds := make([][]Failure, len(failures))
	for _, f := range failures {
		round := counts[f.Namespace]
		counts[f.Namespace], rounds[round] = round+1, append(rounds[round], f)
	}
	return slices.Concat(rounds...)[:maxFailures]
}
