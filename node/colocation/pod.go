package colocation

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	podresource "k8s.io/component-helpers/resource"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podclass"
)

// pod is a pod that has at least one running container.
type pod struct {
	*corev1.Pod
	class      v1alpha1.WorkloadClass
	cgroup     string
	containers []container
	// requests holds the requests that the kubelet has accepted.
	requests corev1.ResourceList
}

const byUID = "uid"

func uidOf(object any) ([]string, error) { return []string{string(object.(*corev1.Pod).UID)}, nil }

func (a *agent) object(uid types.UID) *corev1.Pod {
	if found, _ := a.objects.ByIndex(byUID, string(uid)); len(found) > 0 { // The index exists.
		return found[0].(*corev1.Pod)
	}
	return nil
}

// pods joins the running containers with their Pod objects. A pod without an object, such as a static pod, is standard.
func (a *agent) pods() (all []*pod) {
	known := map[types.UID]*pod{}
	for _, c := range a.runtime.running() {
		p := known[c.pod]
		if c.podCgroup == "/" { // The kubelet creates no cgroups for pods.
			continue
		} else if p == nil {
			if p = (&pod{Pod: a.object(c.pod), cgroup: c.podCgroup}); p.Pod == nil {
				p.Pod = &corev1.Pod{}
				p.UID = c.pod
			}
			p.class, p.requests = podclass.Of(p.Pod), allocated(p.Pod)
			known[c.pod], all = p, append(all, p)
		}
		p.containers = append(p.containers, c)
	}
	return all
}

// allocated returns the requests of a pod without a resize that the kubelet has not applied.
func allocated(p *corev1.Pod) corev1.ResourceList {
	applied := *p
	applied.Spec.Containers = slices.Clone(p.Spec.Containers)
	for i := range applied.Spec.Containers {
		c := &applied.Spec.Containers[i]
		c.Resources = resourcesOf(p, c)
	}
	return podresource.PodRequests(&applied, podresource.PodResourcesOptions{})
}

// resourcesOf returns the resources that a container has now.
func resourcesOf(p *corev1.Pod, c *corev1.Container) corev1.ResourceRequirements {
	for _, s := range slices.Concat(p.Status.ContainerStatuses, p.Status.InitContainerStatuses) {
		if s.Name == c.Name && s.Resources != nil {
			return *s.Resources
		}
	}
	return c.Resources
}

// limitsOf returns the limits that a container has now.
func (p *pod) limitsOf(running container) *corev1.ResourceList {
	for _, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
		if c.Name == running.name {
			limits := resourcesOf(p.Pod, &c).Limits
			return &limits
		}
	}
	return &corev1.ResourceList{}
}

// isResizing reports whether the kubelet is changing the pod's CPU request. The kernel refuses a new weight for an idle cgroup.
func (p *pod) isResizing() bool {
	wanted := podresource.PodRequests(p.Pod, podresource.PodResourcesOptions{})
	has := func(kind corev1.PodConditionType) bool {
		return slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind })
	}
	return has(corev1.PodResizeInProgress) || !has(corev1.PodResizePending) && shares(wanted) != shares(p.requests)
}
