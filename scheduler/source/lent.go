package source

import (
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// Lent capacity exists only in the scheduler's node table. A kubelet ignores requests for resources that its Node lacks, so
// it rejects no pod when the amount shrinks or the kubelet restarts, and other schedulers cannot use the capacity.

// maxReportLifetime bounds the lifetime of a report from a node whose clock is ahead.
const maxReportLifetime = 2 * time.Minute

var colocationStates = customAPI{
	resource: v1alpha1.ColocationStateResource,
	set: func(c *collector, u *unstructured.Unstructured) {
		state := &v1alpha1.ColocationState{}
		if err := decode(u, state); err != nil {
			c.request(complaint{"Cannot read a ColocationState", u.GetName(), err})
			state = nil
		}
		c.setLender(u.GetName(), state)
	},
	gone: func(c *collector, u *unstructured.Unstructured) { c.setLender(u.GetName(), nil) },
	none: func(c *collector) {
		for _, name := range ordered.Keys(c.lenders) {
			c.setLender(name, nil)
		}
	},
}

// expireLender is a task that asks the Source to call collector.lenderExpired after a delay.
type expireLender struct {
	state *v1alpha1.ColocationState
	after time.Duration
}

func (expireLender) isTask() {}

// setLender records the report of a node. Nil or an expired report removes the node's lent capacity.
func (c *collector) setLender(name string, state *v1alpha1.ColocationState) {
	before := c.lentBy(name)
	delete(c.lenders, name)
	if state != nil && state.ExpiresAt.After(c.now) {
		c.lenders[name] = state
		c.request(expireLender{state, min(state.ExpiresAt.Sub(c.now), maxReportLifetime)})
	}
	if n := c.nodes[name]; n != nil && !before.Equal(c.lentBy(name)) {
		c.emitNode(n)
	}
}

func (c *collector) lenderExpired(state *v1alpha1.ColocationState) {
	if c.lenders[state.Name] == state {
		c.setLender(state.Name, nil)
	}
}

func (c *collector) lentBy(node string) (v resource.Vector) {
	if s := c.lenders[node]; s != nil && c.lending {
		return v.With(resource.LentCPU, int64(s.LentMilliCPU)).With(resource.LentMemory, int64(s.LentMemoryMiB)<<20)
	}
	return v
}

// LentEvictions returns the pods that nodes ask to evict, with the resource that each node lacks. A node can name only its
// own pods, and only pods on lent capacity.
func (s *Source) LentEvictions() map[gang.PodID]v1.ResourceName {
	s.mu.Lock()
	defer s.mu.Unlock()
	evictions := map[gang.PodID]v1.ResourceName{}
	for node, state := range s.collector.lenders {
		for _, e := range state.Evictions {
			if p := s.collector.pods[e.UID]; p != nil && !p.deletion && p.obj.Spec.NodeName == node && podclass.IsLent(&p.obj.Spec) {
				evictions[podID(p.obj)] = e.Resource
			}
		}
	}
	return evictions
}

// colocationNotes returns warnings about the labels and annotations of a pod that have no effect.
func (c *collector) colocationNotes(p *v1.Pod) (notes []string) {
	switch {
	case !podclass.WantsLent(p.Labels), podclass.IsLent(&p.Spec):
	case !c.lending:
		notes = append(notes, "label "+v1alpha1.LentCapacityLabel+" has no effect; ask an administrator to set colocation.lending.enabled")
	default:
		notes = append(notes, "label "+v1alpha1.LentCapacityLabel+" has no effect, because the pod was created before lending was enabled")
	}
	if !c.classes && p.Labels[v1alpha1.ClassLabel]+p.Annotations[v1alpha1.SysctlsAnnotation] != "" {
		notes = append(notes, "workload classes and sysctls have no effect; ask an administrator to set colocation.enabled")
	}
	return notes
}
