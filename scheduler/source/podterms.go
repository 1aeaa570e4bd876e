package source

import (
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// attractions converts the required affinity of a pod to other pods.
func attractions(p *v1.Pod) []gang.PodTerm {
	if a := p.Spec.Affinity; a != nil && a.PodAffinity != nil {
		return podTerms(p, a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution)
	}
	return nil
}

// repulsions converts the required anti-affinity of a pod.
func repulsions(p *v1.Pod) []gang.PodTerm {
	if a := p.Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
		return podTerms(p, a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution)
	}
	return nil
}

func podTerms(p *v1.Pod, terms []v1.PodAffinityTerm) (all []gang.PodTerm) {
	for _, term := range terms {
		if term.LabelSelector == nil { // It selects no pod.
			continue
		}
		t := gang.PodTerm{Selector: podSelector(term.LabelSelector), TopologyKey: term.TopologyKey}
		switch {
		case term.NamespaceSelector != nil:
			t.Inexact = len(podSelector(term.NamespaceSelector)) > 0
		case len(term.Namespaces) > 0:
			t.Namespaces = term.Namespaces
		default:
			t.Namespaces = []string{p.Namespace}
		}
		all = append(all, t)
	}
	return all
}

// spreads converts the topology spread constraints that a pod must satisfy. An empty selector counts no pods.
func spreads(p *v1.Pod) (all []gang.Spread) {
	for _, c := range p.Spec.TopologySpreadConstraints {
		if c.WhenUnsatisfiable != v1.DoNotSchedule || c.LabelSelector == nil {
			continue
		}
		selector := podSelector(c.LabelSelector)
		for _, key := range c.MatchLabelKeys {
			if value, exists := p.Labels[key]; exists {
				selector = append(selector, equalities(map[string]string{key: value})...)
			}
		}
		if len(selector) > 0 {
			all = append(all, gang.Spread{
				PodTerm: gang.PodTerm{Namespaces: []string{p.Namespace}, Selector: selector, TopologyKey: c.TopologyKey},
				MaxSkew: int(c.MaxSkew), MinDomains: int(ptr.Deref(c.MinDomains, 0)),
				IgnoresAffinity: ptr.Deref(c.NodeAffinityPolicy, "") == v1.NodeInclusionPolicyIgnore,
				HonorsTaints:    ptr.Deref(c.NodeTaintsPolicy, "") == v1.NodeInclusionPolicyHonor,
			})
		}
	}
	return all
}

func podSelector(s *metav1.LabelSelector) gang.Term {
	term := equalities(s.MatchLabels)
	for _, e := range s.MatchExpressions {
		term = append(term, gang.Requirement{Key: e.Key, Operator: gang.Operator(e.Operator), Values: e.Values})
	}
	return term
}

// equalities returns the term that requires all the labels.
func equalities(labels map[string]string) (term gang.Term) {
	for _, key := range ordered.Keys(labels) {
		term = append(term, gang.Requirement{Key: key, Operator: gang.In, Values: []string{labels[key]}})
	}
	return term
}
