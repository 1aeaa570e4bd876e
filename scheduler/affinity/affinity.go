// Package affinity translates pod affinity, anti-affinity and topology spread into the planner's rules.
//
// The rules let the scheduler forecast when and where such a gang can start. kube-scheduler's plugins still decide. A rule that
// is too strict would keep a gang from starting, so a constraint that cannot be translated exactly gets no rule.
package affinity

import (
	"reflect"
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// Pod is a pod on a node, regardless of which scheduler placed it.
type Pod struct {
	Gang            gang.ID
	Namespace, Node string
	Labels          map[string]string
	Repels          []gang.PodTerm
	Terminating     bool
}

// Index holds the pods on all nodes.
type Index struct {
	pods        map[gang.PodID]*Pod
	inNamespace map[string]map[gang.PodID]*Pod
	repelling   map[gang.PodID]*Pod
}

// NewIndex returns an empty index.
func NewIndex() *Index {
	return &Index{pods: map[gang.PodID]*Pod{}, inNamespace: map[string]map[gang.PodID]*Pod{}, repelling: map[gang.PodID]*Pod{}}
}

// Set adds or replaces a pod.
func (x *Index) Set(id gang.PodID, p Pod) {
	if x.inNamespace[p.Namespace] == nil {
		x.inNamespace[p.Namespace] = map[gang.PodID]*Pod{}
	}
	if x.pods[id], x.inNamespace[p.Namespace][id] = &p, &p; len(p.Repels) > 0 {
		x.repelling[id] = &p
	}
}

// Remove removes a pod, if the index has it.
func (x *Index) Remove(id gang.PodID) {
	p := x.pods[id]
	if p == nil {
		return
	}
	if delete(x.inNamespace[p.Namespace], id); len(x.inNamespace[p.Namespace]) == 0 {
		delete(x.inNamespace, p.Namespace)
	}
	delete(x.pods, id)
	delete(x.repelling, id)
}

func (x *Index) selectedBy(t *gang.PodTerm) (pods []*Pod) {
	candidates := []map[gang.PodID]*Pod{x.pods}
	if len(t.Namespaces) > 0 {
		candidates = nil
		for _, namespace := range t.Namespaces {
			candidates = append(candidates, x.inNamespace[namespace])
		}
	}
	for _, all := range candidates {
		for _, p := range all {
			if t.Selects(p.Namespace, p.Labels) {
				pods = append(pods, p)
			}
		}
	}
	return pods
}

// translation adds rules to one request.
type translation struct {
	*Index
	nodes cluster.View
	wants []planner.Want
}

// maxTerms limits the number of shapes and terms in a request, which tenants choose. Each of them costs a scan of other pods.
const maxTerms = 64

// AddRules adds the rules for the constraints of a request's pods, and for the anti-affinity of other pods to them. nodes lists
// all nodes.
func (x *Index) AddRules(r *planner.Request, nodes cluster.View) {
	terms := len(r.Wants)
	for i := range r.Wants {
		s := &r.Wants[i].Shape
		terms += len(s.Repels) + len(s.Attracts) + len(s.Spreads)
	}
	if terms > maxTerms {
		return
	}
	t := translation{x, nodes, r.Wants}
	for i := range r.Wants {
		w := &r.Wants[i]
		t.addRepellers(w)
		for k := range w.Shape.Repels {
			t.addRepulsion(w, &w.Shape.Repels[k])
		}
		for k := range w.Shape.Attracts {
			t.addAttraction(w, &w.Shape.Attracts[k], &r.Near)
		}
		for k := range w.Shape.Spreads {
			t.addSpread(w, &w.Shape.Spreads[k])
		}
	}
}

func newRule(kind planner.RuleKind, key string) *planner.Rule {
	return &planner.Rule{Kind: kind, Key: key, Pods: map[string][]gang.ID{}}
}

func (t *translation) count(r *planner.Rule, pods ...*Pod) {
	for _, p := range pods {
		if i, exists := t.nodes.Find(p.Node); exists {
			if domain, isIn := t.nodes.Rows[i].Node.Labels[r.Key]; isIn {
				r.Pods[domain] = append(r.Pods[domain], p.Gang)
			}
		}
	}
}

// addRepellers keeps a want away from the pods whose anti-affinity selects it.
func (t *translation) addRepellers(w *planner.Want) {
	byKey := map[string]*planner.Rule{}
	for _, p := range t.repelling {
		for k := range p.Repels {
			if term := &p.Repels[k]; !term.Inexact && term.SelectsAll(w.Pods) {
				if byKey[term.TopologyKey] == nil {
					byKey[term.TopologyKey] = newRule(planner.Apart, term.TopologyKey)
					w.Obeys = append(w.Obeys, byKey[term.TopologyKey])
				}
				t.count(byKey[term.TopologyKey], p)
			}
		}
	}
}

// addRepulsion keeps a want away from the selected pods, and the selected wants away from it.
func (t *translation) addRepulsion(w *planner.Want, term *gang.PodTerm) {
	if term.Inexact {
		return
	}
	own, reverse := newRule(planner.Apart, term.TopologyKey), newRule(planner.Apart, term.TopologyKey)
	t.count(own, t.selectedBy(term)...)
	w.Obeys, w.CountsIn = append(w.Obeys, own), append(w.CountsIn, reverse)
	for i := range t.wants {
		if other := &t.wants[i]; term.SelectsAll(other.Pods) {
			if other.CountsIn = append(other.CountsIn, own); other != w {
				other.Obeys = append(other.Obeys, reverse)
			}
		}
	}
}

// addAttraction keeps a want beside the selected pods. If none of them runs yet, and all pods of the request need each other,
// they must share one domain.
func (t *translation) addAttraction(w *planner.Want, term *gang.PodTerm, near *planner.Near) {
	hasTerm := func(o *planner.Want) bool {
		return slices.ContainsFunc(o.Shape.Attracts, func(own gang.PodTerm) bool { return reflect.DeepEqual(&own, term) })
	}
	opensDomains := func(o planner.Want) bool { return !hasTerm(&o) && (term.SelectsAny(o.Pods) || len(o.Pods.Labels) == 0) }
	if term.Inexact || slices.ContainsFunc(t.wants, opensDomains) {
		return
	}
	r := newRule(planner.Beside, term.TopologyKey)
	switch t.count(r, t.selectedBy(term)...); {
	case len(r.Pods) > 0:
		w.Obeys = append(w.Obeys, r)
	case !near.Required && !slices.ContainsFunc(t.wants, func(o planner.Want) bool { return !term.SelectsAll(o.Pods) }):
		*near = planner.Near{Topology: gang.Topology{Levels: []string{term.TopologyKey}, Required: true}}
		w.Obeys = append(w.Obeys, newRule(planner.Apart, term.TopologyKey)) // This empty rule only marks the request.
	}
}

// addSpread counts the selected pods on the nodes that the constraint includes.
func (t *translation) addSpread(w *planner.Want, s *gang.Spread) {
	if slices.ContainsFunc(t.wants, func(o planner.Want) bool { return s.SelectsAny(o.Pods) != s.SelectsAll(o.Pods) }) {
		return
	}
	r, included := newRule(planner.Even, s.TopologyKey), map[string]bool{}
	for i := range t.nodes.Rows {
		if n := t.nodes.Rows[i].Node; includes(s, &w.Shape, n) {
			included[n.Name], r.Pods[n.Labels[r.Key]] = true, nil
		}
	}
	if r.MaxSkew = s.MaxSkew; len(r.Pods) < s.MinDomains {
		r.Pods[missingDomain] = nil
	}
	t.count(r, slices.DeleteFunc(t.selectedBy(&s.PodTerm), func(p *Pod) bool { return p.Terminating || !included[p.Node] })...)
	w.Obeys = append(w.Obeys, r)
	for i := range t.wants {
		if other := &t.wants[i]; s.SelectsAll(other.Pods) {
			other.CountsIn = append(other.CountsIn, r)
		}
	}
}

// missingDomain is not a valid label value, so this domain stays empty.
const missingDomain = "/"

// includes reports whether a node counts for a topology spread constraint of a shape.
func includes(s *gang.Spread, shape *gang.Shape, n *cluster.Node) bool {
	lacksKey := func(c gang.Spread) bool { _, exists := n.Labels[c.TopologyKey]; return !exists }
	blocks := func(taint gang.Taint) bool { return taint.Effect != gang.PreferNoSchedule && !shape.Tolerates(taint) }
	return !slices.ContainsFunc(shape.Spreads, lacksKey) && (s.IgnoresAffinity || shape.Admits(n.Name, n.Labels)) &&
		(!s.HonorsTaints || !slices.ContainsFunc(n.Taints, blocks))
}
