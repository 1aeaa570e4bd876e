package gang

import (
	"encoding/json"
	"slices"
	"strconv"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/numa"
)

// Shape holds all properties of a pod that affect placement, such as resource requests, node affinity and tolerations.
// Pods with equal shapes are interchangeable and are placed in bulk.
type Shape struct {
	Request resource.Vector `json:"request"`
	// Affinity lists alternative terms, of which a node must match at least one. The node selector is included in every
	// term. If Affinity is empty, all nodes match.
	Affinity    []Term       `json:"affinity,omitempty"`
	Tolerations []Toleration `json:"tolerations,omitempty"`
	// Volumes holds the node affinity of each bound volume that has one. A node must match a term of each volume.
	Volumes [][]Term `json:"volumes,omitempty"`
	// HostPorts lists the host ports that must be free, as "protocol/address/port".
	HostPorts []string `json:"hostPorts,omitempty"`
	// Aligned is the member's demand for NUMA-aligned resources, or nil if it has none.
	Aligned *numa.Demand `json:"aligned,omitempty"`
	// GPUs is set if the member has shares of GPUs. Request then has the least fraction that the shares can count as.
	GPUs *gpupacking.Demand `json:"gpus,omitempty"`
	// Preferred holds the member's preferred node affinity terms.
	Preferred []Preference `json:"preferred,omitempty"`
	// Images lists the pod's container images, sorted. The pod starts sooner on nodes that already have these images.
	Images []Image `json:"images,omitempty"`
	// HasSoftPodAffinity is true if the pod prefers to run near or away from other pods. Only the pod's own
	// kube-scheduler cycle can evaluate such a preference.
	HasSoftPodAffinity bool `json:"sociable,omitempty"`
	// NeedsFullCycle is true if the pod has constraints that Shape does not fully model: volumes, pod affinity, topology
	// spread or resource claims. The pod's own kube-scheduler cycle checks these constraints before any pod of the gang
	// is bound.
	NeedsFullCycle bool `json:"opaque,omitempty"`
	// HasPodAffinity is true if the pod has a constraint that depends on other pods: required pod affinity,
	// anti-affinity or topology spread.
	HasPodAffinity bool `json:"podAffinity,omitempty"`
	// Attracts, Repels and Spreads list those constraints. Anti-affinity also keeps the selected pods away from this pod.
	Attracts []PodTerm `json:"attracts,omitempty"`
	Repels   []PodTerm `json:"repels,omitempty"`
	Spreads  []Spread  `json:"spreads,omitempty"`
	// Pool restricts a plan to the nodes whose quota the scheduler has checked. It is not a property of the pod, so it is not
	// part of the Signature.
	Pool *Pool `json:"pool,omitempty"`
}

// GPUDemand returns the whole GPUs and the shares that a pod of the shape needs.
func (s *Shape) GPUDemand() gpupacking.Demand { return s.GPUs.Or(&s.Request) }

// Term is a set of requirements that must all be met.
type Term []Requirement

// Requirement is one condition on a node's labels, or on the node's name if Field is true.
type Requirement struct {
	Key      string   `json:"key"`
	Operator Operator `json:"operator"`
	Values   []string `json:"values,omitempty"`
	// Field is true if Key is a node field instead of a label. Only metadata.name is supported.
	Field bool `json:"field,omitempty"`
}

// Operator is the operator of a requirement. It has the same meaning as in Kubernetes.
type Operator string

// The operators of node affinity.
const (
	In           Operator = "In"
	NotIn        Operator = "NotIn"
	Exists       Operator = "Exists"
	DoesNotExist Operator = "DoesNotExist"
	Gt           Operator = "Gt"
	Lt           Operator = "Lt"
)

// Meets reports whether a node meets the requirement.
func (r Requirement) Meets(nodeName string, labels map[string]string) bool {
	value, has := labels[r.Key]
	if r.Field {
		value, has = nodeName, r.Key == "metadata.name"
	}
	switch r.Operator {
	case In:
		return has && slices.Contains(r.Values, value)
	case NotIn:
		return !has || !slices.Contains(r.Values, value)
	case Exists:
		return has
	case DoesNotExist:
		return !has
	case Gt, Lt:
		return has && len(r.Values) == 1 && compares(r.Operator, value, r.Values[0])
	}
	return false
}

func compares(op Operator, label, bound string) bool {
	l, err1 := strconv.ParseInt(label, 10, 64)
	b, err2 := strconv.ParseInt(bound, 10, 64)
	if err1 != nil || err2 != nil {
		return false
	}
	if op == Gt {
		return l > b
	}
	return l < b
}

// Admits reports whether a node matches the shape's node affinity.
func (s *Shape) Admits(nodeName string, labels map[string]string) bool {
	if len(s.Affinity) == 0 {
		return true
	}
	for _, term := range s.Affinity {
		if term.Admits(nodeName, labels) {
			return true
		}
	}
	return false
}

// ReachesVolumes reports whether the shape's volumes are available on a node with the given labels.
func (s *Shape) ReachesVolumes(labels map[string]string) bool {
	for _, terms := range s.Volumes {
		if !slices.ContainsFunc(terms, func(t Term) bool { return t.Admits("", labels) }) {
			return false
		}
	}
	return true
}

// Effect is the effect of a taint.
type Effect string

// The taint effects. PreferNoSchedule does not exclude a node; it only makes other nodes preferable.
const (
	NoSchedule       Effect = "NoSchedule"
	NoExecute        Effect = "NoExecute"
	PreferNoSchedule Effect = "PreferNoSchedule"
)

// Taint is a node taint, which keeps pods without a matching toleration off the node. Effect determines how strictly
// the taint applies.
type Taint struct {
	Key    string `json:"key"`
	Value  string `json:"value,omitempty"`
	Effect Effect `json:"effect"`
}

// Toleration allows a pod onto a tainted node. An empty Key matches every key, and an empty Effect matches every
// effect. AnyValue corresponds to the Kubernetes operator Exists.
type Toleration struct {
	Key      string `json:"key,omitempty"`
	AnyValue bool   `json:"anyValue,omitempty"`
	Value    string `json:"value,omitempty"`
	Effect   Effect `json:"effect,omitempty"`
}

// Tolerates reports whether the shape tolerates a taint.
func (s *Shape) Tolerates(t Taint) bool {
	return slices.ContainsFunc(s.Tolerations, func(o Toleration) bool {
		return (o.Effect == "" || o.Effect == t.Effect) &&
			(o.Key == t.Key || (o.Key == "" && o.AnyValue)) &&
			(o.AnyValue || o.Value == t.Value)
	})
}

// Signature returns a string that is equal only for equal shapes. The scheduler uses the string as the key for its
// cache of placement failures.
func (s *Shape) Signature() string {
	own := *s
	own.Pool = nil
	b, err := json.Marshal(&own)
	if err != nil {
		// Marshaling strings, numbers and slices of these types never fails.
		panic("gang: shape does not marshal: " + err.Error())
	}
	return string(b)
}

// Covers reports whether a pod of shape s requests no more than the shape held, and can therefore use capacity that was
// reserved for held. It does not check whether the pod may run on the reserved node.
func (s *Shape) Covers(held *Shape) bool {
	return s.Request.Fits(held.Request) && s.GPUs.Equal(held.GPUs) &&
		!slices.ContainsFunc(s.HostPorts, func(port string) bool { return !slices.Contains(held.HostPorts, port) })
}
