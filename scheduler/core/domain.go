package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Members that must be close together are planned into one network domain, and may choose only among the nodes of that
// domain. If a member finds no node there, the gang excludes that domain and tries the next domain.

// domain is a part of the network that contains all members of a gang or of one role.
type domain struct {
	scope       scope
	level, name string
}

type scope string

const wholeGang scope = "gang"

func ofRole(name string) scope { return scope("role/" + name) }

// exclusion records how long a domain stays excluded: until one of its nodes changes or a timeout expires.
type exclusion struct {
	change uint64
	until  time.Time
}

// topologyRule is a required topology constraint of a gang or a role.
type topologyRule struct {
	gang.Topology
	scope scope
	role  *gang.Role // nil for the whole gang
}

// topologyRules returns the rules that apply to the members of a role, narrowest first.
func (g *group) topologyRules(role string) []topologyRule {
	var out []topologyRule
	if r, _ := g.decl.Role(role); r.Topology.Required {
		out = append(out, topologyRule{r.Topology, ofRole(role), &r})
	}
	if g.decl.Topology.Required {
		out = append(out, topologyRule{g.decl.Topology, wholeGang, nil})
	}
	return out
}

// domainOf returns the narrowest allowed domain that contains all nodes on which the members covered by a topology rule
// hold capacity. It returns false if the members no longer share such a domain.
func (g *group) domainOf(t *topologyRule) (domain, bool) {
	nodes, excluded := g.nodesOf(t.role), g.excludedDomain(t.scope)
	in := func(node, level string) string {
		if n := g.book.Node(node); n != nil {
			return n.Domain(level)
		}
		return ""
	}
	for _, level := range t.Levels {
		name := in(nodes[0], level)
		if name != "" && (excluded == nil || !excluded(level, name)) &&
			!slices.ContainsFunc(nodes, func(n string) bool { return in(n, level) != name }) {
			return domain{t.scope, level, name}, true
		}
	}
	return domain{}, false
}

// choices caches the nodes that the members of each role can choose from, for one plan and one version of the nodes.
type choices struct {
	epoch  Epoch
	nodes  uint64
	byRole map[string][]string
}

// nodesWithin returns the nodes that the pod assigned to a slot can choose from, or nil for all nodes.
func (g *group) nodesWithin(s *ledger.Slot) []string {
	rules := g.topologyRules(s.Role)
	if len(rules) == 0 {
		return nil
	}
	if c, now := &g.choices, g.book.Changes().Nodes; c.byRole == nil || c.epoch != g.epoch || c.nodes != now {
		*c = choices{g.epoch, now, map[string][]string{}}
	}
	list, known := g.choices.byRole[s.Role]
	if !known {
		list = g.nodesInAll(rules)
		g.choices.byRole[s.Role] = list
	}
	if _, is := slices.BinarySearch(list, s.Node); !is {
		return []string{s.Node}
	}
	return list
}

// nodesInAll lists the nodes that are in the domains of all rules.
func (g *group) nodesInAll(rules []topologyRule) []string {
	var domains []domain
	for i := range rules {
		d, ok := g.domainOf(&rules[i])
		if !ok {
			return nil
		}
		domains = append(domains, d)
	}
	var names []string
	g.book.Read(func(v cluster.View) {
		for _, row := range v.Rows {
			if !slices.ContainsFunc(domains, func(d domain) bool { return row.Node.Domain(d.level) != d.name }) {
				names = append(names, row.Node.Name)
			}
		}
	})
	return names
}

// excludeDomain excludes the domain in which a member found no node, long enough to try other domains. It returns false
// if the member is not restricted to a domain.
func (m *Machine) excludeDomain(g *group, mem *member) bool {
	for _, t := range g.topologyRules(mem.Role) {
		if d, ok := g.domainOf(&t); ok {
			l := exclusion{g.changesIn(d), m.now.Add(m.opts.VetoTimeout * time.Duration(m.opts.MaxAttempts))}
			g.excludedDomains[d] = l
			m.alarmAt(g, l.until)
			return true
		}
	}
	return false
}

// excludedDomain returns a function that reports whether plans must exclude a domain. It returns nil if no domain is
// excluded.
func (g *group) excludedDomain(of scope) func(level, name string) bool {
	var out map[domain]bool
	for d, l := range g.excludedDomains {
		if d.scope == of && l.change == g.changesIn(d) {
			if out == nil {
				out = map[domain]bool{}
			}
			out[d] = true
		}
	}
	if out == nil {
		return nil
	}
	return func(level, name string) bool { return out[domain{of, level, name}] }
}

// changesIn returns a counter that increases whenever a node of the domain changes or joins it.
func (g *group) changesIn(d domain) uint64 {
	sum := uint64(0)
	g.book.Read(func(v cluster.View) {
		for _, row := range v.Rows {
			if row.Node.Domain(d.level) == d.name {
				sum += g.nodes[row.Node.Name]
			}
		}
	})
	return sum
}

// describeExcludedDomains returns a note that names the domains that were tried without success.
func (g *group) describeExcludedDomains() []string {
	if len(g.excludedDomains) == 0 {
		return nil
	}
	var names []string
	for d := range g.excludedDomains {
		names = append(names, d.level+" "+d.name)
	}
	slices.Sort(names)
	return []string{fmt.Sprintf("Tried without success: %s.", strings.Join(slices.Compact(names), ", "))}
}

// addTopology adds the gang's topology constraints, and the nodes of its existing slots, to a request.
func (g *group) addTopology(r *planner.Request) {
	if len(g.decl.Topology.Levels) > 0 {
		r.Near = planner.Near{Topology: g.decl.Topology, On: g.nodesOf(nil), Excluded: g.excludedDomain(wholeGang)}
	}
	for i := range g.decl.Roles {
		role := &g.decl.Roles[i]
		if len(role.Topology.Levels) == 0 {
			continue
		}
		if r.NearByRole == nil {
			r.NearByRole = map[string]planner.Near{}
		}
		r.NearByRole[role.Name] = planner.Near{Topology: role.Topology, On: g.nodesOf(role), Excluded: g.excludedDomain(ofRole(role.Name))}
	}
}

// nodesOf returns the nodes on which a gang holds capacity, for one role or for all.
func (g *group) nodesOf(role *gang.Role) []string {
	var nodes []string
	for _, s := range g.book.Holding(g.decl.ID).Slots {
		if role == nil || s.Role == role.Name {
			nodes = append(nodes, s.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
