package affinity

import (
	"fmt"
	"slices"
	"testing"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// Package source compares the rules for one shape with kube-scheduler's plugins.
func TestRulesBetweenRolesAndOtherGangs(t *testing.T) {
	away := func(role string) []gang.PodTerm {
		return []gang.PodTerm{{TopologyKey: "host", Selector: gang.Term{{Key: role, Operator: gang.Exists}}}}
	}
	want := func(role string, count int, repels []gang.PodTerm) planner.Want {
		return planner.Want{
			Role: role, Count: count, Shape: gang.Shape{Request: resource.Vector{MilliCPU: 1}, Repels: repels},
			Pods: gang.Labeled{Labels: slices.Repeat([]map[string]string{{role: ""}}, count)},
		}
	}
	inexact := away("worker")
	inexact[0].Inexact = true
	for name, c := range map[string]struct {
		wants []planner.Want
		ended bool
		fits  bool
	}{
		"a launcher keeps its workers away":   {wants: []planner.Want{want("launcher", 1, away("worker")), want("worker", 4, nil)}, fits: true},
		"the workers need its node too":       {wants: []planner.Want{want("launcher", 1, away("worker")), want("worker", 5, nil)}},
		"workers keep away from the launcher": {wants: []planner.Want{want("launcher", 1, nil), want("worker", 5, away("launcher"))}},
		"another gang blocks a node":          {wants: []planner.Want{want("worker", 5, away("other"))}},
		"the other gang has ended":            {wants: []planner.Want{want("worker", 5, away("other"))}, ended: true, fits: true},
		"an inexact term has no rule":         {wants: []planner.Want{want("worker", 3, inexact)}, fits: true},
		"too many terms have no rules":        {wants: []planner.Want{want("worker", 3, slices.Repeat(away("worker"), maxTerms))}, fits: true},
	} {
		v := cluster.View{Gone: func(gang.ID) bool { return c.ended }}
		for i := range 2 {
			n := &cluster.Node{Name: fmt.Sprint(i), Ready: true, Labels: map[string]string{"host": fmt.Sprint(i)}}
			n.Allocatable.MilliCPU = 4
			v.Rows = append(v.Rows, cluster.NewRow(n, n.Allocatable))
		}
		x, r := NewIndex(), planner.Request{Wants: c.wants}
		x.Set("stays", Pod{Gang: "g", Node: "0", Labels: map[string]string{"other": ""}})
		x.Set("leaves", Pod{Node: "1", Labels: map[string]string{"other": ""}, Repels: away("worker")})
		x.Remove("leaves")
		x.AddRules(&r, v)
		if shares, verdict := planner.Plan(v, r); (verdict.Code == "") != c.fits {
			t.Errorf("%s: got %v, %s", name, shares, verdict)
		}
	}
}
