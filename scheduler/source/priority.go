package source

import "k8s.io/apimachinery/pkg/labels"

// Priority returns the priority that the API server gives to a pod with a PriorityClass. An empty name selects the
// cluster's default class. Priority returns false if the class does not exist.
func (s *Source) Priority(class string) (int64, bool) {
	if class != "" {
		found, err := s.priorities.Get(class)
		if err != nil {
			return 0, false
		}
		return int64(found.Value), true
	}
	all, _ := s.priorities.List(labels.Everything()) // A lister does not fail.
	for _, c := range all {
		if c.GlobalDefault {
			return int64(c.Value), true
		}
	}
	return 0, true
}
