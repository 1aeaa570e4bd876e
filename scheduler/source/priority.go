package source

import (
	v1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
)

// Priority returns the priority and the preemption policy that the API server gives to a pod with a PriorityClass. An empty name selects
// the cluster's default class.
func (s *Source) Priority(name string) (value int64, neverPreempts, exists bool) {
	class := s.priorityClass(name)
	if class == nil {
		return 0, false, false
	}
	return int64(class.Value), ptr.Deref(class.PreemptionPolicy, "") == v1.PreemptNever, true
}

func (s *Source) priorityClass(name string) *schedulingv1.PriorityClass {
	if name != "" {
		found, _ := s.priorities.Get(name) // The only error is that the class does not exist.
		return found
	}
	all, _ := s.priorities.List(labels.Everything()) // A lister does not fail.
	for _, c := range all {
		if c.GlobalDefault {
			return c
		}
	}
	return &schedulingv1.PriorityClass{}
}
