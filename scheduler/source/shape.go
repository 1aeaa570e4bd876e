package source

import (
	"slices"
	"strconv"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/scheduler/gang"
)

// ShapeOf returns the properties of a pod that affect placement.
func ShapeOf(p *v1.Pod) gang.Shape {
	return gang.Shape{
		Request:            podRequest(p),
		Affinity:           nodeAffinity(&p.Spec),
		Tolerations:        tolerations(p.Spec.Tolerations),
		HostPorts:          hostPorts(&p.Spec),
		Aligned:            Demand(p),
		Preferred:          preferences(&p.Spec),
		Images:             imagesFor(&p.Spec),
		HasSoftPodAffinity: hasSoftPodAffinity(&p.Spec),
		NeedsFullCycle:     needsFullCycle(&p.Spec),
		HasPodAffinity:     hasPodAffinity(&p.Spec),
		Attracts:           attractions(p),
		Repels:             repulsions(p),
		Spreads:            spreads(p),
	}
}

// nowhere is a requirement that no node meets.
var nowhere = gang.Requirement{Key: "metadata.name", Operator: gang.In, Field: true}

// nodeAffinity combines the node selector and the required node affinity into alternative terms. As in Kubernetes, an
// affinity whose terms are all empty matches no node.
func nodeAffinity(spec *v1.PodSpec) []gang.Term {
	selector, required := equalities(spec.NodeSelector), requiredNodeAffinity(spec)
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

// bindsToNodes reports whether a volume may restrict the choice of nodes, because the volume is available only on some
// nodes or counts against a per-node volume limit.
func bindsToNodes(v v1.Volume) bool {
	s := v.VolumeSource
	return s.PersistentVolumeClaim != nil || s.Ephemeral != nil || s.CSI != nil || s.ISCSI != nil || s.RBD != nil ||
		s.GCEPersistentDisk != nil || s.AWSElasticBlockStore != nil || s.AzureDisk != nil || s.Cinder != nil
}
