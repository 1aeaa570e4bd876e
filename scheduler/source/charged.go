package source

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	corelisters "k8s.io/client-go/listers/core/v1"

	"muster.sh/muster/internal/pod/podcharge"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/scheduler/core"
)

// hasHome reports whether a pod has not ended and its namespace names a queue.
func hasHome(p *v1.Pod, namespaces corelisters.NamespaceLister) bool {
	if HasEnded(p) {
		return false
	}
	n, err := namespaces.Get(p.Namespace)
	return err == nil && queueNamed(n) != ""
}

// isSystemPod reports whether a pod is a system pod, which the cluster itself needs. A system pod counts against a
// queue's quota only if the pod names that queue. Tenants cannot abuse the mirror pod annotation, because a kubelet
// runs only the mirror pods that it created itself.
func isSystemPod(p *v1.Pod) bool {
	_, mirror := p.Annotations[v1.MirrorPodAnnotationKey]
	return mirror || hasSystemPriority(p)
}

func hasSystemPriority(p *v1.Pod) bool { return strings.HasPrefix(p.Spec.PriorityClassName, "system-") }

// isDaemonPod reports whether the controller of a pod is a DaemonSet that selects the pod. A DaemonSet pod counts
// against a queue's quota only if the pod names that queue. A tenant cannot evade quota by copying the DaemonSet's UID
// and labels, because the DaemonSet then deletes all but one pod on each node.
func isDaemonPod(p *v1.Pod, controller metav1.Object) bool {
	daemons, ok := controller.(*appsv1.DaemonSet)
	if !ok {
		return false
	}
	selector, err := metav1.LabelSelectorAsSelector(daemons.Spec.Selector)
	return err == nil && selector.Matches(labels.Set(p.Labels))
}

// chargesByItself reports whether a pod that belongs to no gang counts against the quota of a queue.
func chargesByItself(p *v1.Pod) bool {
	_, charged := p.Annotations[chargedAnnotation]
	return charged || podcharge.Of(p) != "" || queueNamed(p) != "" || podclass.IsLent(&p.Spec)
}

func (c *collector) trackPublication(p *pod) {
	if p.gang != "" && p.isBound() && podcharge.Of(p.obj) == "" {
		c.unpublished[p.obj.UID] = p
	} else {
		delete(c.unpublished, p.obj.UID)
	}
}

// Unpublished returns the charged pods that got no queue with their Binding: pods that were created with spec.nodeName, bound by an
// earlier release, or labeled after their start. It also returns once each pod whose published queue may be forged or outdated. The
// objects are shared.
func (s *Source) Unpublished() (pods []*v1.Pod) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.collector
	doubtful, all := c.doubtful, c.allDoubtful
	c.doubtful, c.allDoubtful = nil, false
	if !all {
		for _, p := range c.unpublished {
			doubtful = append(doubtful, p.obj)
		}
		return doubtful
	}
	for _, p := range c.pods {
		if p.gang != "" && p.isBound() {
			pods = append(pods, p.obj)
		}
	}
	return pods
}

// Uncharged counts, by namespace, the pods that would be charged to their namespace's queue if namespaces were bound to
// queues.
func (s *Source) Uncharged() map[string]core.Singles {
	namespaces := s.cfg.Informers.Core().V1().Namespaces().Lister()
	out := map[string]core.Singles{}
	for _, o := range s.cfg.Pods.GetStore().List() {
		p, ok := o.(*v1.Pod)
		if !ok || !slices.Contains(s.cfg.SchedulerNames, p.Spec.SchedulerName) || classify(p).kind != "" {
			continue
		}
		if hasHome(p, namespaces) && !isSystemPod(p) && !isDaemonPod(p, s.owners.controllerOf(p)) {
			known := out[p.Namespace]
			out[p.Namespace] = core.Singles{Pods: known.Pods + 1, Of: known.Of.Add(podRequest(p))}
		}
	}
	return out
}
