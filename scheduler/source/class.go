package source

import (
	"fmt"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/scheduler/queue"
)

// readGrants reads the workload class of a Queue, and whether it allows lent capacity.
func readGrants(annotations map[string]string, s *queue.Spec) error {
	if text, isSet := annotations[v1alpha1.QueueClassAnnotation]; isSet {
		if _, err := podclass.Parse(text); err != nil {
			return fmt.Errorf("the annotation %s has the %w", v1alpha1.QueueClassAnnotation, err)
		}
		s.Class = text
	}
	if text, isSet := annotations[v1alpha1.QueueLentCapacityAnnotation]; isSet {
		allows := text == "true"
		if s.AllowsLent = &allows; !allows && text != "false" {
			return fmt.Errorf("the annotation %s=%.64q is invalid; set it to true or false", v1alpha1.QueueLentCapacityAnnotation, text)
		}
	}
	return nil
}

// noteClass records a gang member that was bound or has a new class label. before is the pod's previous state.
func (c *collector) noteClass(p *pod, before *v1.Pod) {
	if c.classes && c.emitting && p.gang != "" && p.isBound() &&
		(before.Spec.NodeName == "" || before.Labels[v1alpha1.ClassLabel] != p.obj.Labels[v1alpha1.ClassLabel]) {
		c.unclassified = append(c.unclassified, p.obj)
	}
}

// BoundMembers returns the gang members that were bound or relabeled since the last call, or all bound members. The events
// about these pods have already been posted. The objects are shared.
func (s *Source) BoundMembers(all bool) (pods []*v1.Pod) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !all {
		pods, s.collector.unclassified = s.collector.unclassified, nil
		return pods
	}
	for _, p := range s.collector.pods {
		if p.gang != "" && p.isBound() {
			pods = append(pods, p.obj)
		}
	}
	return pods
}
