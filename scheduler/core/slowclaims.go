package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// kube-scheduler reports nothing while it waits for the volumes and resource claims of a pod, which can take minutes or never end.

const (
	// slowClaims is the time from which the verdict of a starting gang names its claims.
	slowClaims = 10 * time.Second
	// stuckClaims is the time from which a user should act. Some file services need a few minutes for a volume.
	stuckClaims = 5 * time.Minute
)

// awaitsClaims reports whether a gang has nodes, but has waited some time for the volumes or resource claims of a member.
func (g *group) awaitsClaims() bool {
	return g.phase == Starting && g.preBinds && g.present[reserved] > 0 && !g.now.Before(g.launched.Add(slowClaims))
}

// watchClaims sets the alarm for the next change of claimsVerdict or claimProblemVerdict.
func watchClaims(m *Machine, g *group) {
	if g.hasClaimProblem() && g.provisionedBy.After(m.now) {
		m.explainAt(g, g.provisionedBy)
	}
	for _, after := range []time.Duration{slowClaims, stuckClaims} {
		if at := g.launched.Add(after); g.phase == Starting && g.preBinds && at.After(m.now) {
			m.explainAt(g, at)
		}
	}
}

// claimsVerdict returns the verdict of a gang for which awaitsClaims is true.
func (g *group) claimsVerdict() gang.Verdict {
	pod := g.order[slices.IndexFunc(g.order, func(mem *member) bool { return mem.state == reserved })].Name
	v := gang.Verdict{Code: gang.Reserved, Veto: gang.Veto{Pod: pod}}
	if g.now.Before(g.launched.Add(stuckClaims)) {
		v.Words.Summary = "waiting for the volumes or devices of pod " + pod
		return v.Add("Its nodes are reserved.")
	}
	v.Veto.Check = "VolumeBinding"
	v.Words.Summary = "can't start yet: the volumes or devices of pod " + pod + " are not ready after " + gang.Duration(stuckClaims)
	v.Words.Fix = "Check the events of its claims, and whether their provisioner runs."
	return v
}

// claimProblemVerdict returns the verdict of a gang for which hasClaimProblem is true.
func (g *group) claimProblemVerdict(code gang.Code) gang.Verdict {
	if g.provisionedBy.After(g.now) {
		summary := "waiting until the volumes of pod " + g.claimProblem.Pod + " are provisioned"
		return gang.Verdict{Code: code, Queue: g.queueName(), Words: gang.Words{Summary: summary}}
	}
	v := gang.Unplaceable(g.claimProblem, 0)
	v.Words.Fix = "Each claim of pod " + v.Veto.Pod + " must exist, and have a storage class that can bind it."
	v.Code, v.Queue = code, g.queueName()
	return v
}
