package core

import (
	"maps"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// veto is the rejection of a node by a kube-scheduler check that the planner does not model. A veto applies to the
// gang's members of one shape until the node changes. A veto also expires after a timeout, because its cause might not
// be a property of the node.
type veto struct {
	change uint64
	until  time.Time
}

func (m *Machine) veto(g *group, s *gang.Shape, node string, lasts time.Duration) {
	sig := s.Signature()
	if g.vetoes[sig] == nil {
		g.vetoes[sig] = map[string]veto{}
	}
	v := veto{m.nodes[node], m.now.Add(lasts)}
	g.vetoes[sig][node] = v
	m.alarmAt(g, v.until)
}

// dropVetoes removes the expired vetoes and domain exclusions, and reports whether it removed any.
func (g *group) dropVetoes(now time.Time) bool {
	dropped := false
	maps.DeleteFunc(g.excludedDomains, func(_ domain, l exclusion) bool {
		old := !l.until.After(now)
		dropped = dropped || old
		return old
	})
	for sig, nodes := range g.vetoes {
		maps.DeleteFunc(nodes, func(_ string, v veto) bool {
			old := !v.until.After(now)
			dropped = dropped || old
			return old
		})
		if len(nodes) == 0 {
			delete(g.vetoes, sig)
		}
	}
	return dropped
}

// vetoTest returns the function that excludes vetoed nodes from a gang's plans, or nil if there are no vetoes. The
// function computes the signature of each shape only once.
func (g *group) vetoTest() func(*gang.Shape, string) bool {
	if len(g.vetoes) == 0 {
		return nil
	}
	return g.shapeTest(func(signature string) map[string]veto { return g.vetoes[signature] })
}

// nodeVetoTest is like vetoTest, but ignores the vetoes that apply to all nodes.
func (g *group) nodeVetoTest() func(*gang.Shape, string) bool {
	return g.shapeTest(func(signature string) map[string]veto {
		nodes := maps.Clone(g.vetoes[signature])
		delete(nodes, allNodes)
		return nodes
	})
}

func (g *group) shapeTest(vetoesOf func(signature string) map[string]veto) func(*gang.Shape, string) bool {
	known := map[*gang.Shape]map[string]veto{}
	return func(s *gang.Shape, node string) bool {
		nodes, ok := known[s]
		if !ok {
			nodes = vetoesOf(s.Signature())
			known[s] = nodes
		}
		return g.excludes(nodes, node)
	}
}

// isVetoed reports whether kube-scheduler's plugins have rejected nodes for a gang recently.
func (g *group) isVetoed() bool {
	return len(g.vetoes)+len(g.excludedDomains) > 0 ||
		g.phase == Waiting && (g.obeysRules || g.attempts > 0 && g.attempt.verdict.Code == gang.Vetoed)
}

// needsRules reports whether a gang's plans must follow its relations to other pods. Rules are expensive, and most gangs start
// without them. A booked gang needs them, because a rejected start would cost its booking.
func (g *group) needsRules(isBooked bool) bool {
	return g.phase == Waiting && (isBooked || g.obeysRules || g.veto != gang.Veto{} || g.labels != nil)
}

func vetoOf(e Parked, node string, mem *member) gang.Veto {
	if mem.roams && e.Node == "" {
		node = ""
	}
	return gang.Veto{Check: e.Plugin, Pod: mem.Name, Node: node, Reason: e.Reason}
}

// vetoHeld excludes a node for the shapes of the members that the gang planned on that node, after kube-scheduler found
// that the reserved capacity does not exist.
func (m *Machine) vetoHeld(g *group, node string, lasts time.Duration) {
	for _, s := range m.book.OfGang(g.decl.ID) {
		if s.Node == node {
			m.veto(g, &s.Shape, node, lasts)
		}
	}
}

// vetoedNodes lists the nodes that are vetoed for a member.
func (g *group) vetoedNodes(mem *member) []string {
	vetoed := g.vetoes[mem.Shape.Signature()]
	var names []string
	for _, name := range ordered.Keys(vetoed) {
		if name != allNodes && g.excludes(vetoed, name) {
			names = append(names, name)
		}
	}
	return names
}

// allNodes is the node name of a veto that applies to all nodes.
const allNodes = ""

// vetoAllNodes delays the next release of members with this shape. Every attempt evaluates all nodes.
func (m *Machine) vetoAllNodes(g *group, mem *member) {
	if g.phase == Starting {
		g.stopRoaming()
	}
	m.veto(g, &mem.Shape, allNodes, g.nextPause())
	mem.retries = 0
}

// nextPause doubles the pause between two attempts that find no node.
func (g *group) nextPause() time.Duration {
	g.roamPause = min(max(2*g.roamPause, g.opts.RetryAfter), g.opts.VetoTimeout)
	return max(g.roamPause, time.Millisecond)
}

// excludes reports whether a valid veto applies to a node.
func (g *group) excludes(nodes map[string]veto, node string) bool {
	if _, all := nodes[allNodes]; all {
		return true
	}
	v, was := nodes[node]
	return was && v.change == g.nodes[node]
}
