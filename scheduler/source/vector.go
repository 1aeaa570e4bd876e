package source

import (
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	podresource "k8s.io/component-helpers/resource"

	"muster.sh/muster/internal/resource"
)

// vector converts a resource list to a vector. It omits the resources that kube-scheduler does not count.
func vector(list v1.ResourceList) resource.Vector {
	var v resource.Vector
	for name, quantity := range list {
		switch name {
		case v1.ResourceCPU:
			v.MilliCPU = quantity.MilliValue()
		case v1.ResourceMemory:
			v.Memory = quantity.Value()
		case v1.ResourceEphemeralStorage:
			v.Storage = quantity.Value()
		case v1.ResourcePods:
			v.Pods = quantity.Value()
		default:
			if counted(name) {
				v = v.With(string(name), resource.FromWhole(string(name), quantity.Value()))
			}
		}
	}
	return v
}

// counted reports whether kube-scheduler tracks a resource other than CPU, memory, ephemeral storage and pods.
// kube-scheduler tracks extended resources, huge pages, attachable volumes and all names under kubernetes.io.
func counted(name v1.ResourceName) bool {
	s := string(name)
	switch {
	case strings.HasPrefix(s, v1.ResourceHugePagesPrefix), strings.HasPrefix(s, v1.ResourceAttachableVolumesPrefix),
		strings.Contains(s, v1.ResourceDefaultNamespacePrefix):
		return true
	case !strings.Contains(s, "/"), strings.HasPrefix(s, v1.DefaultResourceRequestsPrefix):
		return false
	}
	return len(validation.IsQualifiedName(v1.DefaultResourceRequestsPrefix+s)) == 0
}

// podRequest returns the capacity that a pod uses on its node, computed like kube-scheduler's NodeInfo with the default
// feature gates. Containers and sidecars are summed, init containers count with their maximum, pod-level requests take
// precedence, and overhead is added. During a resize, the larger of the requested and the allocated amount counts.
func podRequest(p *v1.Pod) resource.Vector {
	v := vector(podresource.PodRequests(p, podresource.PodResourcesOptions{
		UseStatusResources: reported(&p.Status),
		InPlacePodLevelResourcesVerticalScalingEnabled: true,
	}))
	v.Pods = 1
	return v
}

// reported reports whether a pod's status may contain resources that the kubelet has allocated. Until the status
// contains them, kube-scheduler's sums of the requested, allocated and actual resources all equal the requests in the
// spec.
func reported(s *v1.PodStatus) bool {
	return len(s.ContainerStatuses)+len(s.InitContainerStatuses) > 0 || s.Resources != nil || s.AllocatedResources != nil
}
