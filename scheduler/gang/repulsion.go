package gang

import "slices"

// Repulsion is a term of a pod's required anti-affinity. It also keeps the pods that it selects away from that pod.
type Repulsion struct {
	// Namespaces is empty if the term might select pods in any namespace.
	Namespaces []string `json:"namespaces,omitempty"`
	Selector   Term     `json:"selector,omitempty"`
	// TopologyKey is the node label that defines the nodes on which selected pods cannot run.
	TopologyKey string `json:"topologyKey"`
}

// Selects reports whether the term applies to a pod.
func (r *Repulsion) Selects(namespace string, labels map[string]string) bool {
	return (len(r.Namespaces) == 0 || slices.Contains(r.Namespaces, namespace)) && r.Selector.Admits("", labels)
}
