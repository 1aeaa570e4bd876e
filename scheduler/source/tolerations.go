package source

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/ordered"
)

// The admission plugin ExtendedResourceToleration lets a pod tolerate the taints that are named after its extended resources.
// No API shows whether the plugin is enabled, and the scheduler may not create a pod to find out. It assumes the plugin until
// it sees a pod that lacks such a toleration.

// missingTolerations returns the tolerations that the plugin would add to a pod.
func missingTolerations(spec *v1.PodSpec) (missing []v1.Toleration) {
	for _, containers := range [][]v1.Container{spec.Containers, spec.InitContainers} {
		for i := range containers {
			for _, name := range extendedResources(&containers[i].Resources) {
				t := v1.Toleration{Key: name, Operator: v1.TolerationOpExists, Effect: v1.TaintEffectNoSchedule}
				if !slices.Contains(spec.Tolerations, t) && !slices.Contains(missing, t) {
					missing = append(missing, t)
				}
			}
		}
	}
	return missing
}

// extendedResources omits lent capacity, whose requests are added later in admission.
func extendedResources(r *v1.ResourceRequirements) (names []string) {
	for _, list := range []v1.ResourceList{r.Requests, r.Limits} {
		for name := range list {
			if n := string(name); strings.Contains(n, "/") && !strings.Contains(n, v1.ResourceDefaultNamespacePrefix) && !resource.IsLent(n) {
				names = append(names, n)
			}
		}
	}
	slices.Sort(names)
	return names
}

// detectTolerationPlugin corrects the predicted executors if a stored pod shows that the plugin is disabled.
func (c *collector) detectTolerationPlugin(p *v1.Pod) {
	if c.addsTolerations == nil && len(missingTolerations(&p.Spec)) > 0 {
		c.addsTolerations = new(false)
		for _, id := range ordered.Keys(c.apps) {
			c.declareApp(c.apps[id])
		}
	}
}

// withAdmittedTolerations returns a predicted pod with the tolerations that admission will add.
func (c *collector) withAdmittedTolerations(p *v1.Pod) *v1.Pod {
	if !ptr.Deref(c.addsTolerations, true) {
		return p
	}
	admitted := *p
	admitted.Spec.Tolerations = slices.Concat(p.Spec.Tolerations, missingTolerations(&p.Spec))
	return &admitted
}
