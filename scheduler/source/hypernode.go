package source

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	network "volcano.sh/apis/pkg/apis/topology/v1alpha1"

	"muster.sh/muster/scheduler/ordered"
)

// hyperNodes describes Volcano's HyperNodes: tiered network domains that contain nodes or smaller domains.
var hyperNodes = customAPI{
	resource: network.SchemeGroupVersion.WithResource("hypernodes"),
	set:      (*collector).setHyperNode,
	gone: func(c *collector, u *unstructured.Unstructured) {
		delete(c.hyperNodes, u.GetName())
		c.mapNetwork()
	},
	none: func(c *collector) {
		clear(c.hyperNodes)
		c.mapNetwork()
	},
}

// hyperNode is a valid HyperNode with its selectors compiled.
type hyperNode struct {
	*network.HyperNode
	members []selector
}

// selector is one entry of a HyperNode's members.
type selector struct {
	of      network.MemberType
	name    string
	pattern *regexp.Regexp
	labels  labels.Selector
}

func (c *collector) setHyperNode(u *unstructured.Unstructured) {
	h := hyperNode{HyperNode: &network.HyperNode{}}
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, h.HyperNode)
	for _, m := range h.Spec.Members {
		var s selector
		if err == nil {
			s, err = newSelector(m)
		}
		h.members = append(h.members, s)
	}
	if err != nil {
		c.request(complaint{"A HyperNode can't be read", u.GetName(), err})
		delete(c.hyperNodes, u.GetName())
	} else {
		c.hyperNodes[u.GetName()] = h
	}
	c.mapNetwork()
}

func newSelector(m network.MemberSpec) (selector, error) {
	s, err := selector{of: m.Type}, error(nil)
	switch by := m.Selector; {
	case by.ExactMatch != nil:
		s.name = by.ExactMatch.Name
	case by.RegexMatch != nil:
		s.pattern, err = regexp.Compile(by.RegexMatch.Pattern)
	case by.LabelMatch != nil:
		s.labels, err = metav1.LabelSelectorAsSelector(by.LabelMatch)
	}
	return s, err
}

func (s *selector) matches(name string, of labels.Set) bool {
	switch {
	case s.name != "":
		return s.name == name
	case s.pattern != nil:
		return s.pattern.MatchString(name)
	}
	return s.labels != nil && s.labels.Matches(of)
}

// mapNetwork recomputes each node's position in the network, and emits the nodes whose position has changed. If the set
// of tiers has changed, it also updates the gangs.
func (c *collector) mapNetwork() {
	if c.replay != nil {
		return // the start method maps the network once for all existing objects
	}
	tiers := tiersOf(c.hyperNodes)
	changed := !reflect.DeepEqual(tiers, c.tiers)
	c.tiers, c.parents = tiers, parentsOf(c.hyperNodes)
	leaves := c.leaves()
	var moved []string
	for _, name := range ordered.Keys(c.nodes) {
		if at := c.tiersAt(leaves[name]); !maps.Equal(at, c.at[name]) {
			c.at[name], moved = at, append(moved, name)
		}
	}
	c.emitTogether(moved)
	if changed {
		for _, id := range ordered.Keys(c.groups) {
			c.declareGroup(id, c.groups[id])
		}
	}
}

// tier is a level of the network.
type tier struct {
	number int
	name   string // may be empty
}

// level returns the name of the tier for messages about a waiting gang, as in "waiting for capacity: 4 pods in one …".
func (t tier) level() string { return fmt.Sprintf("HyperNode of tier %d", t.number) }

// tiersOf returns the tiers of the given HyperNodes, lowest tier first.
func tiersOf(all map[string]hyperNode) []tier {
	names := map[int]string{}
	for _, key := range ordered.Keys(all) {
		names[all[key].Spec.Tier] = cmp.Or(names[all[key].Spec.Tier], all[key].Spec.TierName)
	}
	var out []tier
	for _, n := range ordered.Keys(names) {
		out = append(out, tier{n, names[n]})
	}
	return out
}

// parentsOf maps each HyperNode to its parent.
func parentsOf(all map[string]hyperNode) map[string]string {
	parents, names := map[string]string{}, ordered.Keys(all)
	for _, name := range names {
		for _, s := range all[name].members {
			if s.of != network.MemberTypeHyperNode {
				continue
			}
			if s.name != "" {
				parents[s.name] = name
				continue
			}
			for _, part := range names {
				if part != name && s.matches(part, nil) {
					parents[part] = name
				}
			}
		}
	}
	return parents
}

// tiersAt returns, for each network tier, the HyperNode that contains a node. leaf is the lowest-tier HyperNode that
// selects the node. For each tier, the result is the largest HyperNode in that tier or below that contains leaf, which
// may be leaf itself.
func (c *collector) tiersAt(leaf string) map[string]string {
	var chain []hyperNode
	for name := leaf; c.hyperNodes[name].HyperNode != nil && len(chain) <= len(c.hyperNodes); name = c.parents[name] {
		chain = append(chain, c.hyperNodes[name])
	}
	if len(chain) == 0 {
		return nil
	}
	at := map[string]string{}
	for _, t := range c.tiers {
		for _, h := range chain {
			if h.Spec.Tier <= t.number {
				at[t.level()] = h.Name
			}
		}
	}
	return at
}

// byTier returns the names of all HyperNodes, highest tier first.
func (c *collector) byTier() []string {
	names := ordered.Keys(c.hyperNodes)
	slices.SortStableFunc(names, func(a, b string) int { return c.hyperNodes[b].Spec.Tier - c.hyperNodes[a].Spec.Tier })
	return names
}

// leaves maps each node to the lowest-tier HyperNode that selects it.
func (c *collector) leaves() map[string]string {
	leaves := map[string]string{}
	for _, name := range c.byTier() {
		for _, s := range c.hyperNodes[name].members {
			switch {
			case s.of != network.MemberTypeNode:
			case s.name != "":
				leaves[s.name] = name
			default:
				for node, n := range c.nodes {
					if s.matches(node, n.Labels) {
						leaves[node] = name
					}
				}
			}
		}
	}
	return leaves
}

// leafOf is like leaves, for one node.
func (c *collector) leafOf(n *v1.Node) string {
	leaf := ""
	for _, name := range c.byTier() {
		if slices.ContainsFunc(c.hyperNodes[name].members, func(s selector) bool {
			return s.of == network.MemberTypeNode && s.matches(n.Name, n.Labels)
		}) {
			leaf = name
		}
	}
	return leaf
}
