package gang

import "slices"

// PodTerm selects pods, and names the topology domains in which a constraint counts them.
type PodTerm struct {
	// Namespaces is empty if the term selects pods in any namespace.
	Namespaces []string `json:"namespaces,omitempty"`
	Selector   Term     `json:"selector,omitempty"`
	// Inexact is true if the term also selects namespaces by their labels, which the scheduler does not evaluate.
	Inexact bool `json:"inexact,omitempty"`
	// TopologyKey is the node label that defines the domains.
	TopologyKey string `json:"topologyKey"`
}

// Selects reports whether the term applies to a pod. An inexact term might not.
func (t *PodTerm) Selects(namespace string, labels map[string]string) bool {
	return (len(t.Namespaces) == 0 || slices.Contains(t.Namespaces, namespace)) && t.Selector.Admits("", labels)
}

// Labeled describes pods of one namespace, as far as a PodTerm reads them.
type Labeled struct {
	Namespace string
	// Labels has one entry for each pod.
	Labels []map[string]string
}

// SelectsAny reports whether the term applies to at least one of the pods.
func (t *PodTerm) SelectsAny(pods Labeled) bool {
	return slices.ContainsFunc(pods.Labels, func(l map[string]string) bool { return t.Selects(pods.Namespace, l) })
}

// SelectsAll reports whether there are pods, and the term applies to all of them.
func (t *PodTerm) SelectsAll(pods Labeled) bool {
	return len(pods.Labels) > 0 && !slices.ContainsFunc(pods.Labels, func(l map[string]string) bool { return !t.Selects(pods.Namespace, l) })
}

// Spread is a topology spread constraint that a pod must satisfy.
type Spread struct {
	PodTerm
	MaxSkew    int `json:"maxSkew"`
	MinDomains int `json:"minDomains,omitempty"`
	// IgnoresAffinity and HonorsTaints determine which nodes count.
	IgnoresAffinity bool `json:"ignoresAffinity,omitempty"`
	HonorsTaints    bool `json:"honorsTaints,omitempty"`
}
