package source

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/internal/kube/nodequarantine"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// NodeEvictions returns the pods that node daemons ask to evict. A node can name only its own pods, and only members of
// this scheduler's gangs. A pod of this scheduler that exceeds its GPU share does not have to be a member.
func (s *Source) NodeEvictions() map[gang.PodID]nodeeviction.Reason {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, evictions := s.collector, map[gang.PodID]nodeeviction.Reason{}
	for name, n := range c.nodes {
		for uid, reason := range nodeeviction.Read(n.Annotations) {
			p := c.pods[uid]
			if p == nil || p.deletion || p.obj.Spec.NodeName != name || reason.Describe() == "" {
				continue
			}
			_, _, isMember := GangOf(p.obj)
			if (isMember || reason.IsShareExceeded()) && slices.Contains(c.schedulerNames, p.obj.Spec.SchedulerName) {
				evictions[podID(p.obj)] = reason
			}
		}
	}
	return evictions
}

// Dependents returns the other bound members of a pod's gang, if the gang must restart because lost GPUs take it below its
// minimum. Spark applications are not groups, so their pods have no dependents.
func (s *Source) Dependents(id gang.PodID) []*v1.Pod {
	reported := s.NodeEvictions()
	s.mu.Lock()
	defer s.mu.Unlock()
	lost := s.collector.pods[types.UID(id)]
	if lost == nil || s.collector.groups[lost.gang] == nil {
		return nil
	}
	g := s.collector.groups[lost.gang]
	set, isDeclared := g.emitted.(core.GangSet)
	if !isDeclared || !restartsTogether(&set.Gang) {
		return nil
	}
	var dependents []*v1.Pod
	healthy := map[string]int{}
	for _, p := range g.members {
		if p == lost || p.deletion || p.obj.Spec.NodeName == "" {
			continue
		}
		if reported[podID(p.obj)] == "" {
			healthy[p.role]++
		}
		if restartsWith(p.obj, lost.obj) {
			dependents = append(dependents, p.obj)
		}
	}
	if meetsMinimum(&set.Gang, healthy) {
		return nil
	}
	return dependents
}

// restartsTogether reports whether the members of a gang are assumed to need each other. The pods of a service
// are independent, and a gang can declare that it survives a loss.
func restartsTogether(g *gang.Gang) bool {
	return !g.RunsForever && (g.BelowMinimum.Policy == "" || g.BelowMinimum.Policy == gang.Evict)
}

// restartsWith reports whether a member is evicted together with a lost pod. A pod without a controller would not return, Ray
// recovers from lost workers, and a pod that is newer than the loss is already a replacement.
func restartsWith(p, lost *v1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(p)
	return owner != nil && owner.Kind != "RayCluster" && !slices.ContainsFunc(lost.Status.Conditions, func(c v1.PodCondition) bool {
		return disrupted(c) && p.CreationTimestamp.After(c.LastTransitionTime.Time)
	})
}

// meetsMinimum reports whether the given numbers of pods, by role, are enough for a gang.
func meetsMinimum(g *gang.Gang, pods map[string]int) bool {
	total := 0
	for _, n := range pods {
		total += n
	}
	return total >= g.MinMember && !slices.ContainsFunc(g.Roles, func(r gang.Role) bool { return pods[r.Name] < r.Min })
}

// Quarantine returns why a node is quarantined, or "" if it is not quarantined.
func (s *Source) Quarantine(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := s.collector.nodes[name]; n != nil {
		return nodequarantine.Read(n).Describe()
	}
	return ""
}
