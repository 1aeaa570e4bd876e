package simulation

import (
	"fmt"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// AddNode adds a node with the given allocatable resources.
func (s *Simulation) AddNode(name string, allocatable resource.Vector) {
	s.Tell(core.NodeSet{Node: cluster.Node{Name: name, Ready: true, Allocatable: allocatable}})
}

// LoseNode removes a node and all pods on it.
func (s *Simulation) LoseNode(name string) {
	s.Tell(core.NodeGone{Name: name})
	for _, pod := range slices.Sorted(slices.Values(s.podsOn[name])) {
		if m := s.members[pod]; m != nil { // nil if the pod was already removed together with another pod of its job
			s.losePod(s.jobs[m.Gang], pod)
		}
	}
}

func (s *Simulation) losePod(j *Job, pod gang.PodID) {
	if j.evicted {
		return // the job is already terminating
	}
	if !j.Replaces {
		for _, pod := range j.members {
			if _, bound := s.placed[pod]; bound {
				s.lose(j, pod)
				s.gone(j, pod, core.Failed)
			}
		}
		s.Restarts(j)
		s.createPods(j)
		return
	}
	s.lose(j, pod)
	s.gone(j, pod, core.Failed)
	if j.bound == j.Pods-1 {
		j.lacks = s.Now
	}
	for k, id := range j.members {
		if id == pod {
			s.createPod(j, k, fmt.Sprintf("%s+", pod))
		}
	}
}
