package source

import (
	"slices"

	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/internal/kube/nodequarantine"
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

// Quarantine returns why a node is quarantined, or "" if it is not quarantined.
func (s *Source) Quarantine(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := s.collector.nodes[name]; n != nil {
		return nodequarantine.Read(n).Describe()
	}
	return ""
}
