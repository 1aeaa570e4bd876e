package effects

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	own "muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// noImage is the placeholder image in pod templates. No pod is ever created from these templates.
const noImage = "registry.k8s.io/pause"

// template returns a pod template for the gang members that lack capacity. The template is based on one of their pods.
// If none of the pods exists yet, the template is based on the expected requests and constraints.
func (a *capacityRequests) template(l *core.Lack) *v1.PodTemplateSpec {
	for _, id := range l.Pods {
		if p := a.Pod(id); p != nil {
			// Keep the labels, because anti-affinity between members may select them.
			return &v1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: p.Labels}, Spec: needsOf(&p.Spec)}
		}
	}
	return &v1.PodTemplateSpec{Spec: needsOfShape(&l.Shape)}
}

// needsOf returns the parts of a pod spec that determine which nodes it can run on. Commands, images and secrets are
// omitted, because readers of the template must not see them.
func needsOf(s *v1.PodSpec) v1.PodSpec {
	out := v1.PodSpec{
		Containers: containers(s.Containers), InitContainers: containers(s.InitContainers), Resources: s.Resources.DeepCopy(),
		NodeSelector: s.NodeSelector, Affinity: s.Affinity, Tolerations: s.Tolerations,
		TopologySpreadConstraints: s.TopologySpreadConstraints,
		RuntimeClassName:          s.RuntimeClassName, Overhead: s.Overhead,
		PriorityClassName: s.PriorityClassName, Priority: s.Priority,
	}
	for _, v := range s.Volumes {
		if v.PersistentVolumeClaim != nil {
			out.Volumes = append(out.Volumes, v)
		}
	}
	return out
}

func containers(in []v1.Container) (out []v1.Container) {
	for _, c := range in {
		r := *c.Resources.DeepCopy()
		r.Claims = nil // a template must not create device claims
		out = append(out, v1.Container{Name: c.Name, Image: noImage, RestartPolicy: c.RestartPolicy, Resources: r, Ports: onHost(c.Ports)})
	}
	return out
}

func onHost(in []v1.ContainerPort) (out []v1.ContainerPort) {
	for _, p := range in {
		if p.HostPort > 0 {
			out = append(out, p)
		}
	}
	return out
}

// needsOfShape returns a single-container pod spec with the requirements of a shape.
func needsOfShape(s *gang.Shape) v1.PodSpec {
	whole := s.Request.With(own.GPU, int64(s.GPUDemand().Whole)*own.WholeGPU) // Shares are claims, which are omitted.
	c := v1.Container{Name: "member", Image: noImage, Resources: resourcesOf(whole)}
	for _, port := range s.HostPorts {
		c.Ports = append(c.Ports, hostPort(port))
	}
	spec := v1.PodSpec{Containers: []v1.Container{c}, Tolerations: tolerations(s.Tolerations)}
	if len(s.Affinity) > 0 {
		spec.Affinity = &v1.Affinity{NodeAffinity: &v1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &v1.NodeSelector{NodeSelectorTerms: terms(s.Affinity)},
		}}
	}
	return spec
}

// resourcesOf converts a vector to resource requirements. Devices and huge pages also get equal limits, because
// Kubernetes requires that.
func resourcesOf(v own.Vector) v1.ResourceRequirements {
	r := v1.ResourceRequirements{Requests: amounts(v)}
	// Omit device classes, as the resource claims of a pod are omitted, because device classes are not node resources.
	maps.DeleteFunc(r.Requests, func(name v1.ResourceName, _ resource.Quantity) bool {
		return name == v1.ResourcePods || strings.Contains(string(name), "deviceclass/")
	})
	for name, amount := range r.Requests {
		switch name {
		case v1.ResourceCPU, v1.ResourceMemory, v1.ResourceEphemeralStorage:
			continue
		}
		if r.Limits == nil {
			r.Limits = v1.ResourceList{}
		}
		r.Limits[name] = amount
	}
	return r
}

// amounts converts a vector to a ResourceList.
func amounts(v own.Vector) v1.ResourceList {
	list := v1.ResourceList{}
	v.Each(func(name string, value int64) {
		amount := resource.NewQuantity(value, resource.DecimalSI)
		switch {
		case own.Unit(name) > 1:
			amount = resource.NewMilliQuantity(value, resource.DecimalSI)
		case name == own.Memory, name == own.Storage, own.IsDeviceMemory(name):
			amount = resource.NewQuantity(value, resource.BinarySI)
		}
		list[v1.ResourceName(name)] = *amount
	})
	return list
}

// hostPort parses a port in the format of Shape.HostPorts, "protocol/address/port".
func hostPort(s string) v1.ContainerPort {
	parts := strings.SplitN(s, "/", 3)
	if len(parts) != 3 {
		return v1.ContainerPort{}
	}
	n, _ := strconv.ParseInt(parts[2], 10, 32) // always a valid number in a Shape
	return v1.ContainerPort{Protocol: v1.Protocol(parts[0]), HostIP: parts[1], HostPort: int32(n), ContainerPort: int32(n)}
}

func tolerations(in []gang.Toleration) (out []v1.Toleration) {
	for _, t := range in {
		o := v1.Toleration{Key: t.Key, Operator: v1.TolerationOpEqual, Value: t.Value, Effect: v1.TaintEffect(t.Effect)}
		if t.AnyValue {
			o.Operator = v1.TolerationOpExists
		}
		out = append(out, o)
	}
	return out
}

func terms(in []gang.Term) (out []v1.NodeSelectorTerm) {
	for _, term := range in {
		var t v1.NodeSelectorTerm
		for _, r := range term {
			o := v1.NodeSelectorRequirement{Key: r.Key, Operator: v1.NodeSelectorOperator(r.Operator), Values: slices.Clone(r.Values)}
			if r.Field {
				t.MatchFields = append(t.MatchFields, o)
			} else {
				t.MatchExpressions = append(t.MatchExpressions, o)
			}
		}
		out = append(out, t)
	}
	return out
}
