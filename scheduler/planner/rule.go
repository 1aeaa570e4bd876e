package planner

import (
	"math"
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// Rule limits where a pod can run, by the number of certain other pods in the node's topology domain.
type Rule struct {
	Kind RuleKind
	// Key is the node label that defines the domains.
	Key string
	// Pods lists the gang of each existing pod that counts, by domain. The ID is empty for a pod outside any gang.
	Pods map[string][]gang.ID
	// MaxSkew is the number of pods by which an Even rule lets a domain exceed the emptiest domain in Pods.
	MaxSkew int
}

// RuleKind is the condition of a Rule.
type RuleKind int

// The kinds of rules.
const (
	// Apart requires a domain without pods.
	Apart RuleKind = iota
	// Beside requires a domain with existing pods. It assumes that they never end.
	Beside
	// Even requires a domain with few pods.
	Even
)

// HasRules reports whether any pod of the request depends on other pods.
func (r *Request) HasRules() bool {
	return slices.ContainsFunc(r.Wants, func(w Want) bool { return len(w.Obeys) > 0 })
}

// WithoutRules returns a copy of the request whose pods do not depend on other pods.
func (r Request) WithoutRules() Request {
	if r.HasRules() {
		r.Wants = slices.Clone(r.Wants)
		for i := range r.Wants {
			r.Wants[i].Obeys, r.Wants[i].CountsIn = nil, nil
		}
	}
	return r
}

// Blockers returns the gangs whose pods can keep pods of the request off a node.
func (r *Request) Blockers(n *cluster.Node) (gangs []gang.ID) {
	for i := range r.Wants {
		for _, rule := range r.Wants[i].Obeys {
			if domain, exists := n.Labels[rule.Key]; exists && rule.Kind != Beside {
				gangs = append(gangs, rule.Pods[domain]...)
			}
		}
	}
	return gangs
}

// census counts the existing and the planned pods of a rule.
type census struct {
	in map[string]int
	// least is the count of the emptiest domain, or -1 if it must be computed again.
	least int
}

func (p *plan) censusOf(r *Rule) *census {
	c := p.censuses[r]
	if c != nil {
		return c
	}
	c = &census{in: make(map[string]int, len(r.Pods)), least: -1}
	for domain, gangs := range r.Pods {
		for _, id := range gangs {
			if r.Kind == Beside || p.view.Gone == nil || id == "" || !p.view.Gone(id) {
				c.in[domain]++
			}
		}
	}
	if p.censuses == nil {
		p.censuses = map[*Rule]*census{}
	}
	p.censuses[r] = c
	return c
}

func (c *census) emptiest(r *Rule) int {
	if c.least < 0 {
		c.least = math.MaxInt32
		for domain := range r.Pods {
			c.least = min(c.least, c.in[domain])
		}
	}
	return c.least
}

// allowed returns how many more pods of Want w the rules allow on node i, up to limit.
func (p *plan) allowed(w, i, limit int) int {
	want := &p.wants[w]
	for _, r := range want.Obeys {
		domain, exists := p.view.Rows[i].Node.Labels[r.Key]
		c, countsItself := p.censusOf(r), slices.Contains(want.CountsIn, r)
		switch {
		case !exists && r.Kind == Apart:
		case !exists, r.Kind == Apart && c.in[domain] > 0, r.Kind == Beside && c.in[domain] == 0:
			return 0
		case r.Kind == Apart && countsItself:
			limit = min(limit, 1)
		case r.Kind == Even:
			if room := c.emptiest(r) + r.MaxSkew - c.in[domain]; room < 0 || countsItself {
				limit = min(limit, max(room, 0))
			}
		}
	}
	return limit
}

// countInRules adds pods of Want w on node i to the rules that count them. A negative count removes pods.
func (p *plan) countInRules(w, i, count int) {
	for _, r := range p.wants[w].CountsIn {
		if domain, exists := p.view.Rows[i].Node.Labels[r.Key]; exists {
			c := p.censusOf(r)
			c.in[domain], c.least = c.in[domain]+count, -1
		}
	}
}
