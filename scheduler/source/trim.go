package source

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"muster.sh/muster/internal/pod/pullpod"
)

// trimMeta removes unused metadata from an object before it is cached.
func trimMeta(obj any) (any, error) {
	if m, err := meta.Accessor(obj); err == nil {
		m.SetManagedFields(nil)
		annotations := m.GetAnnotations()
		delete(annotations, v1.LastAppliedConfigAnnotation)
		m.SetAnnotations(annotations)
	}
	return obj, nil
}

// TrimPod removes the pod fields that no scheduler reads. For a bound pod it removes the container details, which are
// most of its size. For an ended pod it keeps only the metadata, scheduler name, node, PodGroup, phase and conditions.
func TrimPod(obj any) (any, error) {
	p, ok := obj.(*v1.Pod)
	if !ok {
		return obj, nil
	}
	p.SetManagedFields(nil)
	delete(p.Annotations, chargedAnnotation) // only PodTransform may set Muster's cache-only annotations
	delete(p.Annotations, inheritedAnnotation)
	delete(p.Annotations, kueueAnnotation)
	switch {
	case HasEnded(p):
		p.Spec = v1.PodSpec{SchedulerName: p.Spec.SchedulerName, NodeName: p.Spec.NodeName, SchedulingGroup: p.Spec.SchedulingGroup}
		p.Status = v1.PodStatus{Phase: p.Status.Phase, Conditions: p.Status.Conditions}
	case p.Spec.NodeName != "" && !pullpod.Is(p): // A pre-pull pod is recognized by its commands.
		trimContainers(p.Spec.Containers, p.Status.ContainerStatuses)
		trimContainers(p.Spec.InitContainers, p.Status.InitContainerStatuses)
		p.Spec.EphemeralContainers, p.Status.EphemeralContainerStatuses = nil, nil
		// Every pod has a projected volume with its ServiceAccount credentials.
		p.Spec.Volumes = slices.DeleteFunc(p.Spec.Volumes, func(v v1.Volume) bool { return v.Projected != nil })
	}
	return p, nil
}

// trimContainers reduces containers and their statuses to the fields that affect capacity and evictions, including the resources that
// the kubelet has allocated.
func trimContainers(all []v1.Container, statuses []v1.ContainerStatus) {
	for i, c := range all {
		all[i] = v1.Container{
			Name: c.Name, Image: c.Image, Resources: c.Resources, RestartPolicy: c.RestartPolicy, Ports: c.Ports, Lifecycle: c.Lifecycle,
		}
	}
	for i, s := range statuses {
		statuses[i] = v1.ContainerStatus{Name: s.Name, Resources: s.Resources, AllocatedResources: s.AllocatedResources}
	}
}
