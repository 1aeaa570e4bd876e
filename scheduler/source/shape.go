package source

import (
	"slices"
	"strconv"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// ShapeOf returns the properties of a pod that affect placement.
func ShapeOf(p *v1.Pod) gang.Shape {
	return gang.Shape{
		Request:            podRequest(p),
		Affinity:           affinity(&p.Spec),
		Tolerations:        tolerations(p.Spec.Tolerations),
		HostPorts:          hostPorts(&p.Spec),
		Aligned:            Demand(p),
		Preferred:          preferences(&p.Spec),
		Images:             imagesFor(&p.Spec),
		HasSoftPodAffinity: hasSoftPodAffinity(&p.Spec),
		NeedsFullCycle:     needsFullCycle(&p.Spec),
		HasPodAffinity:     hasPodAffinity(&p.Spec),
		Repels:             repulsions(p),
	}
}

// nowhere is a requirement that no node meets.
var nowhere = gang.Requirement{Key: "metadata.name", Operator: gang.In, Field: true}

// affinity combines the node selector and the required node affinity into alternative terms. As in Kubernetes, an
// affinity whose terms are all empty matches no node.
func affinity(spec *v1.PodSpec) []gang.Term {
	var selector gang.Term
	for _, key := range ordered.Keys(spec.NodeSelector) {
		selector = append(selector, gang.Requirement{Key: key, Operator: gang.In, Values: []string{spec.NodeSelector[key]}})
	}
	required := requiredNodeAffinity(spec)
	if required == nil {
		if selector == nil {
			return nil
		}
		return []gang.Term{selector}
	}
	var terms []gang.Term
	for _, t := range required.NodeSelectorTerms {
		if len(t.MatchExpressions)+len(t.MatchFields) > 0 {
			terms = append(terms, slices.Concat(selector, requirements(t.MatchExpressions, false), requirements(t.MatchFields, true)))
		}
	}
	if terms == nil {
		return []gang.Term{{nowhere}}
	}
	return terms
}

func requiredNodeAffinity(spec *v1.PodSpec) *v1.NodeSelector {
	if spec.Affinity == nil || spec.Affinity.NodeAffinity == nil {
		return nil
	}
	return spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
}

func requirements(in []v1.NodeSelectorRequirement, field bool) gang.Term {
	out := make(gang.Term, len(in))
	for i, r := range in {
		out[i] = gang.Requirement{Key: r.Key, Operator: gang.Operator(r.Operator), Values: r.Values, Field: field}
	}
	return out
}

// tolerations converts a pod's tolerations. It omits numeric comparisons, which are disabled by default, and ignores
// tolerationSeconds.
func tolerations(in []v1.Toleration) []gang.Toleration {
	var out []gang.Toleration
	for _, t := range in {
		o := gang.Toleration{Key: t.Key, Effect: gang.Effect(t.Effect)}
		switch t.Operator {
		case v1.TolerationOpExists:
			o.AnyValue = true
		case v1.TolerationOpEqual, "":
			o.Value = t.Value
		default:
			continue
		}
		out = append(out, o)
	}
	return out
}

// hostPorts returns the host ports that a pod uses for its whole lifetime.
func hostPorts(spec *v1.PodSpec) []string {
	var out []string
	add := func(c *v1.Container) {
		for _, p := range c.Ports {
			if p.HostPort > 0 {
				out = append(out, hostPort(p))
			}
		}
	}
	for i := range spec.InitContainers {
		if c := &spec.InitContainers[i]; c.RestartPolicy != nil && *c.RestartPolicy == v1.ContainerRestartPolicyAlways {
			add(c)
		}
	}
	for i := range spec.Containers {
		add(&spec.Containers[i])
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func hostPort(p v1.ContainerPort) string {
	protocol, address := p.Protocol, p.HostIP
	if protocol == "" {
		protocol = v1.ProtocolTCP
	}
	if address == "" {
		address = "0.0.0.0"
	}
	return string(protocol) + "/" + address + "/" + strconv.Itoa(int(p.HostPort))
}

// needsFullCycle reports whether a pod has constraints that a gang.Shape cannot express, so that kube-scheduler must
// run its full scheduling cycle for the pod.
func needsFullCycle(spec *v1.PodSpec) bool {
	return len(spec.ResourceClaims) > 0 || hasPodAffinity(spec) || slices.ContainsFunc(spec.Volumes, bindsToNodes)
}

// hasPodAffinity reports whether a pod has required constraints that depend on other pods.
func hasPodAffinity(spec *v1.PodSpec) bool {
	if a := spec.Affinity; a != nil {
		if a.PodAffinity != nil && len(a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0 {
			return true
		}
		if a.PodAntiAffinity != nil && len(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0 {
			return true
		}
	}
	return slices.ContainsFunc(spec.TopologySpreadConstraints, func(c v1.TopologySpreadConstraint) bool {
		return c.WhenUnsatisfiable == v1.DoNotSchedule
	})
}

// repulsions converts the required anti-affinity of a pod. A namespace selector counts as matching all namespaces.
func repulsions(p *v1.Pod) (all []gang.Repulsion) {
	if p.Spec.Affinity == nil || p.Spec.Affinity.PodAntiAffinity == nil {
		return nil
	}
	for _, term := range p.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution {
		if term.LabelSelector == nil { // It selects no pod.
			continue
		}
		r := gang.Repulsion{TopologyKey: term.TopologyKey}
		if term.NamespaceSelector == nil {
			if r.Namespaces = term.Namespaces; len(r.Namespaces) == 0 {
				r.Namespaces = []string{p.Namespace}
			}
		}
		for _, key := range ordered.Keys(term.LabelSelector.MatchLabels) {
			r.Selector = append(r.Selector, gang.Requirement{Key: key, Operator: gang.In, Values: []string{term.LabelSelector.MatchLabels[key]}})
		}
		for _, e := range term.LabelSelector.MatchExpressions {
			r.Selector = append(r.Selector, gang.Requirement{Key: e.Key, Operator: gang.Operator(e.Operator), Values: e.Values})
		}
		all = append(all, r)
	}
	return all
}

// bindsToNodes reports whether a volume may restrict the choice of nodes, because the volume is available only on some
// nodes or counts against a per-node volume limit.
func bindsToNodes(v v1.Volume) bool {
	s := v.VolumeSource
	return s.PersistentVolumeClaim != nil || s.Ephemeral != nil || s.CSI != nil || s.ISCSI != nil || s.RBD != nil ||
		s.GCEPersistentDisk != nil || s.AWSElasticBlockStore != nil || s.AzureDisk != nil || s.Cinder != nil
}
