package source

import (
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// PriorityClass returns the class that the API server gives to a pod, or nil if it does not exist. An empty name selects the cluster's
// default class. The caller must not change the result.
func (s *Source) PriorityClass(name string) *schedulingv1.PriorityClass {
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
