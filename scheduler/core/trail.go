package core

import "muster.sh/muster/scheduler/preemption"

// trailKey identifies a gang's workload across evictions. A Spark application returns as a new gang.
func trailKey(g *group) string {
	if class, named := g.application(); named {
		return class.Namespace + "/" + g.decl.Queue + "/application/" + class.Application
	}
	return workloadOf(g)
}

// extendTrail records the victims of a gang.
func (m *Machine) extendTrail(g *group, q *preemption.Query, victims []preemption.Unit) {
	m.trail.Sweep(func() map[string]bool {
		exists := map[string]bool{}
		for _, other := range m.groups {
			exists[trailKey(other)] = true
		}
		return exists
	})
	for i := range victims {
		victim := trailKey(m.groups[victims[i].Gang])
		if m.trail.Add(trailKey(g), victim, q.Grievance); victims[i].Loss.Late {
			m.trail.NoteOverrun(victim, trailKey(g), m.groups[victims[i].Gang].overruns)
		}
	}
}
